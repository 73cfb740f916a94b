#pragma once

#include "harness/services.hpp"
#include "scenarios/world/service_rules.hpp"

#include <string>
#include <string_view>

namespace lockstep::harness {

/// Adds a service that comes with Lockstep. Each program adds those that it needs, so that it need
/// not compile the others. A user's service of this name keeps the name. A second call does
/// nothing.
void add_built_in(world::BuiltInService service, const EngineKind* engine = nullptr);

/// `call` runs before a scenario is refused because this program lacks its service.
void on_unknown_service(void (*call)());

/// Returns the rules of a user's service if this program has none of that name.
const world::ServiceRules& rules_of(std::string_view service);
/// Returns the service that every program has, and for which the catalogue is written.
const std::string& catalogue_service();

}  // namespace lockstep::harness
