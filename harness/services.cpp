#include "harness/services.hpp"

#include "core/base/assert.hpp"
#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "harness/engine/simulator_engine.hpp"
#include "harness/server_naming.hpp"
#include "harness/services/bound_rafts.hpp"
#include "harness/services/built_in.hpp"
#include "harness/services/unused_settings.hpp"
#include "harness/workers/worker_run.hpp"
#include "harness/workers/worker_scenario.hpp"
#include "scenarios/format/choices.hpp"
#include "scenarios/format/operations.hpp"
#include "scenarios/format/scenario_fields.hpp"
#include "scenarios/format/scenario_values.hpp"
#include "scenarios/plan/late_writes.hpp"
#include "scenarios/services/raft/raft_entry.hpp"
#include "scenarios/world/payloads.hpp"
#include "sim/fault_traits.hpp"

#include <algorithm>
#include <array>
#include <stdexcept>
#include <utility>

namespace lockstep::harness {
namespace {

using Way = world::MessageKind::Way;
using Words = std::vector<std::string>;

constexpr std::array<const char*, 3> resource_requests{"write", "read", "call"};
constexpr std::array<const char*, 3> resource_replies{"write-reply", "read-reply", "call-reply"};

ServiceEntry entry_of(std::string name, world::BuiltInService service, const EngineKind* engine) {
    return {std::move(name),          service.make,
            std::move(service.face),  std::move(service.name),
            std::move(service.rules), engine};
}

ServiceEntry first_entry() {
    world::BuiltInService service = services::raft_entry();
    std::string name = service.name;
    return entry_of(std::move(name), std::move(service), nullptr);
}

const std::shared_ptr<const world::ServiceRules>& rules_of_users() {
    static const auto rules = std::make_shared<const world::ServiceRules>();
    return rules;
}

/// The program's name and services. Filled before anything runs, and only read afterwards.
struct ThisProgram {
    std::string name = "lockstep";
    std::vector<ServiceEntry> services = {first_entry()};
    std::string service = services.front().name;
    void (*on_unknown_service)() = nullptr;
};
ThisProgram& this_program() {
    static ThisProgram program;
    return program;
}
std::vector<ServiceEntry>& registry() {
    return this_program().services;
}

std::vector<ServiceEntry>::iterator first_added() {
    return std::ranges::find(registry(), std::string(), &ServiceEntry::built_in_as);
}

/// Returns the name itself if no service has it.
std::string free_name(std::string name) {
    while (find_service(name) != nullptr) name.insert(0, "lockstep-");
    return name;
}

bool is_plain(std::string_view name) {
    return !name.empty() && std::ranges::all_of(name, [](char c) {
        return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-';
    });
}

bool of_resources(std::string_view name) {
    return std::ranges::contains(resource_requests, name) ||
           std::ranges::contains(resource_replies, name);
}

// The events that a user's own service can report, besides those of resources. A trigger that waits
// for any other event would never be met.
constexpr std::array<const char*, 11> client_events{
    "session-told",     "deadline-moved", "acquire-called", "acquire-returned",
    "grant-told",       "may-act",        "loss-told",      "release-called",
    "release-returned", "close-called",   "point"};
constexpr std::array<const char*, 13> resource_events{
    "write-accepted", "write-repeated", "write-recovered", "mark-recovered", "write-rejected",
    "read-accepted",  "read-rejected",  "write-sent",      "write-told",     "call-accepted",
    "call-recovered", "call-sent",      "call-told"};
constexpr std::array<const char*, 5> grant_events{"granted", "queued", "released", "cancelled",
                                                  "session-ended"};
constexpr std::array<const char*, 1> leader_events{"became-leader"};

std::vector<std::string> reported_events(const ServiceEntry& service) {
    std::vector<std::string> all(client_events.begin(), client_events.end());
    all.append_range(resource_events);
    if (service.face.reports_grants) all.append_range(grant_events);
    if (service.face.reports_leaders) all.append_range(leader_events);
    return all;
}

[[noreturn]] void refuse(const std::string& service, const std::string& why) {
    throw std::invalid_argument(fmt::format("add_service(\"{}\"): {}", service, why));
}

void check_messages(const ServiceEntry& entry) {
    const auto& messages = entry.face.messages;
    for (std::size_t i = 0; i < messages.size(); ++i) {
        const world::MessageKind& one = messages[i];
        if (!is_plain(one.name))
            refuse(entry.name,
                   fmt::format("message kind \"{}\": a name may contain only a to z, 0 to "
                               "9 and -",
                               one.name));
        // A user's service that is built from Lockstep's own parts may use Lockstep's message
        // kinds.
        if (one.kind == world::message_kind(one.name)) continue;
        if (one.kind < world::GuestFamily)
            refuse(entry.name,
                   fmt::format("message kind {} has the number {:#x}; expected a number from "
                               "GuestFamily ({:#x}) on",
                               one.name, one.kind, static_cast<unsigned>(world::GuestFamily)));
        if (of_resources(one.name))
            refuse(entry.name,
                   fmt::format("message kind {}: resources already use this name", one.name));
        for (std::size_t k = 0; k < i; ++k)
            if (messages[k].name == one.name || messages[k].kind == one.kind)
                refuse(entry.name,
                       fmt::format("message kinds {} and {} have the same name or number",
                                   messages[k].name, one.name));
    }
}

void check_servers(const ServiceEntry& entry) {
    const world::ServiceFace& face = entry.face;
    if (face.least_servers == 0 || face.most_servers < face.least_servers ||
        face.most_servers > scenario::limits::servers)
        refuse(entry.name,
               fmt::format("{} to {} servers; expected a range within 1 to {}", face.least_servers,
                           face.most_servers, scenario::limits::servers));
    const Words& names = face.server_names;
    for (auto name = names.begin(); name != names.end(); ++name)
        if (!is_plain(*name) || !can_name_server(*name) ||
            std::find(names.begin(), name, *name) != name)
            refuse(
                entry.name,
                fmt::format("server name \"{}\"; expected a to z, 0 to 9 and -, and no name that "
                            "scenarios use for something else",
                            *name));
}

void check_face(const ServiceEntry& entry) {
    check_messages(entry);
    const auto& settings = entry.face.settings;
    for (std::size_t i = 0; i < settings.size(); ++i)
        for (std::size_t k = 0; k < i; ++k)
            if (settings[k].name == settings[i].name)
                refuse(entry.name, fmt::format("setting {} is declared twice", settings[i].name));
    for (const std::string& role : entry.face.roles)
        if (!std::ranges::contains(scenario::role_names, role))
            refuse(entry.name,
                   fmt::format("role {}; expected {}", role, joined(scenario::role_names)));
    check_servers(entry);
}

/// Returns the names of all message kinds that faults can be aimed at.
Words all_messages(const ServiceEntry& service) {
    scenario::Vocabulary names = message_names(service);
    Words all = std::move(names.between_servers);
    all.append_range(names.from_clients);
    all.append_range(names.to_clients);
    return all;
}

/// Returns an error if the service cannot work with the scenario's number of servers. If seeds draw
/// this number, checks all that they can draw.
scenario::Checked check_size(const ServiceEntry& service, const scenario::Scenario& scenario) {
    const std::uint32_t least = service.face.least_servers;
    const std::uint32_t most =
        scenario.cluster.group_size > 0 ? scenario::limits::all_servers : service.face.most_servers;
    const std::string needs = least == most ? fmt::format("exactly {}", least)
                              : most == scenario::limits::servers
                                  ? fmt::format("at least {}", least)
                                  : fmt::format("{} to {}", least, most);
    const auto check = [&](const std::string& key, const std::string& found) -> scenario::Checked {
        scenario::CountRange range;
        if (!scenario::parse(found, range) || (range.min >= least && range.max <= most)) return {};
        return scenario::Objection{
            key, fmt::format("found {}; the service {} needs {}", found, service.name, needs)};
    };
    for (const scenario::Choice& choice : scenario.draws) {
        if (choice.key != "cluster.servers") continue;
        for (const std::string& value : choice.values)
            if (auto checked = check("draw.cluster.servers", value); !checked) return checked;
        return {};
    }
    return check("cluster.servers", std::to_string(scenario.cluster.servers));
}

/// Only Lockstep's own services and workers are built for fleets.
scenario::Checked check_fleet(const ServiceEntry& service, const scenario::Scenario& scenario) {
    const bool has_worker = !scenario.workload.worker.empty();
    if (scenario::may_be_own_service(service.name) && service.rules->traits.runs_core &&
        !has_worker)
        return {};
    const auto drawn = std::ranges::find(scenario.draws, "cluster.clients", &scenario::Choice::key);
    const bool is_drawn = drawn != scenario.draws.end();
    for (const std::string& found :
         is_drawn ? drawn->values : Words{std::to_string(scenario.cluster.clients)}) {
        scenario::CountRange range;
        if (!scenario::parse(found, range) || range.max <= scenario::limits::clients) continue;
        return scenario::Objection{
            is_drawn ? "draw.cluster.clients" : "cluster.clients",
            fmt::format("found {}; {} has at most {} clients. For more workers, set "
                        "cluster.sessions: 25 clients with 20 sessions each are 500 workers",
                        found,
                        has_worker ? "a run of your own worker" : "the service " + service.name,
                        scenario::limits::clients)};
    }
    return {};
}

/// Checks each value that [draw] lists for a setting of the service, and both ends of a range.
scenario::Checked check_drawn_settings(const ServiceEntry& service,
                                       const scenario::Scenario& scenario) {
    constexpr std::string_view table = "service_settings.";
    for (const scenario::Choice& choice : scenario.draws) {
        if (!choice.key.starts_with(table)) continue;
        const std::string name = choice.key.substr(table.size());
        for (const std::string& value : choice.values) {
            const std::size_t dots = value.find("..");
            const std::string last = dots == std::string::npos ? value : value.substr(dots + 2);
            if (auto wrong = world::check_settings({{name, value.substr(0, dots)}, {name, last}},
                                                   service.face.settings))
                return scenario::Objection{"draw." + choice.key, std::move(wrong->message)};
        }
    }
    return {};
}

/// A condition with a value that the service cannot have would never be met.
scenario::Checked check_conditions(const ServiceEntry& service,
                                   const scenario::Scenario& scenario) {
    for (std::size_t i = 0; i < scenario.expect.size(); ++i) {
        const scenario::Expectation& expected = scenario.expect[i];
        if (!expected.when_key.starts_with("service_settings.")) continue;
        scenario::Scenario wanted = scenario;
        (void)scenario::set_value(wanted, expected.when_key, expected.when_value);
        if (auto wrong = world::check_settings(wanted.service_settings, service.face.settings))
            return scenario::Objection{fmt::format("expect[{}].when", i + 1),
                                       expected.when_key + ": " + wrong->message};
    }
    return {};
}

/// Validates the services and workers that the scenario lists under [draw]. scenario::check cannot
/// do this, because it does not know which services and workers the program has.
scenario::Checked check_drawn_names(const scenario::Scenario& scenario) {
    for (const scenario::Choice& choice : scenario.draws) {
        if (choice.key != "service" && choice.key != "workload.worker") continue;
        for (const std::string& value : choice.values) {
            scenario::Scenario drawn = scenario;
            std::erase(drawn.draws, choice);
            (void)scenario::set_value(drawn, choice.key, value);
            if (auto checked = check_service(drawn); !checked) {
                if (checked.error().key == choice.key) checked.error().key.insert(0, "draw.");
                return checked;
            }
        }
    }
    return {};
}

/// scenario::check knows services only by their names. So it takes a user's service for Lockstep's
/// own if it has the same name, and accepts settings that this service would ignore.
scenario::Checked check_namesake(const ServiceEntry& service, const scenario::Scenario& scenario) {
    if (service.rules->traits.runs_core || !scenario::may_be_own_service(service.name)) return {};
    scenario::Scenario renamed = scenario;
    renamed.service = "added";
    return scenario::check(renamed);
}

/// Returns copies of the scenario with the random choices in [draw] replaced by fixed values. The
/// copies cover each value that can change the set of processes. For a range such as "3..5", they
/// cover only both ends.
std::vector<scenario::Scenario> drawn_clusters(const scenario::Scenario& scenario) {
    std::vector<scenario::Scenario> all;
    std::vector<std::string> notes;
    for (const scenario::Choice& choice : scenario.draws) {
        if (!choice.key.starts_with("cluster.") && choice.key != "resource.kind") continue;
        if (!scenario::check(scenario)) break;
        scenario::Scenario one = scenario::choose(scenario, 1, notes);
        all.push_back(one);
        for (const std::string& value : choice.values) {
            const std::size_t dots = value.find("..");
            for (const std::string& end :
                 {value.substr(0, dots), value.substr(dots == std::string::npos ? 0 : dots + 2)})
                if (!scenario::set_value(one, choice.key, end) && scenario::check(one))
                    all.push_back(one);
        }
    }
    return all;
}

/// Checks the parts of a fault that depend on the service: processes, roles, messages and events.
class FaultCheck {
public:
    FaultCheck(const ServiceEntry& service, const scenario::Scenario& scenario, std::string key)
        : service_(service), scenario_(scenario), key_(std::move(key)) {}

