#pragma once

#include "scenarios/format/resolve.hpp"
#include "scenarios/world/guest_face.hpp"
#include "scenarios/world/recorder.hpp"
#include "scenarios/world/service.hpp"

#include <memory>

/// Redlock: a lock on several independent Redis servers. A client holds the lock if it has set the
/// key on a majority of them within the TTL.
///
/// The worker stops when node-redlock's `using` aborts it. The library extends the lock 0.5 s
/// before the validity ends, whatever lease.renew_every says. It waits for the answers without a
/// timeout, so a cut-off holder works on. It also returns a lock whose validity is over.
/// `careful_client` is the algorithm as published: the worker stops at the end of the validity.
///
/// The library differs in four ways. It asks all servers at once, and reads the wall clock. Within
/// 11 attempts, it keeps a minority of keys, and counts the time from the first attempt.
///
/// Sources: https://redis.io/docs/latest/develop/clients/patterns/distributed-locks/ (5 to 50 ms
/// for the timeout of a server); node-redlock 5.0.0-beta.2, dist/esm/index.js (acquire, extend,
/// using), and runs of it with ioredis 5.11.1.
namespace lockstep::models {

std::unique_ptr<world::Service> make_redlock(const scenario::Resolved& settings,
                                             world::Recorder& recorder);
world::ServiceFace redlock_face();

/// Redlock gives no fencing tokens. This service shows what happens if an application makes some:
/// each server counts its changes, and the client's token is the highest count among the servers
/// that granted the lock. The servers do not agree on their counts. docs/other-locks/incidents.md
/// shows what follows from that.
world::ServiceFace redlock_with_tokens_face();

}  // namespace lockstep::models
