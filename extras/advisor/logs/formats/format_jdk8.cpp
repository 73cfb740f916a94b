// Logs of JDK 8 and earlier: -XX:+PrintGCApplicationStoppedTime, -XX:+PrintGCDetails, -verbose:gc.
#include "extras/advisor/logs/formats/jdk8_records.hpp"
#include "extras/advisor/logs/series/format.hpp"
#include "extras/advisor/logs/series/line_search.hpp"

#include <algorithm>

namespace lockstep::logs {
namespace {

constexpr std::string_view total_time = "Total time for which ";

/// Reads the time stamp at the front of `text`, and removes it: "2026-03-01T12:00:00.123+0100:
/// 4.097: #7: ". Each part is optional. The last is the number from -XX:+PrintGCID.
Stamp take_jdk8_stamp(std::string_view& text) {
    Stamp stamp;
    std::string_view rest = text;
    // If two threads write at once, the date stands there twice.
    while (const auto wall = input::take_wall_time(rest)) {
        if (!input::take(rest, ": ")) break;
        stamp.wall = wall;
        text = rest;
    }
    rest = text;
    if (!rest.empty() && input::is_digit(rest.front())) {
        const auto number = input::take_decimal(rest);
        if (number && number->exponent < 0 && input::take(rest, ": ")) {
            stamp.up = input::scaled(*number, input::ns_per_s);
            text = rest;
        }
    }
    rest = text;
    if (input::take(rest, "#") && input::take_decimal(rest) && input::take(rest, ": ")) text = rest;
    return stamp;
}

bool says(const Stamp& stamp) {
    return stamp.wall || stamp.up;
}

/// Reads the time stamp at the end of `text`. Ignores one whose digits have run into other digits.
Stamp stamp_before(std::string_view text) {
    constexpr std::size_t longest = 64;
    for (std::size_t i = text.size() - std::min(text.size(), longest); i < text.size(); ++i) {
        if (!input::is_digit(text[i]) ||
            (i > 0 && mentions("0123456789.,:+-", text.substr(i - 1, 1))))
            continue;
        std::string_view rest = text.substr(i);
        const Stamp stamp = take_jdk8_stamp(rest);
        if (input::trimmed(rest).empty()) return stamp;
    }
    return {};
}

/// Returns where the next stopped time begins, even if its first or last words are cut off.
std::size_t next_stop(std::string_view text) {
    const std::size_t words = std::min(text.find(jdk_stopped), text.size());
    return std::min(text.substr(0, words).rfind(total_time), words);
}

/// "  12:   3400   81600  [Ljava.lang.Object;" has a bracket that never closes.
bool is_class_histogram_row(std::string_view text) {
    text = input::trimmed(text);
    const auto rank = input::take_decimal(text);
    return rank && rank->exponent == 0 && text.starts_with(":  ") && !mentions(text, "]");
}

bool is_jdk8_line(std::string_view line) {
    if (mentions_any(line, {jdk_stopped, "Total time for which app",
                            "[Times: user=", ": Application time: ", "[GC concurrent-",
                            "[CMS-concurrent-", ": [Concurrent ", "GC log file created"}))
        return true;
    if (line.starts_with("CommandLine flags: -XX") ||
        (starts_with_any(line, {"Java HotSpot(TM) ", "OpenJDK "}) && mentions(line, ") for ")))
        return true;
    for (std::size_t at = line.find('['); at < line.size(); at = line.find('[', at + 1))
        if (is_jdk8_collection(line.substr(at))) return true;
    return mentions(line, " secs]") && (mentions(line, "->") || line.starts_with(", "));
}

class Jdk8 final : public Format {
public:
    explicit Jdk8(Measure measure) : pauses_(measure), records_(pauses_) {}

