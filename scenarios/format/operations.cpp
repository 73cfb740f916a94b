#include "scenarios/format/operations.hpp"

#include "core/base/format.hpp"
#include "core/base/hash.hpp"
#include "core/base/prng.hpp"
#include "scenarios/format/operated_services.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::scenario {
namespace {

std::vector<std::string>& operated_services() {
    static std::vector<std::string> all;
    return all;
}

bool needs_spare(const Operation& operation) {
    return operation.kind == OperationKind::Add || operation.kind == OperationKind::Replace;
}

std::string numbered_server(std::uint64_t number) {
    return fmt::format("n{}", number);
}

/// Few voters make majorities hard to keep, and many make runs slow.
OperationKind draw_operation_kind(Prng& luck, std::uint32_t voters, bool has_spare) {
    while (true) {
        const auto kind = static_cast<OperationKind>(luck.below(4));
        if (kind == OperationKind::Remove && voters == 1 && luck.below(4) != 0) continue;
        if (kind == OperationKind::Add && voters >= 7) continue;
        if (has_spare || !needs_spare({kind})) return kind;
    }
}

Checked check_operation(const Scenario& s, const Operation& operation) {
    const auto servers = server_names(s);
    const bool names_one = operation.aim == "leader" || operation.aim == "follower" ||
                           std::ranges::contains(servers, operation.aim);
    const bool replaces = operation.kind == OperationKind::Replace;
    if (operation.kind == OperationKind::Add && !operation.aim.empty())
        return Objection{"aim", fmt::format("found \"{}\"; leave it out, because add takes the "
                                            "next new server",
                                            operation.aim)};
    if (operation.kind != OperationKind::Add && !names_one &&
        (!replaces || operation.aim != "servers"))
        return Objection{"aim", fmt::format("found \"{}\"; expected n1 to {}, leader or follower{}",
                                            operation.aim, servers.back(),
                                            replaces ? ", or servers for each in turn" : "")};
    if (operation.at < Duration{} || operation.at >= s.run.faults_for)
        return Objection{
            "at", fmt::format("found {}; expected at least 0s and less than {} "
                              "(run.faults_for)",
                              sim::to_string(operation.at), sim::to_string(s.run.faults_for))};
    if (operation.group >= s.cluster.shards)
        return Objection{"group", fmt::format("found {}; expected less than cluster.shards, {}, "
                                              "because groups count from 0",
                                              operation.group, s.cluster.shards)};
    if (operation.learner && operation.kind != OperationKind::Add)
        return Objection{
            "learner",
            "found true; expected false, because only add can leave its server a learner"};
    if (operation.disk_lost && !replaces)
        return Objection{
            "disk_lost",
            "found true; expected false, because only replace begins with a lost disk"};
    if (operation.keeps_running && !replaces && operation.kind != OperationKind::Remove)
        return Objection{
            "keeps_running",
            "found true; expected false, because only remove and replace stop a server"};
    return {};
}

}  // namespace

void allow_operations(std::string service) {
    operated_services().push_back(std::move(service));
}

bool allows_operations(const std::string& service) {
    return std::ranges::contains(operated_services(), service);
}

bool may_be_own_service(std::string_view service) {
    if (service == "raft") return true;
    constexpr std::string_view displaced = "lockstep-";
    while (service.starts_with(displaced)) service.remove_prefix(displaced.size());
    return service == "lockstepd";
}

std::string label(const Operation& operation) {
    switch (operation.kind) {
        case OperationKind::Add:
            return operation.learner ? "add a learner" : "add a server";
        case OperationKind::Remove:
            return "remove " + operation.aim;
        case OperationKind::Replace:
            return "replace " + operation.aim + (operation.disk_lost ? " after a lost disk" : "");
        case OperationKind::Transfer:
            break;
    }
    return "transfer leadership to " + operation.aim;
}

std::vector<Operation> single_operations(const Scenario& scenario) {
    std::vector<Operation> all;
    for (const Operation& listed : scenario.operations) {
        const bool each = listed.aim == "servers";
        for (std::uint32_t i = 1;
             i <= (each ? std::min(scenario.cluster.servers, limits::all_servers) : 1); ++i) {
            all.push_back(listed);
            if (each) all.back().aim = numbered_server(i);
        }
    }
    return all;
}

std::uint32_t spares_of(const Scenario& scenario) {
    const auto needed = std::ranges::count_if(single_operations(scenario), needs_spare);
    return std::max(std::min(scenario.cluster.spares, limits::all_servers),
                    static_cast<std::uint32_t>(needed));
}

std::uint32_t group_size_of(const Scenario& scenario) {
    const Cluster& cluster = scenario.cluster;
    return cluster.group_size == 0 ? cluster.servers : cluster.group_size;
}

