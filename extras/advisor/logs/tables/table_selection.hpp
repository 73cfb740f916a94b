#pragma once

#include "core/base/result.hpp"
#include "extras/advisor/logs/series/read.hpp"
#include "extras/advisor/logs/tables/table_layout.hpp"

#include <cstddef>
#include <string>
#include <vector>

namespace lockstep::logs::table {

/// The rows that ReadOptions::where selects.
struct Selection {
    struct Condition {
        std::size_t column = 0;
        std::vector<std::string> values;  ///< folded
        bool negated = false;
    };
    std::vector<Condition> conditions;
    bool all = false;  ///< the user has said that all rows are of one kind
    std::vector<std::string> notes;

    bool selects(const Row& row) const;
    bool decides(std::size_t column) const;
    /// The selected value, if there is only one. It may be the name of a metric, with a unit.
    std::string only_value() const;
};

Result<Selection> selection_of(const Layout& layout, const ReadOptions& options);

}  // namespace lockstep::logs::table
