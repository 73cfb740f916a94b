#pragma once

#include "core/events/client_events.hpp"
#include "core/events/lock_events.hpp"
#include "properties/context.hpp"

namespace lockstep::properties {

/// LIVE-4 NothingStuck: at the end, when all holders have stopped, a fresh client is granted every
/// lock that it asks for. A lock is not judged if the fresh client never asked for it. It is also
/// not judged if other clients that should have stopped still pass it on to each other.
class Probe {
public:
    explicit Probe(Context& context) : context_(context) {}

    void on(const Stamp&, const sim::Probing&) { probing_ = true; }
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
};

}  // namespace lockstep::properties
