#pragma once

#include "tools/live/situations/setup.hpp"
#include "tools/live/situations/situations.hpp"
#include "tools/live/situations/verdict.hpp"

#include <string>

namespace lockstep::adapter {

/// Says what to change in this kind of lock, on this kind of server. Empty if all is well.
std::string advice_for(const Situation& situation, Outcome outcome, const Setup& setup,
                       bool is_simulated = false);

}  // namespace lockstep::adapter