    scenario::Checked check(const sim::Fault& fault) {
        if (fault.aim.by == sim::Aim::By::Role) role(fault.aim.name, ".aim");
        for (const std::string& aimed : scenario::split(fault.aim.name)) process(aimed, ".aim");
        for (const std::string& peer : fault.peers) {
            const std::string bare = peer.starts_with('!') ? peer.substr(1) : peer;
            role(bare, ".peers");
            if (bare != "others") process(bare, ".peers");
        }
        if (!fault.message.empty()) message(fault.message, ".message");
        if (fault.trigger) {
            if (fault.trigger->on == sim::Trigger::On::Message)
                message(fault.trigger->what, ".when.message");
            if (fault.trigger->on == sim::Trigger::On::Event) event(fault.trigger->what);
            const auto& where = fault.trigger->where;
            if (where && where->by == sim::Aim::By::Role) role(where->name, ".when.at");
            if (where) process(where->name, ".when.at");
        }
        return checked_;
    }

private:
    /// Records an error if `name` refers to a process that does not exist. scenario::check already
    /// validates those of the catalogue's service.
    void process(const std::string& name, const char* where) {
        if (service_.name == catalogue_service() ||
            scenario::aim_of(name).by != sim::Aim::By::Process ||
            (scenario_.draws.empty() && scenario::is_client(scenario_, name)))
            return;
        const std::vector<scenario::Scenario> drawn = drawn_clusters(scenario_);
        if (drawn.empty()) process_in(scenario_, name, where, "");
        for (const scenario::Scenario& one : drawn)
            process_in(one, name, where, "with some values of [draw], ");
    }
    void process_in(const scenario::Scenario& one, const std::string& name, const char* where,
                    const char* when) {
        const bool operated = !one.operations.empty() || (one.swarm && one.swarm->operations > 0);
        Words all;
        for (const Words& names :
             {servers_of(one), scenario::client_names(one), scenario::resource_names(one),
              scenario::rude_names(one), operated ? Words{"operator"} : Words()}) {
            if (std::ranges::contains(names, name)) return;
            if (names.size() > 1)
                all.push_back(names.front() + " to " + names.back());
            else
                all.append_range(names);
        }
        const Words numbered = scenario::server_names(one);
        if (!std::ranges::contains(numbered, name))
            object(where, fmt::format("found \"{}\"; {}the processes of this scenario are {}", name,
                                      when, joined(all)));
    }
    void role(const std::string& name, const char* where) {
        const Words& roles = service_.face.roles;
        if (!std::ranges::contains(scenario::role_names, name) ||
            std::ranges::contains(roles, name))
            return;
        object(where, fmt::format("found \"{}\"; the roles of service {} are {}", name,
                                  service_.name, roles.empty() ? "none" : joined(roles)));
    }
    void message(const std::string& name, const char* where) {
        if (message_kind(service_, name) == 0)
            object(where, fmt::format("found \"{}\"; the messages of service {} are {}", name,
                                      service_.name, joined(all_messages(service_))));
    }
    void event(const std::string& name) {
        if (scenario_.repro) return;  // patterns of a swarm wait for any event, with any service
        if (bound_raft(service_.name) != nullptr) return;
        const auto all = reported_events(service_);
        if (!service_.rules->traits.promises_progress && !std::ranges::contains(all, name))
            object(".when.event", fmt::format("found \"{}\"; the events of service {} are {}", name,
                                              service_.name, joined(all)));
    }
    void object(const char* where, std::string message) {
        if (checked_) checked_ = scenario::Objection{key_ + where, std::move(message)};
    }

