#pragma once

#include "scenarios/resolve.hpp"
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
/// A follower handles the renewals of a stream in turn, and waits up to 7 s for the leader to which
/// it has passed one. So a leader that hangs can cost a short lease long after its successor was
/// elected. The stream then ends, and the next one may go to that leader itself.
///
/// Sources: etcd 3.7.1, client/v3/lease.go (recvKeepAliveLoop, sendKeepAliveLoop, deadlineLoop),
/// server/etcdserver/api/v3rpc/interceptor.go (monitorLeader), v3rpc/lease.go (leaseKeepAlive),
/// v3_server.go (LeaseRenew), client/v3/client.go, client/v3/concurrency/mutex.go and key.go, and
/// the issues that the settings name. The TTL is the scenario's lease.ttl; the library's default is
/// 60 s.
namespace lockstep::services {

std::unique_ptr<world::Service> make_etcd(const scenario::Resolved& settings,
                                          world::Recorder& recorder);
world::ServiceFace etcd_face();

}  // namespace lockstep::services
