#pragma once

#include "tools/cli/program.hpp"
#include "tools/gate/command/commands.hpp"
#include "tools/lease/command/commands.hpp"
#include "tools/repro/command/commands.hpp"

#include <vector>

namespace lockstep::program {

/// All commands of the program. The arguments have those of the extras.
inline std::vector<cli::Heading> headings_with(const cli::Heading& leases,
                                               const cli::Heading& other_locks) {
    return {{"Gate a change",
             {gate::command::add_gate, gate::command::add_explore, gate::command::add_merge,
              repro::command::add_digest}},
            {"Reproduce a failing seed",
             {repro::command::add_run, repro::command::add_shrink, repro::command::add_replay,
              repro::command::add_pinpoint, gate::command::add_confirm, gate::command::add_accept}},
            leases,
            other_locks,
            {"Look things up",
             {repro::command::add_list, repro::command::add_show, repro::command::add_explain,
              cli::add_completion, cli::add_version}}};
}

}  // namespace lockstep::program
