#pragma once

#include "core/base/time.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// Formats text for terminals: colours, line breaks, tables, numbers and durations.
namespace lockstep::text {

enum class Tone : std::uint8_t { Plain, Good, Bad, Warn, Faint, Strong };

/// Adds colour codes to text if `colour` is true.
struct Paint {
    bool colour = false;
    std::string operator()(Tone tone, std::string_view text) const;
};

/// How to print a report for people.
struct Printing {
    Paint paint;
    std::size_t width = 0;  ///< wrap lines at this many columns; 0: do not wrap
    bool verbose = false;   ///< print everything, not only what a reader needs first
};

/// Makes text of unknown origin safe for a terminal. Replaces control characters, and bytes that
/// are not UTF-8, by escapes such as "\x1b". The result stays on one line.
std::string printable(std::string_view text);

/// Uses colour if `fd` is a terminal that supports it and the user has not set NO_COLOR.
Paint paint_for(int fd);

/// Returns the number of columns of the terminal. Returns 0, which means "do not wrap lines", if
/// `fd` is not a terminal.
std::size_t width_for(int fd);

Printing printing_for(int fd, bool verbose);

/// Breaks the text at spaces so that each line stays within `width` columns (0: no limit). The
/// first line begins at `column`, and the other lines are indented to it. Each line is painted
/// separately.
std::string wrapped(std::string_view text, std::size_t column, std::size_t width,
                    const Paint& paint = {}, Tone tone = Tone::Plain);

/// Returns the word in a form that people can paste into a shell. Adds quotes only where the shell
/// needs them.
std::string shell_word(const std::string& word);

/// Returns std::nullopt unless the whole text is a decimal number that fits.
std::optional<std::uint64_t> whole_number_in(std::string_view text);

/// Groups the digits by thousands: 1,234,567.
std::string grouped(std::uint64_t n);
/// "1 fault", "2,000 runs"
std::string counted(std::uint64_t n, std::string_view noun);
/// Formats nanoseconds as seconds with three decimals, such as "5.900".
std::string seconds_text(std::int64_t ns);
/// A duration with its unit: "12 s", "3.5 s", "250 ms", "40 us".
std::string span_text(Duration d);
/// A long duration of simulated or wall time: "3 h 12 min", "4 min 05 s", "17 s".
std::string long_span_text(Duration d);

/// A table of text. Each column is as wide as its widest cell. The last column is not padded.
class Table {
public:
    enum class Align : std::uint8_t { Left, Right };
    struct Cell {
        std::string text;
        Tone tone = Tone::Plain;
    };

    explicit Table(std::vector<Align> columns) : columns_(std::move(columns)) {}
    /// Adds a row. It must have one cell for each column.
    void row(std::vector<Cell> cells);
    /// Adds an indented line below the previous row. The line ignores the columns.
    void note(Cell cell);
    /// Wraps the last column and the notes at spaces to fit into `width` columns. 0: does not wrap.
    std::string text(const Paint& paint, std::string_view indent = "  ",
                     std::size_t width = 0) const;

private:
    struct Row {
        std::vector<Cell> cells;
        bool note = false;
    };
    std::vector<Align> columns_;
    std::vector<Row> rows_;
};

}  // namespace lockstep::text
