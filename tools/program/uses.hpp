#pragma once

#include "tools/cli/program.hpp"
#include "tools/gate/command/commands.hpp"
#include "tools/lease/command/commands.hpp"
#include "tools/repro/command/commands.hpp"

#include <vector>

namespace lockstep::cli {

/// All commands of the program. The arguments have those of the extras.
inline std::vector<Heading> headings_with(const Heading& leases, const Heading& other_locks) {
    return {{"Gate a change", {add_gate, add_explore, add_merge, add_digest}},
            {"Reproduce a failing seed",
             {add_run, add_shrink, add_replay, add_pinpoint, add_confirm, add_accept}},
            leases,
            other_locks,
            {"Look things up", {add_list, add_show, add_explain, add_completion, add_version}}};
}

}  // namespace lockstep::cli
