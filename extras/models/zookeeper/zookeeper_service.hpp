#pragma once

#include "scenarios/format/resolve.hpp"
#include "scenarios/world/guest_face.hpp"
#include "scenarios/world/recorder.hpp"
#include "scenarios/world/service.hpp"

#include <memory>

/// The lock recipe of ZooKeeper. Each client creates an ephemeral sequential node. The client with
/// the lowest number has the lock, and each of the others watches the node just before its own.
///
/// A client reads from the server to which it is connected. This server may lag behind. The session
/// timeout is the scenario's lease.ttl. The model accepts any timeout, whereas a real server limits
/// it to between 2 and 20 times its tickTime.
///
/// A client is disconnected if its connection breaks, if its server loses the leader, or after two
/// thirds of the session timeout without an answer (connection.hpp). The scenario's election
/// timeout stands for syncLimit, which is 10 s in ZooKeeper's sample configuration.
///
/// Curator's mutex does not watch the connection, so a holder never learns of a loss. `stops_when`
/// adds a listener. The token is the czxid of the node. The number in the node's name cannot fence,
/// because it starts again when the empty parent node is removed.
///
/// Sources: Curator 5.9.0, InterProcessMutex.java, LockInternals.java and LeaderLatch.java;
/// ZooKeeper 3.9.5, ClientCnxn.java, and shutdown in Learner.java and Leader.java;
/// https://zookeeper.apache.org/doc/current/recipes.html (why not everybody should watch the lock).
namespace lockstep::models {

std::unique_ptr<world::Service> make_zookeeper(const scenario::Resolved& settings,
                                               world::Recorder& recorder);
world::ServiceFace zookeeper_face();

}  // namespace lockstep::models
