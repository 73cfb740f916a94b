#pragma once

#include "scenarios/format/resolve.hpp"
#include "scenarios/world/guest_face.hpp"
#include "scenarios/world/recorder.hpp"
#include "scenarios/world/service.hpp"

#include <memory>

/// The lock of Consul's client library: a key that one session can hold. All other clients wait for
/// a change of the key, and then try to get it. If a session expires, nobody gets its locks before
/// the lock-delay is over.
///
/// Consul keeps a session for up to twice its TTL without a renewal. The TTL is the scenario's
/// lease.ttl; the library's default is 15 s.
///
/// A holder has no deadline. It learns of a loss only from an answer, so it works on while it is
/// cut off. The real client also stops if its agent returns an error; the model does not. A session
/// ends early if the health check of its node fails (`agent_fails_too`).
///
/// The real client talks to one agent, and stops renewing after a TTL of errors. The model tries
/// all servers. To test a paused agent, cut the holder off.
///
/// The token is the key's ModifyIndex at the grant. LockIndex cannot fence, because it starts again
/// when the key is deleted.
///
/// Sources: hashicorp/consul, api/lock.go (commit 89ef229a: Lock, monitorLock, Unlock) and
/// api/session.go (commit 0f017e52: RenewPeriodic), runs of Consul 1.7.3, and issues 7523 and 9469
/// (waiters in step).
namespace lockstep::models {

std::unique_ptr<world::Service> make_consul(const scenario::Resolved& settings,
                                            world::Recorder& recorder);
world::ServiceFace consul_face();

}  // namespace lockstep::models
