// Logs of JDK 9 and later: -Xlog:safepoint, -Xlog:gc, with any decorations.
#include "extras/advisor/logs/formats/jvm_pauses.hpp"
#include "extras/advisor/logs/series/format.hpp"
#include "extras/advisor/logs/series/line_search.hpp"

#include <tuple>
#include <utility>

namespace lockstep::logs {
namespace {

/// A larger number of milliseconds is a wall time. As an uptime, it would be more than three years.
constexpr std::int64_t wall_from_ms = 100'000'000'000;

/// Reads the text between two brackets, if it is a time.
void take_decoration(std::string_view inside, Stamp& stamp) {
    if (inside.size() < 2 || !input::is_digit(inside.front())) return;
    if (inside.size() > 18 && inside[4] == '-' && inside[10] == 'T') {
        if (const auto wall = input::take_wall_time(inside)) stamp.wall = wall;
        return;
    }
    const auto number = input::take_decimal(inside);
    if (!number) return;
    if (inside == "s") {
        stamp.up = input::scaled(*number, input::ns_per_s);
    } else if (inside == "ms") {
        const Duration since = input::scaled(*number, input::ns_per_ms);
        if (since / input::ns_per_ms > Duration{wall_from_ms})
            stamp.wall = WallTime{since.ns};
        else if (!stamp.up)
            stamp.up = since;
    } else if (inside == "ns" && !stamp.up) {
        stamp.up = input::scaled(*number, 1);
    }
}

/// "[1.5s][info][gc] GC(17) Y: message"
struct UnifiedRecord {
    Stamp stamp;
    int decorations = 0;
    std::string_view tags;  ///< only if they begin with gc or safepoint
    std::optional<std::int64_t> collection;
    std::string_view message;
};

UnifiedRecord unified_record(std::string_view text) {
    UnifiedRecord record;
    for (; text.starts_with('[') && mentions(text, "]"); ++record.decorations) {
        const std::size_t end = text.find(']');
        const std::string_view inside = input::trimmed(text.substr(1, end - 1));
        take_decoration(inside, record.stamp);
        if (inside == "gc" || starts_with_any(inside, {"gc,", "safepoint"})) record.tags = inside;
        text.remove_prefix(end + 1);
    }
    text = input::trimmed(text);
    if (std::string_view rest = text; input::take(rest, "GC(")) {
        if (const auto number = input::take_decimal(rest); number && input::take(rest, ") ")) {
            record.collection = number->digits;
            text = input::trimmed(rest);
        }
    }
    // Generational ZGC names the generation.
    if (text.size() > 3 && text[1] == ':' && text[2] == ' ') text.remove_prefix(3);
    record.message = text;
    return record;
}

bool is_stall(std::string_view message) {
    return starts_with_any(message, {"Allocation Stall (", "Relocation Stall ("});
}

/// Matches `Safepoint "Name"`, and `Safepoint \"Name\"` from a log that escapes its quotes.
bool is_named_safepoint(std::string_view message) {
    return input::take(message, "Safepoint ") &&
           (message.starts_with('"') || message.starts_with('\\') ||
            mentions(message, ", Time since last"));
}

bool is_safepoint(std::string_view message) {
    return is_named_safepoint(message) || message.starts_with("Total time for which");
}

/// False for the program's own output, which may have brackets and times, too.
bool is_from_jvm(const UnifiedRecord& record) {
    if (record.collection || is_stall(record.message) || is_named_safepoint(record.message))
        return true;
    if (!record.tags.empty()) return record.decorations > 1 || is_safepoint(record.message);
    return (record.stamp.up || record.stamp.wall) &&
           starts_with_any(record.message,
                           {"Total time for which", "Pause Young", "Pause Full", "Using G1",
                            "Using Serial", "Using Parallel", "Using Shenandoah", "Using The Z"});
}

/// Returns where a record begins in the middle of a line, or the size of `text`. This happens after
/// a prefix, and after output without a line end.
std::size_t next_unified_record(std::string_view text) {
    constexpr std::size_t longest_head = 240;
    for (std::size_t at = text.find('[', 1); at < text.size(); at = text.find('[', at + 1))
        if (text[at - 1] != ']' && is_from_jvm(unified_record(text.substr(at, longest_head))))
            return at;
    return text.size();
}

/// Finds a pause in a line whose beginning is damaged.
std::optional<std::string_view> pause_within(std::string_view text) {
    if (mentions(text, "GC(") && mentions(text, ") Pause "))
        return text.substr(text.find(") Pause ") + 2);
    if (mentions(text, "Safepoint ") && mentions(text, ", Time since last"))
        return text.substr(text.find("Safepoint "));
    return std::nullopt;
}

/// Reads the first length after the cause and the sizes: "Pause Full (x) 9M->1M(9M) 7.965ms".
std::optional<Duration> pause_length(std::string_view text) {
    for (std::size_t at = text.find("ms"); at < text.size(); at = text.find("ms", at + 1)) {
        std::string_view before = input::trimmed(text.substr(0, at));
        std::string_view digits = take_suffix(before, "0123456789.,-");
        if (digits.empty()) continue;
        const auto number = input::take_decimal(digits);
        if (!number || !digits.empty() || take_suffix(before, " \t").empty()) break;
        if (!before.empty() && input::is_digit(before.back())) break;
        return input::scaled(*number, input::ns_per_ms);
    }
    return std::nullopt;
}

/// True for the line that announces a pause. It has a name and causes, but no figures.
bool is_start_of_pause(const UnifiedRecord& record) {
    if (!record.tags.empty()) return mentions(record.tags, "start");
    int depth = 0;
    for (const char c : record.message) {
        depth += static_cast<int>(c == '(') - static_cast<int>(c == ')');
        if (depth == 0 && input::is_digit(c)) return false;
    }
    return depth == 0;
}

class JdkUnified final : public Format {
public:
    explicit JdkUnified(Measure measure) : pauses_(measure) {}

