#pragma once

#include "core/base/time.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

/// Parses numbers, durations and times as logs write them. Nothing here uses a locale or floating
/// point: 0.1 s is exactly 100,000,000 ns.
namespace lockstep::input {

/// A number as it is written: digits x 10^exponent. Digits that do not fit are cut off.
struct Decimal {
    std::int64_t digits = 0;  ///< at most 18 digits; negative for a negative number
    int exponent = 0;
};
/// Reads a number from the front of `text`, and removes it: "12", "-1.5", "0,031", ".5", "1.2e-05".
/// A comma is a decimal point only between digits. Returns std::nullopt, and leaves `text` as it
/// was, if there is no number.
std::optional<Decimal> take_decimal(std::string_view& text, bool comma_is_point = true);

/// Converts to nanoseconds, and rounds. Returns at most Duration::max().
Duration scaled(Decimal number, std::int64_t unit_ns);
/// Returns the number as an integer, rounded down. Returns std::nullopt if it is negative or does
/// not fit.
std::optional<std::uint64_t> whole(Decimal number);

inline constexpr std::int64_t ns_per_us = 1'000;
inline constexpr std::int64_t ns_per_ms = 1'000'000;
inline constexpr std::int64_t ns_per_s = 1'000'000'000;

/// Reads a number and its unit from the front: "12.5ms", "1.2 s", "40 µs", or "1m2.5s" as Go writes
/// it. Returns std::nullopt if the number or the unit is missing.
std::optional<Duration> take_span(std::string_view& text);

/// Reads a date and time from the front: "2026-03-01T12:00:00.123+0100". The zone may also be "Z"
/// or "+01:00". A blank may replace the T, and a comma the point. The seconds may be missing. A
/// time without a zone is UTC.
std::optional<WallTime> take_wall_time(std::string_view& text);
/// "2026-03-01 12:00:00.123Z"
std::string wall_time_text(WallTime time);

/// Small helpers for all formats.
bool is_digit(char c);
std::string_view trimmed(std::string_view text);
/// Removes the prefix if the text begins with it. Returns true if it did.
bool take(std::string_view& text, std::string_view prefix);
/// Returns the text after the first `mark`, or std::nullopt if there is no `mark`.
std::optional<std::string_view> after(std::string_view text, std::string_view mark);
/// Removes the next word, and the blanks before it. Returns the word, which ends at a blank or a
/// tab.
std::string_view take_word(std::string_view& text);

}  // namespace lockstep::input
