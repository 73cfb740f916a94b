#pragma once

#include "extras/advisor/logs/series/sink.hpp"
#include "extras/advisor/logs/tables/table_columns.hpp"
#include "extras/advisor/logs/tables/table_selection.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace lockstep::logs::table {

/// Notices when the rows of a table are of several kinds, such as "Up" and "Down", or the samples
/// of two metrics. The lengths of such rows must not count together.
class RowKinds {
public:
    RowKinds(const Layout& layout, const Columns& columns, const Selection& selection,
             Measure measure);

    /// Takes a selected row that has a length. Rows that it has seen before are ignored.
    void see(const Row& row);
    /// Refuses the table if the rows so far are of several kinds.
    void check(Sink& sink) const;
    void add_notes(Sink& sink) const;
    /// The same text for all rows of one process or metric.
    std::string series_of(const Row& row) const;

    /// What the name of a column says about its values.
    enum class Role : std::uint8_t {
        Unknown,
        Remark,   ///< "cause", "notes"
        Process,  ///< "pod", "host"
        Series,   ///< a process or a metric
        Sort,     ///< "type", "name", "event": it may only describe the rows
        State,    ///< "status"
        Metric,
    };

private:
    struct Value {
        std::string text;
        std::uint64_t line = 0;
    };
    struct Watched {
        std::size_t column = 0;
        std::string name;
        Role role = Role::Unknown;
        std::vector<Value> values;  ///< the first few that differ
        bool repeats = false;
    };

    bool is_mixed(const Watched& column) const;
    std::string advice(const Watched& column) const;

    Measure measure_;
    bool names_measure_ =
        false;  ///< the column of lengths has a name such as "pause" or "downtime"
    bool names_nothing_ = false;  ///< it is called "value"
    bool from_times_;             ///< the lengths are the times from a start to an end
    std::vector<Watched> watched_;
    std::vector<std::size_t> series_columns_;
    std::uint64_t last_line_ = 0;
};

}  // namespace lockstep::logs::table
