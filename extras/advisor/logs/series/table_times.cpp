#include "extras/advisor/logs/series/table_times.hpp"

#include "extras/advisor/logs/series/line_search.hpp"
#include "extras/advisor/logs/series/table_rows.hpp"
#include "support/input/words.hpp"
#include "support/input/zones.hpp"

#include <algorithm>
#include <charconv>
#include <chrono>
#include <string>
#include <utility>

namespace lockstep::logs::table {
namespace {

/// Returns -1 unless there are one to four digits.
int small_number(std::string_view digits) {
    int value = -1;
    if (digits.size() <= 4) std::from_chars(digits.data(), digits.data() + digits.size(), value);
    return value;
}

/// Returns the position of the name that `word` abbreviates, from 1, or zero.
int position_among(std::string_view word, std::string_view names) {
    for (int position = 1; word.size() >= 3 && !names.empty(); ++position)
        if (input::take_word(names).starts_with(word)) return position;
    return 0;
}

struct DatePart {
    int value = 0;
    bool is_name = false;  ///< of a month
};

DatePart take_date_part(std::string_view& text) {
    if (const std::string_view word = take_letters(text); !word.empty())
        return {position_among(word,
                               "january february march april may june july august september "
                               "october november december"),
                true};
    const int value = small_number(take_digit_run(text));
    for (const std::string_view ordinal : {"st", "nd", "rd", "th"}) input::take(text, ordinal);
    return {value, false};
}

std::optional<WallTime> take_date(std::string_view& text, DateOrder order) {
    if (std::string_view rest = text;
        position_among(take_letters(rest),
                       "monday tuesday wednesday thursday friday saturday sunday") > 0)
        text = rest;
    drop_any(text, ", ");
    DatePart day = take_date_part(text);
    const std::string_view mark = text.substr(0, 1);
    drop_any(text, "-/. ");
    DatePart month = take_date_part(text);
    if (!day.is_name && !month.is_name && (mark == " " || !text.starts_with(mark)))
        return std::nullopt;
    drop_any(text, "-/., ");
    const std::string_view last = take_digit_run(text);
    int year = small_number(last);
    if (day.value > 999) {
        std::swap(day.value, year);
    } else {
        if (last.size() == 2) year += year < 70 ? 2'000 : 1'900;
        if (day.is_name || (!month.is_name && mark != "." && order == DateOrder::MonthFirst))
            std::swap(day, month);
    }
    if (day.is_name || year < 1'971 || year > 2'200 || month.value > 12 || day.value > 31)
        return std::nullopt;
    const auto date = std::chrono::year(year) / month.value / day.value;
    if (!date.ok()) return std::nullopt;
    const std::int64_t days = std::chrono::sys_days(date).time_since_epoch().count();
    return WallTime{} + seconds(days * 86'400);
}

/// Returns how far a zone is ahead of UTC: "z", "cet", "+01:00", "gmt+1", "+0100 cet".
std::optional<Duration> zone_offset(std::string_view text) {
    if (text.empty() || text == "uhr") return Duration{};
    if (const auto known = input::zone_named(text)) return known;
    if (!input::take(text, "utc")) input::take(text, "gmt");
    const bool behind = input::take(text, "-");
    if (!behind && !input::take(text, "+")) return std::nullopt;
    const std::string_view digits = take_digit_run(text);
    int hhmm = small_number(digits) * (digits.size() <= 2 ? 100 : 1);
    if (input::take(text, ":")) hhmm += small_number(take_digit_run(text));
    drop_any(text, " ");
    take_letters(text);
    if (hhmm < 0 || hhmm > 1'400 || !text.empty()) return std::nullopt;
    return seconds(behind ? -60 : 60) * (hhmm / 100 * 60 + hhmm % 100);
}

/// Returns the time since midnight UTC.
std::optional<Duration> since_midnight(std::string_view text) {
    int hour = small_number(take_digit_run(text));
    const std::string_view mark = text.starts_with('.') ? "." : ":";
    const bool full_hour = starts_with_any(input::trimmed(text), {"am", "pm"});
    if (!full_hour && !input::take(text, mark)) return std::nullopt;
    const int minute = full_hour ? 0 : small_number(take_digit_run(text));
    const auto second = input::take(text, mark) ? input::take_decimal(text) : input::Decimal{};
    if (hour < 0 || hour > 24 || minute < 0 || minute > 59 || !second ||
        input::whole(*second).value_or(61) > 60)
        return std::nullopt;
    drop_any(text, " ");
    if (input::take(text, "am") || input::take(text, "a.m."))
        hour %= 12;
    else if (input::take(text, "pm") || input::take(text, "p.m."))
        hour = hour % 12 + 12;
    const auto ahead = zone_offset(input::trimmed(text));
    if (!ahead) return std::nullopt;
    return seconds(60) * (hour * 60 + minute) + input::scaled(*second, input::ns_per_s) - *ahead;
}

std::optional<WallTime> counted_from_1970(std::string_view field) {
    const auto number = input::take_decimal(field);
    // A spreadsheet shortens a time to 1.77236E+12, which is off by up to an hour.
    if (!number || !field.empty() || number->digits < 1'000'000) return std::nullopt;
    const std::uint64_t since = input::whole(*number).value_or(0);
    // For the years 1973 to 2200, the numbers of different units have separate ranges.
    for (const std::int64_t unit :
         {input::ns_per_s, input::ns_per_ms, input::ns_per_us, std::int64_t{1}}) {
        const auto from = static_cast<std::uint64_t>(100'000'000 * (input::ns_per_s / unit));
        if (since >= from && since < 73 * from) return WallTime{input::scaled(*number, unit).ns};
    }
    return std::nullopt;
}

/// Rewrites the forms of some programs so that take_date() and since_midnight() can read them.
std::string in_usual_form(std::string text) {
    const auto digits = [&text](std::size_t from, std::size_t count) {
        return text.size() >= from + count &&
               std::ranges::all_of(text.substr(from, count), input::is_digit);
    };
    // Java: "2026-03-01t10:00+01:00[europe/berlin]"
    if (text.ends_with(']') && digits(0, 4)) text.resize(std::min(text.find('['), text.size()));
    // "20260301t100000z"
    if (digits(0, 8) && digits(9, 6) && mentions("t_- ", text.substr(8, 1)))
        return text.replace(8, 1, " ").insert(13, ":").insert(11, ":").insert(6, "-").insert(4,
                                                                                             "-");
    // Web servers: "01/mar/2026:10:00:00 +0000"
    if (digits(7, 4) && text[6] == '/' && text.substr(11, 1) == ":")
        return text.replace(11, 1, " ");
    // date(1): "sun mar  1 10:00:00 utc 2026"
    const std::size_t clock = text.rfind(' ', text.find(':'));
    const std::size_t year = text.rfind(' ');
    if (!digits(0, 1) && clock < year && year + 5 == text.size() && digits(year + 1, 4))
        return text.substr(0, clock) + text.substr(year) + text.substr(clock, year - clock);
    return text;
}

}  // namespace

std::optional<WallTime> parse_time(std::string_view field, DateOrder order) {
    // The usual form is read faster. take_wall_time() does not know the lengths of the months.
    std::string_view iso = field;
    if (const auto wall = input::take_wall_time(iso); wall && iso.empty()) {
        const bool exists = field.substr(8, 2) <= "28" || parse_time(field.substr(0, 10), order);
        return exists ? wall : std::nullopt;
    }
    if (const auto counted = counted_from_1970(field)) return counted;
    const std::string text = in_usual_form(folded(field));
    std::string_view rest = text;
    const auto date = take_date(rest, order);
    drop_any(rest, "t.,@ ");
    for (const std::string_view word : {"at ", "klo ", "kl. "}) input::take(rest, word);
    if (!date || rest.empty()) return date;
    const auto time = since_midnight(rest);
    return time ? std::optional(*date + *time) : std::nullopt;
}

std::optional<std::int64_t> day_number_in_ms(std::string_view field) {
    constexpr std::int64_t day = 86'400'000;
    constexpr std::int64_t number_of_1970 = 25'569;
    const std::int64_t ms =
        input::scaled(input::take_decimal(field).value_or(input::Decimal{}), day).ns;
    if (!field.empty() || ms < 40'000 * day || ms > 60'000 * day) return std::nullopt;
    return ms - number_of_1970 * day;
}

bool is_time(std::string_view field) {
    return parse_time(field, DateOrder::DayFirst) || parse_time(field, DateOrder::MonthFirst);
}

std::optional<Duration> time_of_day(std::string_view field) {
    return mentions(field, ":") ? since_midnight(folded(field)) : std::nullopt;
}

bool is_time_of_day(std::string_view field) {
    return time_of_day(field).has_value();
}

}  // namespace lockstep::logs::table
