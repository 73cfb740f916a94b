#pragma once

#include "extras/real/verify/run/play.hpp"

#include <string>
#include <vector>

/// Names the options that limit faults.
namespace lockstep::real::verify {

/// Returns a sentence for each option that would rule out a fault of the failed episode. With
/// --for, it also plays the episode with longer recoveries than the user allows.
std::vector<std::string> options_that_limit(const Runner& runner, const Episode& episode,
                                            Outcome outcome);
/// "outages of up to 5 min (--longest-outage); ...". Empty if the search has neither kind.
std::string limits_text(const Application& application);

}  // namespace lockstep::real::verify
