#pragma once

#include "core/events/lock_events.hpp"
#include "core/events/raft_events.hpp"
#include "properties/facts/context.hpp"

#include <vector>

namespace lockstep::properties {

/// WAKE-1 OneWake: a lock may become free, or its lock delay may end, while somebody waits. Then
/// the same log entry grants the lock to a waiter, and no other session learns of that grant.
class Wakes {
public:
    explicit Wakes(Context& context) : context_(context) {}

    void on(const Stamp&, const events::Granted&);
    void on(const Stamp&, const events::Queued&);
    void on(const Stamp&, const events::Released&);
    void on(const Stamp&, const events::Cancelled&);
    void on(const Stamp&, const events::SessionEnded&);
    void on(const Stamp&, const events::HoldEnded&);
    void on(const Stamp&, const events::DelayStarted&);
    void on(const Stamp&, const events::DelayEnded&);
    void on(const Stamp& stamp, const events::SessionOpened& e) {
        reached(stamp, LogIndex(e.session.value));
    }
    void on(const Stamp& stamp, const events::Applied& e) {
        told_applied_ = true;
        reached(stamp, e.index);
    }
    void on(const Stamp&, const events::Answered&);
    void finish(const Stamp&);

private:
    struct Request {
        SessionId session;
        RequestSeq seq;
        bool operator==(const Request&) const = default;
    };
    struct Lock {
        Request holder;  ///< nobody holds the lock if this session is zero
        FencingToken token;
        Request woken;  ///< the waiter that was last granted the lock when it became free
        FencingToken woken_token;
        std::vector<Request> queue;
        bool owed = false;  ///< the entry at `owed_at_` freed the lock, and the grant must follow
    };

    /// The entry at this index freed the lock.
    void freed(const Stamp&, LockId id, Lock& lock, LogIndex index);
    /// An event of this index was reported. If an earlier entry still had to grant a lock, this
    /// grant is missing.
    void reached(const Stamp& stamp, LogIndex index) {
        if (!owed_.empty() && index > owed_at_) [[unlikely]]
            missed(stamp);
    }
    void missed(const Stamp&);
    void paid(LockId id, Lock& lock);

    Context& context_;
    bool told_applied_ = false;
    NodeMap<LockId, Lock> locks_;
    std::vector<LockId> owed_;
    LogIndex owed_at_;
};

}  // namespace lockstep::properties
