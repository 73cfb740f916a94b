#pragma once

#include "tools/cli/program.hpp"
#include "tools/gate/command/commands.hpp"
#include "tools/lease/command/commands.hpp"
#include "tools/repro/command/commands.hpp"

#include <vector>

namespace lockstep::cli {

/// The commands of the three uses, which need no other tool.
inline std::vector<Heading> three_uses() {
    return {
        {"Gate a change", {add_gate, add_explore, add_merge, add_digest}},
        {"Reproduce a failing seed",
         {add_run, add_shrink, add_replay, add_pinpoint, add_confirm, add_accept}},
        {"Choose a lease", {add_lease, add_data, add_probe}},
    };
}

/// All commands of the program.
inline std::vector<Heading> headings_with(const Heading& other_locks) {
    std::vector<Heading> all = three_uses();
    all.push_back(other_locks);
    all.push_back(
        {"Look things up", {add_list, add_show, add_explain, add_completion, add_version}});
    return all;
}

}  // namespace lockstep::cli
