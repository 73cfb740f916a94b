#include "extras/real/verify/search/follow_up.hpp"

#include "core/base/assert.hpp"
#include "core/base/hash.hpp"
#include "extras/real/verify/results/application_repro.hpp"
#include "extras/real/verify/run/calm_runs.hpp"
#include "extras/real/verify/run/loops.hpp"
#include "extras/real/verify/run/play.hpp"
#include "harness/explore/stop_signals.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::real::verify {
namespace {

using real::Outcome;

constexpr Duration longest_unskipped_fault = seconds(60) * 14;

bool has_passed(const Played& played) {
    return played.has_verdict() && played.result.verdict.outcome == Outcome::Passed;
}

/// A fault aims at the number of a request. Without jumps, a poller sends more requests, so a later
/// fault may miss the one at which it did harm in the run `failed`.
bool has_same_faults(const Observed& again, const Observed& failed) {
    return std::ranges::equal(
        again.struck_at, failed.struck_at,
        [](const auto& now, const auto& then) { return !then || now == then; });
}

/// Returns a cache key that is equal for runs that jumped ahead in time in a similar situation. To
/// save time, only one run per key is repeated without jumps.
std::uint64_t key_of_skip(const Case& one, const Skip& skip) {
    const auto* const fault = std::get_if<FaultAt>(&one.what);
    std::uint64_t key = fault == nullptr || fault->hint == nullptr ? 0 : fault->hint->shape;
    for (const Touch& loop : skip.loops) key += hash_words(loop.question, loop.is_stored ? 1U : 0U);
    return key;
}

/// True if the run may have finished only because simulated time jumped ahead.
bool may_hide_hang(const Observed& run) {
    return run.skip && !run.recovery &&
           is_cured_by_skip(run, run.skip->loops, run.skip->from + longest_unskipped);
}

}  // namespace

bool FollowUp::needs_runs(const Played& played) const {
    const Observed& run = played.result.observed;
    return played.failed() || may_hide_hang(run) || needs_longer_run(run) ||
           recovering_without_skips({}, run);
}

bool FollowUp::settle(Case& one, const Episode& episode, Played played) {
    if (played.failed()) return judge(one, episode, std::move(played));
    const Observed& run = played.result.observed;
    if (run.recovery) return settle_recovery(one, episode, std::move(played));
    if (may_hide_hang(run)) return settle_skip(one, episode, std::move(played));
    add_result(one, episode, std::move(played));
    return true;
}

void FollowUp::add_result(const Case& one, const Episode& episode, Played played) {
    LOCKSTEP_ASSERT(!played.failed(), "case {} has failed without a verdict", one.ticket);
    const auto* const fault = std::get_if<FaultAt>(&one.what);
    const Observed& run = played.result.observed;
    if (played.has_verdict()) parts_.remarks.add(played.result);
    if (played.has_verdict() && fault != nullptr && !run.struck_at.back()) {
        // The fault never fired, because the run did not reach the request that triggers it. If
        // this run repeats the first fault-free run, the programs must be nondeterministic.
        // Otherwise the miss can be harmless: the search may have shortened an earlier pause, which
        // changes the requests that follow.
        const bool repeats_first_run = !fault->from->episode.has_faults() &&
                                       fault->from->episode.starts.empty() &&
                                       !episode.choices.is_serial;
        played.result.verdict = {repeats_first_run ? Outcome::DidNotHit : Outcome::NotTested,
                                 "a fault missed its request, so runs do not repeat"};
        if (!repeats_first_run) parts_.remarks.add_not_judged("their fault missed its request");
    } else if (has_passed(played)) {
        parts_.list.add_after(one, episode, run);
    }
    if (run.recovery) parts_.ledger.excuse_by_recovery(*run.recovery, episode, played);
    parts_.ledger.add_case(one, episode, played, run.recovery.has_value());
}

/// A run that passed only with extra time is compared with an equally long fault-free run, to see
/// which of its requests were recovery work. True if that fault-free run must still be made.
bool FollowUp::needs_longer_run(const Observed& run) const {
    return run.recovery && !longer_runs_.contains(run.recovery->given) &&
           !does_usual_work_late(run, parts_.first);
}

