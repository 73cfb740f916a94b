#include "harness/report/review.hpp"

#include "core/base/format.hpp"
#include "harness/catalogue.hpp"
#include "harness/control_run.hpp"
#include "harness/effects.hpp"
#include "harness/explore/idle_faults.hpp"
#include "harness/explore/isolated.hpp"
#include "harness/explore/stop_signals.hpp"
#include "harness/meters/marks.hpp"
#include "harness/own_worker.hpp"
#include "harness/report/tested_nothing.hpp"
#include "harness/report/unfired_faults.hpp"
#include "harness/services.hpp"
#include "harness/unused_settings.hpp"
#include "scenarios/format/fault_aliases.hpp"
#include "scenarios/format/operations.hpp"
#include "scenarios/format/run_length.hpp"
#include "scenarios/format/scenario_toml.hpp"
#include "scenarios/format/scenario_values.hpp"
#include "sim/fault_traits.hpp"

#include <algorithm>
#include <string_view>

namespace lockstep::harness {
namespace {

bool names_worker(const scenario::Scenario& scenario, const std::string& name) {
    return name == "holder" || name == "next-waiter" || name == "any-client" || name == "clients" ||
           std::ranges::count(scenario::client_names(scenario), name) > 0;
}

bool any_is_worker(const scenario::Scenario& scenario, const std::vector<std::string>& names) {
    return std::ranges::any_of(names,
                               [&](const auto& name) { return names_worker(scenario, name); });
}

/// Returns the likely reason why the fault had no effect, with advice on how to fix the scenario.
std::string_view why_idle(const scenario::Scenario& scenario, const IdleFault& idle) {
    using enum sim::FaultEffect;
    const sim::FaultEffect effect = sim::effect_of(idle.kind);
    const auto any_links_are = [&](scenario::LinkChoice mode) {
        return scenario.network.client_links == mode || scenario.network.server_links == mode;
    };
    if (effect == SlowDisk || effect == BadDisk) {
        if (idle.listed &&
            any_is_worker(scenario, scenario::split(scenario.faults[*idle.listed].aim.name)))
            return "Simulated workers use no disk. For a worker that hangs in a write, use kind = "
                   "\"stall-fiber\"";
        if (sim::traits_of(idle.kind).hinders == sim::Hinders::ForGood)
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
    if (effect == Mishap && !sim::fields_of(idle.kind).message &&
        any_links_are(scenario::LinkChoice::Datagram))
        return "Datagram links have no connections. Set network.client_links and "
               "network.server_links to \"ordered\"";
    if (sim::fields_of(idle.kind).peers)
        return "It hit no message that mattered. Check its aim, peers, direction and time, or make "
               "it stronger";
    return "Nobody needed its target meanwhile. Aim at a role such as \"holder\", or let the fault "
           "last longer";
}

constexpr std::string_view or_declare =
    ". If that is intended, give the fault may_be_harmless = true";

std::string idle_text(const scenario::Scenario& scenario, const Tally& tally,
                      const IdleFault& idle) {
    return fmt::format(
        "{} ({}) touched nothing, and does not count: {} the same events without it. {}",
        idle.listed ? fmt::format("fault[{}]", *idle.listed + 1) : "swarm.kinds",
        sim::to_string(idle.kind),
        idle.compared_runs > 1 ? grouped(idle.compared_runs) + " runs had"
        : tally.runs() == 1    ? "the run had"
                               : "one run had",
        why_idle(scenario, idle));
}

/// Returns the further seeds that must count as runs.
std::vector<std::uint64_t> add_idle_faults(const scenario::Scenario& scenario, const Tally& tally,
                                           bool judges, const OutOfTime& out_of_time,
                                           Review& review) {
    const auto found =
        idle_faults(scenario, tally, judges, [&] { return out_of_time && out_of_time(); });
    if (!found) {
        const std::string text =
            out_of_time && out_of_time()
                ? "no time was left to check that each fault had an effect; increase --budget"
                : "a run that checks whether each fault had an effect did not finish; try more "
                  "seeds, which may show why";
        if (judges && !std::ranges::all_of(scenario.faults, &sim::Fault::may_be_harmless))
            review.verdict.add(Status::Undecided, text);
        else if (!StopSignals::caught())
            review.warnings.push_back(text);
        return {};
    }
    for (const IdleFault& idle : found->faults) {
        const std::string kind(sim::to_string(idle.kind));
        if (const auto all = tally.faults().find(kind); all != tally.faults().end()) {
            std::uint64_t& count = review.without_effect[kind];
            count = std::min(count + idle.fired, all->second.started);
        }
        if (idle.is_demanded)
            review.verdict.add(
                Status::Inconclusive,
                (idle.listed && idle.compared_runs == 0
                     ? unfired_text(*idle.listed, kind, tally.runs() + found->further_seeds)
                     : idle_text(scenario, tally, idle)) +
                    std::string(or_declare));
        else if (!idle.listed || !scenario.faults[*idle.listed].may_be_harmless)
            review.warnings.push_back(idle_text(scenario, tally, idle));
    }
    return found->telling_seeds;
}

/// Explains why no new leader can be elected while the old one is down. Returns "" if one can.
std::string why_no_successor(const scenario::Scenario& scenario) {
    const bool has_groups = scenario.cluster.group_size > 0;
    const std::uint32_t voters =
        has_groups ? scenario.cluster.group_size : scenario.cluster.servers;
    const bool votes = uses_key(find_service(scenario.service)->face, "raft.election_timeout_min");
    if (voters > (votes ? 2U : 1U) || scenario::spares_of(scenario) > 0 ||
        std::ranges::count(scenario.draws, "cluster.servers", &scenario::Choice::key) > 0)
        return "";
    return fmt::format("{}. Set cluster.{} to at least 3",
                       voters == 1 ? "there is only one" : "one of two is no majority",
                       has_groups ? "group_size" : "servers");
}

/// Returns a warning if a `[[fault]]` of the scenario crashed the leader, but no other server ever
/// took over. Returns "" otherwise.
std::string missing_failover(const scenario::Scenario& scenario, const Tally& tally) {
    const auto elected = tally.marks().find(std::string(to_string(Mark::LeaderElected)));
    if (elected == tally.marks().end() || elected->second.runs == 0) return "";
    std::string why = why_no_successor(scenario);
    if (why.empty() && tally.effects()[Effect::Failovers] > 0) return "";
    for (std::size_t i = 0; i < tally.written_faults().size(); ++i) {
        const sim::Fault& fault = scenario.faults.at(i);
        if (tally.written_faults()[i].started == 0 || fault.aim.name != "leader" ||
            sim::effect_of(fault.kind) != sim::FaultEffect::Crash)
            continue;
        if (why.empty())
            why = fmt::format(
                "the old leader was back before another was elected. Raise fault[{}].{}, and keep "
                "the other servers running",
                i + 1, sim::fields_of(fault.kind).period ? "down" : "for");
        return fmt::format("fault[{}] crashed the leader, but no server took over, because {}",
                           i + 1, why);
    }
    return "";
}

/// True if the user wrote `kind = "failover"` for this fault. Has to read the scenario file again,
/// because loading replaces the alias "failover" with "crash-kill".
bool is_written_as_failover(const Repeat& repeat, std::size_t position) {
    const std::string key = fmt::format("fault[{}].kind", position + 1);
    const std::string name(scenario::failover.name);
    if (std::ranges::count(repeat.sets, key + "=" + name) > 0) return true;
    const auto keys = scenario::load_settings(repeat.scenario);
    return keys && std::ranges::any_of(keys.value(), [&](const scenario::Setting& one) {
               return one.field.key == key && one.field.value == name;
           });
}

/// Returns a warning if the user probably wrote `aim = "leader"` by mistake, and "" otherwise. That
/// aim hits the leading lock server. In an `election` workload, the user may have meant the elected
/// worker, which is `aim = "holder"`.
std::string mistaken_leader(const scenario::Scenario& scenario, const Repeat& repeat,
                            const Tally& tally) {
    const scenario::Workload& workload = scenario.workload;
    if (workload.kind != scenario::WorkloadKind::Election || !workload.worker.empty() ||
        workload.must_survive || workload.served_within || workload.work_within ||
        !scenario.expect.empty() || !scenario.required_marks.empty() || scenario.swarm ||
        tally.failed() > 0 || tally.effects()[Effect::LeasesLost] > 0)
        return "";
    std::size_t mistaken = 0;
    for (std::size_t i = scenario.faults.size(); i-- > 0;) {
        const sim::Fault& fault = scenario.faults[i];
        if (any_is_worker(scenario, scenario::split(fault.aim.name)) ||
            any_is_worker(scenario, fault.peers) || fault.aim.by == sim::Aim::By::Trigger)
            return "";
        if (fault.aim.name == "leader" && !is_written_as_failover(repeat, i)) mistaken = i + 1;
    }
    if (mistaken == 0) return "";
    return fmt::format(
        "no fault hit a worker: in fault[{}], \"leader\" is the leading lock server. The elected "
        "worker is aim = \"holder\". To test that it outlasts a fault of the server, set "
        "workload.must_survive = true",
        mistaken);
}

/// True if the user chose the faults, in a scenario file or with --set.
bool has_users_faults(const Repeat& repeat) {
    return is_scenario_path(repeat.scenario) ||
           std::ranges::any_of(repeat.sets, [](const std::string& set) {
               return set.starts_with("fault[") || set.starts_with("swarm.kinds=");
           });
}

/// Returns the review, and the further seeds that must count as runs.
std::pair<Review, std::vector<std::uint64_t>> review_of(const scenario::Scenario& scenario,
                                                        const Repeat& repeat, const Tally& tally,
                                                        bool judges, const OutOfTime& out_of_time) {
    Review review;
    std::vector<std::uint64_t> seeds;
    if (scenario.repro || tally.effects()[Effect::Runs] == 0 ||
        !(judges || is_users_scenario(repeat)))
        return {};
    if (is_users_scenario(repeat) && tally.failed() == 0 && tally.intended_runs() == 0)
        review.warnings.push_back(scenario::short_run_warning(scenario));
    if (judges || has_users_faults(repeat))
        seeds = add_idle_faults(scenario, tally, judges, out_of_time, review);
    if (has_users_faults(repeat)) {
        review.warnings.push_back(missing_failover(scenario, tally));
        review.warnings.push_back(mistaken_leader(scenario, repeat, tally));
    }
    for (const sim::Fault& fault : scenario.faults)
        if (judges &&
            (!scenario.swarm || std::ranges::count(scenario.swarm->kinds, fault.kind) == 0))
            review.judged_kinds.emplace(sim::to_string(fault.kind));
    std::erase(review.warnings, "");
    return {review, seeds};
}

/// True for a file, and for a built-in scenario that the user has changed.
bool is_changed(const Repeat& repeat) {
    return is_users_scenario(repeat) || !repeat.sets.empty();
}

/// Without runs, it only shows that a fault never fired.
Review review_stored(const scenario::Scenario& scenario, const Tally& tally) {
    Review review;
    for (std::size_t i = 0; i < std::min(scenario.faults.size(), tally.written_faults().size());
         ++i) {
        const FaultCount& count = tally.written_faults()[i];
        review.judged_kinds.insert(count.kind);
        if (count.started == 0 && !scenario.faults[i].may_be_harmless)
            review.verdict.add(Status::Inconclusive,
                               unfired_text(i, count.kind, tally.runs()) + std::string(or_declare));
    }
    if (!scenario.faults.empty())
        review.warnings.emplace_back(
            "another program made these runs, so only it can check that each fault had an effect");
    return review;
}

/// Returns false if a signal came.
bool add_run(const scenario::Scenario& scenario, std::uint64_t seed,
             const std::function<void(const Outcome&)>& add) {
    Outcome outcome = IsolatedJobs([&](std::size_t) {
                          return judged_run(scenario, seed);
                      }).run(0, StopSignals::caught);
    outcome.seed = seed;
    if (outcome.end != End::OutOfTime) add(outcome);
    return outcome.end != End::OutOfTime;
}

Review judging_review(const scenario::Scenario& scenario, const Repeat& repeat, const Tally& tally,
                      Reviewing how, const OutOfTime& out_of_time,
                      const std::function<void(const Outcome&)>& add) {
    const bool repeats_runs = how != Reviewing::JudgesStored;
    const bool demands_effects = how != Reviewing::JudgesCatalogue && is_changed(repeat);
    auto [review, seeds] =
        repeats_runs ? review_of(scenario, repeat, tally, demands_effects, out_of_time)
                     : std::pair(demands_effects ? review_stored(scenario, tally) : Review(),
                                 std::vector<std::uint64_t>());
    bool is_whole = true;
    for (const std::uint64_t seed : seeds) is_whole = is_whole && add_run(scenario, seed, add);
    // In another program, a built-in scenario runs on a service for which it declares nothing.
    if (demands_effects || (tests_only_lockstep() && repeat.sets.empty())) {
        // A few runs may all have no work by chance.
        constexpr std::uint64_t first_seed_for_work = 2'000'001;
        while (is_whole && repeats_runs && tally.runs() < enough_to_see &&
               !doubts_of_work(tally).has_passed())
            is_whole = add_run(scenario, first_seed_for_work + tally.runs(), add);
        review.verdict.merge(doubts_of_assumptions(tally));
        review.verdict.merge(doubts_of_work(tally));
    }
    if (!is_whole) review.verdict.add(Status::Undecided, "interrupted");
    return review;
}

}  // namespace

bool review_takes_time(const scenario::Scenario& scenario, const Repeat& repeat) {
    return !scenario.repro && is_changed(repeat) && (scenario.swarm || !scenario.faults.empty());
}

Review review_runs(const scenario::Scenario& scenario, const Repeat& repeat, const Tally& tally,
                   const OutOfTime& out_of_time) {
    return review_of(scenario, repeat, tally, false, out_of_time).first;
}

void review_runs(std::span<const scenario::Scenario> scenarios, Batch& batch, Reviewing how,
                 const OutOfTime& out_of_time, const OnFurtherRun& on_run) {
    const std::size_t count =
        std::min({scenarios.size(), batch.repeats.size(), batch.tallies.size()});
    for (std::size_t i = 0; i < count; ++i) {
        Tally& tally = batch.tallies[i];
        const auto add = [&](const Outcome& outcome) {
            tally.add(outcome);
            if (on_run) on_run(i, outcome);
        };
        tally.set_review(
            how == Reviewing::Warns || scenarios[i].repro
                ? review_runs(scenarios[i], batch.repeats[i], tally, out_of_time)
                : judging_review(scenarios[i], batch.repeats[i], tally, how, out_of_time, add));
    }
}

std::vector<std::string> review_warnings(const Batch& batch) {
    std::vector<std::string> all;
    for (const Tally& tally : batch.tallies)
        for (const std::string& warning : tally.review().warnings)
            all.push_back(tally.scenario() + ": " + warning);
    return all;
}

}  // namespace lockstep::harness
