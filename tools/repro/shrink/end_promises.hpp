#pragma once

#include "scenarios/format/scenario.hpp"

#include <string_view>

namespace lockstep::repro {

/// The beginning of the kind of each violation of a promise about the end of a run.
inline constexpr std::string_view at_end_kind = "at-end-";
/// With fewer workers or less time, even correct workers would break "all jobs are done in the
/// end". Returns false if shrinking a violation of this kind must therefore not take this step.
bool leaves_time_for(std::string_view kind, const scenario::Scenario& from,
                     const scenario::Scenario& to);

}  // namespace lockstep::repro
