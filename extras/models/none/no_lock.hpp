#pragma once

#include "scenarios/format/resolve.hpp"
#include "scenarios/world/guest_face.hpp"
#include "scenarios/world/recorder.hpp"
#include "scenarios/world/service.hpp"

#include <memory>

/// No lock at all: every request for a lock is granted at once, to anybody, for ever. Only the
/// resource can protect the data:
///
/// * `resource.kind = "row"`: a row of a database that is updated only if its version has not
///   changed since it was read.
/// * `resource.kind = "endpoint"` with the workload `payments` or `cron`: a service that recognises
///   a repeated call by its idempotency key.
///
/// The servers of the scenario do nothing.
namespace lockstep::models {

std::unique_ptr<world::Service> make_no_lock(const scenario::Resolved& settings,
                                             world::Recorder& recorder);
world::ServiceFace no_lock_face();

}  // namespace lockstep::models
