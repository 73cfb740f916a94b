#include "extras/advisor/logs/tables/table_body.hpp"

#include "core/base/format.hpp"
#include "extras/advisor/logs/tables/table_names.hpp"
#include "support/text/text.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::logs::table {
namespace {

constexpr const char* numbers_lack_unit =
    "the numbers have no unit; give it with --unit (ns, us, ms, s, m or h)";

}  // namespace

Body::Body(const Layout& layout, Columns columns, Selection selection, const ReadOptions& options,
           Measure measure)
    : header_(layout.header),
      columns_(std::move(columns)),
      selection_(std::move(selection)),
      kinds_(layout, columns_, selection_, measure),
      measure_(measure),
      notation_(options, layout.separator),
      width_(header_.fields.empty() ? layout.width : header_.fields.size()),
      padded_width_(layout.width) {
    for (const Row& row : layout.rows)
        if (!is_text(row)) padded_width_ = std::min(padded_width_, row.fields.size());
    for (const std::size_t column : columns_.lengths) {
        // With --where metric=pause_ms, the numbers in a column such as "value" are milliseconds.
        std::string name(header_[column]);
        const std::string metric = selection_.only_value();
        if (understand_name(name).unit == 0 && understand_name(metric).unit != 0) name = metric;
        units_.push_back(unit_under(name, options, columns_.notes));
        totals_.emplace_back(
            options, measure, name, text::printable(column_called(header_[column], column)),
            columns_.start ? RunningTotals::Rows::Timed : RunningTotals::Rows::List);
    }
    if (const auto pair = columns_.undated)
        for (const std::size_t column : {pair->start, pair->end})
            units_.push_back(unit_under(header_[column], options, columns_.notes));
}

/// A table names its metric in the header, or in each row. One length is enough, as among the
/// quantiles of a summary, because the longest events decide.
NameDoubt Body::doubt_about_lengths(const Layout& layout) const {
    const auto least_doubt = [this](const std::vector<std::string_view>& names) {
        NameDoubt least;
        for (const std::string_view name : names) {
            NameDoubt doubt = doubt_about(name, measure_, columns_.is_asked_for);
            if (doubt.text.empty()) return doubt;
            if (least.text.empty() || (least.refuses && !doubt.refuses)) least = std::move(doubt);
        }
        return least;
    };
    std::vector<std::string_view> names;
    names.reserve(columns_.lengths.size());
    for (const std::size_t column : columns_.lengths) names.emplace_back(header_[column]);
    if (names.empty()) return {};
    NameDoubt doubt = least_doubt(names);
    for (std::size_t column = 0; column < width_ && !doubt.refuses; ++column) {
        if (!is_one_of(folded(header_[column]),
                       "metric series query stat statistic __name__ _field"))
            continue;
        names.clear();
        for (const Row& row : layout.rows)
            if (selection_.selects(row)) names.emplace_back(row[column]);
        if (NameDoubt more = least_doubt(names); !more.text.empty()) doubt = std::move(more);
    }
    return doubt;
}

void Body::check_sample(const Layout& layout, Sink& sink) {
    const NameDoubt doubt = doubt_about_lengths(layout);
    if (doubt.refuses)
        return sink.refuse_at(doubt.text,
                              header_.line != 0 ? header_.line : layout.rows.front().line);
    if (!doubt.text.empty()) sink.note(doubt.text);
    Sink unused(false);
    for (const Row& row : layout.rows) {
        if (ends_at(row)) break;
        if (!skips(row, unused) && selection_.selects(row) && has_value(row)) kinds_.see(row);
    }
    kinds_.check(sink);
}

std::string Body::topics() const {
    return columns_.lengths.empty() ? "" : metric_topics(header_[columns_.lengths.front()]);
}

bool Body::has_value(const Row& row) const {
    if (columns_.end) return !row[columns_.end->column].empty();
    return columns_.undated || std::ranges::any_of(columns_.lengths, [&row](std::size_t column) {
               return !is_blank(folded(row[column]));
           });
}

bool Body::ends_at(const Row& row) const {
    if (!columns_.start) return false;
    const std::string_view name = header_[columns_.start->column];
    return !name.empty() && row[columns_.start->column] == name && row.fields != header_.fields;
}

