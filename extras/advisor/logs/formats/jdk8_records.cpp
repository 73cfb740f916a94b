#include "extras/advisor/logs/formats/jdk8_records.hpp"

#include "extras/advisor/logs/series/line_search.hpp"

#include <algorithm>

namespace lockstep::logs {
namespace {

/// Reads the end of a record: ", 0.0123 secs", or Shenandoah's ", 12.3 ms".
std::optional<Duration> record_length(std::string_view text) {
    const bool in_ms = text.ends_with(" ms");
    if (!in_ms && !text.ends_with(" secs")) return std::nullopt;
    text.remove_suffix(in_ms ? 3 : 5);
    std::string_view digits = take_suffix(text, "0123456789.,-");
    const auto number = input::take_decimal(digits);
    if (!number || !digits.empty() || !input::trimmed(text).ends_with(',')) return std::nullopt;
    return input::scaled(*number, in_ms ? input::ns_per_ms : input::ns_per_s);
}

bool is_concurrent_record(std::string_view text) {
    return starts_with_any(text, {"[GC concurrent", "[CMS-concurrent", "[ASCMS-concurrent",
                                  "[Concurrent ", "[Preclean "});
}

}  // namespace

bool is_jdk8_collection(std::string_view text) {
    if (input::take(text, "[Pause "))
        return starts_with_any(text, {"Init ", "Final ", "Full", "Degenerated"});
    if (starts_with_any(text, {"[Full GC", "[Inc GC"})) return true;
    if (!input::take(text, "[GC")) return false;
    // Other words follow in phases ("[GC Worker Start") and in names of threads ("[GC Daemon]").
    text = input::trimmed(text);
    return text.empty() || input::is_digit(text.front()) ||
           starts_with_any(text, {"(", "[", "{", "#", ",", "--", "pause", "remark", "cleanup",
                                  "Before GC", "Adaptive", "PSAdaptive", "Desired", "TLAB"});
}

bool Jdk8Records::begins_pause(std::string_view text, const Sink& sink) const {
    if (in_pause() && pause_) {
        const bool inner = !has_inner_ && (remark_ || pause_->line == sink.line());
        return !inner && is_jdk8_collection(text);
    }
    return is_jdk8_collection(text) ||
           (!pause_ &&
            starts_with_any(text, {"[ParNew", "[DefNew", "[Heap Dump", "[Class Histogram"}));
}

void Jdk8Records::open(std::string_view text, bool stamped, Sink& sink) {
    constexpr std::size_t deepest = 64;
    if (begins_pause(text, sink)) {
        end_pause(sink);
        pause_ = {std::nullopt, {}, sink.line(), false};
        if (stamped && !announced_) pause_->began = sink.now();
        remark_ = text.starts_with("[GC (CMS Final Remark)");
        has_inner_ = announced_ = false;
        open_.push_back(Kind::Pause);
        return;
    }
    remark_ = remark_ || text.starts_with("[YG occupancy");
    has_inner_ = has_inner_ || is_jdk8_collection(text);
    const bool concurrent = is_concurrent_record(text);
    if (concurrent) sink.skip(concurrent_phases);
    if (concurrent && mentions(text.substr(0, text.find(']')), "/")) times_owed_ = true;
    if (text.starts_with("[Times:")) {
        if (just_paused_ && !times_owed_) pauses_.elapsed(input::after(text, "real="), sink);
        just_paused_ = times_owed_ = false;
    }
    if (open_.size() < deepest) open_.push_back(concurrent ? Kind::Concurrent : Kind::Detail);
}

void Jdk8Records::close(std::string_view text, Sink& sink) {
    const auto length = record_length(text);
    if (inside() && open_.back() != Kind::Pause) {
        const Kind kind = open_.back();
        open_.pop_back();
        if (kind == Kind::Concurrent || !length) return;
        if (!pause_ && !mentions(text, "->")) return sink.skip("phases outside a collection");
    } else if (inside() && text.ends_with(", start")) {
        announced_ = true;
        pause_.reset();
        open_.clear();
    } else if (inside() && length && pause_) {
        pause_->length = length->ns < 0 ? *length : std::max(pause_->length, *length);
        pause_->complete = just_paused_ = true;
        pause_->line = sink.line();
        return end_pause(sink);
    }
    if (!length) return;
    if (!pause_) pause_ = {std::nullopt, {}, sink.line(), true};
    pause_->length = std::max(pause_->length, *length);
}

void Jdk8Records::end_line(Sink& sink) {
    if (!inside() || open_.front() == Kind::Detail) end_pause(sink);
}

void Jdk8Records::end_pause(Sink& sink) {
    open_.clear();
    if (!pause_) return;
    if (!pause_->began) pause_->began = JvmPauses::ended(pause_->length, sink).began;
    pauses_.collection(*pause_, sink);
    pause_.reset();
}

}  // namespace lockstep::logs
