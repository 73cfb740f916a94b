#pragma once

#include "extras/advisor/model/raw_result.hpp"
#include "extras/advisor/model/sweep.hpp"

#include <cstdint>
#include <functional>
#include <string>

/// Simulates the whole cluster instead of the lease alone: three servers, two clients that both
/// want the lock all the time, a fenced store, and the checkers of all properties.
namespace lockstep::advisor {

/// Returns the reason why the whole cluster cannot run this, or "" if it can.
std::string why_not_full(const lease::Setting& setting, const Conditions& conditions);

/// Like `simulate`, but with the whole cluster, in separate runs of one hour. The time in a run
/// before a client gets the lock (some seconds) does not count. Stops come at the same times as in
/// `simulate`. A stop that would last beyond the end of its run is left out. Takeovers are measured
/// only after real crashes. `go_on` is called after each run; the simulation ends if it returns
/// false. Throws std::runtime_error if a run does not finish.
RawResult simulate_full(const lease::Setting& setting, const Conditions& conditions,
                        std::uint64_t seed, Duration span, const std::function<bool()>& go_on);

}  // namespace lockstep::advisor
