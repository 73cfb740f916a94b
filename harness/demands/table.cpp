#include "harness/demands/table.hpp"

#include "core/base/format.hpp"
#include "harness/catalogue.hpp"
#include "harness/demands/faults.hpp"
#include "harness/demands/wording.hpp"
#include "harness/meters/marks.hpp"
#include "harness/missing_setting.hpp"
#include "harness/result/effects.hpp"
#include "harness/services.hpp"
#include "harness/services/built_in.hpp"
#include "harness/verdict/exercise.hpp"
#include "harness/verdict/promises.hpp"
#include "harness/workers/own_worker.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace lockstep::harness {
namespace {

using properties::PropertyId;
using scenario::Scenario;

struct DemandSource {
    const Scenario& scenario;
    const Demands& stated;
    Origin origin;

    bool requires_mark(Mark mark) const {
        return std::ranges::contains(stated.required_marks, to_string(mark));
    }
    bool has_own_goal() const {
        const scenario::Workload& work = scenario.workload;
        const OwnWorker* worker = own_worker(work.worker);
        return !stated.violated.empty() || !stated.held.empty() || !stated.required_marks.empty() ||
               work.protects_holders() || work.served_within || work.work_within ||
               (worker != nullptr && worker->has_matcher);
    }
};

/// The rows leave the kind of their demands open.
using Yield = std::vector<Demand>;

Yield one_if(bool is_demanded) {
    return Yield(is_demanded ? 1 : 0);
}

Yield one_for_each(const std::vector<PropertyId>& ids) {
    Yield all;
    for (const PropertyId id : ids) all.push_back({.subject = std::string(code_of(id))});
    return all;
}

Yield one_for_each_mark(const DemandSource& source) {
    Yield all;
    for (const std::string& name : source.stated.required_marks) {
        // A worker raises these demands itself, in better words.
        if (source.origin == Origin::User && is_worker_mark(source.scenario, name)) continue;
        const auto mark = source.origin == Origin::User ? mark_of(name) : std::nullopt;
        all.push_back({.subject = name,
                       .advice = std::string(mark ? missing_setting(*mark, source.scenario) : "")});
    }
    return all;
}

Yield one_for_each_share(const DemandSource& source) {
    Yield all;
    for (const auto& [id, share] : source.stated.minimum_share)
        if (share.value > 0)
            all.push_back({.subject = std::string(code_of(id)),
                           .share = share,
                           .is_verified = source.origin != Origin::User});
    return all;
}

PropertyId property_in(const Demand& demand) {
    const auto id = properties::property_of(demand.subject.substr(0, demand.subject.find(' ')));
    return id.value();  // NOLINT(bugprone-unchecked-optional-access): the table wrote this code
}

const PropertyTally& verdicts_for(const Demand& demand, const Tally& tally) {
    return tally.verdicts(property_in(demand));
}

std::uint64_t runs_that_exercise(const Demand& demand, const Tally& tally) {
    const auto runs_for = [&tally](PropertyId id) {
        // An adversary measures no risks. It counts a check only if that could have failed.
        const PropertyTally& verdicts = tally.verdicts(id);
        return verdicts.violated + (tally.has_adversary() ? verdicts.held : verdicts.shown);
    };
    const std::uint64_t runs = runs_for(property_in(demand));
    if (!demand.subject.ends_with(or_fencing)) return runs;
    // An adversary's runs have no store. There, rising tokens stand in for fencing.
    return std::max(runs, runs_for(tally.has_adversary() ? PropertyId::Lock2 : PropertyId::Fence1));
}

/// No run has two of these effects.
template <Effect... Obstacles>
std::uint64_t runs_without(const Demand& /*demand*/, const Tally& tally) {
    return (tally.effects()[Effect::Runs] - ... - tally.effects()[Obstacles]);
}

struct DemandRow {
    DemandKind kind;
    std::string_view name;
    Origin from;  ///< the first origin that has this demand
    Yield (*yield)(const DemandSource&);
    std::uint64_t (*runs)(const Demand&, const Tally&);  ///< that meet it
    std::string (*lack)(const Demand&, const Tally&);
    /// True if a run has done something that no other run can make up for.
    bool (*is_spoilt)(const Demand&, const Tally&) = nullptr;
};

using FromScenario = const DemandSource&;
using OfRuns = const Tally&;

constexpr std::array<DemandRow, demand_kinds> demand_rows{{
    {DemandKind::Grant, "grant", Origin::Swept,
     [](FromScenario s) {
         return expects_standstill(s.stated) ? Yield() : Yield{{.share = {(million / 2) + 1}}};
     },
     [](const Demand&, OfRuns t) { return t.runs() - t.exercise().no_grant; },
     [](const Demand&, OfRuns t) {
         return why_progress_is_inconclusive(t.exercise(), t.demands());
     }},
    {DemandKind::Work, "work", Origin::Lockstep,
     [](FromScenario s) {
         return one_if(!expects_standstill(s.stated) && !s.requires_mark(Mark::NoWorkDone));
     },
     [](const Demand&, OfRuns t) { return t.runs() - t.exercise().no_work; }, lack_of_work},
    {DemandKind::Rivals, "rivals", Origin::User,
     [](FromScenario s) {
         return one_if(!s.has_own_goal() && engine_of(s.scenario.service).has_workers);
     },
     runs_without<Effect::RunsWithoutRival>, lack_of_rivals},
    {DemandKind::FaultFires, "fault-fires", Origin::Borrowed,
     [](FromScenario s) {
         // Another service may lack what a built-in fault aims at.
         if (s.origin < Origin::Lockstep && !s.scenario.repro) return Yield();
         return faults_that_must_fire(s.scenario, s.origin == Origin::User);
     },
     [](const Demand& d, OfRuns t) { return count_of_listed(d.fault, t).started; }, lack_of_effect},
    {DemandKind::FaultEffect, "fault-effect", Origin::User,
     [](FromScenario s) { return faults_that_need_effect(s.scenario); },
     [](const Demand& d, OfRuns t) { return std::uint64_t{trial_of(d.fault, t).has_effect}; },
     lack_of_effect},
    {DemandKind::Successor, "successor", Origin::Lockstep,
     [](FromScenario s) { return faults_that_need_successor(s.scenario); },
     [](const Demand& d, OfRuns t) { return count_of_listed(d.fault, t).successors; },
     lack_of_successor},
    {DemandKind::RandomKind, "random-kind", Origin::Lockstep,
     [](FromScenario s) { return random_kinds_of(s.scenario); }, runs_with_random_kind,
     lack_of_random_kind},
    {DemandKind::Operations, "operations", Origin::Lockstep,
     [](FromScenario s) {
         const bool has_any = !s.scenario.operations.empty() ||
                              (s.scenario.swarm && s.scenario.swarm->operations > 0);
         return one_if(has_any && !s.requires_mark(Mark::OperationFailed));
     },
     [](const Demand&, OfRuns t) {
         return t.runs() - t.runs_with_mark(to_string(Mark::OperationFailed));
     },
     lack_of_operations},
    {DemandKind::Assumptions, "assumptions", Origin::Lockstep,
     [](FromScenario s) { return one_if(!s.scenario.faults.empty()); },
     [](const Demand& d, OfRuns t) { return lack_of_assumptions(d, t).empty() ? t.runs() : 0; },
     lack_of_assumptions, [](const Demand&, OfRuns t) { return has_excused_a_promise(t); }},
    {DemandKind::Mark, "mark", Origin::Borrowed, one_for_each_mark,
     [](const Demand& d, OfRuns t) { return t.runs_with_mark(d.subject); }, lack_of_mark},
    {DemandKind::Violation, "violation", Origin::Borrowed,
     [](FromScenario s) { return one_for_each(s.stated.violated); },
     [](const Demand& d, OfRuns t) { return verdicts_for(d, t).violated; }, lack_of_violation},
    {DemandKind::Held, "held", Origin::Borrowed,
     [](FromScenario s) { return one_for_each(s.stated.held); },
     [](const Demand& d, OfRuns t) {
         // An unexpected violation is a failure, and the best proof that the check could fail.
         const PropertyTally& verdicts = verdicts_for(d, t);
         if (verdicts.violated > 0 && !t.demands().expects(property_in(d)))
             return verdicts.violated;
         return runs_that_broke(t, property_in(d)) > 0 ? 0 : verdicts.shown;
     },
     [](const Demand& d, OfRuns t) {
         return fmt::format("{} is expected to hold, but {}. Change the faults, or its [[expect]]",
                            d.subject, why_not_held(t, property_in(d)));
     },
     [](const Demand& d, OfRuns t) { return runs_that_broke(t, property_in(d)) > 0; }},
    // Only a matcher makes this demand.
    {DemandKind::Exercised, "exercised", Origin::User, [](FromScenario) { return Yield(); },
     runs_that_exercise, lack_of_exercise},
    {DemandKind::Share, "share", Origin::Borrowed, one_for_each_share,
     [](const Demand& d, OfRuns t) { return verdicts_for(d, t).judged; },
     [](const Demand& d, OfRuns t) {
         return lack_of_share(d, verdicts_for(d, t).judged, t.runs());
     }},
    {DemandKind::Survival, "survival", Origin::Lockstep,
     [](FromScenario s) {
         if (s.scenario.workload.no_interruptions) return Yield{{.subject = "no_interruptions"}};
         return one_if(s.scenario.workload.must_survive);
     },
     runs_without<Effect::HoldsUnopposed, Effect::HoldsWithoutLock, Effect::HoldsCutShort>,
     lack_of_survival},
    {DemandKind::WaitLimit, "wait-limit", Origin::Lockstep,
     [](FromScenario s) { return one_if(s.scenario.workload.served_within.has_value()); },
     runs_without<Effect::WaitsCutShort, Effect::WaitsGivenUp>, lack_of_waits},
    {DemandKind::WorkLimit, "work-limit", Origin::Lockstep,
     [](FromScenario s) { return one_if(s.scenario.workload.work_within.has_value()); },
     runs_without<Effect::WorkCutShort>, lack_of_gaps},
    // Runs raise these two.
    {DemandKind::Evidence, "evidence", Origin::User, [](FromScenario) { return Yield(); },
     [](const Demand& d, OfRuns t) {
         return t.shown().contains(d.subject) ? t.shown().at(d.subject) : 0;
     },
     [](const Demand& d, OfRuns) { return d.advice; }},
    {DemandKind::Unchecked, "unjudged", Origin::User, [](FromScenario) { return Yield(); },
     [](const Demand&, OfRuns) { return std::uint64_t{0}; },
     [](const Demand& d, OfRuns) { return d.advice; }, [](const Demand&, OfRuns) { return true; }},
}};
static_assert(std::ranges::all_of(demand_rows, [](const DemandRow& row) {
    return &row == &demand_rows.at(static_cast<std::size_t>(row.kind));
}));

const DemandRow& row_for(DemandKind kind) {
    return demand_rows.at(static_cast<std::size_t>(kind));
}

bool reaches_share(std::uint64_t part, std::uint64_t all, Ppm share) {
    return part * million >= all * static_cast<std::uint64_t>(share.value);
}

}  // namespace

