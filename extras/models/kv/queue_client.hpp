#pragma once

#include "extras/models/kv/session_client.hpp"

#include <map>
#include <optional>
#include <string>
#include <vector>

namespace lockstep::kv {

/// The base class for clients that wait for a lock in a queue of records (queue_of), as the recipes
/// of ZooKeeper and etcd do. The client whose record was created first has the lock. The others
/// wait until a record before theirs is deleted. The revision that created the record is the
/// fencing token.
class QueueClient : public SessionClient {
protected:
    struct Rules {
        /// Wait for any change in the queue. Then all clients wake at each release (the herd).
        /// Otherwise each client waits only for the record just before its own.
        bool watches_all = false;
        /// Before it reports success, the client checks that its own record still exists. Otherwise
        /// it does not notice if its session ends while it waits.
        bool checks_own_record = true;
        /// The client may have written several records, because an answer was lost. It uses the
        /// first one and deletes the others, which would block the queue.
        bool removes_other_records = false;
        /// A release deletes the record only if it is still the one that this request has created.
        bool release_compares = true;
        /// False: the client closes its session after a release that it had to repeat. A late copy
        /// of the release can then not meet the next record.
        bool keeps_session = true;
    };

    QueueClient(sim::Process& process, world::Reporter& reporter, world::ClientSlot slot,
                Settings settings, std::vector<sim::ProcessId> servers, Rules rules)
        : SessionClient(process, reporter, slot, settings, std::move(servers)), rules_(rules) {}

    Answer ask(const Ask& ask) final;
    bool give_up(LockId lock, SessionId, const Grant&, Duration patience) final;
    void abandon(LockId lock, SessionId, const Grant&) final;

    /// Writes this client's record into the queue, and returns it. The record belongs to the
    /// session, and its value is value_of(ask.session). Returns std::nullopt if the session is over
    /// or the time is up. There may be a record in this case.
    ///
    /// Call may_write_later if a record can appear after this function has returned.
    virtual std::optional<Item> join(const Ask& ask, const std::string& session,
                                     LocalTime until) = 0;

    /// A request to write a record was not answered, and may still be under way. So the session
    /// ends together with the use of the lock.
    void may_write_later() { late_record_ = true; }

private:
    bool leave(LockId lock, Duration patience);
    bool wait_for_turn(const std::string& queue, Item& own, const std::string& session,
                       LocalTime until);
    bool removed_others(const std::vector<Item>& items, Item& own, const std::string& session);

    const Rules rules_;
    std::map<LockId, Item> own_;  ///< this client's record in each queue
    bool late_record_ = false;
};

}  // namespace lockstep::kv
