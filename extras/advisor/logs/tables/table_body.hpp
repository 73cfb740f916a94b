#pragma once

#include "extras/advisor/logs/tables/missing_answers.hpp"
#include "extras/advisor/logs/tables/running_totals.hpp"
#include "extras/advisor/logs/tables/statistic_names.hpp"
#include "extras/advisor/logs/tables/table_columns.hpp"
#include "extras/advisor/logs/tables/table_kinds.hpp"
#include "extras/advisor/logs/tables/table_notation.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace lockstep::logs::table {

/// Reads the rows below one header, in any order. It keeps only fields whose notation is still
/// undecided.
class Body {
public:
    Body(const Layout& layout, Columns columns, Selection selection, const ReadOptions& options,
         Measure measure);

    /// Refuses the table if its first rows are of several kinds. This comes before all other
    /// errors, because they may concern rows that the user does not want.
    void check_sample(const Layout& layout, Sink& sink);
    /// What the column of lengths measures, as far as its name shows: see metric_topics().
    std::string topics() const;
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
        std::size_t column = 0;  ///< position in Columns::lengths
        std::string series = {};
        bool selected = true;  ///< false: only the time of the row counts
    };

    NameDoubt doubt_about_lengths(const Layout& layout) const;
    bool skips(const Row& row, Sink& sink) const;
    bool has_value(const Row& row) const;
    bool fits(const Row& row, Sink& sink) const;
    void take_undated(const Row& row, UndatedColumns columns, Sink& sink) const;
    /// These return false if the entry must wait for Notation::settle().
    bool read(const Entry& entry, Sink& sink);
    bool read_length(const Entry& entry, bool start_waits, Sink& sink);
    bool read_end(const Entry& entry, WallTime start, bool start_waits, Sink& sink);

    Row header_;
    Columns columns_;
    Selection selection_;
    RowKinds kinds_;
    std::vector<RunningTotals> totals_;  ///< for each of Columns::lengths
    Measure measure_;
    Notation notation_;
    std::size_t width_;                ///< columns of the table
    std::size_t padded_width_;         ///< more than width_ if all rows end in separators
    std::vector<std::int64_t> units_;  ///< for each of Columns::lengths, or for Columns::undated
    std::vector<Entry> waiting_;
    MissingAnswers missing_;
};

}  // namespace lockstep::logs::table