Origin origin_of(const Scenario& scenario, const Repeat& repeat, bool is_named) {
    if (scenario.repro) return Origin::Borrowed;
    if (is_scenario_path(repeat.scenario) || !scenario.workload.worker.empty()) return Origin::User;
    if (!repeat.sets.empty()) return is_named ? Origin::User : Origin::Swept;
    return default_service() == catalogue_service() ? Origin::Lockstep : Origin::Borrowed;
}

Demands demands_of(const Scenario& scenario, Origin origin) {
    return with_list(demands_of(scenario, 1).value(), scenario, origin);
}

Demands with_list(Demands stated, const Scenario& scenario, Origin origin) {
    for (const DemandRow& row : demand_rows) {
        if (row.from > std::max(origin, Origin::Borrowed)) continue;
        for (Demand& demand : row.yield({scenario, stated, origin})) {
            demand.kind = row.kind;
            if (origin >= row.from)
                stated.list.push_back(std::move(demand));
            else
                stated.not_checked.push_back(fmt::format(
                    "{} {} (one --set cannot suit all scenarios)", row.name, demand.subject));
        }
    }
    if (const OwnWorker* worker = own_worker(scenario.workload.worker);
        worker != nullptr && origin == Origin::User)
        stated.list.append_range(worker->demands);
    stated.compares_faults = origin == Origin::User;
    return stated;
}

