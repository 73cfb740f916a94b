#pragma once

#include "core/events/client_events.hpp"
#include "core/events/lock_events.hpp"
#include "properties/facts/context.hpp"

#include <array>
#include <optional>
#include <utility>
#include <vector>

namespace lockstep::kinds {
inline const ViolationKind release_not_applied{Lock5, "release-not-applied", {.fits_topic = true}};
}  // namespace lockstep::kinds

namespace lockstep::properties {

/// LOCK-5 NoOrphan: a queue keeps no request that has left it, and a grant ends soon after its
/// client has given it up. LIVE-3 DeadHolderFreed: the lock of a dead holder becomes free.
///
/// A client gives up a grant if it cancels its acquire, releases the lock, closes its session, or
/// loses its session. A client is dead when its process has stopped, even if the process starts
/// again.
class Orphans {
public:
    explicit Orphans(Context& context) : context_(context) {}

    void on(const Stamp&, const events::Granted&);
    void on(const Stamp&, const events::Queued&);
    void on(const Stamp&, const events::LimitMet&);
    void on(const Stamp&, const events::Released&);
    void on(const Stamp&, const events::Cancelled&);
    void on(const Stamp&, const events::SessionEnded&);
    void on(const Stamp&, const events::HoldEnded&);
    void on(const Stamp&, const events::DelayStarted&);
    void on(const Stamp&, const events::DelayEnded&);

    void on(const Stamp&, const events::AcquireCalled&);
    void on(const Stamp&, const events::AcquireReturned& e) { askers_.erase(e.session); }
    void on(const Stamp&, const events::CancelSent&);
    void on(const Stamp&, const events::ReleaseCalled&);
    void on(const Stamp& stamp, const events::CloseCalled& e) { left(stamp, e.session); }
    void on(const Stamp& stamp, const events::SessionOverTold& e) { left(stamp, e.session); }
    void on(const Stamp& stamp, const sim::DeadlinePassed& e) { left(stamp, SessionId(e.key)); }
    void on(const Stamp&, const events::DeadlineMoved&);
    void on(const Stamp&, const sim::ProcessStopped&);
    void on(const Stamp& stamp, const sim::Healed&) { healed_ = stamp.at; }
    void finish(const Stamp&);

private:
    struct Request {
        SessionId session;
        RequestSeq seq;
        constexpr auto operator<=>(const Request&) const = default;
    };
    /// When the client gave up its session, and when the client died.
    struct Leaving {
        std::optional<sim::SimTime> gave_up;
        std::optional<sim::SimTime> died;
    };
    /// A client that acquires in a session whose opening was not reported.
    struct Asker {
        sim::ProcessId client;
        std::optional<sim::SimTime> died;
    };
    struct Lock {
        Request holder;  ///< nobody holds the lock if this session is zero
        FencingToken token;
        sim::ProcessId client;  ///< the holder's process
        Duration ttl;           ///< of the holder's session
        Leaving leaving;
        /// When the grant of a dead holder ended. SimTime::never() while the lock delay that
        /// follows has not ended.
        std::optional<sim::SimTime> ended;
        std::vector<Request> queue;
        bool somebody_left = false;  ///< a request left the queue since the last grant
    };
    static constexpr std::size_t cancelled_kept = 64;

    bool judged() const { return context_.setup.recoverable && healed_.has_value(); }
    void left(const Stamp&, SessionId session);
    void kept_nobody(const Stamp&, const events::Granted&, Lock&);
    bool cancelled(const Request&) const;
    void kept_in_queue(const Stamp&, LockId, const Request&, const ViolationKind& kind,
                       std::string_view why);
    /// The holder's grant ends now. Checks whether this happened in time.
    void ended(const Stamp&, LockId, Lock&);
    /// `over`: the grant ends now. Otherwise the run ends, and the grant does not.
    void given_up_in_time(const Stamp&, LockId, const Lock&, bool over);
    void freed_in_time(const Stamp&, sim::SimTime at, LockId, Lock&);
    sim::SimTime from(const Lock&, sim::SimTime beginning);

    Context& context_;
    NodeMap<LockId, Lock> locks_;
    FlatMap<SessionId, Leaving> leavings_;       ///< of open sessions
    FlatMap<SessionId, Asker> askers_;           ///< whose acquires have not returned yet
    FlatMap<Request, sim::SimTime> cancelling_;  ///< cancels that were sent but not applied yet
    std::array<Request, cancelled_kept> cancelled_;
    std::size_t cancelled_count_ = 0;
    std::optional<sim::SimTime> healed_;
};

}  // namespace lockstep::properties
