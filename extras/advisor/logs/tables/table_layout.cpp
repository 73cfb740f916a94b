#include "extras/advisor/logs/tables/table_layout.hpp"

#include "extras/advisor/logs/series/table_lengths.hpp"
#include "extras/advisor/logs/series/table_times.hpp"
#include "extras/advisor/logs/tables/table_names.hpp"

#include <algorithm>
#include <compare>
#include <map>
#include <utility>

namespace lockstep::logs::table {
namespace {

/// One character for each field: 't' for a time, 'l' for a length, '-' for anything else.
using Shape = std::string;

Shape shape_of(const Row& row) {
    Shape shape;
    for (const std::string& field : row.fields)
        shape += is_time(field) ? 't' : any_length(field) ? 'l' : '-';
    return shape;
}

bool has_any(const Shape& shape, const char* kinds) {
    return shape.find_first_of(kinds) != Shape::npos;
}

/// The sample, split at one separator.
struct Attempt {
    char separator = no_separator;
    std::vector<Row> rows;
    std::vector<Shape> shapes;  ///< by row
    Shape usual;
    std::size_t with_values = 0;  ///< rows that have the separator, and a time or a length
};

Attempt attempt_with(char separator, const std::vector<NumberedLine>& lines) {
    Attempt made;
    made.separator = separator;
    RowSplitter splitter(separator);
    std::map<Shape, std::size_t> seen;
    for (const NumberedLine& line : lines) {
        if (splitter.open_since() == 0 && is_comment(line.text)) continue;
        auto row = splitter.take(line.text, line.number);
        if (!row || std::ranges::all_of(row->fields, [](auto& f) { return f.empty(); })) continue;
        const Shape& shape = made.shapes.emplace_back(shape_of(*row));
        made.rows.push_back(std::move(*row));
        if (!has_any(shape, "tl") || (shape.size() == 1 && separator != no_separator)) continue;
        ++made.with_values;
        const std::size_t times = ++seen[shape];
        if (times >= seen[made.usual]) made.usual = shape;
    }
    return made;
}

bool is_row_of_units(const Row& row) {
    return is_text(row) && std::ranges::all_of(row.fields, [](const std::string& field) {
               const std::string text = folded(field);
               std::string_view rest = text;
               drop_any(rest, "([");
               const std::string_view word = take_letters(rest);
               return is_blank(text) ||
                      (rest.size() <= 1 && (word == "utc" || unit_of_word(word) != 0));
           });
}

/// If the row below the header has only units, appends them to the names and returns true.
bool add_units(Row& header, const Row& below) {
    if (!is_row_of_units(below)) return false;
    for (std::size_t i = 0; i < header.fields.size(); ++i)
        if (!is_blank(folded(below[i]))) header.fields[i].append(" (").append(below[i]).append(")");
    return true;
}

/// How much a row looks like names of columns. Earlier members count more.
struct HeaderRank {
    bool known = false;  ///< some field has a word for times or lengths
    std::size_t names = 0;
    std::size_t fitting = 0;

