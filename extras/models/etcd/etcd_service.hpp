#pragma once

#include "scenarios/format/resolve.hpp"
#include "scenarios/world/guest_face.hpp"
#include "scenarios/world/recorder.hpp"
#include "scenarios/world/service.hpp"

#include <memory>

/// The lock of etcd's client library (clientv3/concurrency). Each client writes a key that belongs
/// to its lease. The key that was created first has the lock, and its creation revision is a
/// fencing token. Each of the others waits until the key just before its own is deleted.
///
/// The worker stops when Session.Done() is closed. The client counts the TTL from the last answer,
/// and a background loop looks at it once a second. So a cut-off holder can stop after the next
/// grant. Unlock deletes the key without comparing. `etcdctl lock` does not stop its command at
/// all: that is workload.mistake = "never-checks".
///
/// Renewals use one stream, which has no timeout unless DialKeepAliveTime is set. So a holder whose
/// server is paused is cut off, even if the other servers are healthy. A server without a leader
/// ends the stream, and the client opens it at the next server. Unlike gRPC, the model does not
/// wait longer and longer between its attempts to connect.
///
/// A follower forwards a stream's renewals to the leader one at a time, and waits up to 7 s for
/// each answer. If the leader hangs, the follower keeps waiting even after a new leader is elected,
/// so a short lease can expire. After the wait, the client opens a new stream, which may connect to
/// the hung leader.
///
/// A leader renews leases without asking a majority, so a deposed one can renew a lease that its
/// successor lets expire (etcd 3.4.23, LeaseRenew). With client = "library", Lockstep's own client
/// takes the place of the Go library (library_client.hpp).
///
/// Sources: etcd 3.7.1, client/v3/lease.go (recvKeepAliveLoop, sendKeepAliveLoop, deadlineLoop),
/// server/etcdserver/api/v3rpc/interceptor.go (monitorLeader), v3rpc/lease.go (leaseKeepAlive),
/// v3_server.go (LeaseRenew), client/v3/client.go, client/v3/concurrency/mutex.go and key.go, and
/// the issues that the settings name. The TTL is the scenario's lease.ttl; the library's default is
/// 60 s.
namespace lockstep::models {

std::unique_ptr<world::Service> make_etcd(const scenario::Resolved& settings,
                                          world::Recorder& recorder);
world::ServiceFace etcd_face();

}  // namespace lockstep::models
