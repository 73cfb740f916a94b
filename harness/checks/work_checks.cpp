#include "harness/checks/work_checks.hpp"

#include "harness/checks/time_limits.hpp"
#include "harness/meters/marks.hpp"
#include "harness/result/effects.hpp"
#include "harness/services.hpp"
#include "harness/services/built_in.hpp"
#include "scenarios/format/call_times.hpp"
#include "scenarios/plan/run_length.hpp"
#include "scenarios/world/hindrances_of.hpp"
#include "scenarios/world/service_abilities.hpp"
#include "sim/fault_traits.hpp"

#include <algorithm>
#include <cstddef>
#include <functional>

namespace lockstep::harness {
namespace {

using scenario::WorkloadKind;

properties::Workers workers_of(const scenario::Resolved& settings) {
    return {settings.servers.size(), settings.clients, settings.locks, settings.resources.size()};
}

/// The time that delays and syncs allow for a few requests in a row.
Duration few_requests(const scenario::Resolved& settings) {
    return scenario::CallTimes(settings).loaded_call() * 3;
}

/// Models may stall by design, and so may workers that make a mistake or give up too soon.
bool promises_work(const scenario::Resolved& settings) {
    if (!rules_of(settings.service).traits.promises_progress) return false;
    const scenario::Workload& workload = settings.workload;
    if (!workload.worker.empty()) return false;
    const Duration requests = few_requests(settings);
    const bool ticks_too_often =
        workload.kind == scenario::WorkloadKind::Cron &&
        (workload.period < requests || settings.resource == scenario::ResourceKind::Mailer);
    return workload.mistake == scenario::Mistake::None && !gives_up_too_soon(settings) &&
           !ticks_too_often && settings.usable_ttl() >= settings.renew_every + requests &&
           (settings.hold_max.ns == 0 ||
            shrink(settings.hold_max, settings.drift_bound) - settings.margin >= requests);
}

/// The time that LIVE-2 gives a client to find the leader and to learn of its grant, and a turn.
Duration longest_gap(const scenario::Resolved& settings) {
    using enum scenario::WorkloadKind;
    const scenario::Workload& workload = settings.workload;
    const bool ticks = workload.kind == Election || workload.kind == Cron || workload.kind == Herd;
    return settings.live1_bound() + slack_of(settings) + settings.renew_every + settings.recovery +
           workload.think.max + (workload.kind == Election ? Duration() : workload.hold.max) +
           (ticks ? workload.period : Duration()) + workload.request_timeout.value_or(Duration());
}

/// Returns how long a healthy workload may leave its lock alone between two writes.
Duration own_rest(const scenario::Resolved& settings) {
    const scenario::Workload& workload = settings.workload;
    Duration rest = longest_rest(workload);
    if (settings.resource != scenario::ResourceKind::Mailer)
        rest += longest_delay_after_tick(workload);
    // These workers release the lock before they have finished.
    if (workload.kind == WorkloadKind::Drain) rest += workload.drain;
    if (workload.mistake == scenario::Mistake::ReleasesEarly) rest += longest_work(workload);
    return rest;
}

std::size_t locks_with_work(const scenario::Resolved& settings) {
    const scenario::Workload& workload = settings.workload;
    if (!workload.worker.empty() || settings.clients.empty()) return 0;
    const bool uses_one =
        workload.kind == WorkloadKind::Election || workload.kind == WorkloadKind::Herd;
    return uses_one ? 1 : settings.resources.size();
}

/// A crash costs a periodic job one tick, and any other fault the ticks during which it lasts.
/// Whoever draws random faults expects more.
bool has_skipped_ticks(const scenario::Resolved& settings, const Outcome& outcome,
                       Duration longest) {
    const Duration period = settings.workload.period;
    if (settings.workload.kind != WorkloadKind::Cron || settings.ttl <= period ||
        settings.plan.size() > settings.listed_positions.size())
        return false;
    Duration explained = period * 3 / 2;
    if (outcome.effects[Effect::HolderCrashes] == 0)
        for (const sim::Fault& fault : settings.plan)
            explained += fault.duration + settings.election_max * 2;
    return longest > explained + settings.election_max * 2;
}

properties::SurvivalCheck::Terms survival_terms(const scenario::Resolved& settings,
                                                const world::Service& service) {
    const scenario::Workload& workload = settings.workload;
    const auto with_request = [&](Duration work) {
        return stretch(work + workload.request_timeout.value_or(Duration{}), settings.drift_bound);
    };
    properties::SurvivalCheck::Terms terms{
        .must_survive = workload.protects_holders(),
        .includes_paused = workload.no_interruptions,
        .knows_work = workload.worker.empty(),
        .shares_turns = workload.kind == WorkloadKind::ManyLocks,
        .ttl = settings.ttl,
        .until_write = with_request(longest_work(workload)),
        .until_release = with_request(settings.longest_turn()),
        .idleness = stretch(settings.ttl, settings.drift_bound) + settings.slack,
        .election = settings.live1_bound(),
        .voters = settings.first_servers(),
        .stops_target = {},
        .has_dropped = nullptr};
    for (const sim::Fault& fault : settings.plan) {
        const sim::FaultEffect effect = sim::effect_of(fault.kind);
        terms.stops_target.push_back(effect == sim::FaultEffect::Pause ||
                                     effect == sim::FaultEffect::Crash);
    }
    if (const auto* records = dynamic_cast<const world::LockRecords*>(&service))
        terms.has_dropped = std::bind_front(&world::LockRecords::has_dropped, records);
    return terms;
}

}  // namespace

bool gives_up_too_soon(const scenario::Resolved& settings) {
    const Duration wait = settings.workload.wait_max;
    return wait.ns != 0 && wait < few_requests(settings);
}

properties::StallCheck make_stall_check(const scenario::Resolved& settings) {
    return {{.applies = promises_work(settings),
             .limit = longest_gap(settings),
             .dead_hold = stretch(settings.ttl, settings.drift_bound) + settings.lock_delay,
             .groups = settings.shards},
            workers_of(settings),
            world::hindrances_of(settings)};
}

properties::WorkGaps make_work_gaps(const scenario::Resolved& settings) {
    const scenario::Workload& workload = settings.workload;
    const std::size_t locks = locks_with_work(settings);
    const bool appends_unseen =
        workload.kind == WorkloadKind::Append && settings.locks.size() > locks;
    return {{.locks = locks,
             .limit = workload.work_within.value_or(Duration::max()),
             .hold = longest_work(workload),
             .rest = own_rest(settings),
             .unseen_turn = longest_work(workload) * (appends_unseen ? workload.writes : 1),
             .election = settings.election_max,
             .faults_for = settings.faults_for,
             .lease = settings.ttl},
            workers_of(settings)};
}

void check_work_gaps(const properties::WorkGaps& gaps, const scenario::Resolved& settings,
                     properties::Ledger& ledger, Outcome& outcome) {
    if (!gaps.applies()) return;
    Effects& effects = outcome.effects;
    const Duration longest = gaps.longest().length;
    const auto limit = settings.workload.work_within;
    if (!limit) {
        if (has_skipped_ticks(settings, outcome, longest))
            effects.add(Effect::RunsWithSkippedTicks);
        return;
    }
    properties::LedgerPage& page = ledger.open({.assumes_nothing = true});
    if (gaps.report_miss(page) || outcome.end != End::Finished) return;
    const bool waited_for_leader =
        effects[Effect::Failovers] > 0 && longest > settings.election_min / 2;
    const bool is_opposed = effects[Effect::HolderCrashes] + effects[Effect::LeasesLost] > 0 ||
                            waited_for_leader || longest > *limit / 2;
    if (gaps.is_cut_short())
        effects.add(Effect::WorkCutShort);
    else if (!is_opposed)
        effects.add(Effect::WorkUnopposed);
    else
        page.checked(properties::PropertyId::Live5);
}

SurvivalObserver::SurvivalObserver(const scenario::Resolved& settings,
                                   const world::Service& service, properties::Ledger& ledger)
    : settings_(settings),
      check_(survival_terms(settings, service), workers_of(settings),
             world::hindrances_of(settings), ledger) {}

void SurvivalObserver::report(const properties::Ledger& ledger, Outcome& outcome) const {
    // Both may have counted the same loss.
    std::uint64_t& counted =
        outcome.marks.at(static_cast<std::size_t>(Mark::HealthyHolderLost)).reached;
    counted = std::max(counted, check_.unreported_losses());
    if (!settings_.workload.protects_holders() || ledger.is_violated(properties::PropertyId::Live5))
        return;
    if (!find_service(settings_.service)->face.excludes)
        outcome.effects.add(Effect::HoldsWithoutLock);
    else if (!check_.was_opposed() && outcome.end == End::Finished)
        outcome.effects.add(Effect::HoldsUnopposed);
    else if (settings_.quiet < settings_.ttl + longest_work(settings_.workload))
        outcome.effects.add(Effect::HoldsCutShort);
}

}  // namespace lockstep::harness