bool FollowUp::settle_recovery(const Case& one, const Episode& episode, Played played) {
    Observed& run = played.result.observed;
    const Duration given = run.recovery.value_or(Recovery()).given;
    if (needs_longer_run(run)) {
        const auto longer = play_(working_longer(parts_.application, given), "a control run");
        if (!longer) return false;
        played.processor += longer->processor;
        longer_runs_[given] = longer->result.observed;
    }
    const Observed none;
    const Observed& longer = longer_runs_.contains(given) ? longer_runs_[given] : none;
    set_last_news(run, longer);
    // Repeat the run without jumps of simulated time, to see if the workers still recover. The
    // answer changes only the explanation in the report. It cannot turn the run into a failure,
    // because the repeated run has a time limit and the workers might recover after that.
    const std::optional<Episode> unskipped = recovering_without_skips(episode, run);
    if (run.recovery && run.recovery->last_news > Duration() && unskipped) {
        const std::uint64_t key = key_of_skip(one, run.skip.value_or(Skip()));
        if (!unskipped_recoveries_.contains(key)) {
            std::optional<Played> again = play_(*unskipped, "again, without skipping time");
            if (!again) return false;
            played.processor += again->processor;
            set_last_news(again->result.observed, longer);
            unskipped_recoveries_[key] = again->result.observed.recovery;
        }
        const std::optional<Recovery>& real = unskipped_recoveries_[key];
        run.recovery->needs_skip = !real;
        if (real) run.recovery->last_news = real->last_news;
    }
    add_result(one, episode, std::move(played));
    return true;
}

bool FollowUp::settle_skip(Case& one, const Episode& episode, Played played) {
    const Unskipped* const again = unskipped_run(one, episode, played.result.observed);
    if (again == nullptr) return false;
    if (is_users_objection(again->played.result.verdict.outcome))
        return judge_unskipped(one, *again);
    if (!again->hangs) {
        add_result(one, episode, std::move(played));
        return true;
    }
    parts_.ledger.excuse_by_skip(again->episode, again->played);
    parts_.list.add_after(one, episode, played.result.observed);
    parts_.ledger.add_case(one, episode, played, true);
    return true;
}

/// Repeats the run without jumps of simulated time, or returns the cached result of a similar run.
/// Returns null after Ctrl-C, or if the search is out of time.
const FollowUp::Unskipped* FollowUp::unskipped_run(const Case& one, Episode episode,
                                                   const Observed& run) {
    const Skip skip = run.skip.value_or(Skip());
    const std::uint64_t key = key_of_skip(one, skip);
    if (const auto found = unskipped_.find(key); found != unskipped_.end()) return &found->second;
    episode.unskipped_from = skip.from;
    std::optional<Played> played = play_(episode, "again, without skipping time");
    if (!played) return nullptr;
    parts_.report.processor += std::exchange(played->processor, {});
    const bool hangs =
        is_cured_by_skip(run, played->result.observed.last_loops, played->result.simulated);
    if (!played->has_verdict())
        parts_.remarks.add_not_judged(
            "they ended only after a skip of time, and a run without it had no result");
    if (!played->failed()) played->result = {};
    return &unskipped_.emplace(key, Unskipped{episode, *std::move(played), hangs}).first->second;
}

void FollowUp::judge_first_skip() {
    if (!may_hide_hang(parts_.first)) return;
    const Unskipped* const again = unskipped_run({}, together(parts_.application), parts_.first);
    if (again == nullptr) return;
    if (again->hangs) parts_.ledger.excuse_by_skip(again->episode, again->played);
    if (Case one{Calm(), {Lane::Likeliest}};
        is_users_objection(again->played.result.verdict.outcome))
        judge_unskipped(one, *again);
}

/// Handles a run that failed only when repeated without jumps of simulated time. Removes the run
/// from the cache, so that similar test cases do not inherit its failure.
bool FollowUp::judge_unskipped(Case& one, const Unskipped& again) {
    const bool is_tried = judge(one, again.episode, again.played);
    if (!is_tried && harness::StopSignals::caught())
        parts_.ledger.cut_short(again.episode, again.played.result);
    std::erase_if(unskipped_, [&](const auto& kept) { return &kept.second == &again; });
    return is_tried;
}

