#pragma once

#include "extras/advisor/logs/series/series.hpp"

#include <string>
#include <string_view>

/// An average or a share of time hides the longest stop, which decides the lease. Only the name of
/// a column or metric shows that its values are such a statistic.
namespace lockstep::logs::table {

struct NameDoubt {
    std::string text;      ///< empty: the values are lengths
    bool refuses = false;  ///< false: the values are read, and the text is a note
};

/// `is_asked_for`: --column selects these values. They are then refused only if the name is a query
/// that computes a statistic.
NameDoubt doubt_about(std::string_view name, Measure measure, bool is_asked_for);

}  // namespace lockstep::logs::table