    friend auto operator<=>(const HeaderRank&, const HeaderRank&) = default;
};

/// Counts the columns whose name fits their values, such as "start" above times. A header has more
/// of them than a first row with unreadable values, such as "Power outage,half an hour".
std::size_t fitting_names(const Row& row, const Shape& below) {
    std::size_t fitting = 0;
    for (std::size_t i = 0; i < below.size(); ++i) {
        const Name name = understand_name(row[i]);
        if (below[i] == 't' && (name.time || name.date || name.start || name.end)) ++fitting;
        if (below[i] == 'l' && name.length) ++fitting;
    }
    return fitting;
}

/// Returns the row above the data that looks most like names of columns.
std::optional<std::size_t> header_in(const Attempt& sample) {
    std::optional<std::size_t> best;
    HeaderRank best_rank;
    for (std::size_t i = 0; i < sample.rows.size(); ++i) {
        const Shape& shape = sample.shapes[i];
        if (shape == sample.usual || (has_any(shape, "t") && has_any(shape, "l"))) break;
        if (has_any(shape, "l") && (shape.size() == 1 || best_rank.known)) break;
        bool known = false;
        std::size_t names = 0;
        for (const std::string& field : sample.rows[i].fields) {
            known = known || understand_name(field).known();
            names += field.empty() ? 0 : 1;
        }
        // A series may have a number as its name, such as the quantile 0.99.
        const bool of_series = understand_name(sample.rows[i][0]).time;
        if (best && is_row_of_units(sample.rows[i]) && best_rank.known && shape.size() > 1) break;
        if (has_any(shape, of_series ? "t" : "tl")) continue;
        if (shape.size() == 1 && sample.usual.size() > 1) continue;
        const HeaderRank rank{known && (names > 1 || shape.size() == 1), names,
                              fitting_names(sample.rows[i], sample.usual)};
        if (rank < best_rank) continue;
        best = i;
        best_rank = rank;
    }
    return best;
}

Attempt best_attempt(const std::vector<NumberedLine>& lines) {
    for (const char separator : {'\t', ';', '|', ','})
        if (!lines.empty() && lines.front().text == std::string("sep=") + separator)
            if (Attempt told = attempt_with(separator, lines); told.with_values > 0) return told;
    // The comma must be far ahead to win, because it also occurs within numbers and dates.
    Attempt best;
    for (const char separator : {'\t', ';', '|', ','}) {
        Attempt next = attempt_with(separator, lines);
        // Line ends within quotes count as more rows if the separator is wrong.
        const bool explains_all = best.with_values > 0 && header_in(best) &&
                                  std::ranges::count_if(
                                      best.shapes,
                                      [&](const Shape& shape) {
                                          return shape.size() == best.usual.size();
                                      }) + 3 >=
                                      std::ssize(best.shapes);
        if (!explains_all && next.with_values >= 2 * best.with_values) best = std::move(next);
    }
    Attempt single = attempt_with(no_separator, lines);
    if (best.with_values == 0) return single;
    if (single.with_values < best.with_values || header_in(best)) return best;
    const bool own_units = std::ranges::all_of(single.rows, [](const Row& row) {
        return any_length(row[0]).value_or(Length{}).own_unit != 0;
    });
    return header_in(single) || own_units || single.with_values > best.with_values ? single : best;
}

}  // namespace

bool is_text(const Row& row) {
    return !has_any(shape_of(row), "tl");
}

Layout find_layout(const std::vector<NumberedLine>& lines, std::optional<char> separator) {
    const Attempt sample = separator ? attempt_with(*separator, lines) : best_attempt(lines);
    Layout layout;
    layout.separator = sample.separator;
    layout.width = sample.usual.size();
    if (layout.width == 0) return layout;
    std::size_t first = 0;
    if (const auto header = header_in(sample)) {
        layout.header = sample.rows[*header];
        layout.titles = *header;
        first = *header + 1;
        if (add_units(layout.header, sample.rows[first])) ++first;
    } else {
        while (!has_any(sample.shapes[first], "tl")) ++first;
        layout.titles = first;
    }
    // A first value that cannot be read must not pass as the name of its column.
    while (layout.width == 1 && first > 0 &&
           sample.rows[first - 1][0].find_first_of("0123456789<>~?#") == 0 &&
           !understand_name(sample.rows[first - 1][0]).length) {
        --first;
        layout.header = first > 0 ? sample.rows[first - 1] : Row{};
        layout.titles = first > 0 ? first - 1 : 0;
    }
    layout.rows.assign(sample.rows.begin() + static_cast<std::ptrdiff_t>(first), sample.rows.end());
    const std::string_view start = layout.rows.front()[0];
    const bool is_json = start.starts_with("{\"") || start.starts_with('[');
    const bool named = layout.width > 1 && layout.header.fields.size() >= layout.width;
    const bool measures = std::ranges::any_of(layout.rows, [](const Row& row) {
        const Shape shape = shape_of(row);
        return has_any(shape, "l") || std::ranges::count(shape, 't') > 1 ||
               (shape.size() == 1 && any_length(row[0]));
    });
    const auto without_rules = std::ranges::count_if(
        layout.rows, [](const Row& row) { return !row[0].starts_with("+--"); });
    layout.convincing = !is_json && (named || measures) &&
                        std::cmp_greater_equal(2 * sample.with_values, without_rules);
    return layout;
}

}  // namespace lockstep::logs::table
