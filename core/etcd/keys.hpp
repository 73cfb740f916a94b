#pragma once

#include "core/etcd/messages.hpp"
#include "core/holder/calls.hpp"

#include <cstdint>
#include <string>

/// A lock is a queue of keys, PREFIX/NAME/LEASE-COUNTER-CLIENT. The key that was created first
/// holds the lock, and the revision of its creation is the token. `etcdctl lock PREFIX/NAME` joins
/// the same queue.
namespace lockstep::etcd {

/// The beginning of each key in a lock's queue. `prefix` ends in a slash.
std::string queue_of(const std::string& prefix, const std::string& lock);
std::string key_in(const std::string& queue, LeaseId lease, std::uint64_t counter,
                   const std::string& client);
/// For a key of another program, returns all that follows the queue's name.
std::string client_of(const std::string& queue, const std::string& key);

/// The name of a session is its lease in decimal.
LeaseId lease_in(const std::string& session);

/// lockstepd refuses these calls, but etcd would take them. Returns an empty text for a good call.
std::string complaint_about(const holder::Call& call, const std::string& client);

}  // namespace lockstep::etcd
