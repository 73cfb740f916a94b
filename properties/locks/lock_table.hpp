#pragma once

#include "core/events/lock_events.hpp"
#include "properties/facts/context.hpp"

#include <vector>

namespace lockstep::kinds {
inline const ViolationKind queue_jumped{Lock4, "queue-jumped"};
}  // namespace lockstep::kinds

namespace lockstep::properties {

struct Restored;

/// LOCK-1 SingleHolder, LOCK-2 TokenIncreases and LOCK-4 Fifo. Follows the holder and the queue of
/// each lock through the applied log entries. The events of each index come once, in the order of
/// the indices.
class LockTable {
public:
    explicit LockTable(Context& context) : context_(context) {}

    void on(const Stamp&, const events::Granted&);
    void on(const Stamp&, const events::Queued&);
    void on(const Stamp&, const events::Released&);
    void on(const Stamp&, const events::Cancelled&);
    void on(const Stamp&, const events::SessionEnded&);
    void on(const Stamp&, const events::HoldEnded&);
    void on(const Stamp&, const events::DelayStarted&);
    void on(const Stamp&, const events::DelayEnded&);
    void on(const Stamp&, const Restored&);

private:
    struct Request {
        SessionId session;
        RequestSeq seq;
        bool operator==(const Request&) const = default;
    };
    struct Lock {
        Request holder;  ///< the lock is free if this session is zero
        FencingToken token;
        FencingToken last_token;
        Witness last_grant;
        bool delayed = false;  ///< nobody holds the lock, but its lock delay has not ended
        std::vector<Request> queue;
    };

    void free_is_granted(const Stamp&, const events::Granted&, const Lock&);
    void token_grows(const Stamp&, const events::Granted&, const Lock&);
    void first_in_queue(const Stamp&, const events::Granted&, Lock&);

    Context& context_;
    NodeMap<LockId, Lock> locks_;
};

}  // namespace lockstep::properties
