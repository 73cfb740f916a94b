#pragma once

#include "extras/real/engine/setup.hpp"
#include "extras/real/engine/verdict.hpp"
#include "extras/real/live/situations/situations.hpp"

#include <string>

namespace lockstep::real::live {

/// What the faults of a failed run were about, as far as the failure needed them.
struct Blame {
    bool needs_fault = false;
    Topic topic = Topic::Holder;
};

/// Says what the evidence shows about the verdict's cause. Empty if all is well.
std::string advice_for(const Verdict& verdict, const Setup& setup, const Blame& blame);
/// The same for a situation, whose fault may also have missed.
std::string advice_for(const Verdict& verdict, const Setup& setup, const Situation& situation);

}  // namespace lockstep::real::live
