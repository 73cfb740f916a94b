#pragma once

#include "tools/repro/explain/telling.hpp"

#include <cstdint>

/// What it means for the clients if a new leader lacks committed log entries.
namespace lockstep::repro {

/// The worst thing that was among the lost entries.
enum class LostInFailover : std::uint8_t {
    NoGrant,
    EndedGrant,  ///< or a grant that its client never learned of
    HeldGrant,
};

/// Looks at the run up to the violation. The outcome must have a log.
LostInFailover lost_in_failover(const harness::Outcome& outcome, const scenario::Resolved& settings,
                                const properties::Violation& violation);

/// If the violation follows from a failover that lost a grant, replaces the story by that of this
/// grant, and returns true. Many properties notice such a loss, each by another symptom.
bool tell_lost_grant(Telling& t);

}  // namespace lockstep::repro
