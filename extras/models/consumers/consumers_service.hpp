#pragma once

#include "scenarios/format/resolve.hpp"
#include "scenarios/world/guest_face.hpp"
#include "scenarios/world/recorder.hpp"
#include "scenarios/world/service.hpp"

#include <memory>

/// A group of consumers, such as Kafka's, in place of a lock. A coordinator assigns each partition
/// to one consumer, and reassigns it when that consumer has sent no heartbeat for the session
/// timeout. Here, a lock stands for a partition, and the fencing token for the group's generation.
///
/// The old consumer learns of this only from the answer to its next heartbeat. Until then, it goes
/// on with its work. A worker's check stands for poll(). If it does not come for five minutes, the
/// heartbeat thread leaves the group, and the partition moves although the worker is still busy.
///
/// Sources: apache/kafka, consumer/internals/AbstractCoordinator.java (commit 00034c88) and
/// Heartbeat.java (commit 026392b2);
/// https://kafka.apache.org/documentation/#consumerconfigs (session.timeout.ms, 45 s, and
/// heartbeat.interval.ms, 3 s). The session timeout is the scenario's lease.ttl, and the
/// heartbeat interval is lease.renew_every.
namespace lockstep::models {

std::unique_ptr<world::Service> make_consumers(const scenario::Resolved& settings,
                                               world::Recorder& recorder);
world::ServiceFace consumers_face();

}  // namespace lockstep::models