/// Counts rows that are not measurements: repeated headers, totals, rules and footers.
bool Body::skips(const Row& row, Sink& sink) const {
    const auto filled = [](const std::string& field) { return !field.empty(); };
    const auto first = std::ranges::find_if(row.fields, filled);
    if (first == row.fields.end()) return true;
    if (row.fields == header_.fields) {
        sink.skip("repeated headers");
        return true;
    }
    const bool sql_footer = row.fields.size() == 1 && input::after(*first, " in set (");
    if (width_ == 1 || (input::is_digit(first->front()) && !sql_footer)) return false;
    if (columns_.start && is_time(columns_.start->text(row))) return false;
    std::string label = folded(*first);
    if (label.ends_with(':')) label.pop_back();
    if (label == "max" && !columns_.start)
        return false;  // may be a name, and is a real value anyway
    if (label == "grand total" ||
        is_one_of(label,
                  "total totals subtotal sum average avg mean median count min max summe gesamt")) {
        sink.skip("rows with totals");
        return true;
    }
    const auto column = static_cast<std::size_t>(first - row.fields.begin());
    const bool alone = std::ranges::count_if(row.fields, filled) == 1 &&
                       !std::ranges::contains(columns_.lengths, column) &&
                       (columns_.start || row.fields.size() == 1);
    const bool rule = std::ranges::all_of(row.fields, [](const std::string& field) {
        return field.find_first_not_of("-+=:") == std::string::npos;
    });
    if (!alone && !rule) return false;
    if (label.find_first_of(",;\t") != std::string::npos &&
        any_length(label.substr(label.find_last_of(",;\t") + 1)))
        sink.unreadable("rows with another separator");
    else
        sink.skip("rows of text");
    sink.pass_over(*first);
    return true;
}

bool Body::fits(const Row& row, Sink& sink) const {
    const std::size_t size = row.fields.size();
    bool too_many = size > std::max(width_, padded_width_);
    for (std::size_t i = width_; i < size; ++i) too_many = too_many || !row[i].empty();
    const bool too_few = !columns_.lengths.empty() && size <= columns_.lengths.front();
    if (!too_many && !too_few) return true;
    sink.refuse(fmt::format("{} field{}, but the first line has {}; {}", size, size == 1 ? "" : "s",
                            width_,
                            too_many ? "put quotes around a field that contains the separator"
                                     : "complete the row, or remove it"));
    return false;
}

void Body::take(const Row& row, Sink& sink) {
    sink.begin_line(row.line);
    if (skips(row, sink) || !fits(row, sink)) return;
    Entry entry{row.line, columns_.start ? columns_.start->text(row) : "", "", 0};
    entry.selected = selection_.selects(row);
    if (!entry.selected) {
        sink.skip("rows that --where leaves out");
        const bool has_time = columns_.start && columns_.start->since_start_unit != 0
                                  ? any_length(entry.start).has_value()
                                  : is_time(entry.start);
        if (has_time && !read(entry, sink)) waiting_.push_back(entry);
        return;
    }
    if (has_value(row)) kinds_.see(row);
    if (columns_.undated) return take_undated(row, *columns_.undated, sink);
    entry.series = kinds_.series_of(row);
    if (columns_.end) {
        if (!row[columns_.end->column].empty()) entry.value = columns_.end->text(row);
        if (!read(entry, sink)) waiting_.push_back(entry);
    }
    for (std::size_t i = 0; i < units_.size(); ++i) {
        entry.value = folded(row[columns_.lengths[i]]);
        entry.unit = units_[i];
        entry.column = i;
        const std::size_t next = columns_.lengths[i] + 1;
        const auto unit_column =
            is_one_of(folded(header_[next]), "unit units einheit") ? next : columns_.unit;
        if (unit_column && !row[*unit_column].empty() && !entry.value.empty() &&
            input::is_digit(entry.value.back()))
            entry.value += " " + folded(row[*unit_column]);
        if (padded_width_ == next && next < width_ && row[next].size() == 3 &&
            std::ranges::all_of(row[next], input::is_digit) && entry.value.size() <= 3) {
            sink.unreadable("numbers that a separator of thousands may have split");
            continue;
        }
        // A row with an end time describes an event, even if nobody has filled in its length.
        if (columns_.unused_end && is_blank(entry.value) && is_time(columns_.unused_end->text(row)))
            sink.unreadable("rows with an end, but without a length");
        else if (!read(entry, sink))
            waiting_.push_back(entry);
    }
}

