#pragma once

#include "scenarios/format/resolve.hpp"
#include "scenarios/world/guest_face.hpp"
#include "scenarios/world/recorder.hpp"
#include "scenarios/world/service.hpp"

#include <memory>

/// The lock that most applications build with one Redis server: `SET key value NX PX ttl` to
/// acquire it, with a value that only this client knows. To release or renew it, a script compares
/// the value first. A client that finds the lock taken tries again after a while.
///
/// A watchdog renews the lock after a third of the TTL. It does not tell the holder if that fails.
/// So the holder works to the end, and then releases. Waiters poll as in redis-py; with
/// `wake_up = "message"`, they wait as in Redisson. A server keeps no log unless `appendonly` is
/// set. The model has no RDB snapshots.
///
/// Sources: Redisson 4.7.0, RedissonLock.java, renewal/RenewalTask.java and renewal/LockTask.java;
/// redis-py 4.3.4, redis/lock.py (0.1 s between attempts); Redis 7.0.15, redis.conf.
namespace lockstep::models {

std::unique_ptr<world::Service> make_redis(const scenario::Resolved& settings,
                                           world::Recorder& recorder);
world::ServiceFace redis_face();

/// The same lock on a primary with asynchronous replicas. If the primary is silent, the other
/// servers agree on a new one. As in Sentinel's example with three machines, each server also
/// watches the others. Redisson waits for a replica while the primary has any connected
/// (CommandAsyncService.java, syncedEval). The model waits never, or always (`wait_for_replicas`).
///
/// Source: https://redis.io/docs/latest/operate/oss_and_stack/management/sentinel/. Its default for
/// down-after-milliseconds is 30 s.
std::unique_ptr<world::Service> make_redis_failover(const scenario::Resolved& settings,
                                                    world::Recorder& recorder);
world::ServiceFace redis_failover_face();

}  // namespace lockstep::models
