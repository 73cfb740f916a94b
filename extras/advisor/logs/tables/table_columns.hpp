#pragma once

#include "core/base/result.hpp"
#include "extras/advisor/logs/tables/table_layout.hpp"

#include <optional>
#include <string>
#include <vector>

namespace lockstep::logs::table {

/// A time in a row. Its date and its time of day may have a column each.
struct TimeColumn {
    std::size_t column = 0;
    std::optional<std::size_t> date = {};  ///< if set, `column` has only the time of day
    bool day_numbers = false;              ///< see day_number_in_ms()
    /// If not zero, the times count from any start, and bare numbers have this many nanoseconds.
    std::int64_t since_start_unit = 0;

    std::string text(const Row& row) const;
};

/// A start and an end without a date: times of day, or numbers that count from any moment.
struct UndatedColumns {
    std::size_t start = 0;
    std::size_t end = 0;
};

/// The columns to read.
struct Columns {
    std::optional<TimeColumn> start;
    std::optional<TimeColumn> end;          ///< only with `start`, and without `lengths`
    std::optional<TimeColumn> unused_end;   ///< the table has an end beside its lengths
    std::vector<std::size_t> lengths;       ///< one for each series
    std::optional<UndatedColumns> undated;  ///< only without `start` and `lengths`
    std::optional<std::size_t> unit;        ///< a column that gives each row its own unit
    std::vector<std::string> notes;         ///< choices that the user should check
    bool is_asked_for = false;              ///< --column names the column of lengths
};

/// Finds a column by its name, or by its number from 1.
std::optional<std::size_t> find_column(const Layout& layout, const std::string& wanted);
/// Names a column in a message: "column 'Event'", or "column 3" if it has no name.
std::string column_called(std::string_view name, std::size_t column);

/// `wanted` is the value of --column: a name, a number from 1, "all", or empty.
Result<Columns> choose_columns(const Layout& layout, const std::string& wanted);

}  // namespace lockstep::logs::table
