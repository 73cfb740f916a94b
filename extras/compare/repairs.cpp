#include "extras/compare/repairs.hpp"

#include "harness/services.hpp"
#include "sim/fault_traits.hpp"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <string>
#include <utility>

namespace lockstep::compare {
namespace {

using sim::FaultKind;

struct Remedy {
    /// Any setting shifts the times of a run, and may hide a rare harm by chance. So a remedy is
    /// tried only if the scenario has one of these faults. Empty: always.
    std::vector<FaultKind> against;
    const char* advice;
    std::vector<std::string> changes;  ///< as in Row::changes
    bool for_stuck = false;
    std::optional<Strength> up_to = {};  ///< the largest rate error that it allows for
};

std::vector<FaultKind> kinds_with(std::initializer_list<sim::FaultEffect> effects) {
    std::vector<FaultKind> kinds;
    for (std::size_t i = 0; i < sim::fault_kinds; ++i) {
        const auto kind = static_cast<FaultKind>(i);
        if (std::ranges::contains(effects, sim::effect_of(kind))) kinds.push_back(kind);
    }
    return kinds;
}

std::vector<Remedy> client_remedies() {
    using enum sim::FaultEffect;
    std::vector<FaultKind> silence = kinds_with({Cut, Pause, Crash});
    std::erase(silence, FaultKind::StallFiber);  // the other strands still reach the servers
    const std::vector<FaultKind> drift{FaultKind::ClockDrift};
    const std::string bound = "lease.drift_bound=15%";
    constexpr Strength within_bound = 10'000;
    std::vector<Remedy> all{
        {{FaultKind::StallFiber}, "Let the client renew its lock.", {"renewal=compare"}},
        {drift, "Allow for such clocks: clients then stop earlier.", {bound}, false, within_bound},
        {kinds_with({Mishap}), "Let waiters ask again from time to time.", {"wake_up=poll"}, true}};
    for (const char* deadline : {"careful_client=true", "stops_by_clock=true", "stops_in_time=true",
                                 "session_monitor=true"}) {
        all.push_back(
            {silence, "Let the holder stop by its own clock, before its lease ends.", {deadline}});
        all.push_back({drift,
                       "Let the holder stop by its own clock, and allow for such clocks.",
                       {deadline, bound},
                       false,
                       within_bound});
    }
    return all;
}

std::vector<Remedy> all_remedies() {
    const std::vector<FaultKind> crashes = kinds_with({sim::FaultEffect::Crash});
    const std::vector<Remedy> of_servers{
        {crashes,
         "Keep servers silent after a restart until all old locks have expired.",
         {"delayed_restart=true"}},
        {crashes,
         "Keep servers silent after a restart until all old locks have expired, and let the holder "
         "stop by its own clock.",
         {"delayed_restart=true", "careful_client=true"}},
        {crashes,
         "Let servers write each change to the disk before they answer, and let the holder stop by "
         "its own clock.",
         {"appendonly=yes", "appendfsync=always", "careful_client=true"}},
        {crashes,
         "Rely on a lock only when the disks of the primary and of a replica have it, and let the "
         "holder stop by its own clock.",
         {"appendonly=yes", "appendfsync=always", "wait_for_replicas=1", "careful_client=true"}},
        {crashes,
         "Let leaders write the rest of each lease into the log.",
         {"lease.checkpoint_every=1s"},
         true},
        {crashes, "Replace a primary after a few seconds.", {"down_after=5s"}, true},
        {{}, "Take the lock inside a transaction.", {"lock=transaction"}},
        {{FaultKind::Cut, FaultKind::CrashPower},
         "Let the server probe idle connections, and let the holder stop when its own probes fail.",
         {"keepalive=10s", "network.connection_timeout=5s", "careful_client=true"},
         true}};
    std::vector<Remedy> all = client_remedies();
    all.append_range(of_servers);
    return all;
}

}  // namespace

std::vector<Repair> repairs_for(const Trial& trial) {
    const auto worst = trial.cell.worst();
    if (!worst || *worst == Harm::BrokenPromise) return {};
    const Experiment& experiment = trial.experiment;
    const scenario::Scenario scenario = experiment.at(experiment.strongest());
    std::vector<Repair> repairs;
    const auto add = [&](const Remedy& remedy, bool guards) {
        std::vector<std::string> sets = remedy.changes;
        std::ranges::transform(sets, sets.begin(), full_setting);
        if (auto changed = experiment.with(sets, remedy.up_to))
            repairs.push_back({remedy.advice, std::move(sets), *std::move(changed), guards});
    };
    for (const Remedy& remedy : all_remedies()) {
        const bool concerns = remedy.against.empty() ||
                              std::ranges::any_of(scenario.faults, [&](const sim::Fault& fault) {
                                  return std::ranges::contains(remedy.against, fault.kind);
                              });
        if (concerns && !trial.random_faults && remedy.for_stuck == (*worst == Harm::Stuck))
            add(remedy, false);
    }
    if (*worst != Harm::LostUpdate) return repairs;
    if (harness::find_service(scenario.service)->face.gives_tokens)
        add({{}, "Let the resource check fencing tokens.", {fencing_setting}}, true);
    add({{},
         "Let the resource refuse updates of a version that is no longer current.",
         {"resource.kind=row"}},
        true);
    return repairs;
}

bool cures(const Repair& repair, const Trial& trial, const Cell& cell) {
    const Harm mildest = repair.guards
                             ? Harm::LostUpdate
                             : std::max(Harm::TwoHolders, trial.cell.worst().value_or(Harm::Stuck));
    const auto worst = cell.worst();
    // A client that polls gets no notification that could be lost.
    if (mildest == Harm::Stuck && cell.runs() + cell.failed().runs == 0) return cell.missed() > 0;
    return cell.runs() > 0 && cell.failed().runs == 0 && cell.made_progress() &&
           (!worst || *worst > mildest);
}

bool is_promising(const Repair& repair, const Trial& trial) {
    constexpr std::size_t enough = 4;
    std::vector<Sample> samples;
    samples.reserve(enough);
    for (const auto& [harm, point] : trial.points) samples.push_back(point);
    const auto& harmful = trial.cell.harm(trial.cell.worst().value_or(Harm::Stuck)).samples;
    samples.append_range(harmful);
    std::erase_if(samples,
                  [&](const Sample& s) { return s.strength > repair.experiment.strongest(); });
    samples.resize(std::min(samples.size(), enough));
    Cell cell;
    for (const Sample& sample : samples) {
        cell.add(run_for_cell(repair.experiment.at(sample.strength), sample.seed), trial.normal,
                 trial.random_faults);
        if (cell.worst() && !cures(repair, trial, cell)) return false;
    }
    return !samples.empty();
}

}  // namespace lockstep::compare