    Line line(std::string_view text, Sink& sink) override {
        if (is_class_histogram_row(text)) return Line::Ours;
        std::string_view rest = text;
        const Stamp front = take_jdk8_stamp(rest);
        if (!says(front) && jdk_unified_format.recognises(text)) return Line::Foreign;
        const bool ours =
            (says(front) && starts_with_any(rest, {"[", "Total t", "Application t"})) ||
            mentions(text, " secs]") || is_jdk8_line(text);
        stamped_ = stamped_ || (ours && says(front));
        if (ours && says(front)) stamp_line(front, sink);
        if (ours || records_.inside() || mentions(text, "[Concurrent ")) {
            while (!text.empty()) {
                const std::size_t stop = next_stop(text);
                brackets(text.substr(0, stop), sink);
                text = stopped_time(text, stop, sink);
            }
            records_.end_line(sink);
        }
        if (ours) return Line::Ours;
        if (!is_detail(rest)) return Line::Foreign;
        return records_.inside() ? Line::Ours : Line::Unknown;
    }

    void finish(Sink& sink) override {
        records_.end_pause(sink);
        pauses_.finish("-XX:+PrintGCApplicationStoppedTime", sink);
    }

private:
    /// Sets the time of the record after `before`. Returns true if the JVM stamped the record.
    bool time_record(std::string_view before, Sink& sink) const {
        const Stamp stamp = stamp_before(before);
        if (says(stamp) || !stamped_) stamp_line(stamp, sink);
        return says(stamp);
    }

    void brackets(std::string_view text, Sink& sink) {
        std::size_t from = 0;
        bool addresses = false;  // "[0x1000, 0x2000)" ends with either kind of bracket
        for (std::size_t i = 0; i < text.size(); ++i) {
            if (text[i] == ')') addresses = false;
            if (text[i] != '[' && text[i] != ']') continue;
            const std::string_view before = text.substr(from, i - from);
            const std::string_view here = text.substr(i);
            from = i + 1;
            if (text[i] == ']' && !addresses) records_.close(before, sink);
            addresses = here.starts_with("[0x");
            if (text[i] == '[' && !addresses)
                records_.open(here, records_.begins_pause(here, sink) && time_record(before, sink),
                              sink);
        }
    }

    /// Reads the stopped time that begins at `at`, if any. Returns the text after it.
    std::string_view stopped_time(std::string_view text, std::size_t at, Sink& sink) {
        std::string_view rest = text.substr(at);
        if (rest.empty()) return rest;
        input::take(rest, total_time);
        const auto length =
            input::take(rest, jdk_stopped) ? input::take_decimal(rest) : std::nullopt;
        if (length && rest.starts_with(" s")) {
            records_.end_pause(sink);
            time_record(text.substr(0, at), sink);
            pauses_.safepoint(JvmPauses::ended(input::scaled(*length, input::ns_per_s), sink),
                              sink);
        } else {
            sink.unreadable("incomplete lines about stops");
        }
        return rest;
    }

    static bool is_detail(std::string_view text) {
        constexpr std::string_view starts = " \t}-:,";
        if (text.empty() || starts.contains(text.front())) return true;
        for (const std::string_view word :
             {"Java HotSpot", "OpenJDK", "Memory: ", "CommandLine flags", "Heap", "{Heap",
              "Desired survivor", "Before GC", "After GC", "Statistics", "Total Free",
              "Max   Chunk", "Number of", "Av.  Block", "Tree      Height", "Application time",
              "[Unloading"})
            if (text.starts_with(word)) return true;
        return text.contains("GC log ");
    }

    JvmPauses pauses_;
    Jdk8Records records_;
    bool stamped_ =
        false;  ///< the JVM writes times, so the axis does not follow those of a wrapper
};

}  // namespace

const FormatEntry jdk8_format{
    {"jdk8", "a GC log of JDK 8 or earlier", Measure::Pause},
    is_jdk8_line,
    nullptr,
    [](const ReadOptions&, Measure measure) -> std::unique_ptr<Format> {
        return std::make_unique<Jdk8>(measure);
    },
    "there is no collection and no 'application threads were stopped'; run Java with "
    "-XX:+PrintGCApplicationStoppedTime"};

}  // namespace lockstep::logs
