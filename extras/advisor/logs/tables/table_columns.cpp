#include "extras/advisor/logs/tables/table_columns.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "extras/advisor/logs/series/line_search.hpp"
#include "extras/advisor/logs/series/table_lengths.hpp"
#include "extras/advisor/logs/series/table_times.hpp"
#include "extras/advisor/logs/tables/table_names.hpp"
#include "support/text/text.hpp"

#include <algorithm>
#include <array>
#include <set>
#include <utility>

namespace lockstep::logs::table {
namespace {

/// What the name and the first fields of a column show.
struct Profile {
    enum class Kind : std::uint8_t { Empty, Text, Time, TimeOfDay, Length } kind = Kind::Text;
    Name name;
    bool own_units = false;  ///< its fields have units
    bool day_numbers = false;

    bool has_unit() const { return own_units || name.unit != 0; }
};
using Holds = Profile::Kind;
using Positions = std::vector<std::size_t>;

/// Seconds since a start may have the same size, so the name or a long fraction must show it, too.
bool has_day_numbers(const Layout& layout, std::size_t column, const Name& name) {
    bool shown = false;
    for (const Row& row : layout.rows) {
        if (!any_length(row[column])) continue;
        if (!day_number_in_ms(row[column])) return false;
        shown = shown || name.date || row[column].size() > 12;
    }
    return shown && name.unit == 0;
}

Profile profile_of(const Layout& layout, std::size_t column) {
    Profile made;
    made.name = understand_name(layout.header[column]);
    const Name& name = made.name;
    const bool for_times = (name.time || name.start || name.end) && !name.length;
    const bool for_lengths = !for_times && (name.length || name.unit != 0);
    std::size_t filled = 0, times = 0, clocks = 0, lengths = 0, absent = 0;
    for (const Row& row : layout.rows) {
        const std::string_view field = row[column];
        if (is_blank(folded(field))) continue;
        ++filled;
        absent += folded(field) == "n/a" ? 1 : 0;
        const auto length = any_length(field);
        const bool may_be_time = !length || !for_lengths || name.start || name.end;
        if (may_be_time && is_time(field)) {
            ++times;
        } else if (for_times && is_time_of_day(field)) {
            ++clocks;
        } else if (length) {
            ++lengths;
            made.own_units = made.own_units || length->own_unit != 0;
        }
    }
    made.day_numbers = for_times && has_day_numbers(layout, column, name);
    // A series may have the name of a label, such as "node".
    const bool label = name.label && !(made.own_units && lengths == filled && lengths > 1);
    if (filled == 0)
        made.kind = for_lengths ? Holds::Length : Holds::Empty;
    else if (clocks > times + lengths)
        made.kind = Holds::TimeOfDay;
    else if (made.day_numbers || (times > lengths && (for_times || 2 * times >= filled)) ||
             (name.time && !made.has_unit()))
        made.kind = Holds::Time;
    else if (!label && lengths > 0 && (for_lengths || 2 * lengths + absent >= filled))
        made.kind = Holds::Length;
    return made;
}

/// True for 20260301, and for 46082.5 or 1.77236e+12, as spreadsheets write times.
bool may_be_date(std::string_view number) {
    return day_number_in_ms(number) || mentions_any(number, {"e+09", "e+1"}) ||
           (number.size() >= 8 && number.starts_with("20") &&
            std::ranges::all_of(number, input::is_digit));
}

/// True if the column has times that count from any start, such as that of the process. A name
/// such as "elapsed" may also mean lengths, so it counts only `beside_lengths`.
bool counts_from_start(const Layout& layout, std::size_t column, const Profile& profile,
                       bool beside_lengths) {
    const auto words = words_of_name(layout.header[column]);
    const auto has = [&words](std::string_view list) {
        return std::ranges::any_of(words,
                                   [list](const auto& word) { return is_one_of(word, list); });
    };
    const bool may_be_time =
        beside_lengths && !words.empty() && std::ranges::all_of(words, [](const auto& word) {
            return is_one_of(word, "t time elapsed start started begin offset relative") ||
                   unit_of_word(word) != 0;
        });
    if (profile.day_numbers || profile.name.date || has("epoch unix utc") ||
        !(profile.name.time || has("uptime since") || may_be_time))
        return false;
    std::vector<Duration> times;
    bool are_dates = true;
    for (const Row& row : layout.rows) {
        const std::string field = folded(row[column]);
        auto length = parse_length(field, '.', input::ns_per_s);
        if (!length) length = parse_length(field, ',', input::ns_per_s);
        if (is_time(field)) return false;
        if (!length) continue;
        times.push_back(length->value);
        are_dates = are_dates && may_be_date(field);
    }
    if (times.empty() || (are_dates && !profile.has_unit())) return false;
    // A column such as "time_ms" may also have lengths.
    return profile.kind == Holds::Time ||
           (profile.kind == Holds::Length &&
            (has("timestamp ts") ||
             (times.size() > 2 && std::ranges::is_sorted(times) && times.front() < times.back())));
}

class ColumnChooser {
public:
    explicit ColumnChooser(const Layout& layout) : layout_(layout) {
        for (std::size_t i = 0; i < std::max(layout.width, layout.header.fields.size()); ++i)
            all_.push_back(profile_of(layout, i));
    }