std::vector<Demand> demands_on(const Tally& tally) {
    std::vector<Demand> all = tally.demands().list;
    for (const auto& [subject, demand] : tally.raised()) all.push_back(demand);
    return all;
}

std::string_view name_of(DemandKind kind) {
    return row_for(kind).name;
}

std::uint64_t runs_that_meet(const Demand& demand, const Tally& tally) {
    return row_for(demand.kind).runs(demand, tally);
}

bool is_met(const Demand& demand, const Tally& tally) {
    const std::uint64_t runs = runs_that_meet(demand, tally);
    if (runs == 0) return false;
    if (demand.kind == DemandKind::Share && demand.share.value > 0 &&
        tally.runs() < runs_for_a_share)
        return demand.is_verified;
    return reaches_share(runs, tally.runs(), demand.share);
}

bool is_lost(const Demand& demand, const Tally& tally, std::uint64_t further_runs) {
    const DemandRow& row = row_for(demand.kind);
    if (is_met(demand, tally)) return false;
    return (row.is_spoilt != nullptr && row.is_spoilt(demand, tally)) ||
           !reaches_share(row.runs(demand, tally) + further_runs, tally.runs() + further_runs,
                          demand.share);
}

std::string lack_text(const Demand& demand, const Tally& tally) {
    return row_for(demand.kind).lack(demand, tally);
}

}  // namespace lockstep::harness
