#include "harness/checks/work_gaps.hpp"

#include "core/base/format.hpp"
#include "harness/effects.hpp"
#include "properties/facts/context.hpp"
#include "properties/facts/excuses.hpp"
#include "scenarios/format/run_length.hpp"

#include <algorithm>
#include <cstddef>
#include <utility>

namespace lockstep::harness {
namespace {

using scenario::WorkloadKind;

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

}  // namespace

WorkGaps::WorkGaps(const scenario::Resolved& settings)
    : settings_(settings),
      limit_(settings.workload.work_within.value_or(Duration::max())),
      hold_(longest_work(settings.workload)),
      rest_(own_rest(settings)) {
    if (const std::size_t locks = locks_with_work(settings); locks > 0) gaps_.resize(locks + 1);
    longest_.seed = settings.seed;
}

void WorkGaps::count(const world::Stamp& now, LockId lock) {
    Gap& gap = gaps_[lock.value];
    if (!gap.is_open()) return;
    Duration passed = now.at - std::exchange(gap.counted_to, now.at);
    if (gap.use != Use::Asked) {
        Duration& left = gap.use == Use::Held ? gap.hold_left : gap.rest_left;
        const Duration own = std::min(passed, left);
        left = left - own;
        passed = passed - own;
    }
    // A request that waits longer than an election shows that the lock was blocked all along.
    if (gap.use == Use::Asked && now.at - gap.asked_at > settings_.election_max)
        passed += std::exchange(gap.left_alone, {});
    if (lock && has_choice() && gap.use == Use::None && gap.was_refused)
        gap.left_alone += passed;
    else
        lengthen(now, lock, passed);
}

void WorkGaps::lengthen(const world::Stamp& now, LockId lock, Duration by) {
    Gap& gap = gaps_[lock.value];
    const bool was_in_time = gap.length <= limit_;
    gap.length += by;
    if (gap.length > longest_.length) longest_ = {gap.length, Duration{gap.from.ns}, longest_.seed};
    if (!was_in_time || gap.length <= limit_) return;
    const sim::SimTime due{now.at.ns - (gap.length - limit_).ns};
    if (!miss_ || due < miss_->at) miss_ = {due, now.ordinal, gap.from, lock};
}

void WorkGaps::restart(const world::Stamp& now, LockId lock) {
    count(now, lock);
    Gap& gap = gaps_[lock.value];
    gap.from = gap.counted_to = now.at;
    gap.length = gap.left_alone = {};
    gap.hold_left = hold_;
    gap.rest_left = rest_;
    if (lock) return;
    // The gap of all locks is never `Held`. It may contain a whole turn with a lock that guards
    // nothing.
    const scenario::Workload& workload = settings_.workload;
    const bool appends_unseen =
        workload.kind == WorkloadKind::Append && settings_.locks.size() >= gaps_.size();
    gap.rest_left += hold_ * (appends_unseen ? workload.writes : 1);
}

void WorkGaps::begin(const world::Stamp& now) {
    if (gaps_.empty() || began_ != sim::SimTime::never()) return;
    began_ = now.at;
    restart(now, LockId(has_choice() ? 0 : 1));
}

void WorkGaps::on_request(const world::Stamp& now, LockId lock) {
    begin(now);
    if (!has_choice()) return;
    restart(now, LockId());
    if (!has_gap(lock)) return;
    gaps_[lock.value].is_wanted = true;
    if (!gaps_[lock.value].is_open()) restart(now, lock);
}

void WorkGaps::on_use(const world::Stamp& now, LockId lock, Use use) {
    if (!has_gap(lock)) return;
    count(now, lock);
    Gap& gap = gaps_[lock.value];
    if (gap.is_open() && gap.use != Use::None && use == Use::None)
        lengthen(now, lock, std::exchange(gap.left_alone, {}));
    if (gap.use != Use::None) gap.was_refused = gap.use == Use::Asked;
    if (gap.use != Use::Asked) gap.asked_at = now.at;
    gap.use = use;
    if (has_choice() && use == Use::None && !gap.is_wanted) gap.from = sim::SimTime::never();
}

void WorkGaps::on_work(const world::Stamp& now, LockId lock, bool has_waiters) {
    if (!has_gap(lock)) return;
    restart(now, lock);
    if (!has_choice()) return;
    restart(now, LockId());
    gaps_[lock.value].is_wanted = has_waiters;
    on_use(now, lock, gaps_[lock.value].use);
}

std::optional<TimeWithoutService> WorkGaps::finish(const world::Stamp& now) {
    if (gaps_.empty()) return std::nullopt;
    begin({});  // some clients report no request until they have a session
    is_cut_short_ = now.at - began_ - hold_ <= limit_;
    for (std::uint32_t lock = 0; lock < gaps_.size(); ++lock) {
        count(now, LockId(lock));
        // No work has followed the faults, so the gap might have gone on for any time.
        if (gaps_[lock].is_open() && gaps_[lock].from.ns <= settings_.faults_for.ns)
            is_cut_short_ = true;
    }
    return longest_;
}

std::string WorkGaps::evidence_of(const Miss& miss) const {
    using properties::say;
    if (miss.lock) properties::cite(miss.lock);
    return fmt::format(
        "no work was done under {} from {} to {}; the scenario allows {} without work, "
        "besides the workload's own times",
        miss.lock ? "lock " + settings_.locks.at(miss.lock.value - 1) : "any lock",
        say(miss.from - sim::SimTime()), say(miss.at - sim::SimTime()), say(limit_));
}

/// A crash costs a periodic job one tick, and any other fault the ticks during which it lasts.
/// Whoever draws random faults expects more.
bool WorkGaps::has_skipped_ticks(const Outcome& outcome) const {
    const Duration period = settings_.workload.period;
    if (settings_.workload.kind != WorkloadKind::Cron || settings_.ttl <= period ||
        settings_.plan.size() > settings_.listed_positions.size())
        return false;
    Duration explained = period * 3 / 2;
    if (outcome.effects[Effect::HolderCrashes] == 0)
        for (const sim::Fault& fault : settings_.plan)
            explained += fault.duration + settings_.election_max * 2;
    return longest_.length > explained + settings_.election_max * 2;
}

void WorkGaps::judge(properties::Ledger& ledger, Outcome& outcome) const {
    if (gaps_.empty()) return;
    Effects& effects = outcome.effects;
    if (!settings_.workload.work_within) {
        if (has_skipped_ticks(outcome)) effects.add(Effect::RunsWithSkippedTicks);
        return;
    }
    properties::LedgerPage& page = ledger.open({.assumes_nothing = true});
    if (miss_) {
        page.checked(properties::PropertyId::Live5);
        return page.violated(kinds::too_long_without_work, {miss_->at, {}, miss_->ordinal},
                             [&] { return evidence_of(*miss_); });
    }
    if (outcome.end != End::Finished) return;
    const bool waited_for_leader =
        effects[Effect::Failovers] > 0 && longest_.length > settings_.election_min / 2;
    const bool is_opposed = effects[Effect::HolderCrashes] + effects[Effect::LeasesLost] > 0 ||
                            waited_for_leader || longest_.length > limit_ / 2;
    if (is_cut_short_)
        effects.add(Effect::WorkCutShort);
    else if (!is_opposed)
        effects.add(Effect::WorkUnopposed);
    else
        page.checked(properties::PropertyId::Live5);
}

}  // namespace lockstep::harness
