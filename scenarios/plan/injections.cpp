#include "scenarios/plan/injections.hpp"

#include "core/base/format.hpp"
#include "scenarios/format/scenario_values.hpp"
#include "sim/fault_traits.hpp"

#include <algorithm>
#include <array>
#include <string>
#include <string_view>
#include <vector>

namespace lockstep::scenario {
namespace {

bool stops_process(const sim::Fault& fault) {
    return sim::effect_of(fault.kind) == sim::FaultEffect::Pause;
}

/// A waiter is left out: when it comes to its write, it is no waiter any more.
bool is_worker(const Scenario& scenario, const std::string& name) {
    return name == "holder" || name == "any-client" || name == "clients" ||
           is_client(scenario, name);
}

bool is_resource(const Scenario& scenario, const std::string& name) {
    return name == "resources" || std::ranges::contains(resource_names(scenario), name);
}

/// Returns the workers that the fault stops, or whose writes it holds up. The user may have named
/// either end of a link as its aim.
std::vector<std::string> hindered_workers(const Scenario& scenario, const sim::Fault& fault) {
    const auto only = [&](std::vector<std::string> names, auto is_wanted) {
        std::erase_if(names, [&](const std::string& name) { return !is_wanted(scenario, name); });
        return names;
    };
    const std::vector<std::string> aims = split(fault.aim.name);
    if (stops_process(fault)) return only(aims, is_worker);
    const sim::FaultEffect effect = sim::effect_of(fault.kind);
    if ((effect != sim::FaultEffect::Delay && effect != sim::FaultEffect::Cut) ||
        !sim::fields_of(fault.kind).peers ||
        (!fault.message.empty() && fault.message != "write" && fault.message != "call"))
        return {};
    const bool hits_all = std::ranges::contains(fault.peers, "others") ||
                          std::ranges::all_of(fault.peers, [](const std::string& peer) {
                              return peer.starts_with('!');
                          });
    if (fault.direction != sim::Direction::Out && !only(aims, is_resource).empty())
        return hits_all ? std::vector<std::string>{"holder"} : only(fault.peers, is_worker);
    if (fault.direction != sim::Direction::In &&
        (hits_all || !only(fault.peers, is_resource).empty()))
        return only(aims, is_worker);
    return {};
}

bool may_strike_anywhere(const Scenario& scenario, const sim::Fault& fault) {
    return !fault.trigger && !scenario.run.exact_times && !scenario.repro &&
           !hindered_workers(scenario, fault).empty();
}

/// Faults with the same aim and time are one event for their user. Returns the first of them that
/// may strike anywhere, or null.
const sim::Fault* leader_of(const Scenario& scenario, const sim::Fault& fault) {
    if (fault.trigger) return nullptr;
    const auto leader = std::ranges::find_if(scenario.faults, [&](const sim::Fault& other) {
        return other.start == fault.start && other.aim == fault.aim &&
               may_strike_anywhere(scenario, other);
    });
    return leader == scenario.faults.end() ? nullptr : &*leader;
}

/// The scenario may not have been checked yet.
Duration bounded(Duration span) {
    return std::clamp(span, Duration{}, limits::longest);
}

/// Returns the time in which a healthy worker comes to its next write.
Duration time_to_next_write(const Scenario& scenario, const sim::Fault& fault) {
    using enum WorkloadKind;
    const Workload& workload = scenario.workload;
    const Duration think = bounded(workload.think.max);
    const Duration hold = bounded(workload.hold.max);
    const Duration period = bounded(workload.period);
    const Duration first_grant = bounded(scenario.raft.election_max.max) + think;
    const Duration slack =
        bounded(scenario.run.slack) + std::max(Duration{}, first_grant - bounded(fault.start));
    // Only the leader writes, and the others may wait for ever.
    if (workload.kind == Election) return period + slack;
    // A certain worker may be the last in the queue.
    const std::int64_t turns =
        fault.aim.name == "holder" ? 1 : std::min(scenario.cluster.clients, limits::clients);
    const Duration turn =
        bounded(hold * (workload.kind == Append ? std::min(workload.writes, 1'000U) : 1));
    return bounded((workload.kind == Cron || workload.kind == Herd ? period : think) +
                   turn * turns + slack);
}

/// Returns "" for the fault's own time.
std::string_view draw_point(const sim::Fault& fault, const Resolved& run, const std::string& key,
                            Drawer& draw) {
    const std::string_view at_write = stops_process(fault) ? "before-write" : sim::after_check;
    if (run.seed % 2 == 1) return at_write;
    // A leader passes the other points only once in its term.
    if (!stops_process(fault) || run.workload.kind == WorkloadKind::Election) return "";
    constexpr std::array<std::string_view, 6> points{
        "", "", "", "after-grant", "before-release", "before-write"};
    return points.at(draw.place(key, points.size()));
}

}  // namespace

Duration longest_wait_for_point(const Scenario& scenario, const sim::Fault& fault) {
    const bool has_point = fault.trigger && fault.trigger->on == sim::Trigger::On::Point;
    return has_point || leader_of(scenario, fault) != nullptr ? time_to_next_write(scenario, fault)
                                                              : Duration{};
}

bool choose_strike(const Scenario& scenario, std::size_t position, std::span<sim::Fault> faults,
                   const Resolved& run, Drawer& draw) {
    const sim::Fault* leader = leader_of(scenario, scenario.faults.at(position));
    if (leader == nullptr) return false;
    std::vector<sim::Aim> workers;
    for (const sim::Fault& fault : faults)
        if (is_worker(scenario, fault.aim.name)) workers.push_back(fault.aim);
    if (workers.empty())
        for (const std::string& name : hindered_workers(scenario, *leader))
            workers.push_back(is_client(scenario, name) ? sim::Aim{sim::Aim::By::Process, name}
                                                        : sim::Aim{sim::Aim::By::Role, "holder"});
    const std::string key = fmt::format("fault[{}].when", leader - scenario.faults.data() + 1);
    const std::string_view point = draw_point(*leader, run, key, draw);
    if (point.empty()) return true;
    // The end of the faults may cut a late fault short, but it must still outlast a lease.
    const Duration left =
        std::min(leader->duration, std::max(leader->duration / 2, run.ttl * 3 / 2));
    const Duration room = std::max(scenario.run.faults_for - leader->start - left, milliseconds(1));
    const sim::Trigger trigger{sim::Trigger::On::Point, std::string(point),
                               workers.at(draw.place(key + ".at", workers.size())), 1,
                               std::min(time_to_next_write(scenario, *leader), room)};
    for (sim::Fault& fault : faults) fault.trigger = trigger;
    return true;
}

}  // namespace lockstep::scenario
