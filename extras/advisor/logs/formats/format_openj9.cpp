// The XML that OpenJ9 writes with -verbose:gc or -Xverbosegclog. The log of a running process is
// not well-formed and may contain the program's own output, so an XML parser would refuse it.
#include "extras/advisor/logs/series/format.hpp"
#include "extras/advisor/logs/series/line_search.hpp"

namespace lockstep::logs {
namespace {

/// Returns the value of an attribute, or an empty text. `name` ends with its equals sign.
std::string_view xml_attribute(std::string_view tag, std::string_view name) {
    const std::string_view rest = input::after(tag, name).value_or("");
    if (!starts_with_any(rest, {"\"", "'"})) return {};
    const std::size_t end = rest.find(rest.front(), 1);
    return end == std::string_view::npos ? std::string_view() : rest.substr(1, end - 1);
}

class OpenJ9 final : public Format {
public:
    explicit OpenJ9(Measure measure) : measure_(measure) {}

    Line line(std::string_view text, Sink& sink) override {
        const bool ours = input::trimmed(text).starts_with('<') || mentions(text, "<exclusive-");
        if (!ours) return Line::Foreign;
        while (const auto rest = input::after(text, "<")) {
            text = *rest;
            tag(text.substr(0, text.find('<')), sink);
        }
        return Line::Ours;
    }

    void finish(Sink& sink) override {
        report_open_pause(sink);
        if (metronome_) sink.note("Metronome logs only the longest pause of each heartbeat");
    }

private:
    void tag(std::string_view text, Sink& sink) {
        if (starts_with_any(text, {"exclusive-", "initialized ", "gc-op "})) {
            std::string_view time = xml_attribute(text, " timestamp=");
            if (const auto wall = input::take_wall_time(time)) sink.stamp({wall, std::nullopt});
        }
        if (text.starts_with("exclusive-start")) {
            report_open_pause(sink);
            open_line_ = sink.line();
            stopping_ = {};
        } else if (text.starts_with("response-info")) {
            stopping_ = length_of(text, " timems=", sink).value_or(Duration{});
        } else if (text.starts_with("exclusive-end")) {
            if (const auto length = length_of(text, " durationms=", sink))
                sink.ended(measure_, stopping_ + *length);
            open_line_ = 0;
            stopping_ = {};
        } else if (text.starts_with("quanta ")) {
            metronome_ = true;
            if (const auto length = length_of(text, " maxTimeMs=", sink))
                sink.ended(measure_, *length);
        } else if (text.starts_with("time totalms=")) {
            sink.refuse(
                "this is the older XML of IBM's Java 5 and 6; expected OpenJ9's <exclusive-end>. "
                "Put the values of totalms into a table");
        }
    }

    static std::optional<Duration> length_of(std::string_view tag, std::string_view name,
                                             Sink& sink) {
        std::string_view value = xml_attribute(tag, name);
        if (const auto number = input::take_decimal(value, false); number && value.empty()) {
            const Duration length = input::scaled(*number, input::ns_per_ms);
            if (length.ns >= 0 && length <= Sink::longest_length) return length;
        }
        sink.unreadable("pauses without a readable length");
        return std::nullopt;
    }

    void report_open_pause(Sink& sink) const {
        if (open_line_ > 0) sink.unreadable_at("pauses without an end", open_line_);
    }

    Measure measure_;
    Duration stopping_;  ///< the time until all threads had stopped, which durationms leaves out
    std::uint64_t open_line_ = 0;
    bool metronome_ = false;
};

bool is_openj9_line(std::string_view line) {
    return mentions_any(line, {"<verbosegc", "<exclusive-start ", "<exclusive-end "});
}

}  // namespace

const FormatEntry openj9_format{
    {"openj9", "a GC log from -verbose:gc or -Xverbosegclog", Measure::Pause},
    is_openj9_line,
    nullptr,
    [](const ReadOptions&, Measure measure) -> std::unique_ptr<Format> {
        return std::make_unique<OpenJ9>(measure);
    },
    "OpenJ9 logged no <exclusive-end> with a length"};

}  // namespace lockstep::logs
