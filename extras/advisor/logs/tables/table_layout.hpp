#pragma once

#include "extras/advisor/logs/series/table_rows.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace lockstep::logs::table {

struct NumberedLine {
    std::uint64_t number = 0;
    std::string text;
};

/// So many lines at the beginning of a table decide its layout and its columns.
inline constexpr std::size_t sample_lines = 200;

inline constexpr std::size_t most_titles = 20;

/// Where a table is in its file, and how its fields are separated.
struct Layout {
    char separator = no_separator;
    std::size_t width = 0;   ///< the usual number of fields; zero: no line has a value
    std::size_t titles = 0;  ///< rows above the table
    Row header;              ///< has no fields if the columns have no names
    std::vector<Row> rows;   ///< the rows of the sample below the titles and the header
    /// False: this may as well be a log with some commas. The titles play no part in this.
    bool convincing = false;
};

/// Finds the layout from the first lines. Without `separator`, chooses the one that fits best.
Layout find_layout(const std::vector<NumberedLine>& lines, std::optional<char> separator);

/// True if no field is a time or a length.
bool is_text(const Row& row);

}  // namespace lockstep::logs::table
