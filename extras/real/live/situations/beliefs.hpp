#pragma once

#include "core/base/time.hpp"
#include "extras/real/engine/setup.hpp"
#include "extras/real/engine/trace.hpp"

#include <vector>

namespace lockstep::real::live {

/// How long a library may take to learn of a loss that it could not foresee. It needs a round trip.
inline constexpr Duration time_to_notice = seconds(1);

/// How long a request or its answer is under way in a sound network, at most.
inline constexpr Duration time_under_way = milliseconds(10);

/// False for two readers, and for two holds of one client.
inline bool compete(const Hold& one, const Hold& other) {
    return one.client != other.client && !(one.is_shared && other.is_shared);
}

/// Decides which answers of a trace are evidence that a client relied on the lock.
class Beliefs {
public:
    Beliefs(const Trace& trace, const Setup& setup) : trace_(trace), setup_(setup) {}

    /// True if no library could have known at this time that the hold was over.
    bool is_excused(const Hold& hold, Time time) const;
    /// The confirmations that are not excused. One that has waited for a silent server counts as
    /// asked when that wait ended.
    std::vector<Call> counted(const Hold& hold) const;
    /// False for a grant that the network has delayed, and that the client never confirmed. Such a
    /// delay is like a pause right before a write, which no library can prevent.
    bool is_real(const Hold& hold) const;
    /// True if a holder that never renews may have used up its lease at this time.
    bool is_spent(const Hold& hold, Time time) const;
    /// True if the hold began before this time, and its client still relied on it then.
    bool relies_at(const Hold& hold, Time time) const;
    /// The earlier holds that rule out this grant. Empty if there was room for it.
    std::vector<const Hold*> rivals(const Hold& next) const;
    /// The undisturbed holder whose token is lower than that of this later grant. Null if none.
    const Hold* outranked_by(const Hold& late) const;
    /// The first real grant to a competing client after this one. Null if there is none.
    const Hold* successor(const Hold& hold) const;
    /// The last fault that hit the client between these times, but no step of its clock. Null if
    /// there is none.
    const Fault* fault_of(std::size_t client, Time from, Time to) const;
    /// True if no fault that could shorten the hold has hit its client before this time.
    bool is_undisturbed(const Hold& hold, Time time) const;

private:
    Duration notice() const;
    bool excuses(const Fault& fault, const Hold& hold, Time time) const;
    Time noticed_by(std::size_t client, Time event) const;
    bool has_caught_grant(const Fault& pause, const Hold& hold) const;
    bool is_held_back(const Hold& hold) const;
    Duration usual_check() const;
    Time end_of_vain_wait(const Call& check) const;

    const Trace& trace_;
    const Setup& setup_;
};

}  // namespace lockstep::real::live
