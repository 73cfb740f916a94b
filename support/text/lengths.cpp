#include "support/text/lengths.hpp"

#include <algorithm>
#include <array>
#include <cstdint>

namespace lockstep::text {
namespace {

using WideNs = __int128;

struct TimeUnit {
    std::array<std::string_view, 5> names;
    Duration length;
};

constexpr Duration whole_day = seconds(86'400);
constexpr std::array<TimeUnit, 9> time_units{{
    {{"ns"}, nanoseconds(1)},
    {{"us", "\xC2\xB5s", "\xCE\xBCs"}, microseconds(1)},  // the micro sign, and the letter mu
    {{"ms"}, milliseconds(1)},
    {{"s", "sec", "secs", "second", "seconds"}, seconds(1)},
    {{"m", "min", "mins", "minute", "minutes"}, seconds(60)},
    {{"h", "hour", "hours"}, seconds(3'600)},
    {{"d", "day", "days"}, whole_day},
    {{"w", "week", "weeks"}, whole_day * 7},
    {{"y", "year", "years"}, whole_day * 365},
}};

std::string_view take_front(std::string_view& text, std::size_t count) {
    const std::string_view front = text.substr(0, count);
    text.remove_prefix(front.size());
    return front;
}

/// Multiplies a number such as "12", "1.5" or ".5" by the unit.
std::optional<WideNs> times_unit(std::string_view number, Duration unit) {
    const std::string_view whole = take_front(number, number.find('.'));
    const bool has_point = !take_front(number, 1).empty();
    if ((whole.empty() && number.empty()) || (has_point && number.contains('.')))
        return std::nullopt;
    WideNs digits = 0;
    for (const char digit : whole) {
        digits = digits * 10 + (digit - '0');
        if (digits > INT64_MAX) return std::nullopt;
    }
    constexpr std::size_t most_decimals = 18;
    WideNs fraction = 0;
    WideNs scale = 1;
    for (const char digit : number.substr(0, most_decimals)) {
        fraction = fraction * 10 + (digit - '0');
        scale *= 10;
    }
    const WideNs length = digits * unit.ns + (fraction * unit.ns + scale / 2) / scale;
    return length == 0 && fraction > 0 ? std::nullopt : std::optional(length);
}

}  // namespace

std::optional<Duration> read_length(std::string_view text) {
    if (text == "0") return Duration{};
    const bool is_negative = text.starts_with('-');
    take_front(text, is_negative ? 1 : 0);
    WideNs sum = 0;
    // Each part has a smaller unit than the one before.
    const TimeUnit* end = time_units.data() + time_units.size();
    while (true) {
        const std::string_view number = take_front(text, text.find_first_not_of("0123456789."));
        take_front(text, text.starts_with(' ') ? 1 : 0);
        const std::string_view name = take_front(text, text.find_first_of("0123456789. "));
        const TimeUnit* unit = std::find_if(time_units.data(), end, [name](const TimeUnit& one) {
            return std::ranges::contains(one.names, name);
        });
        if (name.empty() || unit == end) return std::nullopt;
        const std::optional<WideNs> part = times_unit(number, unit->length);
        if (!part) return std::nullopt;
        sum += *part;
        if (sum >= INT64_MAX) return std::nullopt;
        if (text.empty()) return Duration{static_cast<std::int64_t>(is_negative ? -sum : sum)};
        take_front(text, text.starts_with(' ') ? 1 : 0);
        end = unit;
    }
}

}  // namespace lockstep::text
