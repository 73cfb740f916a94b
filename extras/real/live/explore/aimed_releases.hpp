#pragma once

#include "core/base/prng.hpp"
#include "extras/real/live/explore/actor.hpp"
#include "extras/real/live/situations/meetings.hpp"

#include <cstdint>
#include <deque>
#include <optional>
#include <string>

namespace lockstep::real::live {

/// Puts off some releases of a seed until one of the library's timers fires, one at a time.
class AimedReleases {
public:
    AimedReleases(const Setup& setup, std::uint64_t seed, std::deque<Actor>& actors);

    /// The holder's release is due. Draws whether it waits, and for which timer.
    void consider(Actor& holder, Time now);
    bool is_waiting(const Actor& holder) const { return &holder == holder_ && !has_released_; }
    /// Call this before the actors act, and again by next_time(). May end is_waiting().
    /// Returns a line for the story, or "".
    std::string act(Time now);
    Time next_time() const;
    /// Ends a meeting that needs this actor, because a fault is about to stop it.
    void leave_out(const Actor& actor);

private:
    Meeting* meeting();
    bool aim_at_timeout(Time now);
    void aim_at_renewal(Actor& holder, Time now);
    void end();

    const Setup& setup_;
    std::deque<Actor>& actors_;
    Prng random_;
    Duration period_;           ///< of renewals; zero until it was measured
    std::size_t silences_ = 0;  ///< holds in a row in which no renewal came

    // At most one of the two meetings exists, and only while there is a holder.
    Actor* holder_ = nullptr;
    const Actor* waiter_ = nullptr;
    std::optional<ReleaseAtRenewal> at_renewal_;
    std::optional<GrantAtTimeout> at_timeout_;
    std::string story_;
    bool has_released_ = false;
};

}  // namespace lockstep::real::live
