#include "properties/progress/work_gaps.hpp"

#include "core/base/format.hpp"
#include "properties/facts/context.hpp"
#include "properties/facts/excuses.hpp"

#include <algorithm>
#include <cstddef>
#include <utility>

namespace lockstep::properties {

WorkGaps::WorkGaps(Terms terms, Workers workers)
    : terms_(terms), workers_(workers), gaps_(terms.locks > 0 ? terms.locks + 1 : 0) {}

void WorkGaps::count(const Stamp& now, LockId lock) {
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
    if (gap.use == Use::Asked && now.at - gap.asked_at > terms_.election)
        passed += std::exchange(gap.left_alone, {});
    if (!lock || !has_choice() || !gap.is_left_alone())
        lengthen(now, lock, passed);
    else if (gap.was_refused)
        gap.left_alone = std::min(gap.left_alone + passed, terms_.lease);
}

void WorkGaps::lengthen(const Stamp& now, LockId lock, Duration by) {
    Gap& gap = gaps_[lock.value];
    const bool was_in_time = gap.length <= terms_.limit;
    gap.length += by;
    if (gap.length > longest_.length) longest_ = {gap.length, gap.from};
    if (!was_in_time || gap.length <= terms_.limit) return;
    const sim::SimTime due{now.at.ns - (gap.length - terms_.limit).ns};
    if (!miss_ || due < miss_->at) miss_ = {due, now.ordinal, gap.from, lock};
}

void WorkGaps::restart(const Stamp& now, LockId lock) {
    count(now, lock);
    Gap& gap = gaps_[lock.value];
    gap.from = gap.counted_to = now.at;
    gap.length = gap.left_alone = {};
    gap.hold_left = terms_.hold;
    gap.rest_left = terms_.rest;
    // The gap of all locks is never `Held`, so a whole turn may look like a rest.
    if (!lock) gap.rest_left += terms_.unseen_turn;
}

void WorkGaps::begin(const Stamp& now) {
    if (gaps_.empty() || began_ != sim::SimTime::never()) return;
    began_ = now.at;
    restart(now, LockId(has_choice() ? 0 : 1));
}

void WorkGaps::on_request(const Stamp& now, LockId lock) {
    begin(now);
    if (!has_choice()) return;
    restart(now, LockId());
    if (!has_gap(lock)) return;
    gaps_[lock.value].is_wanted = true;
    if (!gaps_[lock.value].is_open()) restart(now, lock);
}

void WorkGaps::on_use(const Stamp& now, LockId lock, Use use, bool is_overdue) {
    if (!has_gap(lock)) return;
    count(now, lock);
    Gap& gap = gaps_[lock.value];
    if (gap.is_open() && gap.use != Use::None && use == Use::None)
        lengthen(now, lock, std::exchange(gap.left_alone, {}));
    if (gap.use != Use::None) gap.was_refused = gap.use == Use::Asked;
    if (gap.use != Use::Asked) gap.asked_at = now.at;
    gap.use = use;
    gap.is_overdue = is_overdue;
    if (has_choice() && use == Use::None && !gap.is_wanted) gap.from = sim::SimTime::never();
}

void WorkGaps::on_work(const Stamp& now, LockId lock, bool has_waiters) {
    if (!has_gap(lock)) return;
    restart(now, lock);
    if (!has_choice()) return;
    restart(now, LockId());
    gaps_[lock.value].is_wanted = has_waiters;
    on_use(now, lock, gaps_[lock.value].use, gaps_[lock.value].is_overdue);
}

void WorkGaps::finish(const Stamp& now) {
    if (gaps_.empty()) return;
    begin({});  // some clients report no request until they have a session
    is_cut_short_ = now.at - began_ - terms_.hold <= terms_.limit;
    for (std::uint32_t lock = 0; lock < gaps_.size(); ++lock) {
        count(now, LockId(lock));
        // No work has followed the faults, so the gap might have gone on for any time.
        const Gap& gap = gaps_[lock];
        const bool is_unwanted =
            lock > 0 && has_choice() && gap.is_left_alone() && !gap.was_refused;
        if (gap.is_open() && !is_unwanted && gap.from.ns <= terms_.faults_for.ns)
            is_cut_short_ = true;
    }
}

std::string WorkGaps::evidence_of(const Miss& miss) const {
    if (miss.lock) cite(miss.lock);
    return fmt::format(
        "no work was done under {} from {} to {}; the scenario allows {} without work, "
        "besides the workload's own times",
        miss.lock ? "lock " + workers_.name_of(miss.lock) : "any lock",
        say(miss.from - sim::SimTime()), say(miss.at - sim::SimTime()), say(terms_.limit));
}

bool WorkGaps::report_miss(LedgerPage& page) const {
    if (!miss_) return false;
    page.checked(PropertyId::Live5);
    page.violated(kinds::too_long_without_work, {miss_->at, {}, miss_->ordinal},
                  [&] { return evidence_of(*miss_); });
    return true;
}

}  // namespace lockstep::properties
