#pragma once

#include "harness/judge.hpp"
#include "harness/verdict/tally.hpp"
#include "support/text/text.hpp"

#include <concepts>
#include <string>
#include <vector>

namespace lockstep::harness {

/// The command-line arguments that reproduce a run.
struct Repeat {
    std::string scenario;           ///< its name in the catalogue, or its path
    std::vector<std::string> sets;  ///< KEY=VALUE, as given
    /// Pass --no-config: a lockstep.toml in the working directory would change the run.
    bool without_config = false;
    std::string until = {};  ///< --until, as given
};
/// Commands read defaults from this file in the working directory.
inline constexpr const char* settings_file = "lockstep.toml";
/// "lockstep run chaos --seed 4711 --set resource.fencing=none"
std::string repeat_command(const Repeat& repeat, std::uint64_t seed);

/// Returns a warning if the run went as expected but says little about the lock. Otherwise "".
std::string warning_of(const Outcome& outcome, const Demands& demands);

/// Describes the result of one run: violations with their evidence, and what the run missed. If
/// verbose, adds marks, faults, roles, counts, and the properties that were not exercised.
/// `subject` names what was tested; see subject_text(). Without figures, leaves out the counts of
/// grants and the waits, unless it is verbose.
std::string verdict_text(const Outcome& outcome, const Demands& demands, const text::Printing& how,
                         const std::string& subject = "", bool with_figures = true);

}  // namespace lockstep::harness
