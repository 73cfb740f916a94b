#pragma once

#include "harness/run.hpp"
#include "scenarios/format/scenario.hpp"
#include "tools/repro/fingerprint.hpp"

#include <string>

/// One kind of violation can have several causes. A client may wait too long behind a dead holder,
/// and without that fault behind a busy one. So a search that leaves faults out asks here whether
/// it still has the failure that it began with.
namespace lockstep::repro {

/// Returns the kind of bug that the explanation names for this failure of the run, which must have
/// a log. Returns "" if it names none. Compare only runs that were logged in the same way.
std::string suspect_in(const scenario::Scenario& scenario, const harness::Outcome& logged,
                       const Fingerprint& why);

/// The same, but repeats the run with its log and messages, up to the failure at `at`.
/// The run must not end its process before that.
std::string suspect_of(const scenario::Scenario& scenario, std::uint64_t seed,
                       const Fingerprint& why, sim::SimTime at, harness::RunOptions options);

}  // namespace lockstep::repro
