#pragma once

#include "core/events/client_events.hpp"
#include "core/events/lock_events.hpp"
#include "properties/facts/context.hpp"

#include <algorithm>

namespace lockstep::properties {

/// LIVE-4 NothingStuck: at the end, when all holders have stopped, a fresh client is granted every
/// lock that it asks for, and a session before that. A lock is not judged if the fresh client never
/// asked for it, or if other clients that should have stopped still pass it on to each other.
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
    }
    /// A grant counts even if the client does not learn of it. LIVE-2 checks whether the client
    /// learns of it.
    void on(const Stamp& stamp, const events::Granted& e) {
        if (!probing_) return;
        const Sessions::Session* session = context_.sessions.find(e.session);
        granted(stamp, e.lock, session ? session->client : sim::ProcessId());
    }
    void finish(const Stamp&);

private:
    struct Lock {
        sim::SimTime asked;
        sim::SimTime moved;  ///< when the lock was last granted to another client
        bool granted = false;
        bool wanted = false;  ///< the fresh client asked for the lock
    };
    bool probes(const Stamp& stamp) const {
        return probing_ && stamp.process == context_.setup.probe;
    }
    void asked(const Stamp&, LockId lock);
    void granted(const Stamp&, LockId lock, sim::ProcessId client);

    Context& context_;
    NodeMap<LockId, Lock> locks_;
    bool probing_ = false;
    sim::SimTime opens_since_ = sim::SimTime::never();
    bool answered_ = false;  ///< the fresh client got a session, needs none, or met a limit
};

}  // namespace lockstep::properties
