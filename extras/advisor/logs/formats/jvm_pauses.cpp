#include "extras/advisor/logs/formats/jvm_pauses.hpp"

#include "core/base/format.hpp"
#include "support/text/text.hpp"

#include <algorithm>

namespace lockstep::logs {
namespace {

/// More than the collections of one safepoint.
constexpr std::size_t most_waiting_collections = 16;

/// The sink refuses other lengths. Arithmetic with them could overflow.
bool is_possible_pause(Duration length) {
    return length.ns >= 0 && length <= Sink::longest_length;
}

/// How long both pauses ran together. Negative: the time between them.
std::optional<Duration> overlap_of(const JvmPauses::Pause& a, const JvmPauses::Pause& b) {
    if (!a.began || !b.began) return std::nullopt;
    return std::min(*a.began + a.length, *b.began + b.length) - std::max(*a.began, *b.began);
}

}  // namespace

JvmPauses::Pause JvmPauses::ended(Duration length, const Sink& sink) {
    Pause pause{std::nullopt, length, sink.line()};
    if (sink.has_now() && is_possible_pause(length)) pause.began = sink.now() - length;
    return pause;
}

void JvmPauses::count(const Pause& pause, Sink& sink) {
    longest_ = std::max(longest_, pause.length);
    if (!pause.complete) sink.unreadable_at("pauses without a readable length", pause.line);
    if (!pause.complete && pause.length.ns == 0) return;
    const std::uint64_t current = sink.line();
    sink.begin_line(pause.line);
    sink.at(measure_, pause.began.value_or(sink.time_axis().first()), pause.length);
    sink.begin_line(current);
}

void JvmPauses::count_waiting(Sink& sink) {
    for (const Pause& pause : waiting_) count(pause, sink);
    waiting_.clear();
}

void JvmPauses::collection(const Pause& pause, Sink& sink) {
    if (!is_possible_pause(pause.length)) return count(pause, sink);
    waiting_.push_back(pause);
    if (waiting_.size() <= most_waiting_collections) return;
    count(waiting_.front(), sink);
    waiting_.pop_front();
}

void JvmPauses::outer_collection(const Pause& pause, Sink& sink) {
    if (!waiting_.empty() && waiting_.back().complete && waiting_.back().length <= pause.length &&
        overlap_of(waiting_.back(), pause).value_or(Duration{}).ns >= 0) {
        waiting_.pop_back();
        sink.skip("collections within another collection");
    }
    collection(pause, sink);
}

void JvmPauses::safepoint(const Pause& pause, Sink& sink) {
    // The JVM stamps the line after the threads run again, and they may delay it.
    constexpr Duration delay = milliseconds(500);
    has_safepoints_ = true;
    Duration room = pause.length;
    while (!waiting_.empty() && waiting_.back().length <= room &&
           overlap_of(waiting_.back(), pause).value_or(Duration{}) >= -delay) {
        room = room - waiting_.back().length;
        waiting_.pop_back();
        sink.skip("pauses of collections, because the safepoints that contain them are counted");
    }
    count_waiting(sink);
    count(pause, sink);
}

void JvmPauses::stall(const Pause& pause, Sink& sink) {
    if (!is_possible_pause(pause.length)) return count(pause, sink);
    if (stall_ && overlap_of(*stall_, pause).value_or(Duration{}) >
                      std::min(stall_->length, pause.length) / 2) {
        sink.skip("stalls of threads during a longer stall");
        if (pause.length <= stall_->length) return;
    } else if (stall_) {
        count(*stall_, sink);
    }
    stall_ = pause;
}

void JvmPauses::elapsed(std::optional<std::string_view> seconds, const Sink& sink) {
    const auto number = seconds ? input::take_decimal(*seconds) : std::nullopt;
    const Duration length = input::scaled(number.value_or(input::Decimal{}), input::ns_per_s);
    if (length > longest_elapsed_.length && is_possible_pause(length))
        longest_elapsed_ = {std::nullopt, length, sink.line()};
}

void JvmPauses::finish(std::string_view flag, Sink& sink) {
    count_waiting(sink);
    if (stall_) {
        count(*stall_, sink);
        sink.note(
            "ZGC's allocation stalls count as pauses, because they can stop the thread that renews "
            "the lease");
    }
    // The elapsed time is rounded to 10 ms, and always a little longer than the pause.
    if (!sink.empty() && longest_elapsed_.length - milliseconds(100) - longest_ / 20 > longest_)
        sink.note(fmt::format(
            "the collection in line {} took {} of real time, longer than any logged pause; the "
            "program probably stood still for that long",
            longest_elapsed_.line, text::span_text(longest_elapsed_.length)));
    if (!has_safepoints_ && !sink.empty())
        sink.note(
            fmt::format("this log contains only the pauses of collections; run Java with {} to log "
                        "every stop, with the time until all threads have stopped",
                        flag));
}

}  // namespace lockstep::logs
