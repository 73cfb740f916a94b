// Snapshots of a container's cpu.stat, each after a line with the time.
#include "core/base/format.hpp"
#include "extras/advisor/logs/series/format.hpp"

namespace lockstep::logs {
namespace {

bool is_counter(std::string_view word) {
    return word == "nr_throttled" || word == "throttled_usec" || word == "throttled_time";
}

class Throttle final : public Format {
public:
    explicit Throttle(Measure measure) : measure_(measure) {}

    Line line(std::string_view text, Sink& sink) override {
        std::string_view rest = text;
        if (const auto wall = input::take_wall_time(rest); wall && input::trimmed(rest).empty())
            return begin(*wall, sink);
        rest = text;
        if (const auto number = input::take_decimal(rest); number && input::trimmed(rest).empty())
            return begin(WallTime{input::scaled(*number, input::ns_per_s).ns}, sink);
        rest = text;
        const std::string_view word = input::take_word(rest);
        rest = input::trimmed(rest);
        const auto number = input::take_decimal(rest, false);
        const bool one = number && rest.empty();
        if (!one && is_counter(word)) {
            sink.unreadable("counters without a number");
            return Line::Ours;
        }
        if (!one) return Line::Foreign;
        const auto value = input::whole(*number);
        if (!is_counter(word)) return Line::Ours;
        if (!value || *value > std::uint64_t{1} << 62) {
            sink.refuse(fmt::format("{}: expected a count", word));
            return Line::Ours;
        }
        if (word == "nr_throttled")
            now_.times = value;
        else
            now_.length = Duration{static_cast<std::int64_t>(*value)} *
                          (word == "throttled_usec" && *value < std::uint64_t{1} << 50 ? 1'000 : 1);
        if (now_.times && now_.length) compare(sink);
        return Line::Ours;
    }

    void finish(Sink& sink) override {
        if (snapshots_ == 1)
            return sink.refuse(
                "there is only one snapshot; expected at least two, each after a line with the "
                "time");
        if (!sink.empty())
            sink.note(
                "the counters show only the number of stops between two snapshots, and their total "
                "length; Lockstep assumes that these stops were equally long. In a container with "
                "several threads, the times of all threads are added up, so the real stops are "
                "shorter");
    }

private:
    struct Counters {
        std::optional<std::uint64_t> times;
        std::optional<Duration> length;
    };

    Line begin(WallTime wall, Sink& sink) {
        sink.stamp_in_order({wall, std::nullopt});
        now_ = {};
        return Line::Ours;
    }

    void compare(Sink& sink) {
        const Duration at = sink.now();
        if (snapshots_++ > 0) {
            if (!sink.has_now())
                return sink.refuse(
                    "expected a line with the time before the counters, as `date +%s.%N` prints "
                    "it");
            if (*now_.times < *before_.times || *now_.length < *before_.length)
                return sink.refuse(
                    "the counters go back; expected snapshots of one container. If it was "
                    "restarted, split the file before this snapshot");
            between(*now_.times - *before_.times, *now_.length - *before_.length, at, sink);
        }
        before_ = now_;
        before_at_ = at;
        now_ = {};
    }

    void between(std::uint64_t times, Duration length, Duration at, Sink& sink) {
        constexpr std::uint64_t most = 1'000'000;
        if (times == 0) return;
        if (times > most)
            return sink.refuse(
                "more than a million stops between two snapshots; is the file damaged?");
        const auto count = static_cast<std::int64_t>(times);
        for (std::int64_t i = 0; i < count && !sink.refused(); ++i)
            sink.at(measure_, before_at_ + (at - before_at_) / count * i, length / count);
    }

    Measure measure_;
    Counters now_;
    Counters before_;
    Duration before_at_;
    std::uint64_t snapshots_ = 0;
};

bool is_throttle_line(std::string_view line) {
    return line.starts_with("nr_throttled ") || line.starts_with("nr_periods ") ||
           line.starts_with("throttled_usec ") || line.starts_with("usage_usec ");
}

}  // namespace

const FormatEntry throttle_format{
    {"throttling", "repeated copies of a container's cpu.stat, with times", Measure::Pause},
    is_throttle_line,
    nullptr,
    [](const ReadOptions&, Measure measure) -> std::unique_ptr<Format> {
        return std::make_unique<Throttle>(measure);
    },
    "nothing was throttled between the snapshots, or they lack nr_throttled because the container "
    "has no CPU limit; leave this file out"};

}  // namespace lockstep::logs
