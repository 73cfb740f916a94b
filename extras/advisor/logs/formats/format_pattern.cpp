// Any log, with a regular expression that finds the length and the time in a line.
#include "core/base/format.hpp"
#include "extras/advisor/logs/formats/line_pattern.hpp"
#include "extras/advisor/logs/formats/log_times.hpp"
#include "extras/advisor/logs/series/format.hpp"
#include "extras/advisor/logs/series/line_search.hpp"
#include "extras/advisor/logs/series/table_rows.hpp"
#include "extras/advisor/logs/tables/table_names.hpp"
#include "extras/advisor/logs/tables/table_notation.hpp"
#include "support/text/text.hpp"

#include <algorithm>

namespace lockstep::logs {
namespace {

enum class GroupRole : std::uint8_t { Unnamed, Length, Unit, Start, End, Other };

GroupRole role_of_group(const std::string& name) {
    if (name.empty()) return GroupRole::Unnamed;
    if (name == "unit") return GroupRole::Unit;
    const table::Name meaning = table::understand_name(name);
    if (meaning.time) return GroupRole::End;
    if (meaning.length || meaning.unit != 0 || name == "len") return GroupRole::Length;
    if (meaning.start) return GroupRole::Start;
    return meaning.end ? GroupRole::End : GroupRole::Other;
}

/// The texts that the groups found in one line.
struct Captured {
    std::string length;  ///< folded
    std::int64_t unit = 0;
    std::string start;
    std::string end;
    Stamp line_time;
    std::uint64_t line = 0;
};

/// Reads a time without a year, or seconds since any start.
Stamp captured_uptime(const std::string& text) {
    std::string_view rest = text;
    if (const auto number = input::take_decimal(rest); number && (rest.empty() || rest == "s"))
        return {std::nullopt, input::scaled(*number, input::ns_per_s)};
    if (const auto time = table::time_of_day(text)) return {std::nullopt, time};
    if (const auto syslog = input::prefix_wrapper(text + " host program: ", false);
        syslog && syslog->time)
        return {std::nullopt, Duration{syslog->time->ns}};
    return time_in_line(text, false);
}

bool continues_a_word(char c) {
    return input::is_digit(c) || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
}

/// A group may find only a part of a length: the "1" or the "50s" of "1m50s", or the "1" of "1.5s".
/// Returns the whole length if it has more digits than text[from, to), and that part otherwise.
std::string_view widened_to_length(std::string_view text, std::size_t from, std::size_t to) {
    constexpr std::size_t reach = 24;
    const std::string_view part = text.substr(from, to - from);
    if (part.empty() || part.size() > reach || !input::is_digit(part.front())) return part;
    std::size_t first = from;
    while (first > 0 && from - first < reach &&
           (continues_a_word(text[first - 1]) || text[first - 1] == '.' || text[first - 1] == ','))
        --first;
    if (!input::is_digit(text[first]) ||
        (first > 0 && !mentions(" \t=([\"", text.substr(first - 1, 1))))
        first = from;
    // Beyond ", " or a blank between two digits stands another value.
    std::size_t last = to;
    while (
        last < text.size() && last - to < reach && !text.substr(last).starts_with(", ") &&
        !(text[last - 1] == ' ' && input::is_digit(text[last]) && input::is_digit(text[last - 2])))
        ++last;
    const auto digits = std::ranges::count_if(part, input::is_digit);
    for (; last >= to; --last) {
        const std::string_view longer = text.substr(first, last - first);
        if (std::ranges::count_if(longer, input::is_digit) == digits) break;
        if (!continues_a_word(longer.back()) ||
            (last < text.size() && continues_a_word(text[last])))
            continue;
        const auto length = table::any_length(longer);
        if (length && length->own_unit != 0 && length->lacks == table::Length::Lacks::Nothing)
            return longer;
    }
    return part;
}

class PatternLog final : public Format {
public:
    PatternLog(const ReadOptions& options, Measure measure)
        : options_(options),
          measure_(measure),
          pattern_(LinePattern::compile(options.pattern)),
          notation_(options, ',') {
        if (pattern_) names_ = pattern_.value().names();
        for (const std::string& name : names_) roles_.push_back(role_of_group(name));
    }

    Line line(std::string_view text, Sink& sink) override {
        const auto outcome = pattern_ ? pattern_.value().search(text) : LinePattern::Outcome::None;
        if (outcome == LinePattern::Outcome::None) return Line::Foreign;
        if (outcome == LinePattern::Outcome::TooMuchWork) {
            sink.refuse(
                "--pattern takes too long for this line; begin it with fixed text, and avoid "
                "nested repeats such as (a+)+");
        } else if (const Captured found = captured(text, sink.line()); !read(found, sink)) {
            waiting_.push_back(found);
        }
        return Line::Ours;
    }

