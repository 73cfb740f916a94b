#pragma once

#include "tools/lease/scenario/scenario_sweep.hpp"

#include <string>
#include <utility>
#include <vector>

namespace lockstep::lease {

/// What the terminal and the page show of a sweep.
struct SweepView {
    using Cells = std::vector<std::string>;
    struct Line {
        const LeaseRow* row;
        Cells cells;
        std::vector<std::string> remarks = {};
        std::vector<std::string> details = {};  ///< for --verbose
    };

    std::vector<std::string> answer;
    std::vector<Cells> headings;
    std::vector<Line> lines = {};
    std::vector<std::string> legend = {};  ///< a terminal shows it only with --verbose
    std::vector<std::pair<std::string, std::string>> notes = {};  ///< each with its label
};

/// For faults without frequencies.
SweepView counts_view(const ScenarioSweep& sweep);

}  // namespace lockstep::lease
