#pragma once

#include "harness/run.hpp"
#include "scenarios/format/resolve.hpp"

#include <string>

namespace lockstep::history {

/// Returns the history of a run, as its clients would have written it with a perfect clock. The
/// history contains their calls and the answers, in the format of
/// docs/other-locks/history-format.md. The outcome must contain its log.
///
/// The opening of a session is written as a renewal. If a lease ends by the client's own clock, the
/// history has a line `lost` at that simulated time. If a process stops, the history has a line
/// `lost` for each lock that it held. Reads come from the reports of the store, because no client
/// reports them.
std::string history_of(const harness::Outcome& outcome, const scenario::Resolved& settings);

}  // namespace lockstep::history