std::vector<Operation> draw_operations(const Scenario& scenario, std::uint64_t seed) {
    Prng luck(hash_words(seed, hash_name("scenario/swarm.operations")));
    const Cluster& cluster = scenario.cluster;
    auto joined =
        static_cast<std::uint32_t>(std::ranges::count_if(single_operations(scenario), needs_spare));
    std::uint32_t voters = group_size_of(scenario);
    if (!scenario.swarm || scenario.swarm->operations == 0) return {};
    std::vector<Operation> drawn(1 + luck.below(scenario.swarm->operations));
    const bool overlaps = luck.below(3) == 0;
    const std::int64_t window = std::max<std::int64_t>(1, scenario.run.faults_for.ns / 1'000'000);
    Duration at;
    for (std::size_t i = 0; i < drawn.size(); ++i) {
        Operation& next = drawn[i];
        const bool has_spare =
            joined < limits::spares && cluster.servers + joined < limits::all_servers;
        next.kind = draw_operation_kind(luck, voters, has_spare);
        next.overlaps = overlaps && luck.below(2) == 0;
        const std::int64_t part = window / static_cast<std::int64_t>(drawn.size());
        if (!next.overlaps)
            at = milliseconds(part * static_cast<std::int64_t>(i) +
                              luck.between(std::int64_t{0}, std::max<std::int64_t>(0, part - 1)));
        next.at = at;
        next.group = static_cast<std::uint32_t>(luck.below(cluster.shards));
        const std::uint64_t whom = luck.below(3);
        const std::string named =
            numbered_server(1 + luck.below(cluster.servers + std::max(cluster.spares, joined)));
        if (next.kind != OperationKind::Add)
            next.aim = whom == 0                                           ? named
                       : whom == 1 && next.kind != OperationKind::Transfer ? "leader"
                                                                           : "follower";
        const bool variant = luck.below(4) == 0;
        const bool keeps_running = luck.below(2) == 0;
        next.learner = variant && next.kind == OperationKind::Add;
        next.disk_lost = variant && next.kind == OperationKind::Replace;
        next.keeps_running = keeps_running && (next.kind == OperationKind::Remove ||
                                               next.kind == OperationKind::Replace);
        if (needs_spare(next)) ++joined;
        if (next.kind == OperationKind::Add && !next.learner) ++voters;
        if (next.kind == OperationKind::Remove && voters > 1) --voters;
    }
    return drawn;
}

Checked check_groups(const Scenario& s) {
    const Cluster& cluster = s.cluster;
    const bool is_operated = allows_operations(s.service);
    const std::pair<const char*, bool> used[] = {
        {"cluster.shards", cluster.shards != 1},
        {"cluster.group_size", cluster.group_size != 0},
        {"cluster.spares", !is_operated && cluster.spares != 0},
        {"operation", !is_operated && !s.operations.empty()},
        {"swarm.operations", !is_operated && s.swarm && s.swarm->operations > 0}};
    for (const auto& [key, is_used] : used)
        if (is_used && !may_be_own_service(s.service))
            return Objection{key,
                             "leave it out, because only the services \"raft\" and \"lockstepd\" "
                             "have shards" +
                                 std::string(is_operated ? "" : " and members that change")};
    if (cluster.shards == 0 || cluster.shards > limits::shards)
        return Objection{"cluster.shards",
                         fmt::format("found {}; expected 1 to {}", cluster.shards, limits::shards)};
    const std::uint32_t least = (cluster.servers + cluster.shards - 1) / cluster.shards;
    const std::uint32_t most = std::min(cluster.servers, limits::servers);
    if (cluster.group_size != 0 && least > most)
        return Objection{
            "cluster.shards",
            fmt::format("found {}; expected more, because a group has at most {} of the {} servers",
                        cluster.shards, most, cluster.servers)};
    if (cluster.group_size != 0 && (cluster.group_size < least || cluster.group_size > most))
        return Objection{"cluster.group_size",
                         fmt::format("found {}; expected {}{}, so that each server is in a "
                                     "group, or 0 for all servers",
                                     cluster.group_size,
                                     least == most ? "" : fmt::format("{} to ", least), most)};
    const std::uint32_t room = std::min(
        limits::spares, limits::all_servers - std::min(cluster.servers, limits::all_servers));
    if (spares_of(s) > room)
        return Objection{cluster.spares > room ? "cluster.spares" : "operation",
                         fmt::format("found {} new servers; expected at most {}",
                                     std::max(cluster.spares, spares_of(s)), room)};
    return {};
}

Checked check_operations(const Scenario& s) {
    const std::uint64_t drawn = s.swarm ? s.swarm->operations : 0;
    if (const std::uint64_t all = single_operations(s).size() + drawn; all > limits::operations)
        return Objection{
            drawn > 0 ? "swarm.operations" : "operation",
            fmt::format("found {} operations; expected at most {}", all, limits::operations)};
    for (std::size_t i = 0; i < s.operations.size(); ++i)
        if (const auto checked = check_operation(s, s.operations[i]); !checked)
            return Objection{fmt::format("operation[{}].{}", i + 1, checked.error().key),
                             checked.error().message};
    return {};
}

}  // namespace lockstep::scenario
