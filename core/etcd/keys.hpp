#pragma once

#include "core/etcd/messages.hpp"
#include "core/holder/calls.hpp"

#include <cstdint>
#include <string>
#include <vector>

/// A lock is a queue of keys, PREFIX/NAME/LEASE-COUNTER-CLIENT. The key that was created first
/// holds the lock, and the revision of its creation is the token. `etcdctl lock PREFIX/NAME` joins
/// the same queue.
///
/// etcd can take a key away while its holder still works: a stalled leader revokes healthy leases,
/// and an operator deletes keys. So each key is created together with a *record* that has no lease,
/// PREFIX/~records%/NAME/LEASE-COUNTER-CLIENT. Its value is the client's lease in milliseconds. A
/// grant also needs the lock's oldest record. A record without its key is an *orphan*, and may go
/// once that lease has passed.
///
/// The *marker*, PREFIX/~cluster%, has a random value, which only a copy of the cluster shares.
/// Each acquire writes it again, so that no compaction can remove the revision of the highest
/// token.
///
/// An encoded name never ends in a percent sign, so neither stands in any queue.
namespace lockstep::etcd {

/// The beginning of each key in a lock's queue. `prefix` ends in a slash.
std::string queue_of(const std::string& prefix, const std::string& lock);
std::string key_in(const std::string& queue, LeaseId lease, std::uint64_t counter,
                   const std::string& client);
std::string marker_in(const std::string& prefix);
/// The beginning of all records.
std::string records_in(const std::string& prefix);
/// Also gives the beginning of a lock's records for its queue.
std::string record_of(const std::string& prefix, const std::string& key);
std::string key_of(const std::string& prefix, const std::string& record);
std::string record_value(Duration lease);
/// Returns `fallback` for a value that no client has written.
Duration length_in(const Entry& record, Duration fallback);
/// etcd has only whole seconds, so this rounds up.
Request grant_of(Duration length);
/// The entries whose keys begin with `prefix`.
std::vector<Entry> entries_under(const std::string& prefix, const Response& response);
/// Returns null if the response does not show the key.
const Entry* entry_of(const std::string& key, const Response& response);

/// For a key of another program, returns all that follows the queue's name.
std::string client_of(const std::string& queue, const std::string& key);

/// The name of a session is its lease in decimal.
LeaseId lease_in(const std::string& session);

/// lockstepd refuses these calls, but etcd would take them. Returns an empty text for a good call.
std::string complaint_about(const holder::Call& call, const std::string& client);

}  // namespace lockstep::etcd
