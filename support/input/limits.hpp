#pragma once

#include <cstddef>
#include <cstdint>

/// The limits on users' files. docs/data-formats.md states the main ones.
namespace lockstep::input::limits {

inline constexpr std::size_t mebibyte = std::size_t{1} << 20;

/// One line of a log or table. The answer to a Prometheus query is a single line.
inline constexpr std::size_t line = 16 * mebibyte;
/// One JSON object or EDN map of a history.
inline constexpr std::size_t record = mebibyte;
/// A file that is read as a whole, such as a list of known failures or a stored report.
inline constexpr std::size_t document = 64 * mebibyte;
/// Levels of brackets in JSON and EDN.
inline constexpr std::size_t nesting = 64;
/// Wrappers around one line.
inline constexpr int wrappers = 8;
/// Streams that are in the middle of a partial line at the same time.
inline constexpr std::size_t partial_lines = 1'024;

/// Compressed text may expand to `expansion` times its size, plus `free_expansion` bytes.
inline constexpr std::uint64_t expansion = 500;
inline constexpr std::uint64_t free_expansion = mebibyte / 2;
/// Zero bytes in a pipe or in a compressed file.
inline constexpr std::uint64_t zeros = 128 * mebibyte;

}  // namespace lockstep::input::limits
