#pragma once

#include "extras/real/engine/setup.hpp"
#include "extras/real/engine/trace.hpp"
#include "extras/real/engine/verdict.hpp"

#include <optional>
#include <string>

namespace lockstep::real::live {

/// Finds the clients that relied on the lock at the same time, and says which of them is to blame.
Verdict judge_holds(const Trace& trace, const Setup& setup);
/// The same for one grant of the trace, and the holds before it.
Verdict judge_grant(const Trace& trace, const Setup& setup, const Hold& next);
/// True if the holds pass only because a stall of the machine gives clients more time.
bool passes_by_stall(Trace trace, const Setup& setup);

/// For how long a replaced leader that comes back can keep two correct clients at work.
Duration longest_server_overlap(const Setup& setup);

/// If a replaced leader may have made a grant at this time: when one of two holders must have
/// stopped. Otherwise nothing.
std::optional<Time> end_of_server_overlap(const Trace& trace, const Setup& setup, Time grant);

/// Finds a holder that was told of a loss, although no fault explains that.
Verdict judge_losses(const Trace& trace, const Setup& setup);
/// Finds such a loss after the end of another client's fault, whose late messages may have taken
/// the lock away. Ignores a lease that was never renewed, because `long-hold` reports that.
Verdict judge_comebacks(const Trace& trace, const Setup& setup);
/// A holder that never asks the server learns of such a loss only when its release is refused.
Verdict judge_releases(const Trace& trace, const Setup& setup);
/// Finds a client that said `lost` after it had released a sound hold. An adapter may say that
/// during each of its releases, because some libraries have one signal for any end of a grant.
Verdict judge_late_losses(const Trace& trace, const Setup& setup);

/// True if a holder confirmed a lock that it had lost, at a time when no library could know that.
bool needs_fencing(const Trace& trace, const Setup& setup);
/// True if a holder confirmed the lock more than a TTL after it was cut off. That is safe only if
/// the real lease is longer, or if no waiter happens to ask in time.
bool outstays_lease(const Trace& trace, const Setup& setup);

/// A grant that needed no message is out of the reach of faults, so it is no pass.
Verdict judge_messages(const Trace& trace);

/// False if there was a fault, and from then until the end of the script nobody got the lock.
bool has_moved(const Trace& trace);

/// Says how and when the first holder stopped relying on the lock, for a situation that passed.
std::string fate_of_first_holder(const Trace& trace, const Setup& setup);

}  // namespace lockstep::real::live
