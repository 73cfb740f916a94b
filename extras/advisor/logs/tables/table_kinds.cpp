#include "extras/advisor/logs/tables/table_kinds.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "extras/advisor/logs/series/line_search.hpp"
#include "extras/advisor/logs/series/table_lengths.hpp"
#include "extras/advisor/logs/series/table_times.hpp"
#include "extras/advisor/logs/tables/table_names.hpp"
#include "support/input/words.hpp"
#include "support/text/text.hpp"

#include <algorithm>
#include <map>
#include <set>

namespace lockstep::logs::table {
namespace {

using Role = RowKinds::Role;

constexpr std::size_t most_kinds = 64;

bool has_word(const std::vector<std::string>& words, std::string_view list) {
    return std::ranges::any_of(words, [list](const auto& word) { return is_one_of(word, list); });
}

bool is_truth_value(std::string_view field) {
    return is_one_of(folded(field), "0 1 true false yes no y n t f");
}

bool is_http_code(std::string_view field) {
    return field.size() == 3 && std::ranges::all_of(field, input::is_digit) && field >= "200" &&
           field < "600";
}

constexpr std::string_view names_for_working =
    "up success ok available healthy online reachable connected alive passed";
constexpr std::string_view names_for_failing = "down failed offline unavailable unreachable";

Role role_of_column(const Layout& layout, std::size_t column) {
    const auto words = words_of_name(layout.header[column]);
    if (words.empty()) return Role::Unknown;
    if (is_one_of(words.back(), "id uuid no nr number url")) return Role::Remark;
    if (has_word(words, "status state zustand estado statut result outcome health transition"))
        return Role::State;
    if (is_one_of(words.back(), "http code") &&
        std::ranges::any_of(layout.rows,
                            [column](const Row& row) { return is_http_code(row[column]); }))
        return Role::State;
    if ((has_word(words, names_for_working) || has_word(words, names_for_failing)) &&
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
                       input::is_digit(value.front());
    if (state && !has_word(words, "not") &&
        has_word(words,
                 "up ok online available operational healthy uptime passing pass passed connected "
                 "reachable alive"))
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
                 "failure downtime fail failing disconnected refused"))
        return Sense::Failing;
    return Sense::None;
}

/// In a column of states, codes and truth values have a sense, too.
Sense sense_under(const std::string& name, Role role, const std::string& value) {
    if (role != Role::State) return sense_of(value);
    if (is_http_code(value)) return value < "400" ? Sense::Working : Sense::Failing;
    const auto words = words_of_name(name);
    const bool failing = has_word(words, names_for_failing);
    if (!is_truth_value(value) || failing == has_word(words, names_for_working))
        return sense_of(value);
    const bool yes = is_one_of(folded(value), "1 true yes y t") != has_word(words, "not");
    return yes == failing ? Sense::Failing : Sense::Working;
}

/// The same for "pod-1" and "pod-2", and for one metric with different labels.
std::string stem_of_value(const std::string& value) {
    std::string stem = folded(value.substr(0, value.find('{')));
    if (std::ranges::any_of(stem, [](char c) { return c >= 'a' && c <= 'z'; }))
        std::erase_if(stem, input::is_digit);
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

/// The length of a row, good enough to compare magnitudes, or zero. Bare numbers count as seconds.
Duration rough_length(const Layout& layout, const Columns& columns, const Row& row) {
    if (columns.start && columns.end) {
        const std::string start = columns.start->text(row);
        const std::string end = columns.end->text(row);
        std::string_view start_text = start;
        std::string_view end_text = end;
        const auto from = input::take_wall_time(start_text);
        const auto to = input::take_wall_time(end_text);
        return from && to ? *to - *from : Duration{};
    }
    if (columns.lengths.empty()) return {};
    const std::size_t column = columns.lengths.front();
    const std::int64_t unit = understand_name(layout.header[column]).unit;
    const auto length = parse_length(folded(row[column]), '.', unit != 0 ? unit : input::ns_per_s);
    return length ? length->value : Duration{};
}

using MeasuredRows = std::vector<std::pair<const Row*, Duration>>;

/// If a few repeated values of the column separate the lengths by orders of magnitude, returns the
/// first row with the value of the short ones. Otherwise returns null.
const Row* first_of_short_kind(const MeasuredRows& rows, std::size_t column, Role role) {
    struct Kind {
        const Row* first = nullptr;
        std::vector<Duration> lengths;
    };
    constexpr std::size_t few = 8;
    std::map<std::string_view, Kind> kinds;
    for (const auto& [row, length] : rows) {
        if ((*row)[column].empty()) continue;
        kinds.try_emplace((*row)[column], Kind{row, {}}).first->second.lengths.push_back(length);
        if (kinds.size() > few) return nullptr;
    }
    const Row* first = nullptr;
    Duration shortest = Duration::max();
    Duration longest;
    std::set<std::string> topics;
    for (auto& [value, kind] : kinds) {
        topics.insert(metric_topics(value));
        const std::size_t count = kind.lengths.size();
        if (count < 2) continue;
        std::ranges::sort(kind.lengths);
        // All but a tenth of the rows must keep to their side.
        const Duration low = kind.lengths[count / 10];
        const Duration high = kind.lengths[count - 1 - count / 10];
        // A few outages with one cause may all be long by chance, but not as long as an uptime.
        if (count >= 10 || low >= seconds(600)) longest = std::max(longest, low);
        if (high >= shortest) continue;
        shortest = high;
        first = kind.first;
    }
    // One host may well be much slower than another, and so may one sort of short pause.
    if ((role == Role::Process && topics.size() < 2) || longest < seconds(10)) return nullptr;
    return longest / 100 >= shortest ? first : nullptr;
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
    MeasuredRows measured;
    for (const Row& row : layout.rows)
        if (const Duration length = rough_length(layout, columns, row);
            length.ns > 0 && !names_measure_ && selection.selects(row))
            measured.emplace_back(&row, length);
    std::optional<std::size_t> separating;  // in watched_
    constexpr std::size_t most_columns = 256;
    const std::size_t width = std::max(layout.width, layout.header.fields.size());
    for (std::size_t column = 0; column < std::min(width, most_columns); ++column) {
        if (used.contains(column)) continue;
        const Role role = role_of_column(layout, column);
        const Name name = understand_name(layout.header[column]);
        const auto words = words_of_name(layout.header[column]);
        const bool may_be_code = name.unit == 0 && !name.length &&
                                 !has_word(words, "time date timestamp at count changed");
        const bool is_grade = has_word(words, "severity priority impact");
        const Row* short_row =
            may_be_code && !is_grade ? first_of_short_kind(measured, column, role) : nullptr;
        if (short_row == nullptr && (!may_be_code || role < Role::Process) &&
            is_numeric_column(layout, column))
            continue;
        if (!selection.decides(column)) {
            watched_.push_back({column, std::string(layout.header[column]), role, {}, false});
            if (short_row != nullptr) {
                // Of values without a known sense, advice() takes the first.
                watched_.back().values.push_back(
                    {std::string((*short_row)[column].substr(0, 200)), short_row->line});
                if (!separating || role > watched_[*separating].role)
                    separating = watched_.size() - 1;
            }
        }
        std::set<std::string_view> values;
        for (const Row& row : layout.rows) values.insert(row[column]);
        if (role != Role::Remark && role != Role::State && 2 * values.size() <= layout.rows.size())
            series_columns_.push_back(column);
    }
    // Whatever its name, such a column tells states apart.
    if (separating) watched_[*separating].role = std::max(watched_[*separating].role, Role::State);
}

void RowKinds::see(const Row& row) {
    if (row.line <= last_line_) return;
    last_line_ = row.line;
    for (Watched& one : watched_) {
        const std::string_view field = row[one.column].substr(0, 200);
        if (field.empty() || one.values.size() == most_kinds) continue;
        if (std::ranges::contains(one.values, field, &Value::text))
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
    bool plainly_works = false;  // "OK" or "Monitor is UP", but not a longer remark
    for (const Value& value : column.values) {
        const Sense sense = sense_under(column.name, column.role, value.text);
        senses.insert(sense);
        if (sense == Sense::Working && words_of_name(value.text).size() <= 3) plainly_works = true;
        stems.insert(stem_of_value(value.text));
        topics.insert(metric_topics(value.text));
        phrases += mentions(value.text, " ") ? 1 : 0;
    }
    const Role role = column.role;
    if (role == Role::Process || stems.empty()) return false;
    if (senses.contains(Sense::Working)) {
        const bool may_be_uptime = measure_ == Measure::Outage && !names_measure_;
        if (senses.size() > 1)
            return role != Role::Remark || senses.contains(Sense::Failing) ||
                   (may_be_uptime && plainly_works);
        // A failover that went well is still an outage.
        if (may_be_uptime && role >= Role::Sort && !stems.contains("ok") &&
            !has_word(words_of_name(column.name), "ok success passed"))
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
    const auto rank = [&](const Value& value) {
        const Sense sense = sense_under(column.name, column.role, value.text);
        if (metric_topics(value.text) == metric_topics(to_string(measure_))) return 3;
        if (sense == Sense::Failing || sense == Sense::Ended || sense == Sense::Collection)
            return 2;
        return sense == Sense::Working ? 0 : 1;
    };
    const Value& likely = *std::ranges::max_element(column.values, {}, rank);
    const std::string name = column.name.empty() ? std::to_string(column.column + 1) : column.name;
    std::vector<std::string> working;
    for (const Value& value : column.values)
        if (rank(value) == 0) working.push_back(value.text);
    // One of several codes or messages would select only some of the failures.
    const bool several = column.values.size() > working.size() + 1 && rank(likely) < 3 &&
                         (std::ranges::count(column.values, rank(likely), rank) > 1 ||
                          mentions(likely.text, " ") || column.role == Role::Remark);
    const std::string condition = !working.empty() && (several || rank(likely) == 0)
                                      ? name + "!=" + joined(working, ",")
                                      : name + "=" + likely.text;
    return fmt::format("select rows with --where {}, or count all with --where all",
                       text::shell_word(text::printable(condition)));
}

void RowKinds::check(Sink& sink) const {
    const Watched* mixed = nullptr;
    for (const Watched& column : watched_)
        if ((mixed == nullptr || column.role > mixed->role) && is_mixed(column)) mixed = &column;
    if (mixed == nullptr) return;
    constexpr std::size_t most_shown = 5;
    std::vector<std::string> shown;
    std::vector<Value> values = mixed->values;
    std::ranges::sort(values, {}, &Value::line);
    for (const Value& value : values)
        if (shown.size() < most_shown) shown.push_back("'" + value.text.substr(0, 40) + "'");
    if (values.size() > most_shown) shown.emplace_back("...");
    sink.refuse_at(
        fmt::format("{}: {} has {}; {}",
                    shown.size() > 1 ? "the rows are of several kinds" : "the rows are not outages",
                    text::printable(column_called(mixed->name, mixed->column)),
                    text::printable(joined(shown)), advice(*mixed)),
        values[shown.size() > 1 ? 1 : 0].line);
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

}  // namespace lockstep::logs::table