    Result<Columns> choose(const std::string& wanted) {
        const auto named =
            all_.size() == 1 ? std::optional<std::size_t>(0) : find_column(layout_, wanted);
        if (named && all_.size() > 1 && all_[*named].kind == Holds::Time && all_[*named].name.end) {
            find_times(named);
        } else if (named) {
            all_[*named].kind = Holds::Length;
            asked_for_ = named;
            find_times({});
            made_.lengths = {*named};
            made_.is_asked_for = find_column(layout_, wanted).has_value();
        } else if (wanted.empty() || wanted == "all") {
            find_times({});
            if (wanted.empty() && find_undated()) return made_;
            made_.lengths = wanted.empty() ? likely_lengths() : possible_series();
        } else {
            return refusal(fmt::format("no column is called '{}'; for --column, the columns are",
                                       text::printable(wanted)));
        }
        if (!made_.lengths.empty()) made_.unused_end = std::exchange(made_.end, {});
        if (made_.lengths.empty() && !made_.end)
            return refusal(
                "it is not clear which column has the lengths; choose one with --column:");
        for (const std::size_t column : made_.lengths)
            if (has_states(column))
                return Error{
                    fmt::format("{} has states (0 or 1), not lengths; pass the JSON of the "
                                "range query, or a table with starts and ends",
                                text::printable(called(column))),
                    "", 0, 0};
        made_.unit = unit_column();
        add_notes(wanted.empty());
        return made_;
    }

private:
    Positions where(bool (*test)(const Profile&)) const {
        Positions found;
        for (std::size_t i = 0; i < all_.size(); ++i)
            if (test(all_[i])) found.push_back(i);
        return found;
    }
    Positions numeric() const {
        return where([](const Profile& p) { return p.kind == Holds::Length; });
    }
    /// A series may have its first value after the sample.
    Positions possible_series() const {
        Positions found = where([](const Profile& p) {
            return p.kind == Holds::Length || (p.kind == Holds::Empty && !p.name.label);
        });
        std::erase_if(found, [this](std::size_t i) {
            return all_[i].kind == Holds::Empty && layout_.header[i].empty();
        });
        return found;
    }

    bool has_states(std::size_t column) const {
        return is_state_metric(layout_.header[column]) &&
               std::ranges::all_of(layout_.rows, [column](const Row& row) {
                   return is_blank(folded(row[column])) || is_one_of(row[column], "0 1");
               });
    }

    /// Finds a column of units that is named so, or has no name and follows the lengths.
    std::optional<std::size_t> unit_column() const {
        if (made_.lengths.size() != 1) return std::nullopt;
        for (std::size_t i = 0; i < all_.size(); ++i) {
            const std::string name = folded(layout_.header[i]);
            const bool placed = name.empty() ? i == made_.lengths.front() + 1
                                             : mentions_any(name, {"unit", "einheit"});
            const auto is_unit = [i](const Row& row) { return unit_of_word(folded(row[i])) != 0; };
            if (placed && std::ranges::any_of(layout_.rows, is_unit)) return i;
        }
        return std::nullopt;
    }

    /// Gives a time of day the date of its name ("End date" for "End time"), or else the nearest
    /// date on its left, or else the first date.
    TimeColumn with_date(std::size_t column, const Positions& dates) const {
        if (all_[column].kind == Holds::Time) return {column, {}, all_[column].day_numbers};
        const Name& name = all_[column].name;
        for (const std::size_t date : dates)
            if ((name.start && all_[date].name.start) || (name.end && all_[date].name.end))
                return {column, date};
        const auto after = std::ranges::upper_bound(dates, column);
        return {column, after == dates.begin() ? *after : *(after - 1)};
    }

