#pragma once

#include "core/base/time.hpp"
#include "extras/real/engine/engine.hpp"
#include "extras/real/engine/setup.hpp"
#include "extras/real/live/situations/client.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>

/// Aims a release at one of the library's own timers. Chance almost never hits these moments.
///
/// A meeting delays one message, so briefly that no lease is in danger. That delay is therefore no
/// fault of the trace, and excuses nothing. Situations and seeds both use meetings.
namespace lockstep::real::live {

class Meeting {
public:
    Meeting(const Meeting&) = delete;
    Meeting& operator=(const Meeting&) = delete;
    virtual ~Meeting() = default;

    /// Call this before the clients are asked, and again by next_time(). Returns true once, when
    /// the holder has to release. Never returns true if the timer does not come.
    bool is_time_to_release(Time now);
    Time next_time() const { return due_; }
    /// Ends the meeting early, and lets the delayed message go on.
    void end();
    bool is_over() const { return phase_ == Phase::Over; }
    /// True if the release was due, and the message was delayed. Known when the meeting is over.
    bool has_met() const { return has_met_; }
    /// For how long the message was delayed. Known when the meeting is over.
    Duration held() const { return held_; }

protected:
    /// `client` is the one whose message is delayed.
    /// With `longest_hold`, the delay ends at the latest so long after the message was caught.
    Meeting(Client& client, const Setup& setup, Duration longest_hold = {})
        : client_(client), setup_(setup), longest_hold_(longest_hold) {}

    /// Returns nothing until the release is due, and then the time at which the delay ends.
    virtual std::optional<Time> approach(Time now) = 0;
    /// False if the client is no longer in the state that the meeting needs.
    virtual bool is_possible(bool has_released) const = 0;
    void look_again_at(Time time) { due_ = time; }
    Client& client() const { return client_; }
    const Setup& setup() const { return setup_; }

private:
    enum class Phase : std::uint8_t { Approaching, Delaying, Over };

    Client& client_;
    const Setup& setup_;
    const Duration longest_hold_;
    Phase phase_ = Phase::Approaching;
    Time planned_end_ = never;
    Duration held_;
    Time due_ = never;
    bool has_met_ = false;
};

/// A renewal is what a holder sends between two checks. Lockstep knows no protocol.
class ReleaseAtRenewal final : public Meeting {
public:
    enum class Order : std::uint8_t {
        Apart,             ///< only measures the period, and releases when a renewal is done
        BeforeRequest,     ///< the release reaches the server before a renewal that was sent first
        BeforeReply,       ///< the release is done before the reply to a renewal arrives
        RenewalInRelease,  ///< the timer fires while the release waits for its reply
    };

    /// `step` counts the messages of the delayed renewal or release, from 1. `period` is the time
    /// between two renewals, or zero if that is not known yet.
    ReleaseAtRenewal(Client& holder, const Setup& setup, Order order, std::size_t step,
                     Duration period, Time now);

    Duration period() const { return period_; }
    /// True if the holder has sent nothing by itself, for longer than a lease.
    bool was_silent() const { return was_silent_; }

private:
    std::optional<Time> approach(Time now) override;
    bool is_possible(bool has_released) const override;
    void listen(Time now);

    const Order order_;
    const Trap trap_;
    Duration period_;
    Time give_up_at_;
    Time last_renewal_ = never;
    bool is_listening_ = false;
    bool was_silent_ = false;
};

/// Lets a grant reach a waiter just when its acquire runs out of time.
class GrantAtTimeout final : public Meeting {
public:
    struct Timing {
        Time release = 0;
        Time arrival = 0;      ///< of the delayed reply
        std::size_t step = 1;  ///< counts the replies to the waiter after the release, from 1
        Duration hold = {};    ///< if not zero, the reply arrives at most so much later than usual
    };
    /// Enough for a release to reach a waiter that the server wakes.
    static constexpr Duration short_lead = milliseconds(15);
    /// A reply that comes so long after a timeout is surely late.
    static constexpr Duration lag = milliseconds(20);
    /// Enough for most waiters that poll, if their acquire lasts for `wait`.
    static Duration long_lead(const Setup& setup, Duration wait);

    /// The waiter must be in an acquire.
    GrantAtTimeout(Client& waiter, const Setup& setup, const Timing& timing);

private:
    std::optional<Time> approach(Time now) override;
    bool is_possible(bool has_released) const override;

    const Timing timing_;
    const Time asked_;
};

}  // namespace lockstep::real::live
