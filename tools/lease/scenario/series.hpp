#pragma once

#include "tools/lease/scenario/scenario_sweep.hpp"

#include <functional>
#include <string>
#include <vector>

namespace lockstep::lease {

/// The rows that differ only in their lease, from the shortest one. Advice compares only these. A
/// lower margin or a quicker renewal looks cheaper only because its risk or load has no price.
using Series = std::vector<const LeaseRow*>;
std::vector<Series> series_of(const SweepRuns& sweep);

/// Says how the row's series differs from the others: "lease.margin=2s". Empty if there are none.
std::string series_name(const LeaseRow& row);
/// "15 s", or "15 s and lease.margin=2s"
std::string row_name(const LeaseRow& row);

/// Returns one line for each series.
std::vector<std::string> answers_by_series(const SweepRuns& sweep,
                                           const std::function<std::string(const Series&)>& answer);

}  // namespace lockstep::lease
