#pragma once

#include "core/base/time.hpp"

#include <cstdint>
#include <optional>
#include <string_view>

namespace lockstep::logs::table {

/// How to read a date such as 01/02/2026.
enum class DateOrder : std::uint8_t { DayFirst, MonthFirst };

/// Parses a whole field: a date with or without a time of day, or a number that counts s, ms, us or
/// ns from 1970. A time without a zone is UTC.
std::optional<WallTime> parse_time(std::string_view field, DateOrder order);
/// Converts a spreadsheet's day number, such as 46082.5, to milliseconds since 1970. Accepts only
/// the years 2009 to 2064.
std::optional<std::int64_t> day_number_in_ms(std::string_view field);
/// True if the field is a time in either order.
bool is_time(std::string_view field);
/// Returns the time since midnight UTC, if the field is a time without a date.
std::optional<Duration> time_of_day(std::string_view field);
/// True if the field is a time without a date: "14:05", "2:05:30 PM".
bool is_time_of_day(std::string_view field);

}  // namespace lockstep::logs::table
