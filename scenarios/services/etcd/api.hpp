#pragma once

#include "core/etcd/messages.hpp"
#include "scenarios/services/kv/messages.hpp"

#include <cstdint>
#include <string>

/// etcd's API on the store in kv. A lease is a record that owns its keys. Unlike in etcd, a lease
/// and each deleted key take a revision of their own, so only the order of revisions is the same.
namespace lockstep::services::etcd_model {

/// The key of the lease's record.
std::string record_of(etcd::LeaseId lease);

/// The TTL that a server grants for a request: at least one and a half election timeouts, in whole
/// seconds. etcd 3.4.23: minTTL in etcdserver/server.go.
Duration granted_ttl(Duration asked, Duration election_timeout);

/// Not for a watch.
kv::Transaction transaction_for(const etcd::Request& request, Duration election_timeout);
etcd::Response response_to(const etcd::Request& request, const kv::Reply& reply);

}  // namespace lockstep::services::etcd_model
