#pragma once

#include "properties/facts/property.hpp"
#include "scenarios/format/resolve.hpp"
#include "scenarios/format/scenario.hpp"
#include "scenarios/world/guest_face.hpp"
#include "scenarios/world/service.hpp"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace lockstep {

/// Creates the service for one run. Both arguments outlive the service. The service must depend on
/// nothing else, because the scenario and the seed must determine the run.
using MakeService = std::unique_ptr<world::Service> (*)(const scenario::Resolved& settings,
                                                        world::Recorder& recorder);

/// Adds your own lock service to the program, beside `raft`. Scenarios select it with
/// `service = "NAME"`. Call this before cli_main, always from the same thread. A name may contain a
/// to z, 0 to 9 and -. If Lockstep has a model of this name, the model becomes `lockstep-NAME`.
/// Only `raft` is reserved.
///
/// Throws std::invalid_argument with the reason if the calling program made a mistake: a name that
/// is invalid or taken, message kinds that clash, or a setting that is declared twice.
void add_service(std::string name, MakeService make, world::ServiceFace face = {});

}  // namespace lockstep

namespace lockstep::world {
class ServiceRules;
}

namespace lockstep::harness {

class Engine;
struct RunOptions;

/// The simulator or the adversary, and what a tool may assume about its runs.
struct EngineKind {
    /// Creates the engine for one run. The scenario outlives it.
    std::unique_ptr<Engine> (*make)(const scenario::Scenario& scenario, scenario::Resolved settings,
                                    const RunOptions& options);
    /// Its faults stand in a plan, so a tool can leave each out to find a failure's cause.
    /// Otherwise each seed draws moves.
    bool has_fault_plan;
    /// Workers use a store under their locks, and the times of a run are realistic.
    bool has_workers;
};

/// Returns the simulator if this program has no service of that name.
const EngineKind& engine_of(std::string_view service);

struct ServiceEntry {
    std::string name;
    MakeService make;
    world::ServiceFace face;
    /// The usual name of a service that comes with Lockstep. Empty for a service that was added.
    std::string built_in_as = {};
    std::shared_ptr<const world::ServiceRules> rules = {};
    const EngineKind* engine = nullptr;  ///< null: the simulator, which calls `make`
};

/// Returns all services of this program: `raft` first, then the models of known services, then the
/// services that were added, in their order.
const std::vector<ServiceEntry>& services();
/// Returns the service with that name, or null.
const ServiceEntry* find_service(std::string_view name);
/// True if the service runs Lockstep's own core. False for a model and for a user's service.
bool is_own_service(const std::string& service);
/// True if the scenario runs Lockstep's own service, or its client on a model such as etcd.
bool runs_own_code(const scenario::Scenario& scenario);
/// Returns what a service that comes with Lockstep is called in this program. This is its usual
/// name, unless an added service has taken that.
std::string name_of_built_in(std::string_view usual_name);

/// Creates the service that the settings name. The service must exist (see check_service).
std::unique_ptr<world::Service> make_service(const scenario::Resolved& settings,
                                             world::Recorder& recorder);

/// Checks the parts of a scenario that depend on this program's services: the service must exist
/// and must have the settings, messages and roles that the scenario names. Call this after
/// scenario::check.
scenario::Checked check_service(const scenario::Scenario& scenario);

/// Returns the number of a message kind, for triggers and aims. Knows the service's messages and
/// those of resources, which every service has. Returns zero if there is no such kind.
std::uint16_t message_kind(const ServiceEntry& service, std::string_view name);

/// Returns the names that randomly drawn plans can use: the service's messages, then those of
/// resources, and the service's roles.
scenario::Vocabulary message_names(const ServiceEntry& service);
/// True if the service's locks have a lease. False if a lock lasts as long as its connection, or if
/// the service has no locks.
bool has_lease(const ServiceEntry& service);

/// Returns true if the service's reports are evidence for the property. Without evidence, the
/// property has nothing to check, and its verdict is `not exercised`: missing reports prove neither
/// success nor failure.
bool has_evidence(const ServiceEntry& service, properties::PropertyId id);

/// Calls scenario::resolve with the names of the scenario's service. This program must have the
/// service.
scenario::Resolved resolve(const scenario::Scenario& scenario, std::uint64_t seed);
/// Returns the names of the scenario's servers. This program must have the service.
std::vector<std::string> servers_of(const scenario::Scenario& scenario);

/// Returns the program's name for commands that reproduce a run. This is `lockstep` until cli_main
/// sets the name under which the program was started.
const std::string& program_name();
/// Returns the service for scenarios that name none: the first service that was added before
/// cli_main, or `raft` if none was added.
const std::string& default_service();
/// cli_main calls this once, before anything else.
void begin_program(std::string name);

}  // namespace lockstep::harness
