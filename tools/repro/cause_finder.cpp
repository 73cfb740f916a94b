#include "tools/repro/cause_finder.hpp"

#include "harness/services.hpp"
#include "harness/verdict/failure_kinds.hpp"
#include "scenarios/format/resolve.hpp"
#include "sim/fault_traits.hpp"
#include "tools/repro/as_kind.hpp"
#include "tools/repro/same_cause.hpp"

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <map>
#include <string>
#include <utility>
#include <variant>

namespace lockstep::repro {
namespace {

using scenario::Scenario;
using sim::FaultKind;
using Trouble = Cause::Trouble;

/// How much later a run with fewer faults may fail. A later failure may have another cause.
constexpr Duration patience = seconds(2);

Trouble trouble_of(const sim::Fault& fault) {
    using enum sim::FaultEffect;
    switch (sim::effect_of(fault.kind)) {
        case Pause:
            return fault.clock == sim::ClockMode::Frozen ? Trouble::Clock : Trouble::Delay;
        case Cut:
        case Loss:
        case Delay:
        case Disorder:
        case Mishap:
        case SlowDisk:
            return Trouble::Delay;
        case ClockRate:
        case WallClock:
            return Trouble::Clock;
        case Crash:
            return Trouble::Restart;
        case BadDisk:
            return Trouble::Disk;
    }
    return Trouble::None;
}

/// Returns a fault that only makes the process late for as long, or std::nullopt if there is none.
std::optional<sim::Fault> as_delay(const sim::Fault& fault) {
    if (fault.kind != FaultKind::Pause && trouble_of(fault) != Trouble::Restart)
        return std::nullopt;
    sim::Fault pause = as_kind(fault, FaultKind::Pause);
    pause.clock = sim::ClockMode::Runs;
    return pause;
}

/// True if the trouble may only have helped another one: somebody was away.
bool is_minor(const Cause& cause) {
    return cause.trouble == Trouble::Delay ||
           (cause.trouble == Trouble::Restart && cause.whose != sim::ProcessKind::Server);
}

/// True if the fault can make a correct client rely on a lock that it has lost. A smaller drift
/// only shifts the run's timing.
bool misleads_client(const Scenario& scenario, const sim::Fault& fault) {
    if (fault.kind == FaultKind::ClockDrift)
        return std::abs(fault.ppm) > scenario.lease.drift_bound.value;
    return trouble_of(fault) == Trouble::Clock &&
           sim::effect_of(fault.kind) != sim::FaultEffect::WallClock;
}

/// Returns the numbers from 0 to count - 1, without `except`.
std::vector<std::size_t> first(std::size_t count, std::size_t except = SIZE_MAX) {
    std::vector<std::size_t> all;
    for (std::size_t i = 0; i < count; ++i)
        if (i != except) all.push_back(i);
    return all;
}

}  // namespace

CauseFinder::CauseFinder(const Scenario& scenario, std::uint64_t seed, harness::RunOptions options)
    : scenario_(scenario::pinned(scenario, harness::resolve(scenario, seed))),
      seed_(seed),
      options_(std::move(options)) {
    options_.keep_log = true;
    options_.keep_messages = false;
    scenario_.expect.clear();  // its conditions may name faults
    Rerun whole = run_with_log(scenario_);
    strikes_ = whole.strikes;
    reruns_.emplace(strikes_.size(), std::move(whole));
}

CauseFinder::Rerun CauseFinder::run_with_log(const Scenario& scenario) {
    Rerun rerun{harness::run(scenario, seed_, options_), {}, {}};
    std::map<std::uint32_t, Term> newest;  // of each group
    for (const harness::LoggedEvent& logged : rerun.outcome.log) {
        const auto* reported = std::get_if<events::Event>(&logged.what);
        const auto* leads = std::get_if<events::BecameLeader>(reported);
        // A deposed leader that restarts may claim its old term. That is no failover.
        if (leads != nullptr && leads->term >= newest[logged.group]) {
            newest[logged.group] = leads->term;
            rerun.leads.push_back({logged.process, logged.at});
        }
        const auto* event = std::get_if<sim::WorldEvent>(&logged.what);
        if (event == nullptr) continue;
        if (const auto* started = std::get_if<sim::FaultStarted>(event))
            rerun.strikes.push_back({started->fault, logged.process, logged.at});
        if (const auto* ended = std::get_if<sim::FaultEnded>(event))
            for (Strike& strike : rerun.strikes)
                if (strike.fault == ended->fault) strike.until = logged.at;
    }
    stopped_ = stopped_ || rerun.outcome.end == harness::End::OutOfTime;
    return rerun;
}

void CauseFinder::Rerun::find_suspects(const Scenario& scenario) {
    for (const properties::Report& report : outcome.reports) {
        auto kinds = harness::failing_kinds(report);
        if (kinds.empty() && report.first) kinds = {&*report.first};
        for (const properties::Violation* one : kinds)
            suspects[{report.id, one->kind}] =
                suspect_in(scenario, outcome, fingerprint_of(outcome, *one));
    }
    outcome.log = {};
}

CauseFinder::Rerun CauseFinder::run(const Scenario& scenario) {
    Rerun rerun = run_with_log(scenario);
    rerun.find_suspects(scenario);
    return rerun;
}

const CauseFinder::Rerun& CauseFinder::rerun(std::size_t count) {
    const auto known = reruns_.find(count);
    if (known != reruns_.end()) return known->second;
    return reruns_.emplace(count, run(with(first(count)))).first->second;
}

Scenario CauseFinder::with(const std::vector<std::size_t>& strikes) const {
    std::vector<std::size_t> faults;
    for (const std::size_t strike : strikes) faults.push_back(strikes_[strike].fault);
    std::sort(faults.begin(), faults.end());
    Scenario fewer = scenario_;
    fewer.faults.clear();
    for (const std::size_t fault : faults) fewer.faults.push_back(scenario_.faults[fault]);
    return fewer;
}

bool CauseFinder::shows(const Rerun& rerun, const Wanted& wanted) {
    const auto at = failed_at(rerun.outcome, wanted.why, true);
    if (!at || *at > wanted.latest || !wanted.why.property) return false;
    // An explanation takes as long as a run, and most shrunk runs fail only with all their faults.
    Rerun& whole = reruns_.at(strikes_.size());
    if (whole.suspects.empty()) whole.find_suspects(scenario_);
    const std::string& suspect = whole.suspect(wanted.why);
    return suspect.empty() || rerun.suspect(wanted.why) == suspect;
}

std::size_t CauseFinder::fewest_faults(const Wanted& wanted, std::size_t enough) {
    std::size_t too_few = 0;
    // Most often, one of the last faults is the cause. So first go back from there in growing
    // steps.
    for (std::size_t step = 1; step < enough && too_few == 0; step *= 2)
        (shows(rerun(enough - step), wanted) ? enough : too_few) = enough - step;
    while (enough - too_few > 1) {
        const std::size_t middle = too_few + (enough - too_few) / 2;
        (shows(rerun(middle), wanted) ? enough : too_few) = middle;
    }
    return enough;
}

bool CauseFinder::leader_changed(const Rerun& rerun, const Wanted& wanted,
                                 const Strike& since) const {
    const sim::SimTime until = failed_at(rerun.outcome, wanted.why, true).value_or(wanted.latest);
    sim::ProcessId leader;
    for (const Lead& lead : rerun.leads) {
        if (lead.since > until) break;
        if (lead.since >= since.at && leader && leader != lead.server) return true;
        leader = lead.server;
    }
    return false;
}

sim::ProcessKind CauseFinder::victim_of(const Strike& strike) const {
    if (strike.process)
        return reruns_.begin()->second.outcome.process_kinds[strike.process.value - 1];
    const std::string& group = scenario_.faults[strike.fault].aim.name;
    return group == "clients"     ? sim::ProcessKind::Client
           : group == "resources" ? sim::ProcessKind::Resource
                                  : sim::ProcessKind::Server;
}

Cause CauseFinder::trouble_from(const Wanted& wanted, std::size_t count, std::size_t strike) {
    const sim::Fault& fault = scenario_.faults[strikes_[strike].fault];
    const Trouble trouble = trouble_of(fault);
    const sim::ProcessKind victim = victim_of(strikes_[strike]);
    const bool away = trouble == Trouble::Delay || trouble == Trouble::Restart;
    if (away && victim == sim::ProcessKind::Server &&
        leader_changed(rerun(count), wanted, strikes_[strike]))
        return {Trouble::Failover};
    if (!has_owner(trouble)) return {trouble};
    if (const auto delay = as_delay(fault)) {
        Scenario milder = with(first(count, strike));
        milder.faults.push_back(*delay);
        if (shows(run(milder), wanted)) return {Trouble::Delay};
    }
    return {trouble, victim};
}

Cause CauseFinder::worst_trouble(const Wanted& wanted, std::size_t count) {
    Cause cause = trouble_from(wanted, count, count - 1);
    // A client relies on a renewal for one lease at most. So faults that ended earlier did not let
    // it rely on a lock that it had lost.
    const Duration lease = scenario_.lease.ttl.max;
    for (std::size_t i = count - 1; i-- > 0 && is_minor(cause);) {
        const bool is_suspect = victim_of(strikes_[i]) == sim::ProcessKind::Server ||
                                misleads_client(scenario_, scenario_.faults[strikes_[i].fault]);
        if (!is_suspect || wanted.at - strikes_[i].until > lease) continue;
        const Cause earlier = trouble_from(wanted, count, i);
        if (!is_minor(earlier) && !shows(run(with(first(count, i))), wanted)) cause = earlier;
    }
    return cause;
}

std::optional<Cause> CauseFinder::cause_of(const Fingerprint& why) {
    const auto at = failed_at(rerun(strikes_.size()).outcome, why, true);
    if (!why.property || !at || !harness::engine_of(scenario_.service).has_fault_plan)
        return std::nullopt;
    // Later faults did not matter.
    const auto before =
        std::ranges::count_if(strikes_, [&](const Strike& strike) { return strike.at <= *at; });
    Cause cause;
    if (before > 0 && !shows(rerun(0), {why, *at, sim::SimTime::never()})) {
        const Wanted wanted{why, *at, *at + patience};
        cause = worst_trouble(wanted, fewest_faults(wanted, static_cast<std::size_t>(before)));
    }
    return stopped_ ? std::nullopt : std::optional(cause);
}

std::string CauseFinder::suspect(const Fingerprint& why) const {
    const Rerun& whole = reruns_.at(strikes_.size());
    if (whole.suspects.empty()) return suspect_in(scenario_, whole.outcome, why);
    return violation_of(whole.outcome, why) != nullptr ? whole.suspect(why) : "";
}

void add_causes(std::vector<Fingerprint>& found, const Scenario& scenario, std::uint64_t seed,
                const harness::RunOptions& options) {
    if (std::ranges::none_of(found, [](const auto& why) { return why.property.has_value(); }))
        return;
    CauseFinder finder(scenario, seed, options);
    for (Fingerprint& why : found) why.cause = finder.cause_of(why);
}

}  // namespace lockstep::repro
