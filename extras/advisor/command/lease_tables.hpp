#pragma once

#include "extras/advisor/advice/report.hpp"
#include "support/text/text.hpp"

#include <string>

namespace lockstep::advisor::command {

/// Returns the heading of a column.
text::Table::Cell column_head(const char* text);

/// Returns two tables with one row for each setting. They include the defaults of known systems and
/// the current setting. The first table shows the values that decide, with their confidence
/// intervals. The second table shows the other costs of each setting.
std::string lease_tables(const Sweep& sweep, const Conclusions& conclusions,
                         const text::Paint& paint);

}  // namespace lockstep::advisor::command