    /// Returns true if the only times count from a start, and another column has the lengths.
    bool find_times_since_start(const Positions& dates) {
        for (std::size_t i = 0; i < all_.size(); ++i) {
            const auto is_other = [i](std::size_t column) { return column != i; };
            const bool beside_lengths = std::ranges::any_of(numeric(), [&](std::size_t other) {
                return other != i &&
                       (other == asked_for_ || (all_[other].name.length && all_[other].has_unit()));
            });
            if (std::ranges::any_of(dates, is_other) || std::ranges::none_of(numeric(), is_other) ||
                i == asked_for_ || !counts_from_start(layout_, i, all_[i], beside_lengths))
                continue;
            all_[i].kind = Holds::Time;
            made_.start = {
                i, {}, false, all_[i].name.unit != 0 ? all_[i].name.unit : input::ns_per_s};
            made_.notes.push_back(
                called(i) + (all_[i].has_unit()
                                 ? " is read as the time since a start"
                                 : " is read as seconds since a start; for another unit, give it a "
                                   "name such as timestamp_ms"));
            return true;
        }
        return false;
    }

    void find_times(std::optional<std::size_t> end) {
        const Positions dates = where([](const Profile& p) { return p.kind == Holds::Time; });
        if (find_times_since_start(dates) || dates.empty()) return;
        Positions times = where([](const Profile& p) { return p.kind == Holds::TimeOfDay; });
        if (layout_.rows.front()[dates.front()].contains(':'))
            std::erase_if(times, [this](std::size_t i) { return !all_[i].name.end; });
        times.append_range(dates);
        // "Start" and "End" say more than "Created" and "Closed", which may be about a ticket.
        const auto first = [&](bool Name::* says) {
            const auto fits = [&](std::size_t i) { return all_[i].name.*says; };
            auto it = std::ranges::find_if(times, [&](std::size_t i) {
                return fits(i) && mentions_any(folded(layout_.header[i]), {"start", "beg", "end"});
            });
            if (it == times.end()) it = std::ranges::find_if(times, fits);
            return it == times.end() ? std::nullopt : std::optional(*it);
        };
        const std::size_t start =
            first(&Name::start)
                .value_or(
                    first(&Name::time)
                        .value_or(all_[times.front()].name.end ? dates.front() : times.front()));
        if (!end) end = first(&Name::end);
        if (!end && dates.size() == 2 && times == dates && numeric().empty()) end = dates.back();
        made_.start = with_date(start, dates);
        if (end && end != start && end != made_.start->date) made_.end = with_date(*end, dates);
    }

    /// Returns true if only a start and an end without dates can give the lengths.
    bool find_undated() {
        const Positions starts = where([](const Profile& p) { return p.name.start; });
        const Positions ends = where([](const Profile& p) { return p.name.end; });
        if (made_.start || starts.size() != 1 || ends.size() != 1 || starts == ends) return false;
        const UndatedColumns pair{starts.front(), ends.front()};
        const Profile& start = all_[pair.start];
        // "down" and "up" with units or numbers are more likely two lengths.
        const bool numbers = start.kind == Holds::Length && !start.own_units &&
                             mentions_any(folded(layout_.header[pair.start]), {"start", "beg"});
        if (start.kind != all_[pair.end].kind || (!numbers && start.kind != Holds::TimeOfDay))
            return false;
        for (const std::size_t i : numeric())
            if (i != pair.start && i != pair.end && (all_[i].name.length || all_[i].has_unit()))
                return false;
        made_.undated = pair;
        made_.notes.push_back(fmt::format("each length is the time from {} to {}",
                                          called(pair.start), called(pair.end)));
        return true;
    }

    /// True if the columns measure the same thing, each for another process.
    bool are_series(const Positions& columns) const {
        if (columns.size() < 2 || !made_.start || layout_.header.fields.empty()) return false;
        std::set<std::string> topics;
        for (const std::size_t i : columns) topics.insert(metric_topics(layout_.header[i]));
        if (topics.size() > (topics.contains("") ? 2U : 1U)) return false;
        const Name& first = all_[columns.front()].name;
        const auto alike = [&](std::size_t i) {
            return all_[i].name.stem == first.stem && folded(first.stem) != "p";  // not p50, p99
        };
        const auto formatted = [&](std::size_t i) {
            return (all_[i].own_units || all_[i].kind == Holds::Empty) &&
                   all_[i].name.length == first.length;
        };
        return std::ranges::all_of(columns, alike) || std::ranges::all_of(columns, formatted);
    }

    /// Beside a start and an end, a column such as "latency" measures something else.
    bool is_whole_length(std::size_t column) const {
        const std::string name = folded(layout_.header[column]);
        return unit_of_word(name) != 0 ||
               std::ranges::any_of(
                   std::array{"dur", "length", "dauer", "outage", "down", "pause", "elapsed"},
                   [&](const char* word) { return name.contains(word); });
    }