    const ServiceEntry& service_;
    const scenario::Scenario& scenario_;
    const std::string key_;
    scenario::Checked checked_;
};

/// A swarm draws faults of up to two leases. If a takeover needs longer than that, they could never
/// harm the lock. So drawn pauses and cuts that outlast the lease also outlast the takeover.
void outlast_takeover(scenario::Resolved& resolved, const scenario::Scenario& scenario) {
    if (!scenario.swarm || resolved.recovery <= resolved.ttl) return;
    for (std::size_t i = resolved.listed_positions.size(); i < resolved.plan.size(); ++i) {
        sim::Fault& fault = resolved.plan[i];
        // Longer black holes and swizzles would change the plans of this epoch.
        const bool silences = sim::effect_of(fault.kind) == sim::FaultEffect::Pause ||
                              fault.kind == sim::FaultKind::Cut;
        if (silences && fault.duration > resolved.ttl)
            fault.duration =
                std::min(fault.duration + resolved.recovery, resolved.faults_for - fault.start);
    }
}

}  // namespace

const std::vector<ServiceEntry>& services() {
    return registry();
}

const world::ServiceRules& rules_of(std::string_view service) {
    const ServiceEntry* entry = find_service(service);
    return entry != nullptr ? *entry->rules : *rules_of_users();
}

bool runs_own_code(const scenario::Scenario& scenario) {
    const ServiceEntry* entry = find_service(scenario.service);
    if (entry == nullptr || entry->face.has_own_clients == nullptr)
        return is_own_service(scenario.service);
    return entry->face.has_own_clients(harness::resolve(scenario, 1));
}

bool is_own_service(const std::string& service) {
    return rules_of(service).traits.runs_core;
}

const std::string& catalogue_service() {
    return registry().front().name;
}

const ServiceEntry* find_service(std::string_view name) {
    for (const ServiceEntry& entry : registry())
        if (entry.name == name) return &entry;
    return nullptr;
}

std::string name_of_built_in(std::string_view usual_name) {
    for (const ServiceEntry& entry : registry())
        if (entry.built_in_as == usual_name) return entry.name;
    return std::string(usual_name);
}

std::unique_ptr<world::Service> make_service(const scenario::Resolved& settings,
                                             world::Recorder& recorder) {
    const ServiceEntry* entry = find_service(settings.service);
    LOCKSTEP_ASSERT(entry != nullptr, "service={}", settings.service);
    auto service = entry->make(settings, recorder);
    LOCKSTEP_ASSERT(service != nullptr, "service={} was not made", settings.service);
    return service;
}

scenario::Checked check_service(const scenario::Scenario& scenario) {
    const ServiceEntry* entry = find_service(scenario.service);
    if (entry == nullptr) {
        if (const auto call = this_program().on_unknown_service) call();
        Words names;
        for (const ServiceEntry& known : registry()) names.push_back(known.name);
        return scenario::Objection{"service",
                                   fmt::format("found \"{}\"; the services of this program are {}",
                                               scenario.service, joined(names))};
    }
    if (auto wrong = world::check_settings(scenario.service_settings, entry->face.settings))
        return scenario::Objection{"service_settings." + wrong->key, std::move(wrong->message)};
    if (auto checked = check_drawn_settings(*entry, scenario); !checked) return checked;
    if (auto checked = check_conditions(*entry, scenario); !checked) return checked;
    if (auto checked = check_drawn_names(scenario); !checked) return checked;
    if (auto checked = entry->rules->check(scenario); !checked) return checked;
    if (auto checked = check_worker(scenario); !checked) return checked;
    if (auto checked = check_size(*entry, scenario); !checked) return checked;
    if (auto checked = check_fleet(*entry, scenario); !checked) return checked;
    if (auto checked = check_namesake(*entry, scenario); !checked) return checked;
    if (const BoundRaft* bound = bound_raft(entry->name))
        if (auto checked = bound->check(scenario); !checked) return checked;
    for (std::size_t i = 0; i < scenario.faults.size(); ++i)
        if (auto checked = FaultCheck(*entry, scenario, fmt::format("fault[{}]", i + 1))
                               .check(scenario.faults[i]);
            !checked)
            return checked;
    return {};
}

std::uint16_t message_kind(const ServiceEntry& service, std::string_view name) {
    for (const world::MessageKind& message : service.face.messages)
        if (message.name == name) return message.kind;
    return of_resources(name) ? world::message_kind(name) : std::uint16_t{0};
}

scenario::Vocabulary message_names(const ServiceEntry& service) {
    scenario::Vocabulary names;
    for (const std::string& role : service.face.roles)
        if (std::ranges::contains(scenario::drawn_roles, role)) names.roles.push_back(role);
    for (const world::MessageKind& message : service.face.messages) {
        Words& to = message.way == Way::BetweenServers ? names.between_servers
                    : message.way == Way::FromClients  ? names.from_clients
                                                       : names.to_clients;
        to.push_back(message.name);
    }
    // Raft's lists already contain the kinds of the resources. Keep their order: drawn plans depend
    // on it.
    const auto add = [](Words& to, const auto& more) {
        for (const char* name : more)
            if (!std::ranges::contains(to, name)) to.push_back(name);
    };
    add(names.from_clients, resource_requests);
    add(names.to_clients, resource_replies);
    return names;
}

bool has_evidence(const ServiceEntry& service, properties::PropertyId id) {
    if (const BoundRaft* bound = bound_raft(service.name)) return bound->checks(id);
    return service.rules->has_evidence(service.face, id);
}

scenario::Resolved resolve(const scenario::Scenario& scenario, std::uint64_t seed) {
    const ServiceEntry* entry = find_service(scenario.service);
    LOCKSTEP_ASSERT(entry != nullptr, "service={}", scenario.service);
    const scenario::Vocabulary words = message_names(*entry);
    scenario::Resolved resolved = scenario::resolve_without_late_writes(scenario, seed, words);
    use_server_names(resolved, entry->face);
    if (const BoundRaft* bound = bound_raft(entry->name)) bound->fit(resolved);
    resolved.has_tokens = entry->face.gives_tokens;
    // Without tokens, a resource has nothing to compare.
    if (!resolved.has_tokens) resolved.fencing = scenario::Fencing::None;
    if (entry->face.locks_by_connection) {
        resolved.client_link.mode = sim::LinkMode::Ordered;
        resolved.client_link.half_open = true;
    }
    // The limits and warnings of a run must not count on a timer that the service does not have.
    if (!uses_key(entry->face, "lease.lock_delay")) resolved.lock_delay = {};
    if (!uses_key(entry->face, "lease.hold_max")) resolved.hold_max = {};
    if (!uses_key(entry->face, "lease.checkpoint_every")) resolved.checkpoint_every.reset();
    entry->rules->fit(resolved, scenario);
    if (entry->face.recovery != nullptr) {
        resolved.recovery = entry->face.recovery(resolved);
        resolved.quiet = resolved.quiet + resolved.recovery;
        if (!entry->built_in_as.empty()) outlast_takeover(resolved, scenario);
    }
    if (!scenario.workload.worker.empty()) resolve_for_worker(resolved, scenario);
    scenario::draw_late_writes(scenario, words, resolved);
    return resolved;
}

bool has_lease(const ServiceEntry& service) {
    return !service.face.locks_by_connection && uses_key(service.face, "lease.ttl");
}

std::vector<std::string> servers_of(const scenario::Scenario& scenario) {
    const ServiceEntry* service = find_service(scenario.service);
    LOCKSTEP_ASSERT(service != nullptr, "service={}", scenario.service);
    return server_names(service->face, scenario::server_names(scenario).size());
}

const std::string& program_name() {
    return this_program().name;
}

const std::string& default_service() {
    return this_program().service;
}

void begin_program(std::string name) {
    ThisProgram& program = this_program();
    if (!name.empty()) program.name = std::move(name);
    if (first_added() != program.services.end()) program.service = first_added()->name;
}

void on_unknown_service(void (*call)()) {
    this_program().on_unknown_service = call;
}

const EngineKind& engine_of(std::string_view service) {
    static constexpr EngineKind simulator{make_simulator, true, true};
    const ServiceEntry* entry = find_service(service);
    return entry != nullptr && entry->engine != nullptr ? *entry->engine : simulator;
}

void add_built_in(world::BuiltInService service, const EngineKind* engine) {
    if (std::ranges::contains(registry(), service.name, &ServiceEntry::built_in_as)) return;
    std::string name = free_name(service.name);
    registry().insert(first_added(), entry_of(std::move(name), std::move(service), engine));
}

}  // namespace lockstep::harness

namespace lockstep {

void add_service(std::string name, MakeService make, world::ServiceFace face) {
    using namespace harness;
    ServiceEntry entry{std::move(name), make, std::move(face), {}, rules_of_users()};
    if (!is_plain(entry.name)) refuse(entry.name, "a name may contain only a to z, 0 to 9 and -");
    const auto taken = std::ranges::find(registry(), entry.name, &ServiceEntry::name);
    if (taken != registry().end() &&
        (taken->built_in_as.empty() || entry.name == catalogue_service()))
        refuse(entry.name, "a service with this name already exists");
    if (entry.make == nullptr)
        refuse(entry.name, "`make` is null; expected a function that creates the service");
    check_face(entry);
    if (taken != registry().end()) taken->name = free_name(entry.name);
    registry().push_back(std::move(entry));
}

}  // namespace lockstep
