#include "tools/lease/month/fleet.hpp"

#include "core/base/format.hpp"
#include "harness/services.hpp"
#include "scenarios/format/frequency.hpp"
#include "scenarios/format/scenario_fields.hpp"
#include "scenarios/format/scenario_values.hpp"
#include "sim/fault_traits.hpp"
#include "tools/lease/settings/statistics.hpp"
#include "tools/lease/settings/targets.hpp"

#include <algorithm>
#include <array>

namespace lockstep::lease::month {
namespace {

using scenario::Scenario;
using scenario::WorkloadKind;

constexpr Duration one_hour = seconds(3'600);

std::int64_t holds_in_a_job(const scenario::Workload& workload) {
    return workload.kind == WorkloadKind::Append ? workload.writes : 1;
}

std::string refusal_of_workers(const Scenario& scenario) {
    using enum WorkloadKind;
    const scenario::Workload& workload = scenario.workload;
    if (!harness::is_own_service(scenario.service))
        return R"(it needs Lockstep's own service. Set service to "raft" or "lockstepd")";
    if (!workload.worker.empty())
        return "Lockstep does not know the jobs of your worker. Remove workload.worker, and "
               "describe them with workload.hold and workload.think";
    if (!std::ranges::contains(std::array{Counter, Append, Election, Payments}, workload.kind))
        return fmt::format(
            "the workload {} has ticks or nested locks. Set workload.kind to counter, append, "
            "election or payments",
            scenario::text_of(workload.kind));
    if (scenario.cluster.sessions > 1)
        return "workers of one process would share their incidents. Remove cluster.sessions, and "
               "raise cluster.clients";
    if (scenario.cluster.clients == 0 || scenario.cluster.rude_clients > 0)
        return "it needs workers, and no other clients. Set cluster.clients, and remove "
               "cluster.rude_clients";
    if (workload.wait_max.ns == 0)
        return "lost time counts only while a worker waits, and these never do. Remove "
               "workload.wait_max";
    if (workload.hold.max * holds_in_a_job(workload) >= one_hour || workload.think.max >= one_hour)
        return "with jobs or rests of an hour or more, the queues need days to reach their usual "
               "lengths. Shorten workload.hold and workload.think, or use `lockstep lease "
               "--pauses` for one holder";
    return "";
}

std::string refusal_of_fault(const sim::Fault& fault) {
    using enum sim::FaultKind;
    if (fault.frequency.empty())
        return R"(has no frequency, but others have. Add one, such as frequency = "1/month")";
    constexpr std::array kinds{Pause, CrashKill, CrashPower, RestartAll, ZoneLoss, Cut, BlackHole};
    if (!std::ranges::contains(kinds, fault.kind))
        return fmt::format("is a {}. Keep only pauses, crashes, failovers and partitions",
                           sim::to_string(fault.kind));
    for (const std::string& aim : scenario::split(fault.aim.name))
        if (aim == "holder" || aim == "next-waiter")
            return fmt::format(
                R"(is aimed at "{}", but real faults do not choose. Aim it at "each-client")", aim);
    return "";
}

Hazard hazard_of(const Scenario& scenario, std::size_t position) {
    const sim::Fault& fault = scenario.faults[position];
    const std::string& aim = fault.aim.name;
    const bool is_of_each = aim == scenario::each_client;
    // A leader that loses only some links may go on leading, and so block all clients. Such a
    // fault is therefore priced like one of the whole service.
    const bool is_whole =
        fault.direction == sim::Direction::Both &&
        (fault.peers.empty() || fault.peers == std::vector<std::string>{"others"});
    const bool is_server =
        is_whole && (aim == "leader" || aim == "follower" || aim == "any-server" ||
                     std::ranges::contains(scenario::server_names(scenario), aim));
    const scenario::Cluster& cluster = scenario.cluster;
    Hazard hazard{
        .position = position,
        .fault = fault,
        .length = {fault.duration, fault.duration},
        .hits_one_worker = is_of_each || aim == "any-client" || scenario::is_client(scenario, aim),
        .hits_one_server =
            is_server && (cluster.group_size > 0 ? cluster.group_size : cluster.servers) >= 3,
        .a_month = times_a_day(fault.frequency).value_or(0) * 30};
    if (hazard.hits_one_worker && !is_of_each) hazard.a_month /= cluster.clients;
    hazard.fault.frequency.clear();
    return hazard;
}

/// Returns why the scenario's [draw] cannot be priced, or "".
std::string take_lengths(const Scenario& scenario, std::vector<Hazard>& hazards) {
    for (const scenario::Choice& choice : scenario.draws) {
        const auto hazard = std::ranges::find(hazards, choice.key, [](const Hazard& one) {
            return fmt::format("fault[{}].for", one.position + 1);
        });
        if (choice.key == "lease.ttl") continue;
        if (hazard == hazards.end() || choice.values.size() != 1 ||
            !scenario::parse(choice.values.front(), hazard->length))
            return fmt::format(
                "each seed draws {}, but a fleet has one value. Set it, or compare values with "
                "--vary",
                choice.key);
    }
    return "";
}

Scenario without_faults(Scenario scenario) {
    scenario.faults.clear();
    scenario.draws.clear();
    scenario.required_marks.clear();
    scenario.minimum_share.clear();
    scenario.repro.reset();
    scenario.workload.must_survive = scenario.workload.no_interruptions = false;
    scenario.workload.served_within = scenario.workload.work_within = std::nullopt;
    scenario.run.quiet.reset();
    return scenario;
}

void measure_pace(Fleet& fleet) {
    const scenario::Workload& workload = fleet.fault_free.workload;
    const std::int64_t workers = fleet.fault_free.cluster.clients;
    const std::int64_t locks =
        workload.kind == WorkloadKind::Election ? 1 : fleet.fault_free.cluster.locks;
    const std::int64_t holds = holds_in_a_job(workload);
    fleet.locks = static_cast<std::size_t>(locks);
    fleet.job = std::max((workload.hold.min + workload.hold.max) * holds / 2, milliseconds(1));
    fleet.until_busy = fleet.fault_free.raft.election_max.max * 2 + workload.think.max;
    fleet.until_mixed = fleet.until_busy + workload.think.max + workload.hold.max * holds * 3 / 2;
    // Workers spread over the queues only as they finish jobs.
    const std::int64_t jobs = locks == 1 ? 1 : std::min<std::int64_t>(3 * workers / locks, 60);
    fleet.until_steady =
        std::max(fleet.until_mixed, fleet.until_busy + std::min(fleet.job * jobs, one_hour * 6));
}

}  // namespace

bool Hazard::is_crash() const {
    return sim::effect_of(fault.kind) == sim::FaultEffect::Crash;
}

Result<Fleet> fleet_of(const Scenario& scenario) {
    const auto refused = [](const std::string& why) {
        return Error{"a month cannot be priced: " + why, {}};
    };
    if (const std::string why = refusal_of_workers(scenario); !why.empty()) return refused(why);
    if (scenario.swarm || !scenario.operations.empty())
        return refused(
            "random faults and operations have no frequency. Remove [swarm] and [[operation]]");
    Fleet fleet;
    for (std::size_t i = 0; i < scenario.faults.size(); ++i) {
        if (const std::string why = refusal_of_fault(scenario.faults[i]); !why.empty())
            return refused(fmt::format("fault[{}] {}", i + 1, why));
        fleet.hazards.push_back(hazard_of(scenario, i));
    }
    if (const std::string why = take_lengths(scenario, fleet.hazards); !why.empty())
        return refused(why);
    double one_server_down = 0;
    for (const Hazard& hazard : fleet.hazards)
        (hazard.hits_one_server ? one_server_down : fleet.share_in_incidents) +=
            hazard.a_month * in_months(hazard.length.min + hazard.length.max) / 2;
    if (fleet.share_in_incidents > 0.01)
        return refused(
            fmt::format("a worker is in an incident {:.3g}% of the time. Above 1%, incidents "
                        "overlap, and their "
                        "costs do not add up. Leave out the shortest pauses, or lower a frequency",
                        std::min(fleet.share_in_incidents, 1.0) * 100));
    if (one_server_down > 0.01)
        return refused(fmt::format(
            "a server is out {:.3g}% of the time. Above 1%, incidents overlap, and the majority is "
            "lost. Shorten these faults, and add such outages as faults of all \"servers\"",
            std::min(one_server_down, 1.0) * 100));
    fleet.fault_free = without_faults(scenario);
    measure_pace(fleet);
    return fleet;
}

}  // namespace lockstep::lease::month