    Line line(std::string_view text, Sink& sink) override {
        if (text.ends_with(" messages dropped due to async logging")) {
            sink.skip("warnings that Java dropped lines, so pauses may be missing");
            return Line::Ours;
        }
        Line result = Line::Foreign;
        while (!text.empty()) {
            const std::size_t end = next_unified_record(text);
            const Line part = read(text.substr(0, end), sink);
            if (result != Line::Ours && part != Line::Foreign) result = part;
            text.remove_prefix(end);
        }
        return result;
    }

    void finish(Sink& sink) override {
        pauses_.finish("-Xlog:safepoint", sink);
        if (started_line_ > 0 && started_full_)
            sink.unreadable_at(pause_at_end_of_file, started_line_);
        else if (started_line_ > 0)
            sink.skip("pauses that have no end in their file");
        if (sink.empty() && !concurrent_.empty())
            sink.refuse_at(std::string(concurrent_).append(jdk_lacks_pauses), concurrent_line_);
    }

private:
    Line read(std::string_view text, Sink& sink) {
        Line result = Line::Ours;
        UnifiedRecord record = unified_record(text);
        const std::tuple shape{record.decorations, record.stamp.up.has_value(),
                               record.stamp.wall.has_value()};
        if (is_from_jvm(record) || (shape == shape_ && is_safepoint(record.message))) {
            shape_ = shape;
        } else if (const auto pause = pause_within(text)) {
            record = {};
            record.message = *pause;
        } else if (shape == shape_ && (record.stamp.up || record.stamp.wall)) {
            record.message = {};  // another tag of the JVM: only its time matters
            result = Line::Unknown;
        } else {
            return Line::Foreign;
        }
        if (shape == shape_ && record.stamp.up) {
            if (started_line_ > 0 && started_full_ && *record.stamp.up < last_up_ - seconds(1))
                sink.unreadable_at("pauses during which the process ended",
                                   std::exchange(started_line_, 0));
            last_up_ = *record.stamp.up;
        }
        if (shape == shape_) stamp_line(record.stamp, sink);
        message(record, sink);
        return result;
    }

    void message(const UnifiedRecord& record, Sink& sink) {
        const std::string_view text = record.message;
        if (text.starts_with("Pause ")) return pause(record, sink);
        if (is_safepoint(text)) return safepoint(text, sink);
        if (is_stall(text)) return stall(record, sink);
        if (starts_with_any(text, {"User=", "Concurrent "})) {
            const auto paused = std::exchange(just_paused_, std::nullopt);
            if (paused && paused == record.collection)
                pauses_.elapsed(input::after(text, "Real="), sink);
        }
        if (text.starts_with("Concurrent ") && text.ends_with("ms"))
            return sink.skip(concurrent_phases);
        if (text.starts_with("Using ") && !record.collection && started_line_ > 0 &&
            !mentions(text, "workers"))
            sink.unreadable_at("pauses during which the process ended",
                               std::exchange(started_line_, 0));
        note_collector(text, sink);
    }

