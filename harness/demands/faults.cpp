#include "harness/demands/faults.hpp"

#include "core/base/format.hpp"
#include "harness/services.hpp"
#include "harness/services/unused_settings.hpp"
#include "scenarios/format/operations.hpp"
#include "scenarios/format/scenario_values.hpp"
#include "sim/fault_traits.hpp"
#include "support/text/text.hpp"

#include <algorithm>
#include <functional>

namespace lockstep::harness {
namespace {

constexpr std::string_view or_harmless =
    ". If that is intended, give the fault may_be_harmless = true";

/// Correct code times nothing by its wall clock.
bool only_has_to_fire(const sim::Fault& fault) {
    return sim::effect_of(fault.kind) == sim::FaultEffect::WallClock;
}

template <class IsWanted>
std::vector<Demand> one_for_each_fault(const scenario::Scenario& scenario,
                                       Demand (*make)(const scenario::Scenario&, std::uint32_t),
                                       IsWanted is_wanted) {
    std::vector<Demand> all;
    for (std::uint32_t i = 0; i < scenario.faults.size(); ++i)
        if (!scenario.faults[i].may_be_harmless && is_wanted(scenario.faults[i]))
            all.push_back(make(scenario, i));
    return all;
}

/// Explains why no new leader can be elected while the old one is down. Returns "" if one can.
std::string why_no_successor(const scenario::Scenario& scenario) {
    const bool has_groups = scenario.cluster.group_size > 0;
    const std::uint32_t voters =
        has_groups ? scenario.cluster.group_size : scenario.cluster.servers;
    const bool votes = uses_key(find_service(scenario.service)->face, "raft.election_timeout_min");
    if (voters > (votes ? 2U : 1U) || scenario::spares_of(scenario) > 0 ||
        std::ranges::contains(scenario.draws, "cluster.servers", &scenario::Choice::key))
        return "";
    return fmt::format("{}. Set cluster.{} to at least 3",
                       voters == 1 ? "there is only one" : "one of two is no majority",
                       has_groups ? "group_size" : "servers");
}

}  // namespace

bool names_worker(const scenario::Scenario& scenario, const std::vector<std::string>& names) {
    return std::ranges::any_of(names, [&](const std::string& name) {
        return name == "holder" || name == "next-waiter" || name.ends_with("-client") ||
               name == "clients" || scenario::is_client(scenario, name);
    });
}

std::string_view why_idle(const scenario::Scenario& scenario, sim::FaultKind kind,
                          const sim::Fault* listed) {
    using enum sim::FaultEffect;
    const sim::FaultEffect effect = sim::effect_of(kind);
    const auto any_links_are = [&](scenario::LinkChoice mode) {
        return scenario.network.client_links == mode || scenario.network.server_links == mode;
    };
    if (effect == SlowDisk || effect == BadDisk) {
        if (listed != nullptr && names_worker(scenario, scenario::split(listed->aim.name)))
            return "Simulated workers use no disk. For a worker that hangs in a write, use kind = "
                   "\"stall-fiber\"";
        if (sim::traits_of(kind).hinders == sim::Hinders::ForGood)
            return "No unsynced data was lost. Add a \"crash-power\" of the same process during "
                   "this fault";
        return "Nothing depended on that disk meanwhile. Aim at a process that stores data, or let "
               "the fault last longer";
    }
    if (effect == WallClock)
        return "The step was too small, or its target times nothing by its wall clock. Make it "
               "longer than the lease, or use kind = "
               "\"clock-drift\"";
    if (effect == Disorder && any_links_are(scenario::LinkChoice::Ordered))
        return "Ordered links neither repeat nor reorder messages. Set network.client_links and "
               "network.server_links to \"datagram\"";
    if (effect == Mishap && !sim::fields_of(kind).message &&
        any_links_are(scenario::LinkChoice::Datagram))
        return "Datagram links have no connections. Set network.client_links and "
               "network.server_links to \"ordered\"";
    if (sim::fields_of(kind).peers)
        return "It hit no message that mattered. Check its aim, peers, direction and time, or make "
               "it stronger";
    return "Nobody needed its target meanwhile. Aim at a role such as \"holder\", or let the fault "
           "last longer";
}

Demand effect_demand(const scenario::Scenario& scenario, std::uint32_t fault) {
    const sim::Fault& listed = scenario.faults.at(fault);
    return {.kind = DemandKind::FaultEffect,
            .subject = fmt::format("fault[{}] ({})", fault + 1, sim::to_string(listed.kind)),
            .advice = std::string(why_idle(scenario, listed.kind, &listed)),
            .fault = fault};
}

Demand successor_demand(const scenario::Scenario& scenario, std::uint32_t fault) {
    std::string why = why_no_successor(scenario);
    if (why.empty())
        why = fmt::format(
            "the old leader was back before another was elected. Raise fault[{}].{}, and keep the "
            "other servers running. If no successor is intended, use kind = \"crash-kill\"",
            fault + 1, sim::fields_of(scenario.faults.at(fault).kind).period ? "down" : "for");
    return {.kind = DemandKind::Successor,
            .subject = fmt::format("fault[{}]", fault + 1),
            .advice = why,
            .fault = fault};
}

std::vector<Demand> faults_that_must_fire(const scenario::Scenario& scenario, bool compares) {
    return one_for_each_fault(scenario, effect_demand, [=](const sim::Fault& fault) {
        return !compares || only_has_to_fire(fault);
    });
}

std::vector<Demand> faults_that_need_effect(const scenario::Scenario& scenario) {
    return one_for_each_fault(scenario, effect_demand, std::not_fn(only_has_to_fire));
}

std::vector<Demand> faults_that_need_successor(const scenario::Scenario& scenario) {
    return one_for_each_fault(scenario, successor_demand,
                              [](const sim::Fault& fault) { return fault.is_failover; });
}

std::vector<Demand> random_kinds_of(const scenario::Scenario& scenario) {
    std::vector<Demand> all;
    if (!scenario.swarm) return all;
    for (const sim::FaultKind kind : scenario.swarm->kinds) {
        using enum sim::FaultKind;
        const char* advice = "Raise run.faults_for";
        if (kind == ClockFreeze && !scenario.swarm->break_clocks)
            advice = "Set swarm.break_clocks = true";
        if ((kind == DiskRot || kind == DiskLies) && !scenario.swarm->break_disks)
            advice = "Set swarm.break_disks = true";
        all.push_back({.subject = std::string(sim::to_string(kind)), .advice = advice});
    }
    if (all.empty()) all.emplace_back();
    return all;
}

FaultCount count_of_listed(std::uint32_t fault, const Tally& tally) {
    return fault < tally.written_faults().size() ? tally.written_faults()[fault] : FaultCount();
}

FaultTrial trial_of(std::uint32_t fault, const Tally& tally) {
    const std::vector<FaultTrial>& trials = tally.trials().faults;
    return fault < trials.size() ? trials[fault] : FaultTrial();
}

std::uint64_t runs_with_random_kind(const Demand& demand, const Tally& tally) {
    std::uint64_t runs = 0;
    for (const auto& [kind, fault] : tally.faults())
        if (demand.subject.empty() || kind == demand.subject) runs = std::max(runs, fault.runs);
    return runs;
}

std::string idle_text(const Demand& demand, std::uint64_t idle_runs, const Tally& tally) {
    std::string runs = tally.runs() == 1 ? "the run" : "one run";
    if (idle_runs > 1) runs = text::counted(idle_runs, "run");
    return fmt::format(
        "{} touched nothing, and does not count: {} had the same events without it. {}",
        demand.subject, runs, demand.advice);
}

std::string lack_of_effect(const Demand& demand, const Tally& tally) {
    if (count_of_listed(demand.fault, tally).started > 0)
        return idle_text(demand, trial_of(demand.fault, tally).idle_runs, tally) +
               std::string(or_harmless);
    return fmt::format(
        "{} never fired in {}. Check its aim, its time and its `when`. An aim such as \"holder\" "
        "misses if nobody has that role during the fault{}",
        demand.subject, text::counted(tally.runs(), "run"), or_harmless);
}

std::string lack_of_successor(const Demand& demand, const Tally& tally) {
    if (count_of_listed(demand.fault, tally).started == 0)
        return fmt::format("{} crashed no leader, so no server took over", demand.subject);
    return fmt::format("{} crashed the leader, but no server took over, because {}", demand.subject,
                       demand.advice);
}

std::string lack_of_random_kind(const Demand& demand, const Tally& tally) {
    const std::string runs = text::counted(tally.runs(), "run");
    if (demand.subject.empty())
        return fmt::format("no random fault fired in {}. Raise run.faults_for, or remove [swarm]",
                           runs);
    return fmt::format("the random fault {} never fired in {}. {}, or take it out of swarm.kinds",
                       demand.subject, runs, demand.advice);
}

}  // namespace lockstep::harness
