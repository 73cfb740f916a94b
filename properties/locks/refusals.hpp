#pragma once

#include "core/events/client_events.hpp"
#include "properties/facts/context.hpp"

#include <algorithm>
#include <vector>

namespace lockstep::kinds {
inline const ViolationKind false_already_held{Grant2, "false-already-held"};
inline const ViolationKind false_already_waiting{Grant2, "false-already-waiting"};
}  // namespace lockstep::kinds

namespace lockstep::properties {

/// GRANT-2 TruthfulRefusal: if a client is refused a lock because it already holds the lock or
/// already waits for it, this reason must be true.
///
/// The refusal may describe any moment between the call and its return. So its reason is true if,
/// at any time in between, the session held the lock or had another open acquire of it.
class Refusals {
public:
    explicit Refusals(Context& context) : context_(context) {}

    void on(const Stamp& stamp, const events::AcquireCalled& e) {
        bool alone = true;
        for (Claim& claim : claims_) {
            if (claim.client != stamp.process || !claim.is(e.session, e.lock)) continue;
            claim.alone = false;
            alone = false;
        }
        claims_.push_back({stamp.process, e.session, e.lock, e.seq, alone});
    }
    void on(const Stamp& stamp, const events::AcquireReturned& e) {
        const auto claim = find(stamp.process, e.session, e.seq);
        if (claim == claims_.end()) return;
        if (e.outcome == events::AcquireOutcome::Granted) return;  // the client holds the lock now
        const bool held = e.outcome == events::AcquireOutcome::AlreadyHeld;
        if (held || e.outcome == events::AcquireOutcome::AlreadyWaiting) {
            context_.ledger.checked(PropertyId::Grant2);
            if (claim->alone) object(stamp, e, held);
        }
        claims_.erase(claim);
    }
    void on(const Stamp& stamp, const events::ReleaseCalled& e) {
        gave_up(stamp.process, e.session, e.lock);
    }
    /// A client stops relying on a hold a little before the service ends it. So after HoldEnded,
    /// the service may still refuse the lock as already held.
    void on(const Stamp& stamp, const events::LossTold& e) {
        if (e.reason != events::LossReason::HoldEnded) gave_up(stamp.process, e.session, e.lock);
    }
    void on(const Stamp& stamp, const events::GrantTold& e) {
        gave_up(stamp.process, e.session, e.lock);  // an earlier hold must have ended
        const auto claim = find(stamp.process, e.session, e.seq);
        if (claim != claims_.end()) claim->holds = true;
    }
    void on(const Stamp& stamp, const events::CloseCalled& e) {
        std::erase_if(claims_, [&](const Claim& claim) {
            return claim.client == stamp.process && claim.session == e.session;
        });
    }
    void on(const Stamp& stamp, const sim::ProcessStopped&) {
        std::erase_if(claims_, [&](const Claim& claim) { return claim.client == stamp.process; });
    }

private:
    /// An acquire that has not returned yet, or a grant that the client has not given up.
    struct Claim {
        sim::ProcessId client;
        SessionId session;
        LockId lock;
        RequestSeq seq;
        bool alone;  ///< since its call, the session had no other claim to the lock
        bool holds = false;
        bool is(SessionId s, LockId l) const { return session == s && lock == l; }
    };
    std::vector<Claim>::iterator find(sim::ProcessId client, SessionId session, RequestSeq seq) {
        return std::ranges::find_if(claims_, [&](const Claim& claim) {
            return claim.client == client && claim.session == session && claim.seq == seq;
        });
    }
    void gave_up(sim::ProcessId client, SessionId session, LockId lock) {
        std::erase_if(claims_, [&](const Claim& claim) {
            return claim.holds && claim.client == client && claim.is(session, lock);
        });
    }
    void object(const Stamp& stamp, const events::AcquireReturned& e, bool held) {
        context_.ledger.violated(
            held ? kinds::false_already_held : kinds::false_already_waiting, stamp, [&] {
                return fmt::format(
                    "client {} was refused lock {} because its session {} already {}; in fact, the "
                    "session neither held the lock nor had another request for it",
                    context_.name(stamp.process), context_.name(e.lock), cite(e.session),
                    held ? "holds it" : "waits for it");
            });
    }

    Context& context_;
    std::vector<Claim> claims_;
};

}  // namespace lockstep::properties
