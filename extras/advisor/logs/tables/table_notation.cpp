#include "extras/advisor/logs/tables/table_notation.hpp"

#include "core/base/format.hpp"
#include "extras/advisor/logs/series/table_rows.hpp"
#include "support/text/text.hpp"

#include <algorithm>

namespace lockstep::logs::table {

std::optional<std::size_t> Evidence::weigh(std::array<bool, 2> fits, bool same,
                                           std::string_view field, std::uint64_t line) {
    if (given) return shown[0] ? 0 : 1;
    if (fits[0] != fits[1]) {
        const std::size_t way = fits[0] ? 0 : 1;
        shown[way] = true;
        return way;
    }
    if (!fits[0] || same) return 0;
    if (doubtful.empty()) {
        doubtful = text::printable(field);
        doubtful_line = line;
    }
    if (!decided()) return std::nullopt;
    return shown[0] ? 0 : 1;
}

Notation::Notation(const ReadOptions& options, char separator) : separator_(separator) {
    marks_.shown = {options.decimal == "point", options.decimal == "comma"};
    marks_.given = marks_.decided();
    dates_.shown = {options.dates == "dmy", options.dates == "mdy"};
    dates_.given = dates_.decided();
}

Notation::Read<Length> Notation::length(std::string_view field, std::int64_t unit,
                                        std::uint64_t line) {
    const auto point = parse_length(field, '.', unit);
    const std::size_t mark = field.find_last_of(".,", field.find_last_of("0123456789"));
    if (point && mark == std::string_view::npos) {
        if (point->value.ns != 0) whole_units_.insert(point->own_unit);
        return {point};
    }
    const auto comma = parse_length(field, ',', unit);
    const bool same = point && comma && point->value == comma->value;
    if (const auto way = marks_.weigh({point.has_value(), comma.has_value()}, same, field, line))
        return {*way == 0 ? point : comma};
    marked_units_.insert(point.value_or(Length{}).own_unit);
    doubtful_marks_.insert(field[mark]);
    ends_in_zero_ = ends_in_zero_ || field.substr(mark, 4).ends_with('0');
    return {point, true};
}

Notation::Read<WallTime> Notation::time(std::string_view field, std::uint64_t line) {
    const auto day = parse_time(field, DateOrder::DayFirst);
    if (field.find_first_not_of("0123456789") >= 4) return {day};  // the year comes first
    dotted_dates_ = dotted_dates_ || field.find('.') < 3;
    const auto month = parse_time(field, DateOrder::MonthFirst);
    const auto way = dates_.weigh({day.has_value(), month.has_value()}, day == month, field, line);
    return {way == 1U ? month : day, !way};
}

Notation::Read<WallTime> Notation::time_since_start(std::string_view field, std::int64_t unit,
                                                    std::uint64_t line) {
    const auto [since, later] = length(folded(field), unit, line);
    if (later) return {WallTime{}, true};
    if (!since || since->lacks != Length::Lacks::Nothing || since->value.ns < 0) return {};
    return {WallTime{since->value.ns}};
}

/// For tables in which each mark has exactly three digits after it.
void Notation::guess_decimal_mark(Sink& sink) {
    if (doubtful_marks_.size() != 1) return;
    // Spreadsheets separate fields by semicolons where the comma is the decimal mark.
    const char usual = separator_ == ';' ? ',' : '.';
    const bool as_decimal = doubtful_marks_.contains(usual);
    // Where dates have points, numbers often have them between thousands. Tabs do not tell.
    if (separator_ == '\t' && dotted_dates_) return;
    const bool beside_whole = std::ranges::any_of(
        marked_units_, [this](std::int64_t unit) { return whole_units_.contains(unit); });
    // A program that writes 40 without decimals does not write 18.4 as 18.400.
    const bool looks_grouped = beside_whole && (ends_in_zero_ || separator_ == '\t');
    const bool clear = separator_ == ',' ? as_decimal || beside_whole : as_decimal != looks_grouped;
    if (!clear) return;
    marks_.shown = {usual == '.', usual == ','};
    if (as_decimal && usual == '.' && !beside_whole && separator_ != '\t') return;
    sink.note(fmt::format(
        "the mark in '{}' (line {}) is read as {}; if it is not, add --decimal {}", marks_.doubtful,
        marks_.doubtful_line, as_decimal ? "a decimal mark" : "a separator of thousands",
        usual == '.' ? "comma" : "point"));
}

void Notation::settle(Sink& sink) {
    if (!marks_.shown[0] && !marks_.shown[1]) guess_decimal_mark(sink);
    if (!marks_.doubtful.empty() && !marks_.decided())
        sink.refuse_at(
            fmt::format("'{}' is ambiguous: its mark may separate decimals or thousands; name the "
                        "decimal mark with --decimal point or --decimal comma",
                        marks_.doubtful),
            marks_.doubtful_line);
    if (!dates_.doubtful.empty() && !dates_.decided())
        sink.refuse_at(fmt::format("'{}' is ambiguous: the day or the month may come first; add "
                                   "--dates dmy or --dates mdy",
                                   dates_.doubtful),
                       dates_.doubtful_line);
}

}  // namespace lockstep::logs::table
