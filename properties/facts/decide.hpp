#pragma once

#include "properties/facts/ledger.hpp"
#include "properties/facts/property.hpp"

#include <functional>
#include <string>
#include <vector>

namespace lockstep::properties {

/// What decide() must know about a run, and no checker knows.
struct Circumstances {
    /// The codes of the properties that the scenario violates on purpose.
    std::vector<std::string> intended = {};
    bool is_stuck = false;
    /// True if known.toml accepts this violation of RAFT-5. It then excuses what follows from it.
    std::function<bool(const Violation&)> is_known_difference = nullptr;
};

/// Returns one report for each property, in the order of PropertyId. Call it once for each run.
std::vector<Report> decide(const Ledger& ledger, const Circumstances& circumstances = {});

}  // namespace lockstep::properties