    void finish(Sink& sink) override {
        notation_.settle(sink);
        for (const Captured& found : waiting_) {
            sink.begin_line(found.line);
            if (!sink.refused()) read(found, sink);
        }
        const LogTimes log = has_own_clock_ ? LogTimes{} : log_times();
        add_reports(reports_, log, measure_, sink);
        if (sink.has_now() && !log.earliest.wall && !log.earliest.up)
            sink.note("the observation lasts only from the first to the last match");
    }

private:
    Captured captured(std::string_view text, std::uint64_t line) {
        Captured found{"", 0, "", "", log_times().current, line};
        const auto has = [this](GroupRole role) { return std::ranges::contains(roles_, role); };
        for (std::size_t i = 1; i < roles_.size(); ++i) {
            const auto group = pattern_.value().group(i);
            if (!group) continue;
            const std::string value(input::trimmed(*group));
            GroupRole role = roles_[i];
            if (role == GroupRole::Unnamed)
                role = guessed_role(value, found, has(GroupRole::Length), has(GroupRole::End));
            if (role == GroupRole::Start) found.start = value;
            if (role == GroupRole::End) found.end = value;
            if (role == GroupRole::Unit) found.unit = table::unit_of_word(table::folded(value));
            if (role != GroupRole::Length) continue;
            const auto begin = static_cast<std::size_t>(group->data() - text.data());
            const std::size_t end = begin + group->size();
            found.length = table::folded(input::trimmed(widened_to_length(text, begin, end)));
            if (found.unit == 0) found.unit = unit_of_group(names_[i], text.substr(end, 24));
        }
        return found;
    }

    /// Guesses from its text whether an unnamed group has captured a time, a length or a unit.
    GroupRole guessed_role(const std::string& value, const Captured& found, bool named_length,
                           bool named_time) {
        if (table::unit_of_word(table::folded(value)) != 0) return GroupRole::Unit;
        const bool alone = roles_.size() == 2 && measure_ != Measure::LeadershipLost;
        const Stamp uptime = captured_uptime(value);
        const bool time = table::is_time(value) || table::is_time_of_day(value) ||
                          (!table::any_length(value) && (uptime.wall || uptime.up));
        if (time && !alone && !named_time && found.end.empty()) return GroupRole::End;
        if (named_length) return GroupRole::Other;
        if (found.length.empty() || !table::any_length(found.length)) return GroupRole::Length;
        if (table::any_length(value)) ambiguous_ = true;
        return GroupRole::Other;
    }

    /// A unit right behind the group comes first, then the name of the group, then --unit.
    std::int64_t unit_of_group(const std::string& name, std::string_view behind) const {
        const std::string words = table::folded(behind);
        std::string_view rest = words;
        if (const std::int64_t unit = table::unit_of_word(table::take_letters(rest))) return unit;
        const std::int64_t named = table::understand_name(name).unit;
        return named != 0 ? named : unit_named(options_.unit).value_or(0);
    }

    /// Returns std::nullopt if later lines must show the order of day and month.
    std::optional<Stamp> stamp_of(const std::string& text, std::uint64_t line, Sink& sink) {
        if (text.empty()) return Stamp{};
        // Hadoop's "26/03/01" has the year first, which only the whole line shows.
        if (text.size() > 8 && text[2] == '/' && text[8] == ' ' && options_.dates.empty() &&
            waiting_.empty() && log_times().current.wall)
            return log_times().current;
        const auto [wall, later] = notation_.time(text, line);
        if (later) return std::nullopt;
        const Stamp stamp = wall ? Stamp{wall, std::nullopt} : captured_uptime(text);
        if (!stamp.wall && !stamp.up)
            sink.refuse(fmt::format(
                "--pattern found the time '{}'; expected one such as 2026-03-01 12:00:00, or "
                "seconds since a start",
                text::printable(text.substr(0, 60))));
        // The other lines of the log have comparable times only if they are of the same kind.
        if (stamp.up && stamp.up != log_times().current.up) has_own_clock_ = true;
        return stamp;
    }

    /// Returns false if the line must wait for Notation::settle().
    bool read(const Captured& found, Sink& sink) {
        const auto start = stamp_of(found.start, found.line, sink);
        const auto end = stamp_of(found.end, found.line, sink);
        auto [length, later] = notation_.length(found.length, found.unit, found.line);
        if (later || !start || !end) return false;
        if (measure_ == Measure::LeadershipLost) length = table::Length{};
        if (found.length.empty() && start->wall && end->wall)
            length = table::Length{*end->wall - *start->wall};
        const bool is_start = !found.start.empty();
        const Stamp time = is_start ? *start : found.end.empty() ? found.line_time : *end;
        if (ambiguous_ || (roles_.size() < 2 && !length))
            sink.refuse(
                "it is not clear which part of --pattern is the length; mark it with a named "
                "group: 'stalled for (?<length>\\d+ms)'");
        else if (!length)
            sink.unreadable("matches of --pattern without a readable length");
        else if (length->lacks != table::Length::Lacks::Nothing)
            sink.refuse(fmt::format("'{}' has no unit; give it with --unit (ns, us, ms, s, m or h)",
                                    text::printable(found.length.substr(0, 60))));
        else if (length->value.ns < 0 || length->value > Sink::longest_length)
            sink.ended(measure_, length->value);  // refuses it
        else
            reports_.push_back({time, length->value, found.line, is_start});
        return true;
    }

    const ReadOptions& options_;
    Measure measure_;
    Result<LinePattern> pattern_;
    std::vector<std::string> names_;  ///< by the number of the group
    std::vector<GroupRole> roles_;
    table::Notation notation_;
    std::vector<Captured> waiting_;
    std::vector<Report> reports_;
    bool has_own_clock_ = false;
    bool ambiguous_ = false;  ///< two groups without names have found a length
};

}  // namespace

const FormatEntry pattern_format{
    {"pattern", "any other log, read with --pattern 'stalled for (\\d+ms)'", Measure::Pause},
    nullptr,
    nullptr,
    [](const ReadOptions& options, Measure measure) -> std::unique_ptr<Format> {
        return std::make_unique<PatternLog>(options, measure);
    },
    "--pattern finds no length"};

}  // namespace lockstep::logs
