#include "properties/progress/probe.hpp"

#include <algorithm>

namespace lockstep::properties {

/// The client may ask again with another session. Its first request counts.
void Probe::asked(const Stamp& stamp, LockId id) {
    answered_ = true;
    Lock& lock = locks_[id];
    if (lock.wanted) return;
    lock.wanted = true;
    lock.asked = stamp.at;
}

void Probe::granted(const Stamp& stamp, LockId id, sim::ProcessId client) {
    Lock& lock = locks_[id];
    if (client != context_.setup.probe) {
        lock.moved = stamp.at;
        return;
    }
    if (!lock.wanted || lock.granted) return;
    lock.granted = true;
    if (context_.setup.recoverable) context_.ledger.checked(PropertyId::Live4);
}

void Probe::finish(const Stamp& stamp) {
    if (!context_.setup.recoverable) return;
    // The same time limit as in LIVE-2, for a waiter that must learn of its grant.
    const Setup& setup = context_.setup;
    const Duration patience = setup.live1_bound() + setup.renew_every + setup.slack;
    const Hindrances& hindrances = context_.majority.hindrances();
    if (!answered_ && stamp.at >= hindrances.after(opens_since_, patience)) {
        context_.ledger.checked(PropertyId::Live4);
        const Stamp violated{hindrances.after(opens_since_, patience), setup.probe, stamp.ordinal};
        context_.ledger.object(PropertyId::Live4, "lock-never-granted", violated, [&] {
            return fmt::format(
                "the fresh client {} asked for a session at {} and had none when the run ended at "
                "{}, so it could ask for no lock",
                context_.name(setup.probe), say(opens_since_), say(stamp.at));
        });
    }
    locks_.for_each_item([&](LockId id, const Lock& lock) {
        if (!lock.wanted || lock.granted) return;
        const sim::SimTime from = std::max(lock.asked, lock.moved);
        const sim::SimTime due = hindrances.after(from, patience);
        // Without hiccups and other clients, the run has given the client all the time it needs.
        const bool undisturbed = lock.moved <= lock.asked && due == later(from, patience);
        if (!undisturbed && stamp.at < due) return;
        context_.ledger.checked(PropertyId::Live4);
        const Stamp violated{std::min(due, stamp.at), setup.probe, stamp.ordinal};
        context_.ledger.object(PropertyId::Live4, "lock-never-granted", violated, [&] {
            return fmt::format(
                "the fresh client {} asked for lock {} at {} and had not been granted it when the "
                "run ended at {}",
                context_.name(setup.probe), context_.name(id), say(lock.asked), say(stamp.at));
        });
    });
}

}  // namespace lockstep::properties
