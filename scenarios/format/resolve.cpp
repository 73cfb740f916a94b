#include "scenarios/format/resolve.hpp"

#include "core/base/assert.hpp"
#include "core/base/format.hpp"
#include "core/base/hash.hpp"
#include "core/base/prng.hpp"
#include "scenarios/format/choices.hpp"
#include "scenarios/format/drawer.hpp"
#include "scenarios/format/frequency.hpp"
#include "scenarios/format/operated_services.hpp"
#include "scenarios/format/operations.hpp"
#include "scenarios/format/pinned_check.hpp"
#include "scenarios/format/scenario_fields.hpp"
#include "scenarios/format/scenario_values.hpp"
#include "scenarios/plan/injections.hpp"
#include "scenarios/plan/late_writes.hpp"
#include "scenarios/plan/run_length.hpp"
#include "sim/swarm.hpp"
#include "sim/swarm_patterns.hpp"

#include <algorithm>
#include <set>

namespace lockstep::scenario {
namespace {

sim::LinkModel link_of(const NetworkSettings& network, sim::LinkMode mode) {
    sim::LinkModel link;
    link.mode = mode;
    link.delay.min = network.delay.min;
    link.delay.max = network.delay.max;
    link.delay.tail_ppm = static_cast<std::uint32_t>(network.tail_chance.value);
    link.delay.tail = network.tail;
    link.loss_ppm = static_cast<std::uint32_t>(network.loss.value);
    link.duplicate_ppm = static_cast<std::uint32_t>(network.duplicate.value);
    link.reorder_ppm = static_cast<std::uint32_t>(network.reorder.value);
    link.connection_timeout = network.connection_timeout;
    link.per_kib = network.per_kib;
    return link;
}

void draw_numbers(const Scenario& s, Drawer& draw, Resolved& r) {
    r.ttl = draw.duration("lease.ttl", s.lease.ttl);
    r.renew_every = s.lease.renew_every.value_or(r.ttl / 3);
    r.drift_bound = s.lease.drift_bound;
    r.margin = s.lease.margin;
    r.checkpoint_every = s.lease.checkpoint_every;
    r.lock_delay = s.lease.lock_delay.value_or(Duration{});
    r.hold_max = s.lease.hold_max.value_or(Duration{});
    r.limits = s.limits;
    r.sessions = s.cluster.sessions;
    r.timer_resolution = s.cluster.timer_resolution;
    r.message_cost = s.cluster.message_cost;
    r.age = s.cluster.age;
    r.election_min = draw.duration("raft.election_timeout_min", s.raft.election_min);
    r.election_max = draw.duration("raft.election_timeout_max", s.raft.election_max);
    r.heartbeat = s.raft.heartbeat;
    r.snapshot_every = draw.count("raft.snapshot_every", s.raft.snapshot_every);
    r.raft = s.raft;
    r.mixed_settings = s.cluster.mixed_settings;
    r.audits = s.run.audits;
    r.resource = s.resource.kind;
    r.fencing = s.resource.fencing;
    r.server_link = link_of(s.network, draw.links("network.server_links", s.network.server_links));
    r.client_link = link_of(s.network, draw.links("network.client_links", s.network.client_links));
    r.disk.sync_min = s.disk.sync.min;
    r.disk.sync_max = s.disk.sync.max;
    r.disk.per_kib = s.disk.per_kib;
    r.workload = s.workload;
    r.wire_codec = draw.on("run.wire_codec", s.run.wire_codec);
}

/// Returns the processes and roles that belong to an aim, if the aim is a list or a group.
std::vector<std::string> aimed_names(const sim::Aim& aim, const Resolved& r) {
    if (aim.by == sim::Aim::By::Several) {
        std::vector<std::string> names;
        for (const std::string& part : split(aim.name)) {
            const sim::Aim one = aim_of(part);
            const auto members = one.by == sim::Aim::By::Group ? aimed_names(one, r)
                                                               : std::vector<std::string>{part};
            names.append_range(members);
        }
        return names;
    }
    if (aim.name == "servers") return r.servers;
    if (aim.name == "clients") return r.clients;
    if (aim.name == "resources") return r.resources;
    for (std::size_t z = 0; z < r.zones.size(); ++z)
        if (aim.name == fmt::format("zone-{}", z + 1)) return r.zones[z];
    return {};
}

/// Returns the faults that one listed fault stands for. Replaces aims such as `any-server` by the
/// process that the seed picks. Replaces a fault that is aimed at several processes by one fault
/// for each process. These faults do not affect the links between the aimed processes. So a `cut`
/// separates them from all others, but not from each other.
sim::FaultPlan single_faults(sim::Fault fault, std::size_t position, Drawer& draw,
                             const Resolved& r) {
    const auto settle = [&](sim::Aim& aim, const std::string& what) {
        if (aim.by != sim::Aim::By::Role || !aim.name.starts_with("any-")) return;
        const auto& names = aim.name == "any-server"   ? r.servers
                            : aim.name == "any-client" ? r.clients
                                                       : r.resources;
        const std::string key = fmt::format("fault[{}].{}", position + 1, what);
        aim = {sim::Aim::By::Process, draw.one_of(key, names)};
    };
    const sim::FaultFields has = sim::fields_of(fault.kind);
    settle(fault.aim, "aim");
    if (fault.trigger && fault.trigger->where) settle(*fault.trigger->where, "when.at");
    const bool several =
        fault.aim.by == sim::Aim::By::Several || fault.aim.by == sim::Aim::By::Group;
    if (!several || has.group) return {std::move(fault)};
    std::vector<sim::Aim> side;
    std::set<std::string> seen;
    for (const std::string& name : aimed_names(fault.aim, r)) {
        sim::Aim aim = aim_of(name);
        settle(aim, fmt::format("aim[{}]", side.size() + 1));
        if (seen.insert(aim.name).second) side.push_back(aim);
    }
    std::vector<std::string> spared;
    if (r.is_fleet() && std::ranges::contains(split(fault.aim.name), "clients")) {
        spared = {"clients"};
        for (const std::string& name : r.clients) seen.erase(name);
    }
    for (const sim::Aim& aim : side)
        if (seen.contains(aim.name)) spared.push_back(aim.name);
    sim::FaultPlan faults;
    for (const sim::Aim& aim : side) {
        sim::Fault one = fault;
        one.aim = aim;
        if (has.peers && one.peers.empty()) one.peers.emplace_back("others");
        for (const std::string& other : spared)
            if (has.peers && other != aim.name) one.peers.push_back("!" + other);
        faults.push_back(std::move(one));
    }
    return faults;
}

void plan_listed_faults(const Scenario& s, Drawer& draw, Resolved& r) {
    for (std::size_t i = 0; i < s.faults.size(); ++i) {
        sim::FaultPlan faults = single_faults(s.faults[i], i, draw, r);
        for (sim::Fault& fault : faults) fault.is_failover = false;  // a repro demands no successor
        if (choose_strike(s, i, faults, r, draw)) r.chosen_strikes.push_back({i, r.plan.size()});
        r.plan.append_range(faults);
        r.listed_positions.resize(r.plan.size(), i);
    }
}

/// Some random faults have an entry for each client that they may name. In a fleet, they name only
/// a sample. Roles and groups still reach all.
std::vector<std::string> nameable_clients(const Resolved& r) {
    if (!r.is_fleet()) return r.clients;
    Prng luck(hash_words(r.seed, hash_name("swarm/clients")));
    const std::size_t stride = r.clients.size() / limits::clients;
    const std::uint64_t first = luck.below(r.clients.size());
    std::vector<std::string> sample(limits::clients);
    for (std::size_t i = 0; i < sample.size(); ++i)
        sample[i] = r.clients[(first + i * stride) % r.clients.size()];
    return sample;
}

sim::SwarmInput swarm_input(const Scenario& s, const Resolved& r, const Vocabulary& words) {
    sim::SwarmInput input;
    input.seed = r.seed;
    input.servers = r.servers;
    input.clients = nameable_clients(r);
    input.resources = r.resources;
    input.interesting = {r.ttl, r.renew_every, r.election_min, r.election_max,
                         s.network.connection_timeout};
    input.between_servers = words.between_servers;
    input.from_clients = words.from_clients;
    input.to_clients = words.to_clients;
    input.roles = words.roles;
    // Drawn faults start after the first election. A scenario that needs faults during this
    // election must list them.
    input.from = std::min(r.election_max * 2, s.run.faults_for / 4);
    input.to = s.run.faults_for;
    input.kinds = s.swarm->kinds;
    input.drift_bound = r.drift_bound;
    input.break_clocks = s.swarm->break_clocks;
    input.break_disks = s.swarm->break_disks;
    input.kill_connections = std::ranges::contains(input.kinds, sim::FaultKind::DeadConnection);
    input.damage_frames = std::ranges::contains(input.kinds, sim::FaultKind::DamageFrame);
    input.unlimited = s.run.budget == Budget::Unlimited;
    for (std::size_t z = 1; z <= r.zones.size(); ++z)
        input.groups.push_back(fmt::format("zone-{}", z));
    return input;
}

sim::Rhythm rhythm_of(const Resolved& r) {
    sim::Rhythm rhythm{
        r.election_max,
        {"became-leader", "became-leader", "became-leader", "stepped-down", "vote-cast",
         "truncated", "recovered", "commit-advanced", "log-durable"},
        {"compacted", "snapshot-installed", "snapshot-sent", "torn-tail-cut", "expiry-proposed",
         "session-opened", "session-ended", "granted", "queued", "cancel-sent", "hold-ended",
         "delay-started", "leases-checkpointed", "checkpoint-cleared", "lease-inherited",
         "renewal-answered", "limit-met", "write-accepted"}};
    // These are the services on a Raft: ours, and those of the Raft kit.
    rhythm.message_patterns = may_be_own_service(r.service) || allows_operations(r.service);
    if (!r.has_groups()) return rhythm;
    for (int i = 0; i < 4; ++i) {
        rhythm.election_steps.insert(rhythm.election_steps.end(),
                                     {"members-changed", "transfer-began"});
        rhythm.rare_steps.insert(
            rhythm.rare_steps.end(),
            {"members-changed", "members-changed", "transfer-began", "snapshot-piece-taken"});
    }
    return rhythm;
}

}  // namespace

Vocabulary raft_vocabulary() {
    Vocabulary words;
    words.between_servers.assign(raft_messages.begin(), raft_messages.end());
    words.from_clients.assign(client_requests.begin(), client_requests.end());
    words.to_clients.assign(client_replies.begin(), client_replies.end());
    words.roles.assign(drawn_roles.begin(), drawn_roles.end());
    return words;
}

Resolved resolve(const Scenario& scenario, std::uint64_t seed) {
    LOCKSTEP_ASSERT(scenario.service == "raft" || !scenario.swarm,
                    "service {} has a swarm, so `resolve` needs its vocabulary", scenario.service);
    return resolve(scenario, seed, raft_vocabulary());
}

Duration Resolved::longest_turn() const {
    Duration turn = workload.hold.max;
    if (workload.kind == WorkloadKind::Append) turn = turn * workload.writes;
    if (workload.kind == WorkloadKind::Drain) turn = turn + workload.drain;
    if (workload.kind == WorkloadKind::Election) turn = turn + workload.period;
    return turn + ttl;
}

Duration Resolved::longest_queue() const {
    // Each worker can have two requests in flight, one of them a renewal. For each request, the
    // leader handles two messages with the worker, and two with every other server.
    const std::size_t requests = 2 * (clients.size() * sessions + rude_clients.size() * 4 + 1);
    return message_cost * static_cast<std::int64_t>(requests * 2 * servers.size());
}

Resolved resolve(const Scenario& scenario, std::uint64_t seed, const Vocabulary& words) {
    Resolved r = resolve_without_late_writes(scenario, seed, words);
    draw_late_writes(scenario, words, r);
    return r;
}

Resolved resolve_without_late_writes(const Scenario& scenario, std::uint64_t seed,
                                     const Vocabulary& words) {
    if (!scenario.draws.empty() || has_frequencies(scenario)) {
        std::vector<std::string> notes;
        const Scenario drawn = scenario.draws.empty()
                                   ? with_one_incident_each(scenario, seed, notes)
                                   : choose(scenario, seed, notes);
        Resolved r = resolve_without_late_writes(drawn, seed, words);
        r.drawn.insert(r.drawn.begin(), notes.begin(), notes.end());
        return r;
    }
    const auto checked = check_pinned(scenario);
    LOCKSTEP_ASSERT(checked.has_value(), "{}: {}", checked.error().key, checked.error().message);
    if (scenario.swarm && scenario.swarm->operations > 0) {
        Scenario listed = scenario;
        const std::vector<Operation> drawn = draw_operations(scenario, seed);
        listed.operations.append_range(drawn);
        listed.swarm->operations = 0;
        Resolved r = resolve_without_late_writes(listed, seed, words);
        r.drawn.push_back(fmt::format("swarm operations: {} planned", drawn.size()));
        return r;
    }
    Resolved r;
    r.seed = seed;
    r.service = scenario.service;
    r.servers = server_names(scenario);
    r.clients = client_names(scenario);
    r.resources = resource_names(scenario);
    r.rude_clients = rude_names(scenario);
    r.locks = lock_names(scenario);
    r.zones = zone_members(scenario);
    r.shards = scenario.cluster.shards;
    r.group_size = group_size_of(scenario);
    r.spares = spares_of(scenario);
    r.operations = single_operations(scenario);
    r.service_settings = scenario.service_settings;
    Drawer draw(seed, r.drawn);
    draw_numbers(scenario, draw, r);
    r.faults_for = scenario.run.faults_for;
    r.slack = scenario.run.slack;
    r.recoverable = scenario.run.budget == Budget::Recoverable;
    plan_listed_faults(scenario, draw, r);
    if (scenario.swarm) {
        const sim::SwarmInput input = swarm_input(scenario, r, words);
        sim::SwarmPlan swarm = scenario.swarm->patterns ? sim::draw_patterns(input, rhythm_of(r))
                                                        : sim::draw_swarm(input);
        r.plan.append_range(swarm.faults);
        for (std::string& line : swarm.dimensions) r.drawn.push_back("swarm " + std::move(line));
    }
    if (r.recoverable) r.quiet = scenario.run.quiet.value_or(shortest_quiet(pinned(scenario, r)));
    if (!scenario.run.quiet &&
        (r.workload.served_within || r.workload.work_within || r.workload.protects_holders()))
        r.quiet = std::max(r.quiet, time_for_checks(pinned(scenario, r)));
    r.expected_violations = expected_violations(scenario);
    r.expected_to_hold = expected_to_hold(scenario);
    return r;
}

Scenario pinned(const Scenario& scenario, const Resolved& resolved) {
    std::vector<std::string> notes;
    Scenario s = scenario.draws.empty() ? scenario : choose(scenario, resolved.seed, notes);
    s.lease.ttl = {resolved.ttl, resolved.ttl};
    // The library of a model may have an interval of its own. "auto" then stays.
    if (resolved.renew_every == resolved.ttl / 3) s.lease.renew_every = resolved.renew_every;
    s.raft.election_min = {resolved.election_min, resolved.election_min};
    s.raft.election_max = {resolved.election_max, resolved.election_max};
    s.raft.snapshot_every = {resolved.snapshot_every, resolved.snapshot_every};
    const auto links = [](const sim::LinkModel& link) {
        return link.mode == sim::LinkMode::Ordered ? LinkChoice::Ordered : LinkChoice::Datagram;
    };
    s.network.server_links = links(resolved.server_link);
    s.network.client_links = links(resolved.client_link);
    s.run.wire_codec = resolved.wire_codec ? Switch::On : Switch::Off;
    s.faults = resolved.plan;
    s.run.exact_times = true;
    s.operations = resolved.operations;
    s.cluster.spares = resolved.spares;
    s.swarm.reset();
    return s;
}

}  // namespace lockstep::scenario
