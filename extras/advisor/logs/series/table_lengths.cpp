#include "extras/advisor/logs/series/table_lengths.hpp"

#include "extras/advisor/logs/series/table_rows.hpp"
#include "support/input/words.hpp"

#include <array>
#include <string>
#include <utility>

namespace lockstep::logs::table {
namespace {

constexpr std::int64_t one_minute = 60 * input::ns_per_s;
constexpr std::int64_t one_hour = 60 * one_minute;
constexpr std::int64_t one_day = 24 * one_hour;

/// Appends groups of thousands to `digits`. In India, all but the last group have two digits.
void take_thousands(std::string_view& text, char decimal_mark, std::string& digits) {
    if (text.empty() || digits.empty() || digits.size() > 3 || digits.front() == '0') return;
    const std::string_view mark = text.substr(0, 1);
    if (mark.front() == decimal_mark || mark.find_first_of(".,' _") != 0) return;
    std::string groups;
    for (std::string_view rest = text; input::take(rest, mark);) {
        const std::string_view group = take_digit_run(rest);
        groups += group;
        if (group.size() == 2 && mark == ",") continue;
        if (group.size() != 3) return;
        digits += std::exchange(groups, {});
        text = rest;
    }
}

std::optional<input::Decimal> take_amount(std::string_view& text, char decimal_mark) {
    std::string plain(take_digit_run(text));
    take_thousands(text, decimal_mark, plain);
    if (input::take(text, {&decimal_mark, 1})) plain.append(".").append(take_digit_run(text));
    if (text.starts_with('e'))
        for (const std::string_view power : {"e-", "e+", "e"})
            if (input::take(text, power)) plain.append(power).append(take_digit_run(text));
    std::string_view rest = plain;
    const auto number = input::take_decimal(rest, false);
    return rest.empty() ? number : std::nullopt;
}

Duration capped_sum(Duration a, Duration b) {
    return a > Duration::max() - b ? Duration::max() : a + b;
}

/// Parses the rest of "1:02:03.5" or "3:10", after the first number and its colon.
std::optional<Length> clock_length(input::Decimal first, std::string_view rest, std::int64_t unit) {
    const auto second = input::take_decimal(rest);
    const bool has_third = input::take(rest, ":");
    const auto third = has_third ? input::take_decimal(rest) : input::Decimal{};
    if (!second || !third || first.exponent != 0) return std::nullopt;
    if (input::whole(*second).value_or(60) >= 60 || input::whole(*third).value_or(60) >= 60)
        return std::nullopt;
    if (!rest.empty()) {
        unit = unit_of_word(input::trimmed(rest));
        if (unit != one_hour && (has_third || unit != one_minute)) return std::nullopt;
    }
    if (has_third)
        unit = one_hour;
    else if (unit == input::ns_per_s || (unit == 0 && second->exponent < 0))
        unit = one_minute;
    if (unit != one_hour && unit != one_minute)
        return Length{{}, input::ns_per_s, Length::Lacks::ClockUnit};
    const Duration tail =
        input::scaled(*second, unit / 60) + input::scaled(*third, input::ns_per_s);
    return Length{capped_sum(input::scaled(first, unit), tail), input::ns_per_s};
}

/// Parses numbers with their units, from the largest unit to the smallest.
std::optional<Length> sum_of_parts(std::string_view text, char mark, std::int64_t column_unit) {
    Length sum;
    do {
        const auto number = take_amount(text, mark);
        if (!number) return std::nullopt;
        const bool first = sum.own_unit == 0;
        if (first && text.empty())
            return Length{input::scaled(*number, column_unit), 0,
                          column_unit == 0 && number->digits != 0 ? Length::Lacks::Unit
                                                                  : Length::Lacks::Nothing};
        if ((first || sum.own_unit == one_day) && input::take(text, ":")) {
            auto clock = clock_length(*number, text, first ? column_unit : one_hour);
            if (clock) clock->value = capped_sum(clock->value, sum.value);
            return clock;
        }
        drop_any(text, " ");
        const std::int64_t unit = unit_of_word(take_letters(text));
        if (unit == 0 || (!first && unit >= sum.own_unit)) return std::nullopt;
        sum = {capped_sum(sum.value, input::scaled(*number, unit)), unit};
        if (text == "." || text.starts_with(". ")) text.remove_prefix(1);
        drop_any(text, " ,:");
        input::take(text, "and ");
    } while (!text.empty());
    return sum;
}

}  // namespace

std::int64_t unit_of_word(std::string_view word) {
    static constexpr std::array<std::pair<std::int64_t, std::string_view>, 8> names{{
        {input::ns_per_ms,
         "ms msec msecs millis millisecond milliseconds millisekunden millisecondes"},
        {input::ns_per_s,
         "s sec secs second seconds sek sekunde sekunden seconde secondes seg segundos"},
        {one_minute, "m min mins minute minutes minuten minuto minutos"},
        {input::ns_per_us, "us usec usecs micros microsecond microseconds"},
        {1, "ns nsec nsecs nanos nanosecond nanoseconds"},
        {one_hour, "h hr hrs hour hours std stunde stunden heure heures hora horas"},
        {one_day, "d day days"},
        {7 * one_day, "w week weeks"},
    }};
    for (const auto& [ns, words] : names)
        if (is_one_of(word, words)) return ns;
    return 0;
}

std::optional<Length> parse_length(std::string_view field, char decimal_mark,
                                   std::int64_t column_unit) {
    if (!field.empty() && !input::is_digit(field.front()))
        for (const std::string_view filler : {"'", "~", "about ", "approx.", "ca.", "+", " "})
            input::take(field, filler);
    const bool negative = input::take(field, "-");
    std::string iso;
    // ISO 8601. An "m" before the "t" would mean months.
    if (field.starts_with('p') && field.find('t') <= field.find('m') &&
        field.find_first_of("dt") != std::string_view::npos && !input::is_digit(field.back())) {
        iso = field.substr(1);
        std::erase(iso, 't');
        field = iso;
    }
    auto length = sum_of_parts(field, decimal_mark, column_unit);
    if (length && negative) length->value = -length->value;
    return length;
}

std::optional<Length> any_length(std::string_view field) {
    const std::string text = folded(field);
    const auto length = parse_length(text, '.', 0);
    return length ? length : parse_length(text, ',', 0);
}

bool is_blank(std::string_view field) {
    return field.empty() || field == "no data" || is_one_of(field, "null nan undefined none -");
}

}  // namespace lockstep::logs::table