void Body::take_undated(const Row& row, UndatedColumns columns, Sink& sink) const {
    const bool of_day = is_time_of_day(row[columns.start]);
    if (!of_day && (units_[0] == 0 || units_[1] == 0) && any_length(row[columns.start]))
        return sink.refuse(numbers_lack_unit);
    const auto moment = [of_day](std::string_view field,
                                 std::int64_t unit) -> std::optional<Duration> {
        if (of_day) return time_of_day(field);
        const auto number = input::take_decimal(field, false);
        if (!number || !field.empty() || number->digits < 0) return std::nullopt;
        return input::scaled(*number, unit);
    };
    const auto start = moment(row[columns.start], units_[0]);
    const auto end = moment(row[columns.end], units_[1]);
    if (!start || !end) return sink.unreadable("rows without a readable start and end");
    Duration length = *end - *start;
    if (length.ns < 0 && of_day) length += seconds(86'400);  // it ended after midnight
    if (length.ns < 0)
        sink.unreadable("rows that end before they start");
    else if (length.ns == 0 && of_day && std::ranges::count(row[columns.end], ':') < 2)
        sink.unreadable("rows whose times have no seconds, and show no length");
    else
        sink.began(measure_, length);
}

bool Body::read(const Entry& entry, Sink& sink) {
    if (!columns_.start) return read_length(entry, false, sink);
    const std::int64_t unit = columns_.start->since_start_unit;
    const auto start = unit == 0 ? notation_.time(entry.start, entry.line)
                                 : notation_.time_since_start(entry.start, unit, entry.line);
    if (!start.value) {
        const std::size_t column = columns_.start->column;
        const std::string called = text::printable(column_called(header_[column], column));
        sink.refuse(fmt::format(
            "found '{}'; expected a time in this column, such as {}; {}. Or remove {} to read the "
            "lengths without times",
            text::printable(entry.start.substr(0, 60)),
            unit == 0 ? "2026-03-01T12:00:00Z or 1772366400 (seconds since 1970)"
                      : "12.5 (since a start, as in the first rows)",
            unit == 0 && any_length(entry.start)
                ? "name the column 'timestamp_s' if all its times are seconds since a start, or "
                  "'date' if they are a spreadsheet's day numbers"
                : "correct it",
            called));
        return true;
    }
    if (!start.later) {
        // The first stamp decides whether the times of the file are shown as dates.
        if (unit != 0 && !sink.has_now()) sink.stamp({std::nullopt, Duration{start.value->ns}});
        sink.stamp_in_any_order(*start.value);
    }
    if (!entry.selected) return !start.later;
    if (measure_ == Measure::RoundTrip && !start.later && !sink.refused())
        missing_.see(*start.value, !is_blank(entry.value));
    return columns_.end ? read_end(entry, *start.value, start.later, sink)
                        : read_length(entry, start.later, sink);
}

bool Body::read_length(const Entry& entry, bool start_waits, Sink& sink) {
    const auto [length, later] = notation_.length(entry.value, entry.unit, entry.line);
    if (later || start_waits) return false;
    if (!length && is_blank(entry.value))
        sink.skip("empty fields");
    else if (!length)
        sink.unreadable("fields that are not a length (such as 90s)");
    else if (length->lacks == Length::Lacks::Unit)
        sink.refuse(numbers_lack_unit);
    else if (length->lacks == Length::Lacks::ClockUnit)
        sink.refuse(fmt::format(
            "'{}' is ambiguous; add --unit m for minutes:seconds, or --unit h for hours:minutes",
            text::printable(entry.value)));
    else
        totals_[entry.column].add(entry.series, length->value, sink);
    return true;
}

bool Body::read_end(const Entry& entry, WallTime start, bool start_waits, Sink& sink) {
    const auto [end, later] = notation_.time(entry.value, entry.line);
    if (later || start_waits) return false;
    if (!end) {
        sink.unreadable("rows with a start, but without an end time");
        return true;
    }
    Duration length = *end - start;
    const bool one_date =
        columns_.start && columns_.end && columns_.end->date &&
        columns_.end->date == columns_.start->date.value_or(columns_.start->column);
    if (length.ns < 0 && one_date) length += seconds(86'400);  // it ended after midnight
    if (length.ns < 0)
        sink.unreadable("rows that end before they start");
    else if (length.ns == 0 && std::ranges::count(entry.value, ':') < 2 && !any_length(entry.value))
        sink.unreadable("rows whose times have no seconds, and show no length");
    else
        sink.began(measure_, length);
    return true;
}

void Body::finish(Sink& sink) {
    for (const std::string& note : columns_.notes) sink.note(note);
    for (const std::string& note : selection_.notes) sink.note(note);
    kinds_.check(sink);
    kinds_.add_notes(sink);
    if (!selection_.conditions.empty())
        sink.explain_empty("no row that --where selects has a length; check its value");
    notation_.settle(sink);
    for (const Entry& entry : waiting_) {
        if (sink.refused()) return;
        sink.begin_line(entry.line);
        read(entry, sink);
    }
    for (RunningTotals& totals : totals_) totals.finish(sink);
    missing_.finish(sink);
    if (waiting_.empty()) return;
    for (Found& found : sink.all()) std::ranges::stable_sort(found.points, {}, &Point::line);
}

}  // namespace lockstep::logs::table
