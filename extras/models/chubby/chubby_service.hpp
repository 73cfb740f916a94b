#pragma once

#include "scenarios/format/resolve.hpp"
#include "scenarios/world/guest_face.hpp"
#include "scenarios/world/recorder.hpp"
#include "scenarios/world/service.hpp"

#include <memory>

/// Google's lock service. A client keeps its session alive. If the session's lease runs out, the
/// client stops its work, but tries to save the session during a grace period. If it succeeds,
/// it goes on with the same lock and sequencer. A sequencer is the fencing token of a lock: a
/// server can refuse requests with an old one. For servers that do not check it, there is a
/// lock-delay.
///
/// Source: Burrows, "The Chubby lock service for loosely-coupled distributed systems" (2006),
/// sections 2.4 (sequencers, lock-delay), 2.8 and 2.9 (leases of 12 s, grace period of 45 s). The
/// lease is the scenario's lease.ttl.
namespace lockstep::models {

std::unique_ptr<world::Service> make_chubby(const scenario::Resolved& settings,
                                            world::Recorder& recorder);
world::ServiceFace chubby_face();

}  // namespace lockstep::models
