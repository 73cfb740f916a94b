#pragma once

#include "core/base/time.hpp"

#include "live/adapter/setup.hpp"
#include "live/adapter/trace.hpp"

#include <vector>

namespace lockstep::adapter {

/// How long a library may take to learn of a loss that it could not foresee. It needs a round trip.
inline constexpr Duration time_to_notice = seconds(1);

/// Decides which answers of a trace are evidence that a client relied on the lock.
class Beliefs {
public:
    Beliefs(const Trace& trace, const Setup& setup) : trace_(trace), setup_(setup) {}

    /// True if no library could have known at this time that the hold was over.
    bool is_excused(const Hold& hold, Time time) const;
    /// The confirmations that are not excused.
    std::vector<Call> counted(const Hold& hold) const;
    /// False for a grant that the network has delayed, and that the client never confirmed. Such a
    /// delay is like a pause right before a write, which no library can prevent.
    bool is_real(const Hold& hold) const;
    /// The first real grant to another client after this one. Null if there is none.
    const Hold* successor(const Hold& hold) const;
    /// The last fault that hit the client between these times. Null if there is none.
    const Fault* fault_of(std::size_t client, Time from, Time to) const;

private:
    const Trace& trace_;
    const Setup& setup_;
};

}  // namespace lockstep::adapter
