#include "properties/progress/probe.hpp"

#include <algorithm>

namespace lockstep::kinds {
const ViolationKind lock_never_granted{Live4, "lock-never-granted", {.fits_topic = true}};
}  // namespace lockstep::kinds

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
    held_up_ = held_up_ || lock.unreleased || lock.moved > lock.asked;
    if (context_.setup.recoverable) context_.ledger.checked(PropertyId::Live4);
}

void Probe::released(LockId id, SessionId session) {
    Lock& lock = locks_[id];
    if (lock.unreleased == session) lock.unreleased = {};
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
        context_.ledger.violated(kinds::lock_never_granted, violated, [&] {
            return fmt::format(
                "the fresh client {} asked for a session at {} and had none when the run ended at "
                "{}, so it could ask for no lock",
                context_.name(setup.probe), say(opens_since_), say(stamp.at));
        });
    }
    // Some clients wait a whole lease from their own first look, however old the last grant is.
    const Duration takeover = setup.live1_bound() + stretch(setup.ttl, setup.drift_bound) +
                              setup.lock_delay + setup.recovery + setup.slack;
    locks_.for_each_item([&](LockId id, const Lock& lock) {
        if (!lock.wanted || lock.granted) return;
        const sim::SimTime from = std::max(lock.asked, lock.moved);
        const Duration limit = lock.unreleased ? takeover : patience;
        const sim::SimTime due = hindrances.after(from, limit);
        // Without hiccups and other clients, the run has given the client all the time it needs.
        const bool undisturbed = !held_up_ && lock.moved <= lock.asked && due == later(from, limit);
        if (!undisturbed && stamp.at < due) return;
        context_.ledger.checked(PropertyId::Live4);
        const Stamp violated{std::min(due, stamp.at), setup.probe, stamp.ordinal};
        context_.ledger.violated(kinds::lock_never_granted, violated, [&] {
            return fmt::format(
                "the fresh client {} asked for lock {} at {} and had not been granted it when the "
                "run ended at {}",
                context_.name(setup.probe), context_.name(id), say(lock.asked), say(stamp.at));
        });
    });
}

}  // namespace lockstep::properties