    /// Returns no column if the choice is unclear, or if start and end give the lengths.
    Positions likely_lengths() const {
        Positions named =
            where([](const Profile& p) { return p.kind == Holds::Length && p.name.length; });
        Positions with_unit =
            where([](const Profile& p) { return p.kind == Holds::Length && p.has_unit(); });
        if (made_.end)
            return named.size() == 1 && all_[named[0]].has_unit() && is_whole_length(named[0])
                       ? named
                       : Positions{};
        if (are_series(possible_series())) return possible_series();
        if (with_unit.size() == 1 && (named.empty() || all_[with_unit[0]].name.length))
            return with_unit;
        if (with_unit.empty() && named.size() == 1) return named;
        // Bare numbers may be anything, if some typed lengths stand in a column of remarks.
        const Positions typed = where(
            [](const Profile& p) { return p.kind == Holds::Text && p.own_units && !p.name.label; });
        if (numeric().size() == 1) return typed.empty() ? numeric() : Positions{};
        const Positions others = where([](const Profile& p) { return p.kind != Holds::Time; });
        return others.size() == 1 ? others : Positions{};
    }

    std::string called(std::size_t i) const { return column_called(layout_.header[i], i); }

    void add_notes(bool guessed) {
        auto& notes = made_.notes;
        if (!made_.start && numeric().size() > made_.lengths.size())
            notes.emplace_back(
                "the rows have no times; if a column has seconds since a start, name it "
                "timestamp_s");
        if (made_.start && made_.start->day_numbers)
            notes.push_back(called(made_.start->column) +
                            " is read as a spreadsheet's day numbers");
        if (made_.start && made_.end)
            notes.push_back(fmt::format("each length is the time from {} to {}",
                                        called(made_.start->column), called(made_.end->column)));
        else if (made_.start && made_.start->since_start_unit == 0 &&
                 !all_[made_.start->column].name.time)
            notes.push_back("the times come from " + called(made_.start->column));
        if (made_.lengths.size() > 1)
            notes.push_back(
                fmt::format("the {} series count together, as if one process had them all; "
                            "--column selects one",
                            made_.lengths.size()));
        else if (guessed && made_.unused_end)
            notes.push_back(fmt::format(
                "the lengths come from {}; for the time from start to end, add --column {}",
                called(made_.lengths.front()), made_.unused_end->column + 1));
        else if (guessed && !made_.end && possible_series().size() > 1)
            notes.push_back(fmt::format("the lengths come from {}; --column selects another",
                                        called(made_.lengths.front())));
    }

    Error refusal(std::string text) const {
        const Row& header = layout_.header;
        text += header.fields.empty() ? fmt::format(" 1 to {} (without names)", all_.size())
                                      : " " + text::printable(joined(header.fields));
        if (numeric().size() > 1) text += "; --column all reads every column of lengths";
        return {std::move(text), "", 0, 0};
    }

    const Layout& layout_;
    std::vector<Profile> all_;              ///< by column
    std::optional<std::size_t> asked_for_;  ///< the column of lengths that --column names
    Columns made_;
};

}  // namespace

std::string TimeColumn::text(const Row& row) const {
    if (const auto ms = day_numbers ? day_number_in_ms(row[column]) : std::nullopt)
        return std::to_string(*ms);
    if (!date) return std::string(row[column]);
    std::string_view day = row[*date];
    if (const auto colon = day.find(':'); colon != std::string_view::npos)
        day = day.substr(0, day.find_last_of(" T", colon));
    return fmt::format("{} {}", day, row[column]);
}

std::optional<std::size_t> find_column(const Layout& layout, const std::string& wanted) {
    if (wanted.empty()) return std::nullopt;
    const std::size_t width = std::max(layout.width, layout.header.fields.size());
    for (std::size_t i = 0; i < width; ++i)
        if (layout.header[i] == wanted) return i;
    for (std::size_t i = 0; i < width; ++i)
        if (folded(layout.header[i]) == folded(wanted) || std::to_string(i + 1) == wanted) return i;
    return std::nullopt;
}

std::string column_called(std::string_view name, std::size_t column) {
    return name.empty() ? fmt::format("column {}", column + 1) : fmt::format("column '{}'", name);
}

Result<Columns> choose_columns(const Layout& layout, const std::string& wanted) {
    return ColumnChooser(layout).choose(wanted);
}

}  // namespace lockstep::logs::table
