#include "tools/testing/common/end_checker.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "support/text/text.hpp"
#include "tools/testing/common/life.hpp"

#include <algorithm>

namespace lockstep::tools::testing {
namespace {

// A turn never ends if it has outlasted both limits, and also four of the longest turns so far.
constexpr Duration longest_last_turn = seconds(600);
constexpr std::uint64_t most_last_calls = 200;
/// A service has had its chance to stop after so many calls.
constexpr std::uint64_t calls_of_a_service = 12;
/// A turn that keeps changing something may be a long job, so it gets this many times more calls.
constexpr std::uint64_t credit_for_progress = 100;

/// A turn that minds stopping() or its lock may be meant to go on for ever. It counts as endless
/// after so many calls without a fault.
constexpr std::uint64_t calls_of_an_endless_turn = 20'000;
/// A busy worker may make so many more calls while a slow one gets its time.
constexpr std::uint64_t calls_beside_slow_worker = 200'000;

bool blocks(const Strand& holder, const Strand& waiter) {
    return std::ranges::any_of(holder.life->holds(), [&](const Hold* hold) {
        return hold->lock == waiter.waits_for && !hold->lost && hold->taker == &holder;
    });
}

/// Returns strands of which each waits for a lock of the next, or none.
std::vector<const Strand*> cycle_among(const std::vector<const Strand*>& waiting) {
    for (const Strand* first : waiting)
        for (std::vector<const Strand*> chain{first}; chain.size() <= waiting.size();) {
            const auto next = std::ranges::find_if(
                waiting, [&](const Strand* other) { return blocks(*other, *chain.back()); });
            if (next == waiting.end()) break;
            if (*next == first) return chain;
            chain.push_back(*next);
        }
    return {};
}

}  // namespace

std::size_t EndChecker::worker_of(const Strand& strand) const {
    return strand.life->worker() % run_.plan.turns.size();
}

std::uint64_t EndChecker::calls_of_other_kinds(std::size_t worker) const {
    const std::vector<std::size_t>& kinds = run_.plan.first_of_kind;
    std::uint64_t calls = 0;
    for (std::size_t other = 0; other < kinds.size(); ++other)
        if (kinds[other] != kinds[worker]) calls += calls_of_.at(other);
    return calls;
}

void EndChecker::on_begin(Strand& strand) const {
    strand.turn.calls_of_worker_before = calls_of_.at(worker_of(strand));
    strand.turn.calls_of_other_kinds_before = calls_of_other_kinds(worker_of(strand));
}

void EndChecker::on_call(Strand& strand) {
    all_blocked_since_.reset();
    ++calls_;
    ++strand.turn.calls;
    ++strand.idle_calls;
    ++calls_of_.at(worker_of(strand));
}

std::uint64_t EndChecker::calls_during(const Strand& turn) const {
    return calls_of_.at(worker_of(turn)) - turn.turn.calls_of_worker_before;
}

void EndChecker::measure(const Strand& turn, std::uint64_t calls) {
    const std::size_t own = worker_of(turn);
    seen_.calls_with_tasks.at(own) = std::max(seen_.calls_with_tasks.at(own), calls);
    seen_.calls_around_a_turn =
        std::max(seen_.calls_around_a_turn,
                 calls + calls_of_other_kinds(own) - turn.turn.calls_of_other_kinds_before);
}

void EndChecker::on_new_call(const Strand& turn) {
    std::uint64_t& most = seen_.calls_to_last_loop.at(run_.plan.first_of_kind[worker_of(turn)]);
    most = std::max(most, calls_during(turn));
    measure(turn, calls_during(turn));
}

void EndChecker::on_turn_ended(const Strand& strand, Actor worker) {
    const std::size_t own = worker_of(strand);
    ++calls_;
    ++turns_;
    ++calls_of_.at(own);
    last_end_ = run_.now();
    has_progress_ = false;
    for (Strand* one : strands_) one->idle_calls = 0;
    if (stopped_at_) return;
    const Strand::Turn& turn = strand.turn;
    const std::uint32_t kind = 1U << run_.plan.first_of_kind[own];
    const auto is_at_lock = [&](const Strand* other) {
        return run_.plan.first_of_kind[worker_of(*other)] == run_.plan.first_of_kind[own] &&
               (other->turn.had_lock || other->turn.failed_acquire.lock != nullptr ||
                other->asks_for != nullptr);
    };
    if ((kinds_with_locks_ & kind) == 0 && std::ranges::any_of(strands_, is_at_lock))
        kinds_with_locks_ |= kind;
    // A follower's turn ends, although that of a leader may not.
    const bool finishes = (turn.had_lock || (turn.has_worked && (kinds_with_locks_ & kind) == 0)) &&
                          !turn.had_trouble;
    const bool is_first = finishes && (seen_.finishers & (1U << worker)) == 0;
    if (finishes) seen_.finishers |= 1U << worker;
    seen_.longest_turn = std::max(seen_.longest_turn, run_.now() - turn.began);
    seen_.most_calls = std::max(seen_.most_calls, turn.calls);
    measure(strand, calls_during(strand) - 1);
    const bool works = turn.has_worked || (turn.had_lock && !run_.evidence.has(Evidence::Wrote));
    if (!works || (has_seen_enough() && !is_first)) return;
    ++working_turns_;
    seen_.enough_work = run_.now();
}

bool EndChecker::awaits_turn(Duration begun_by) const {
    return std::ranges::any_of(strands_, [&](const Strand* one) {
        const Strand::Turn& turn = one->turn;
        if (one->is_task || !one->is_busy || turn.began > begun_by ||
            (seen_.finishers & (1U << one->life->worker())) != 0)
            return false;
        if (!one->is_blocked)
            return (!turn.minds_stop && !turn.watches_lock) ||
                   turn.calls < calls_of_an_endless_turn;
        // It may wait for a task of its own.
        return std::ranges::any_of(strands_, [one](const Strand* task) {
            return task->life == one->life && task->is_task && !task->is_blocked &&
                   task->turn.calls < calls_of_an_endless_turn;
        });
    });
}

void EndChecker::on_fault_free() {
    if (fault_free_since_) return;
    fault_free_since_ = calls_;
    fault_free_from_ = run_.now();
    calls_before_fault_free_ = calls_of_;
}

std::uint64_t EndChecker::fault_free_calls() const {
    const std::uint64_t all = calls_ - fault_free_since_.value_or(calls_);
    std::uint64_t slowest = all;
    for (const Strand* one : strands_) {
        if (one->is_task || one->is_blocked) continue;
        const std::size_t worker = worker_of(*one);
        slowest = std::min(slowest, (calls_of_.at(worker) - calls_before_fault_free_.at(worker)) *
                                        run_.plan.turns.size());
    }
    return std::max(slowest, all - std::min(all, calls_beside_slow_worker));
}

bool EndChecker::has_seen_enough() const {
    return working_turns_ >= std::max<std::size_t>(4, run_.plan.turns.size() + 1);
}

bool EndChecker::wants_more_time() {
    on_fault_free();
    if (run_.promises.has_reached_goals() || !run_.would_hear(Rule::Own)) return false;
    const std::uint64_t calls = calls_ - fault_free_since_.value_or(calls_);
    // All strands are also blocked in the moment before one of them wakes up.
    if (std::ranges::contains(strands_, false, &Strand::is_blocked))
        all_blocked_since_.reset();
    else if (!all_blocked_since_)
        all_blocked_since_ = run_.now();
    const bool can_go_on =
        run_.now() - std::max(last_end_, all_blocked_since_.value_or(run_.now())) <
        longest_last_turn;
    if (run_.pace.is_patient(fault_free_calls(), run_.now() - fault_free_from_,
                             run_.has_read_clock) &&
        can_go_on)
        return true;
    if (!finds_deadlock(run_.setting.lease)) run_.promises.give_up_goals(calls);
    return false;
}

/// During a fault, workers can wait for each other for a while. That is a deadlock only if they
/// still wait after all faults have ended.
bool EndChecker::finds_deadlock(Duration settle) {
    std::vector<const Strand*> waiting;
    for (const Strand* one : strands_)
        if (one->waits_for != nullptr && run_.now() - run_.line(one->wait).at >= settle)
            waiting.push_back(one);
    const std::vector<const Strand*> cycle = cycle_among(waiting);
    if (cycle.empty()) return false;
    std::vector<std::string> waits;
    std::vector<Note> notes;
    for (const Strand* one : cycle) {
        waits.push_back(name_of(one->life->worker()) + " " + run_.line(one->wait).text());
        notes.push_back(one->wait);
    }
    notes.push_back(
        run_.note(nobody, Journal::Weight::Detail, std::string("they still wait for each other")));
    run_.report(
        {Rule::Deadlock, "deadlock", "deadlock: " + joined(waits, ", and "),
         "The workers take these locks in different orders. Each renews its lease while it waits, "
         "so no lease expires. Take the locks in one order everywhere. Or limit the second wait, "
         "and release the first lock if it fails.",
         notes});
    return true;
}

/// A leader or a follower may loop for ever, if its turns never end and it minds its lock.
bool EndChecker::is_service(const Strand& strand) const {
    const Life& life = *strand.life;
    if ((run_.pace.finishers & (1U << (life.worker() % run_.plan.turns.size()))) != 0 ||
        (seen_.finishers & (1U << life.worker())) != 0)
        return false;
    if (std::ranges::contains(life.holds(), true, &Hold::lost)) return false;
    return life.holds().empty() || life.watches_a_lock() || has_progress_;
}

/// True if the strand keeps asking for a lock that no worker holds.
bool EndChecker::waits_for_service(const Strand& strand) const {
    const FailedAcquire& failed = strand.turn.failed_acquire;
    const bool polls = failed.lock != nullptr && failed.asker == &strand &&
                       run_.now() - run_.line(failed.note).at < longest_last_turn / 2;
    const NamedLock* lock = strand.asks_for;
    if (lock == nullptr && polls) lock = failed.lock;
    return lock != nullptr && std::ranges::none_of(strands_, [lock](const Strand* other) {
               return std::ranges::any_of(other->life->holds(), [lock](const Hold* hold) {
                   return hold->lock == lock && !hold->lost;
               });
           });
}

Duration EndChecker::time_of_a_turn() const {
    return std::max({longest_last_turn, run_.pace.longest_turn * 4, seen_.longest_turn * 4});
}

bool EndChecker::is_overdue(const Strand& strand) const {
    const std::uint64_t usual =
        std::max({run_.pace.most_calls, seen_.most_calls,
                  run_.pace.calls_to_last_loop.at(run_.plan.first_of_kind[worker_of(strand)])});
    const std::uint64_t calls =
        std::max(most_last_calls, 4 * usual) * (has_progress_ ? credit_for_progress : 1);
    return strand.idle_calls >= calls && (run_.now() - last_end_ >= time_of_a_turn() ||
                                          strand.idle_calls >= calls * credit_for_progress);
}

bool EndChecker::is_over(Duration settle, bool is_still, bool checks) {
    if (!stopped_at_) {
        stopped_at_ = last_end_ = run_.now();
        has_progress_ = false;
        for (Strand* one : strands_) one->idle_calls = 0;
    }
    if (!run_.would_hear(Rule::Own)) return true;
    const bool has_settled = is_still || run_.now() - *stopped_at_ >= settle;
    const auto is_in_turn = [](const Strand* one) { return one->life->is_in_turn(); };
    if (std::ranges::none_of(strands_, is_in_turn)) {
        // A process exits with its tasks, but gives them a moment.
        if (!has_settled && std::ranges::contains(strands_, true, &Strand::is_busy)) return false;
        has_checked_end_ = true;
        run_.promises.on_end();
        return true;
    }
    if (!has_settled) return false;
    if (finds_deadlock(is_still ? Duration() : settle) || !checks) return true;

    // Whoever waits for another one is not to blame, unless all wait.
    std::vector<const Strand*> busy;
    for (const bool blocked : {false, true})
        if (busy.empty())
            for (const Strand* one : strands_)
                if (one->is_busy && one->is_blocked == blocked && is_in_turn(one))
                    busy.push_back(one);
    const auto is_endless = [&](const Strand* one) {
        return is_service(*one) &&
               (one->is_blocked ? is_still || run_.now() - last_end_ >= settle * 2
                                : one->idle_calls >= calls_of_a_service);
    };
    if (!run_.plan.has(StatedPromise::When::AtEnd) && std::ranges::all_of(busy, is_endless)) {
        run_.evidence.add(Evidence::EndlessTurn);
        return true;
    }
    const auto has_had_its_time = [&](const Strand* one) {
        if (one->is_blocked) return run_.now() - last_end_ >= time_of_a_turn() + settle;
        // A loop may spawn a task in each round, and each of these tasks is young.
        for (; one != nullptr; one = one->parent)
            if (is_overdue(*one)) return true;
        return false;
    };
    if (!is_still && !std::ranges::all_of(busy, has_had_its_time)) return false;
    // Some models of other services stall by design. That is no slip of the worker.
    if (std::ranges::any_of(strands_, [this](const Strand* one) {
            return one->is_busy && waits_for_service(*one);
        })) {
        run_.evidence.add(Evidence::EndlessTurn);
        return true;
    }
    // Others may merely poll for the lock of the one that hangs.
    report(**std::ranges::max_element(busy, {}, [&](const Strand* one) {
        return std::pair(!is_service(*one), one->life->holds().size());
    }));
    return true;
}

void EndChecker::report(const Strand& strand) {
    std::vector<std::string> held;
    for (const Hold* hold : strand.life->holds())
        if (!hold->lost) held.push_back(hold->lock->name);
    const std::string what =
        strand.is_blocked
            ? std::string("It waits for a lock or a task, and nobody will end that wait.")
            : fmt::format("It has made {} calls in {} since any turn ended, without a fault.",
                          text::grouped(strand.idle_calls),
                          text::long_span_text(run_.now() - last_end_));
    const char* advice =
        is_service(strand)
            ? " A promise about the end needs workers that finish. Leave the loop when "
              "me.stopping() is true."
        : strand.is_blocked
            ? ""
            : " Give its loop a way out. If it is meant to go on, leave it when me.stopping() is "
              "true.";
    run_.promises.report(
        "worker-never-finishes", strand.life->worker(),
        "never ends its turn" + (held.empty() ? "" : ", and keeps " + joined(held)), what + advice);
}

}  // namespace lockstep::tools::testing