/// Repeats a failed run without jumps of simulated time. Returns std::nullopt if the failure
/// stands.
std::optional<FollowUp::Unconfirmed> FollowUp::unconfirmed(const Episode& episode,
                                                           Played& failure) {
    const Observed& run = failure.result.observed;
    if (run.has_unasked_pause || episode.unskipped_from) return std::nullopt;
    const auto repeat = [&](const Episode& one) {
        std::optional<Played> played =
            play_(one, "it has failed, and is repeated without skipping time");
        if (played) failure.processor += played->processor;
        return played;
    };
    if (run.skipped_earlier > Duration()) {
        // A fault of a day costs too much without jumps. So a shorter one runs with and without.
        const bool is_shortened = run.skipped_earlier > longest_unskipped;
        const Episode brief = is_shortened
                                  ? parts_.controls.within_limits(episode, longest_unskipped_fault)
                                  : episode;
        std::optional<Played> again = repeat(failing_without_skips(parts_.application, brief, {}));
        if (!again || again->timed_out) return Unconfirmed{std::move(again)};
        if (again->failed() && again->result.verdict.outcome != Outcome::Stuck) return std::nullopt;
        if (has_passed(*again)) {
            std::optional<Played> skipped = is_shortened ? repeat(brief) : failure;
            if (!skipped || skipped->timed_out) return Unconfirmed{std::move(skipped)};
            if (skipped->result.verdict.outcome == failure.result.verdict.outcome &&
                skipped->result.observed.complaint == run.complaint &&
                has_same_faults(again->result.observed, skipped->result.observed))
                return Unconfirmed{std::move(again), is_shortened};
        }
    }
    if (!run.skip) return std::nullopt;
    std::optional<Played> again =
        repeat(failing_without_skips(parts_.application, episode, run.skip->from));
    if (!again || again->timed_out ||
        (has_passed(*again) && has_same_faults(again->result.observed, run)))
        return Unconfirmed{std::move(again)};
    return std::nullopt;
}

bool FollowUp::settle_without_skips(const Case& one, const Episode& episode, Played failure,
                                    Unconfirmed doubt) {
    std::optional<Played>& again = doubt.again;
    if (!again) {
        parts_.ledger.add_other(failure);
        return false;
    }
    // With equal digests, the two runs differ only in their wait for a late recovery.
    if (again->result.observed.recovery && !doubt.is_shortened &&
        again->result.digest == failure.result.digest) {
        again->processor = failure.processor;
        return settle_recovery(one, episode, *std::move(again));
    }
    if (again->timed_out)
        parts_.ledger.cut_short(episode, failure.result);
    else
        parts_.ledger.excuse_by_own_pause(episode, failure);
    failure.result.verdict = {doubt.is_shortened ? Outcome::NotTested : Outcome::Passed};
    if (doubt.is_shortened)
        parts_.remarks.add_not_judged(
            "a skip of time fails them, and only a shorter fault was tried without skips");
    parts_.ledger.add_case(one, episode, failure, true);
    return true;
}

bool FollowUp::judge(Case& one, const Episode& episode, Played played) {
    LOCKSTEP_ASSERT(played.failed() && !is_judging_, "case {} needs no verdict", one.ticket);
    const CalmPace calm = parts_.application.calm;
    is_judging_ = true;
    const Controls::Blame blame = parts_.controls.blame(one, episode, played.result);
    if (!blame.excuse && harness::StopSignals::caught()) {
        is_judging_ = false;
        parts_.ledger.add_other(played);
        return false;
    }
    const bool is_known = std::ranges::any_of(parts_.report.findings, [&](const Finding& other) {
        return other.kind == played.result.kind && other.group == group_of(played.result);
    });
    if (auto doubt = blame.excuse || is_known ? std::nullopt : unconfirmed(episode, played)) {
        is_judging_ = false;
        return settle_without_skips(one, episode, std::move(played), *std::move(doubt));
    }
    if (!blame.excuse && !is_known)
        if (const std::optional<Played> second = play_(episode, "it has failed, and is repeated")) {
            if (!second->timed_out) played.repeats = is_same_run(played.common(), second->common());
            played.processor += second->processor;
        }
    is_judging_ = false;
    LOCKSTEP_ASSERT(blame.excuse || !blame.tries_again, "case {} would lose its failure",
                    one.ticket);
    if (blame.excuse) parts_.ledger.excuse(*blame.excuse, calm, episode, played);
    if (blame.tries_again) {
        parts_.ledger.add_other(played);
        return false;
    }
    if (blame.excuse) played.result.verdict = {Outcome::NotTested};
    if (blame.excuse == Excuse::LateCheck)
        parts_.remarks.add_not_judged(
            "they failed the check, but so does a run without faults whose check comes as late");
    parts_.ledger.add_case(one, episode, played);
    return true;
}

}  // namespace lockstep::real::verify
