#pragma once

#include "core/base/strong.hpp"
#include "extras/models/kv/table.hpp"
#include "scenarios/world/reporting.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string>

namespace lockstep::kv {

/// Reports the queues of locks that are kept as records: ZooKeeper's and etcd's recipes. Each
/// client that wants a lock writes a record whose key begins with queue_of(lock). The value is its
/// session in reports (GuestClient::Ask). The client whose record was created first has the lock.
class LockQueues {
public:
    explicit LockQueues(world::Reporter& reporter) : reporter_(reporter) {}

    /// Call this for each change in the store.
    void on_change(sim::ProcessId server, const Change& change);

private:
    using Queue = std::map<std::uint64_t, SessionId>;  ///< by the revision that created the record

    void remove(sim::ProcessId server, LockId lock, const Change& change);

    world::Reporter& reporter_;
    std::map<LockId, Queue> queues_;
};

std::string queue_of(LockId lock);

}  // namespace lockstep::kv
