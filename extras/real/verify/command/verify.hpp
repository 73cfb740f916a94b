#pragma once

#include "extras/real/episodes/command/arguments.hpp"
#include "extras/real/verify/model/options.hpp"
#include "tools/gate/command/commands.hpp"
#include "tools/repro/command/commands.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace lockstep::real::verify::command {

inline constexpr std::uint64_t usual_seeds = 16;

struct VerifyArguments {
    std::vector<std::string> servers;
    std::vector<std::string> services;
    Options subject;
    std::string stop_after;
    std::string longest_pause;
    std::string longest_outage;
    std::string clock_error;
    std::string longest_recovery;
    bool keeps_going = false;
    std::optional<std::uint64_t> most_runs;
    std::uint64_t most_faults = 2;
    episodes::SeedsArguments exploring{.seeds = usual_seeds};
    std::string json;
    std::string junit;
};

harness::ExitCode run_verify(const VerifyArguments& arguments);

bool merges_searches(const gate::command::MergeArguments& arguments);
harness::ExitCode merge_searches(const gate::command::MergeArguments& arguments);
bool replays_application(const repro::command::ReplayArguments& arguments);
harness::ExitCode replay_application(const repro::command::ReplayArguments& arguments);
bool shrinks_application(const repro::command::ShrinkArguments& arguments);
harness::ExitCode shrink_application(const repro::command::ShrinkArguments& arguments);

}  // namespace lockstep::real::verify::command
