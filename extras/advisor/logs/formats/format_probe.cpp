// The output of `lockstep probe`.
#include "core/base/format.hpp"
#include "extras/advisor/logs/formats/probe_text.hpp"
#include "extras/advisor/logs/series/format.hpp"

namespace lockstep::logs {
namespace {

constexpr std::string_view title = "# lockstep probe 1";

std::string stamp_text(WallTime time) {
    return fmt::format("{}.{:09}", time.ns / input::ns_per_s, time.ns % input::ns_per_s);
}

/// Reads a time from the front: "1764684629.000123456".
std::optional<WallTime> take_stamp(std::string_view& text) {
    const auto number = input::take_decimal(text, false);
    if (!number) return std::nullopt;
    return WallTime{input::scaled(*number, input::ns_per_s).ns};
}

class Probe final : public Format {
public:
    explicit Probe(std::optional<Measure> as) : as_(as) {}

    Line line(std::string_view text, Sink& sink) override {
        if (text.starts_with('#')) return Line::Ours;
        std::string_view rest = text;
        const std::string_view word = input::take_word(rest);
        if (!is_known(word)) return Line::Foreign;
        rest = input::trimmed(rest);
        const auto wall = take_stamp(rest);
        if (!wall) {
            sink.refuse(fmt::format("expected a time in seconds since 1970 after '{}'", word));
            return Line::Ours;
        }
        sink.stamp_in_order({wall, std::nullopt});
        if (word == "begin") return begin(rest, sink);
        if (word == "lost") {
            sink.skip("connections that failed or timed out");
        } else if (word == "stall" || word == "rtt") {
            rest = input::trimmed(rest);
            const auto length = input::take_span(rest);
            if (!length || !input::trimmed(rest).empty())
                sink.refuse(
                    fmt::format("expected a length with its unit after the time, such as '{} "
                                "1764684629.25 3.5ms'",
                                word));
            else
                sink.began(word == "rtt" ? Measure::RoundTrip : as_.value_or(Measure::Pause),
                           *length);
        }
        return Line::Ours;
    }

    void finish(Sink& sink) override {
        if (!ended_) sink.note("the measurement is incomplete: the last line, 'end', is missing");
    }

private:
    bool is_known(std::string_view word) {
        if (word == "end") ended_ = true;
        return word == "begin" || word == "stall" || word == "rtt" || word == "lost" ||
               word == "alive" || word == "end";
    }
    static Line begin(std::string_view rest, Sink& sink) {
        auto above = input::after(rest, "above=");
        const auto least = above ? input::take_span(*above) : std::nullopt;
        if (least) sink.none_below(Measure::Pause, *least);
        return Line::Ours;
    }
    std::optional<Measure> as_;
    bool ended_ = false;
};

bool is_probe_line(std::string_view line) {
    return line.starts_with(title);
}

}  // namespace

std::string probe_title() {
    return fmt::format("{}: stalls of this machine, and connections; `lockstep data` reads it\n",
                       title);
}

std::string probe_line(std::string_view word, WallTime at, std::string_view rest) {
    return fmt::format("{} {}{}{}\n", word, stamp_text(at), rest.empty() ? "" : " ", rest);
}

std::string probe_length(std::string_view word, WallTime at, Duration length) {
    return probe_line(word, at, fmt::format("{}us", length.ns / input::ns_per_us));
}

const FormatEntry probe_format{{"lockstep-probe", "output of lockstep probe", Measure::Pause},
                               is_probe_line,
                               nullptr,
                               [](const ReadOptions& options, Measure) -> std::unique_ptr<Format> {
                                   return std::make_unique<Probe>(options.as);
                               },
                               "there is no stall and no connection; measure for a longer time"};

}  // namespace lockstep::logs
