#pragma once

#include "harness/services.hpp"

#include <string>
#include <vector>

namespace lockstep::harness {

/// Returns the models of known services. This function has a file of its own, so that the first
/// story of script/run can be linked without them (tools/program/first).
std::vector<ServiceEntry> models();

/// Adds a service that comes with Lockstep, but that not every program of `harness` should have to
/// compile. As with the models, a user's service of this name keeps the name. A second call does
/// nothing.
void add_built_in(const std::string& name, MakeService make, world::ServiceFace face);

/// `call` runs before a scenario is refused because this program lacks its service.
void on_unknown_service(void (*call)());

/// True if this program has the service, and it is the one of scenarios/services/adversary.
bool is_adversary(const std::string& service);
/// True if `service` names the simulated `lockstepd`, and this program includes it.
bool is_lockstepd(const std::string& service);
/// True if `service` is "raft" or "lockstepd". Both simulate Lockstep's own lock server, and are
/// the only services with known time limits for progress.
bool is_raft_or_lockstepd(const std::string& service);

}  // namespace lockstep::harness
