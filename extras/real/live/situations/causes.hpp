#pragma once

#include "extras/real/engine/setup.hpp"
#include "extras/real/engine/trace.hpp"
#include "extras/real/engine/verdict.hpp"

/// Reads the cause of a failure from the trace. If the trace fits no cause or several, the answer
/// is Cause::Unknown.
namespace lockstep::real::live {

/// Why `next` was granted, although `hold` should have lasted.
Cause cause_of_second_grant(const Trace& trace, const Setup& setup, const Hold& hold,
                            const Hold& next);
/// Why the holder went on, although this fault may have cost it the lock.
Cause cause_of_late_stop(const Trace& trace, const Setup& setup, const Hold& hold, const Hold& next,
                         const Fault& fault);
/// Why an undisturbed holder was told of a loss.
Cause cause_of_loss(const Trace& trace, const Setup& setup, const Hold& hold);

}  // namespace lockstep::real::live