    void pause(const UnifiedRecord& record, Sink& sink) {
        const std::string_view text = record.message;
        // Shenandoah's statistics and ZGC's subphases repeat parts of pauses.
        if (record.tags == "gc,stats" || mentions_any(text, {" (G) ", " (N) ", " = "}) ||
            starts_with_any(text, {"Pause Roots", "Pause Weak Roots", "Pause Mark Try"}))
            return;
        const bool full = starts_with_any(text, {"Pause Full", "Pause Degenerated"});
        const auto length = pause_length(text);
        if (started_line_ > 0 && started_full_ && record.collection > started_number_)
            sink.unreadable_at("full collections whose end is missing", started_line_);
        if (!length && is_start_of_pause(record)) {
            started_number_ = record.collection;
            started_line_ = sink.line();
            started_full_ = full;
            return;
        }
        started_line_ = 0;
        just_paused_ = record.collection;
        JvmPauses::Pause pause = JvmPauses::ended(length.value_or(Duration{}), sink);
        pause.complete = length.has_value();
        // Serial and CMS may run a full collection within a young one, which then ends later.
        if (last_full_ && record.collection == *last_full_ - 1 && text.starts_with("Pause Young"))
            pauses_.outer_collection(pause, sink);
        else
            pauses_.collection(pause, sink);
        last_full_ = full ? record.collection : std::nullopt;
    }

    void safepoint(std::string_view text, Sink& sink) {
        std::string_view rest = input::trimmed(
            input::after(text, text.front() == 'T' ? jdk_stopped : "Total:").value_or(""));
        const auto number = input::take_decimal(rest);
        rest = input::trimmed(rest);
        if (!number || !starts_with_any(rest, {"ns", "s"}))
            return sink.unreadable("safepoints without a total time");
        started_line_ = 0;
        pauses_.safepoint(
            JvmPauses::ended(input::scaled(*number, rest.front() == 's' ? input::ns_per_s : 1),
                             sink),
            sink);
    }

    void stall(const UnifiedRecord& record, Sink& sink) {
        // The name of the thread may contain anything.
        if (const auto length =
                pause_length(record.message.substr(record.message.find_last_of("()"))))
            pauses_.stall(JvmPauses::ended(*length, sink), sink);
        else if (!is_start_of_pause(record))
            sink.unreadable("stalls without a readable length");
    }

    void note_collector(std::string_view text, Sink& sink) {
        if (!concurrent_.empty()) return;
        const bool z =
            text.contains("The Z Garbage Collector") || text.starts_with("Garbage Collection (") ||
            text.starts_with("Minor Collection (") || text.starts_with("Major Collection (");
        const bool shenandoah = text.starts_with("Using Shenandoah");
        if (!z && !shenandoah) return;
        concurrent_ = z ? "ZGC" : "Shenandoah";
        concurrent_line_ = sink.line();
    }

    JvmPauses pauses_;
    /// The JVM's last line: how many decorations it had, and whether an uptime and a wall time.
    std::tuple<int, bool, bool> shape_;
    std::uint64_t started_line_ = 0;              ///< where a pause began that has not ended yet
    std::optional<std::int64_t> started_number_;  ///< the collection of that pause
    std::optional<std::int64_t> just_paused_;  ///< the next processor times are those of its pause
    Duration last_up_{};
    bool started_full_ = false;
    std::optional<std::int64_t> last_full_;  ///< the number of the last collection, if it was full
    std::string_view concurrent_;  ///< name of the collector, if it hardly stops the program
    std::uint64_t concurrent_line_ = 0;
};

bool is_jdk_unified_line(std::string_view line) {
    return is_from_jvm(unified_record(line)) || next_unified_record(line) < line.size() ||
           pause_within(line);
}

}  // namespace

const FormatEntry jdk_unified_format{
    {"jdk-unified", "a log of JDK 9 or later, from -Xlog:safepoint or -Xlog:gc", Measure::Pause},
    is_jdk_unified_line,
    nullptr,
    [](const ReadOptions&, Measure measure) -> std::unique_ptr<Format> {
        return std::make_unique<JdkUnified>(measure);
    },
    "there is no line 'Safepoint ... Total' and no 'Pause ... ms'; run Java with -Xlog:safepoint"};

}  // namespace lockstep::logs
