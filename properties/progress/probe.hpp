#pragma once

#include "core/events/client_events.hpp"
#include "core/events/lock_events.hpp"
#include "properties/facts/context.hpp"

#include <algorithm>

namespace lockstep::properties {

/// LIVE-4 NothingStuck: at the end, when all holders have stopped, a fresh client is granted every
/// lock that it asks for, and a session before that. A lock is not judged if the fresh client never
/// asked for it, or if the run ended before the lock was due: other clients that should have
/// stopped may still pass it on, and a lock that nobody released may stay taken for a lease.
class Probe {
public:
    explicit Probe(Context& context) : context_(context) {}

    void on(const Stamp&, const sim::Probing&) { probing_ = true; }
    void on(const Stamp& stamp, const events::OpenSent&) {
        if (probes(stamp)) opens_since_ = std::min(opens_since_, stamp.at);
    }
    void on(const Stamp& stamp, const events::SessionTold&) { answered_ |= probes(stamp); }
    void on(const Stamp&, const events::LimitMet& e) {
        answered_ |= probing_ && e.client == context_.setup.probe;
    }
    void on(const Stamp& stamp, const events::AcquireCalled& e) {
        if (probes(stamp)) asked(stamp, e.lock);
    }
    void on(const Stamp& stamp, const events::SessionAwaited& e) {
        if (probes(stamp)) asked(stamp, e.lock);
    }
    void on(const Stamp& stamp, const events::GrantTold& e) {
        if (probing_) granted(stamp, e.lock, stamp.process);
        locks_[e.lock].unreleased = e.session;
    }
    void on(const Stamp&, const events::Released& e) { released(e.lock, e.session); }
    void on(const Stamp&, const events::ReleaseReturned& e) {
        if (e.status == events::AnswerStatus::Ok) released(e.lock, e.session);
    }
    /// A grant counts even if the client does not learn of it. LIVE-2 checks whether the client
    /// learns of it.
    void on(const Stamp& stamp, const events::Granted& e) {
        const Sessions::Session* session = probing_ ? context_.sessions.find(e.session) : nullptr;
        if (probing_) granted(stamp, e.lock, session ? session->client : sim::ProcessId());
        locks_[e.lock].unreleased = {};
    }
    void finish(const Stamp&);

private:
    struct Lock {
        sim::SimTime asked;
        sim::SimTime moved;  ///< when the lock was last granted to another client
        /// The last session that learned of its grant, until its release or the next grant.
        SessionId unreleased;
        bool granted = false;
        bool wanted = false;  ///< the fresh client asked for the lock
    };
    bool probes(const Stamp& stamp) const {
        return probing_ && stamp.process == context_.setup.probe;
    }
    void asked(const Stamp&, LockId lock);
    void granted(const Stamp&, LockId lock, sim::ProcessId client);
    void released(LockId lock, SessionId session);

    Context& context_;
    NodeMap<LockId, Lock> locks_;
    bool probing_ = false;
    sim::SimTime opens_since_ = sim::SimTime::never();
    bool answered_ = false;  ///< the fresh client got a session, needs none, or met a limit
    bool held_up_ = false;   ///< other clients have delayed one of its grants
};

}  // namespace lockstep::properties
