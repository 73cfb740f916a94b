#pragma once

#include "lease/logs/table_columns.hpp"
#include "lease/logs/table_notation.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace lockstep::data::table {

/// Reads the rows below one header, in any order. It keeps only fields whose notation is still
/// undecided.
class Body {
public:
    Body(const Layout& layout, Columns columns, const ReadOptions& options, Measure measure);

    /// True if the row is the header of another table.
    bool ends_at(const Row& row) const;
    void take(const Row& row, Sink& sink);
    void finish(Sink& sink);

private:
    /// The fields of one measurement.
    struct Entry {
        std::uint64_t line = 0;
        std::string start;
        std::string value;  ///< the length, or the end
        std::int64_t unit = 0;
    };

    bool skips(const Row& row, Sink& sink) const;
    bool fits(const Row& row, Sink& sink) const;
    void take_undated(const Row& row, UndatedColumns columns, Sink& sink) const;
    /// These return false if the entry must wait for Notation::settle().
    bool read(const Entry& entry, Sink& sink);
    bool read_length(const Entry& entry, bool start_waits, Sink& sink);
    bool read_end(const Entry& entry, WallTime start, bool start_waits, Sink& sink);

    Row header_;
    Columns columns_;
    Measure measure_;
    Notation notation_;
    std::size_t width_;                ///< columns of the table
    std::size_t padded_width_;         ///< more than width_ if all rows end in separators
    std::vector<std::int64_t> units_;  ///< for each of Columns::lengths, or for Columns::undated
    std::vector<Entry> waiting_;
};

}  // namespace lockstep::data::table
