#pragma once

#include "core/base/time.hpp"

#include <cstdint>
#include <optional>
#include <string_view>

namespace lockstep::logs::table {

struct Length {
    enum class Lacks : std::uint8_t {
        Nothing,
        Unit,       ///< a bare number in a column without a unit
        ClockUnit,  ///< "3:10" may begin with hours or with minutes
    };
    Duration value;             ///< only if the length lacks nothing
    std::int64_t own_unit = 0;  ///< the last unit in the field, in nanoseconds; zero: none
    Lacks lacks = Lacks::Nothing;
};

/// Parses a whole folded field: "18,400", "1.50 mins", "1m 30s", "00:03:10", "pt1m30s".
/// `decimal_mark` is '.' or ','; the other one separates thousands. `column_unit` is the unit of
/// bare numbers in nanoseconds, or zero.
std::optional<Length> parse_length(std::string_view field, char decimal_mark,
                                   std::int64_t column_unit);
/// Parses a field that is not folded yet, with either decimal mark.
std::optional<Length> any_length(std::string_view field);

/// Returns the nanoseconds of "ms", "sec", "minutes" and so on, or zero for other words.
std::int64_t unit_of_word(std::string_view word);

/// True if a folded field says that nothing was measured, as dashboards do between samples.
bool is_blank(std::string_view field);

}  // namespace lockstep::logs::table
