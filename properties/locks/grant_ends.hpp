#pragma once

#include "core/events/client_events.hpp"
#include "core/events/lock_events.hpp"
#include "properties/facts/context.hpp"
#include "properties/facts/testimony.hpp"
#include "properties/locks/expiry.hpp"

#include <optional>
#include <string>
#include <utility>

namespace lockstep::kinds {
inline const ViolationKind lock3_ended_early{Lock3, "ended-early", {.fits_topic = true}};
}  // namespace lockstep::kinds

namespace lockstep::properties {

/// Judges each end of a grant that its holder learns of. The holder must have given the grant up,
/// or its lease or lease.hold_max must be over. What the service calls the end does not matter.
///
/// A service that reports its sessions ends a lease only by an expiry, which Expiry judges. Any
/// other end that nobody asked for violates GRANT-1. For all other services, a session is the life
/// of one grant. This class finds out when its lease began, and an early end violates LOCK-3.
class GrantEnds {
public:
    GrantEnds(Context& context, Expiry& expiry) : context_(context), expiry_(expiry) {}

    // What clients ask, learn and give up.
    void on(const Stamp& stamp, const events::AcquireCalled& e);
    void on(const Stamp& stamp, const events::AcquireReturned& e);
    void on(const Stamp& stamp, const events::GrantTold& e);
    void on(const Stamp& stamp, const events::RenewalSent& e);
    void on(const Stamp& stamp, const events::DeadlineMoved& e);
    void on(const Stamp& stamp, const LeaseCounts& e);
    void on(const Stamp& stamp, const events::LossTold& e);
    void on(const Stamp& stamp, const events::ReleaseCalled& e);
    void on(const Stamp& stamp, const events::CloseCalled& e);
    void on(const Stamp& stamp, const sim::ProcessStopped& e);

    // What servers do.
    void on(const Stamp& stamp, const events::Granted& e);
    void on(const Stamp& stamp, const events::Released& e);
    void on(const Stamp& stamp, const events::Cancelled& e);
    void on(const Stamp& stamp, const events::HoldEnded& e);
    void on(const Stamp& stamp, const events::SessionEnded& e);
    void on(const Stamp& /*stamp*/, const Evicts& e) { eviction_ = e.reason; }
    void on(const Stamp& stamp, const Restored& e);

private:
    using Request = std::pair<SessionId, RequestSeq>;
    enum class How : std::uint8_t { Expiry, Release, HoldLimit, Restore };
    struct End {
        Stamp stamp;
        How how = How::Release;
        std::string reason = {};  ///< of an eviction
    };
    /// An acquire that its client still wants.
    struct Hold {
        LockId lock;
        sim::ProcessId client;
        sim::SimTime requested;
        FencingToken token = {};
        sim::SimTime granted = sim::SimTime::never();
        bool is_told = false;
        bool is_lost = false;         ///< the client has told its application to stop
        bool is_replaced = false;     ///< a restored cluster does not have it
        bool names_answers = false;   ///< the client gives LeaseCounts::Source::Answer
        std::optional<End> end = {};  ///< that came before the client learned of the grant
        std::optional<sim::SimTime> lease_since = {};
        std::optional<sim::SimTime> renewal_sent = {};  ///< the latest one
    };

    bool has_sessions() const { return static_cast<bool>(context_.sessions.latest()); }
    /// For a service without sessions, each of which has one request.
    Hold* hold_of(SessionId session);
    void count_from(SessionId session, Hold& hold, sim::SimTime since);
    void forget(Request request);
    void ends(Request request, FencingToken token, const End& end);
    void check(const Stamp& now, SessionId session, const Hold& hold, const End& end);
    void check_lease(const Stamp& now, SessionId session, const Hold& hold, const End& end);
    std::string grant_text(SessionId session, const Hold& hold) const;

    Context& context_;
    Expiry& expiry_;
    FlatMap<Request, Hold> holds_;
    NodeMap<LockId, Request> latest_;  ///< the last grant of each lock
    std::string eviction_;             ///< the reason for the next end of a session
};

}  // namespace lockstep::properties
