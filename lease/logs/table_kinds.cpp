#include "lease/logs/table_kinds.hpp"

#include "core/base/joined.hpp"

#include "lease/logs/line_search.hpp"
#include "lease/logs/table_lengths.hpp"
#include "lease/logs/table_names.hpp"
#include "lease/logs/table_times.hpp"
#include "text/text.hpp"
#include <fmt/core.h>

#include <algorithm>
#include <set>

namespace lockstep::data::table {
namespace {

using Role = RowKinds::Role;

constexpr std::size_t most_kinds = 64;

bool has_word(const std::vector<std::string>& words, std::string_view list) {
    return std::ranges::any_of(words, [list](const auto& word) { return is_one_of(word, list); });
}

bool is_truth_value(std::string_view field) {
    return is_one_of(folded(field), "0 1 true false yes no y n t f");
}

Role role_of_column(const Layout& layout, std::size_t column) {
    const auto words = words_of_name(layout.header[column]);
    if (words.empty()) return Role::Unknown;
    if (is_one_of(words.back(), "id uuid no nr number url")) return Role::Remark;
    if (has_word(words, "status state zustand estado statut result outcome health transition"))
        return Role::State;
    if (has_word(words, "up down success ok available healthy online reachable failed") &&
        std::ranges::all_of(layout.rows, [column](const Row& row) {
            return row[column].empty() || is_truth_value(row[column]) || is_text(row);
        }))
        return Role::State;
    if (has_word(words,
                 "metric metrik measurement measure field stat statistic quantile percentile "
                 "le variable indicator counter") ||
        layout.header[column] == "__name__")
        return Role::Metric;
    if (has_word(words,
                 "note notes comment comments cause reason why description title message "
                 "summary details remark remarks"))
        return Role::Remark;
    if (has_word(words,
                 "instance pod host hostname node server container replica monitor service "
                 "process job app jvm"))
        return has_word(words, "type event") ? Role::Sort : Role::Process;
    if (has_word(words, "series")) return Role::Series;
    const bool sort = has_word(words,
                               "event ereignis type typ kind category class phase action "
                               "operation op key item tag what") ||
                      (words.size() == 1 && has_word(words, "name label"));
    return sort ? Role::Sort : Role::Unknown;
}

/// What a value says about its row.
enum class Sense : std::uint8_t { None, Working, Failing, Opened, Ended, Collection };

Sense sense_of(const std::string& value) {
    const auto words = words_of_name(value);
    if (has_word(words, "concurrent") && !has_word(words, "pause start")) return Sense::None;
    // A state is a word, "monitor_up", "200 OK" or "api is up". "Disk filled up" is none.
    const bool state = !mentions(value, " ") || has_word(words, "is back went monitor service") ||
                       is_digit(value.front());
    if (state && !has_word(words, "not") &&
        has_word(words, "up ok online available operational healthy uptime passing"))
        return Sense::Working;
    if (has_word(words, "young full mixed remark cleanup gc g1 scavenge safepoint parnew old") &&
        metric_topics(value) == metric_topics(has_word(words, "gc pause safepoint") ? "gc" : ""))
        return Sense::Collection;
    if (words.size() == 1 && has_word(words, "minor major")) return Sense::Collection;
    if (words.size() <= 3 && has_word(words,
                                      "triggered trigger firing alerting acknowledged open "
                                      "opened problem start started begin"))
        return Sense::Opened;
    if (words.size() <= 3 && has_word(words,
                                      "resolved resolve closed fixed completed done mitigated "
                                      "postmortem recovered recovery cleared end ended"))
        return Sense::Ended;
    if (has_word(words,
                 "down offline outage unavailable unreachable unhealthy timeout error failed "
                 "failure downtime"))
        return Sense::Failing;
    return Sense::None;
}

/// The same for "pod-1" and "pod-2", and for one metric with different labels.
std::string stem_of_value(const std::string& value) {
    std::string stem = folded(value.substr(0, value.find('{')));
    if (std::ranges::any_of(stem, [](char c) { return c >= 'a' && c <= 'z'; }))
        std::erase_if(stem, is_digit);
    return stem;
}

/// True if most fields of the sample are times or numbers.
bool is_numeric_column(const Layout& layout, std::size_t column) {
    std::ptrdiff_t balance = 0;
    for (const Row& row : layout.rows) {
        const std::string_view field = row[column];
        if (!field.empty())
            balance += any_length(field) || is_time(field) || is_time_of_day(field) ? 1 : -1;
    }
    return balance > 0;
}

std::set<std::size_t> columns_in_use(const Columns& columns) {
    std::set<std::size_t> used(columns.lengths.begin(), columns.lengths.end());
    for (const auto& time : {columns.start, columns.end, columns.unused_end})
        if (time) used.insert({time->column, time->date.value_or(time->column)});
    if (columns.undated) used.insert({columns.undated->start, columns.undated->end});
    if (columns.unit) used.insert(*columns.unit);
    return used;
}

}  // namespace

RowKinds::RowKinds(const Layout& layout, const Columns& columns, const Selection& selection,
                   Measure measure)
    : measure_(measure), from_times_(columns.lengths.empty()) {
    for (const std::size_t column : columns.lengths) {
        const auto words = words_of_name(layout.header[column]);
        names_measure_ = has_word(words, "pause outage downtime stall");
        names_nothing_ = words.size() == 1 && has_word(words, "value val wert");
    }
    const auto used = columns_in_use(columns);
    constexpr std::size_t most_columns = 256;
    const std::size_t width = std::max(layout.width, layout.header.fields.size());
    for (std::size_t column = 0; column < std::min(width, most_columns); ++column) {
        if (used.contains(column)) continue;
        const Role role = role_of_column(layout, column);
        const Name name = understand_name(layout.header[column]);
        const bool may_be_code =
            role >= Role::Process && name.unit == 0 && !name.length &&
            !has_word(words_of_name(layout.header[column]), "time date timestamp at count changed");
        if (!may_be_code && is_numeric_column(layout, column)) continue;
        if (!selection.decides(column))
            watched_.push_back({column, std::string(layout.header[column]), role, {}, false});
        std::set<std::string_view> values;
        for (const Row& row : layout.rows) values.insert(row[column]);
        if (role != Role::Remark && role != Role::State && 2 * values.size() <= layout.rows.size())
            series_columns_.push_back(column);
    }
}

void RowKinds::see(const Row& row) {
    if (row.line <= last_line_) return;
    last_line_ = row.line;
    for (Watched& one : watched_) {
        const std::string_view field = row[one.column].substr(0, 200);
        if (field.empty() || one.values.size() == most_kinds) continue;
        if (std::ranges::find(one.values, field, &Value::text) != one.values.end())
            one.repeats = true;
        else if (!is_blank(folded(field)))
            one.values.push_back({std::string(field), row.line});
    }
}

bool RowKinds::is_mixed(const Watched& column) const {
    std::set<Sense> senses;
    std::set<std::string> stems;
    std::set<std::string> topics;
    std::size_t phrases = 0;
    for (const Value& value : column.values) {
        senses.insert(sense_of(value.text));
        stems.insert(stem_of_value(value.text));
        topics.insert(metric_topics(value.text));
        phrases += mentions(value.text, " ") ? 1 : 0;
    }
    const Role role = column.role;
    if (role == Role::Process || stems.empty()) return false;
    if (senses.contains(Sense::Working)) {
        if (senses.size() > 1) return role != Role::Remark || senses.contains(Sense::Failing);
        if (measure_ == Measure::Outage && role >= Role::Sort && !names_measure_ &&
            !stems.contains("ok"))
            return true;
    }
    if (role == Role::Remark) return false;
    // Each incident may have its own title.
    const bool titles = !column.repeats && 2 * phrases > column.values.size() &&
                        role <= Role::Sort && role != Role::Series &&
                        (measure_ == Measure::Outage || from_times_);
    if (titles) return false;
    if (senses.contains(Sense::Opened) && senses.contains(Sense::Ended)) return true;
    if (senses.size() == 1 && role != Role::Metric && !senses.contains(Sense::None)) return false;
    if (role >= Role::Series && topics.size() > 1 && (role != Role::Sort || !names_measure_))
        return true;
    if (role > Role::Sort || (role == Role::Sort && !names_measure_)) return stems.size() > 1;
    // Collections stand beside something else.
    if (topics.contains(metric_topics("gc")) && senses.size() > 1 && !from_times_ &&
        (role == Role::Sort || !names_measure_))
        return true;
    // Under a header such as "value", only another column can say what each row measures.
    if (names_nothing_ && role == Role::Unknown && column.repeats && stems.size() > 1) return true;
    topics.erase("");
    if (std::ranges::any_of(topics, [](const auto& one) { return mentions(one, "concurrent"); }))
        return stems.size() > 1;
    return topics.size() > 1 && !from_times_ && !(names_measure_ && measure_ == Measure::Outage);
}

std::string RowKinds::advice(const Watched& column) const {
    const auto rank = [this](const Value& value) {
        const Sense sense = sense_of(value.text);
        if (metric_topics(value.text) == metric_topics(to_string(measure_))) return 3;
        if (sense == Sense::Failing || sense == Sense::Ended || sense == Sense::Collection)
            return 2;
        return sense == Sense::Working ? 0 : 1;
    };
    const Value& likely = *std::ranges::max_element(column.values, {}, rank);
    const std::string name = column.name.empty() ? std::to_string(column.column + 1) : column.name;
    const std::string condition = name + (rank(likely) == 0 ? "!=" : "=") + likely.text;
    return fmt::format("select rows with --where {}, or count all with --where all",
                       harness::shell_word(harness::printable(condition)));
}

void RowKinds::check(Sink& sink) const {
    const Watched* mixed = nullptr;
    for (const Watched& column : watched_)
        if ((mixed == nullptr || column.role > mixed->role) && is_mixed(column)) mixed = &column;
    if (mixed == nullptr) return;
    constexpr std::size_t most_shown = 5;
    std::vector<std::string> shown;
    for (const Value& value : mixed->values)
        if (shown.size() < most_shown) shown.push_back("'" + value.text.substr(0, 40) + "'");
    if (mixed->values.size() > most_shown) shown.emplace_back("...");
    sink.refuse_at(
        fmt::format("{}: {} has {}; {}",
                    shown.size() > 1 ? "the rows are of several kinds" : "the rows are not outages",
                    harness::printable(column_called(mixed->name, mixed->column)),
                    harness::printable(joined(shown)), advice(*mixed)),
        mixed->values[shown.size() > 1 ? 1 : 0].line);
}

void RowKinds::add_notes(Sink& sink) const {
    for (const Watched& column : watched_)
        if (column.role >= Role::Process && column.values.size() > 1)
            sink.note(fmt::format("all rows count together, whatever {} says",
                                  column_called(column.name, column.column)));
}

std::string RowKinds::series_of(const Row& row) const {
    std::string key;
    for (const std::size_t column : series_columns_) key.append(row[column]).append("\n");
    return key;
}

}  // namespace lockstep::data::table
