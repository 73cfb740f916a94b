#include "extras/real/verify/search/search.hpp"

#include "core/base/assert.hpp"
#include "extras/real/verify/results/application_repro.hpp"
#include "extras/real/verify/results/limits.hpp"
#include "extras/real/verify/run/calm_runs.hpp"
#include "extras/real/verify/run/play.hpp"
#include "extras/real/verify/search/case_list.hpp"
#include "extras/real/verify/search/controls.hpp"
#include "extras/real/verify/search/follow_up.hpp"
#include "extras/real/verify/search/ledger.hpp"
#include "extras/real/verify/search/remarks.hpp"
#include "extras/real/verify/search/turns.hpp"
#include "harness/explore/stop_signals.hpp"

#include <algorithm>
#include <map>
#include <utility>

namespace lockstep::real::verify {
namespace {

using real::Outcome;
using WallClock = std::chrono::steady_clock;

/// The search gives up after this many runs have ended with an error instead of a verdict. Further
/// runs would most likely hit the same error.
constexpr std::size_t most_errors = 3;
/// Limits on the number of runs per batch. Large batches keep more parallel jobs busy. Small
/// batches let the search react sooner when a result suggests a promising new test case.
constexpr std::size_t smallest_batch = 16;
constexpr std::size_t largest_batch = 256;
constexpr std::size_t cases_before_estimate = 3;

class Search {
public:
    Search(Report& report, Subject& subject, const Player& player, const SearchOptions& options)
        : report_(report),
          subject_(subject),
          player_(player),
          options_(options),
          shard_(report.shard.value_or(harness::Shard{})) {}

    void run() {
        report_.runs_for_verdict = most_runs_of_first_part;
        if (play_first_runs()) try_cases();
        // After a failure, it depends on the number of jobs whether later runs had begun.
        if (report_.failed() == 0 || harness::StopSignals::caught() || is_out_of_time() ||
            !report_.error.empty())
            for (const auto& [ticket, one] : unjudged_) ledger_.cut_short(one.episode, one.result);
        report_.out_of_time =
            is_out_of_time() && (!coverage().is_listed || coverage().all().left > 0);
        if (report_.out_of_time && !coverage().is_listed) coverage()[Part::Likeliest].left = 1;
        report_.interrupted = harness::StopSignals::caught();
    }

private:
    struct Tools {
        CaseList& list;
        Controls& controls;
        FollowUp& follow_up;
    };

    struct Failure {
        Episode episode;
        RunResult result;
    };
    using Failures = std::map<std::uint64_t, Failure>;

    std::uint64_t runs() const { return ledger_.runs(); }
    Coverage& coverage() { return report_.coverage; }
    std::chrono::milliseconds elapsed() const {
        return std::chrono::duration_cast<std::chrono::milliseconds>(WallClock::now() - began_);
    }
    bool is_out_of_time() const {
        return options_.budget.count() > 0 && elapsed() >= options_.budget;
    }
    bool has_limit() const { return options_.most_runs || options_.budget.count() > 0; }
    std::uint64_t runs_left() const {
        const std::uint64_t most = options_.most_runs.value_or(UINT64_MAX);
        return most - std::min(most, runs());
    }
    bool must_end() const {
        return harness::StopSignals::caught() || errors_ >= most_errors ||
               report_.failures_cut_short() >= most_errors ||
               (report_.failed() > 0 && !options_.keeps_going) ||
               (runs_left() == 0 && begun_ == 0) || is_out_of_time();
    }

    Turns::Room room() const {
        const auto rest = [](std::uint64_t most, std::uint64_t used) {
            return most - std::min(most, used);
        };
        if (has_limit()) return {runs_left(), runs_left()};
        const Coverage& counts = report_.coverage;
        return {rest(usual_runs_of_groups,
                     counts[Part::Infrastructure].tried + counts[Part::Groups].tried),
                rest(usual_runs_of_rest, counts.from(Part::LookAlikes).tried)};
    }

    std::uint64_t planned_runs() const {
        const std::uint64_t of_first_parts =
            batch_.size() - played_of_batch_ + frontier_.left(Part::Likeliest) +
            frontier_.left(Part::Infrastructure) + frontier_.left(Part::Groups);
        const std::uint64_t left = of_first_parts + frontier_.left(Part::LookAlikes) +
                                   frontier_.left(Part::FurtherFaults) +
                                   frontier_.left(Part::Interleavings);
        return runs() + std::min(left, (has_limit() ? 0 : of_first_parts) + room().of_rest);
    }

    void show_progress() {
        if (options_.on_estimate && report_.cases.size() >= cases_before_estimate && !must_end() &&
            !std::exchange(has_estimated_, true))
            options_.on_estimate(planned_runs(), report_.processor /
                                                     static_cast<std::int64_t>(runs()) *
                                                     static_cast<std::int64_t>(planned_runs()));
        if (options_.on_progress)
            options_.on_progress(stage_, {runs(), planned_runs(), 0, elapsed(), options_.budget});
    }

    /// Makes one run for each episode, and passes each result to `take`. Drops the results of runs
    /// that were aborted by Ctrl-C or by the search's time limit. Returns the failures of all runs,
    /// also of those, by their places in `episodes`.
    Failures play_all(std::span<const Episode> episodes,
                      const std::function<bool(std::size_t, Played)>& take) {
        const bool has_deadline =
            options_.budget.count() > 0 && (follow_up_ == nullptr || !follow_up_->is_judging());
        const auto take_if_whole = [&](std::size_t i, Played played) {
            if (!played.timed_out ||
                !(harness::StopSignals::caught() || (has_deadline && is_out_of_time())))
                return take(i, std::move(played));
            report_.processor += played.processor;
            return false;
        };
        Failures failures;
        player_.play({episodes, take_if_whole, report_.takes_turns,
                      has_deadline ? std::optional(began_ + options_.budget) : std::nullopt,
                      [this] { show_progress(); },
                      [&](std::size_t i, RunResult result) {
                          failures[i] = {episodes[i], std::move(result)};
                      }});
        return failures;
    }

    /// With `may_blame`, this is no control run, so its failure is reported even if it is aborted.
    std::optional<Played> play_one(const Episode& episode, const char* stage, bool may_blame) {
        std::optional<Played> played;
        stage_ = stage;
        const Failures failures = play_all({&episode, 1}, [&](std::size_t, Played one) {
            played = std::move(one);
            return true;
        });
        stage_.clear();
        if (harness::StopSignals::caught()) played.reset();
        if (may_blame && !failures.empty() && (!played || played->timed_out))
            ledger_.cut_short(episode, failures.at(0).result);
        return played;
    }

    /// Makes an auxiliary run, which the report does not count as a test case.
    std::optional<Played> play_other(const Episode& episode, const char* stage,
                                     bool may_blame = false) {
        std::optional<Played> played = play_one(episode, stage, may_blame);
        if (played) ledger_.add_other(*played);
        return played;
    }

    /// Runs all workers together without a fault. Returns std::nullopt after Ctrl-C or an error.
    std::optional<Played> play_together(bool may_blame) {
        std::optional<Played> played =
            play_other(together(application_), "without a fault", may_blame);
        if (!played || played->has_verdict()) return played;
        report_.error = !played->timed_out
                            ? played->result.error
                            : "a run without faults did not end in time. If the workers never end, "
                              "add --for 30s. Otherwise raise --watchdog";
        return std::nullopt;
    }

    /// Runs the programs twice without faults, to check that they are deterministic. The runs are
    /// sequential, because they may share files. Returns false if the search cannot go on.
    bool play_first_runs() {
        std::optional<Played> first = play_together(true);
        if (!first) return false;
        if (!first->result.version.empty()) report_.server = first->result.version;
        if (const Observed& seen = first->result.observed; !seen.doubt.empty()) {
            report_.doubt = seen.doubt + "\n" + first->result.verdict.details;
            return false;
        }
        report_.takes_turns = !first->result.observed.outputs.empty();
        const std::optional<Played> second = play_together(!first->failed());
        if (!second && first->failed()) ledger_.cut_short(together(application_), first->result);
        if (!second) return false;
        if (!is_same_run(first->common(), second->common())) {
            report_.doubt =
                "a run does not repeat\n" + player_.difference_in(together(application_));
            if (const Played& one = first->failed() ? *first : *second; one.failed())
                ledger_.excuse_by_difference(together(application_), one);
            return false;
        }
        application_.calm.endless = first->result.observed.endless;
        application_.calm.requests = first->result.requests();
        if (!first->failed()) application_.calm.quiet = first->result.observed.longest_quiet;
        // The values stored above decide when later runs jump ahead in time. If the first run
        // jumped while programs were busy, repeat it with these values. Faults are aimed at the
        // requests of the first run, so later runs must send the same requests.
        if (!first->failed() && first->result.observed.has_unasked_pause)
            first = play_together(true);
        if (!first) return false;
        first_ = first->result.observed;
        remarks_.add(first->result);
        report_.lacks.insert(first->result.lacks.begin(), first->result.lacks.end());
        const bool has_failed = first->failed();
        if (has_failed) calm_failure_ = group_of(first->result);
        if (has_failed || shard_.index == 1) {
            --report_.other_runs;
            first->processor = {};
            if (has_failed) first->repeats = true;
            ledger_.add_case({Calm(), {Lane::Likeliest}}, together(application_), *first);
        }
        // Continue if the fault-free run passed. With `keeps_going`, also continue if it failed.
        // But never continue after a hang, because each further run would take a simulated day.
        if (!has_failed ||
            (options_.keeps_going && is_users_objection(first->result.verdict.outcome)))
            return true;
        add_warnings({});
        return false;
    }

    std::optional<std::string> fails_check(const Episode& control) {
        const auto played = play_other(control, "a control run");
        if (!played || !is_users_objection(played->result.verdict.outcome) ||
            group_of(played->result) == calm_failure_)
            return std::nullopt;
        return played->result.observed.complaint;
    }

    void try_cases() {
        Controls controls(subject_.setup, application_, first_,
                          [this](const Episode& one) { return fails_check(one); });
        controls.limit_pauses();
        controls.limit_restarts();
        controls.limit_outages();
        if (options_.seeds.count > 0) controls.limit_clock_steps();
        if (harness::StopSignals::caught()) return;
        CaseList list(application_, first_, options_.most_faults, frontier_);
        LOCKSTEP_ASSERT(runs() < most_runs_of_first_part, "{} runs come before the first case",
                        runs());
        list.add_first(most_runs_of_first_part - runs() - 1, options_.seeds);
        count_left();
        report_.known_cases = coverage().all().left + 1;
        const std::uint64_t reserved =
            frontier_.has(Lane::Infrastructure) ? runs_of_infrastructure : 0;
        frontier_.keep_share(shard_.index - 1, shard_.count);
        coverage().is_listed = true;
        FollowUp follow_up(
            {application_, first_, report_, ledger_, remarks_, list, controls},
            [this](const Episode& one, const char* stage) {
                return play_one(one, stage,
                                one.unskipped_from && !one.is_hasty && !follow_up_->is_judging());
            });
        follow_up_ = &follow_up;
        const Tools tools{list, controls, follow_up};
        if (shard_.index == 1 && calm_failure_.empty()) follow_up.judge_first_skip();
        report_.runs_for_verdict = most_runs_of_first_part - 1 - reserved;
        play_in_turns(report_.runs_for_verdict, tools);
        count_left();
        if (coverage()[Part::Likeliest].left == 0)
            report_.runs_for_verdict = std::min(report_.runs_for_verdict, runs());
        for (const FaultKind kind : list.kinds())
            report_.listed_kinds.emplace(traits_of(kind).name);
        report_.limits = limits_text(application_);
        report_.lowered = controls.lowered();
        coverage().is_limited = !report_.lowered.empty();
        explain_missing_kinds(list.kinds());
        if (report_.failed() > 0) remarks_.forget_other_runs();
        add_warnings(controls.warnings());
        ledger_.finish(controls);
        follow_up_ = nullptr;
    }

    /// Runs the test cases in the order that class Turns chooses.
    ///
    /// The result is "undecided" if top-priority cases (Lane::Likeliest) remain untried. But
    /// `last_of_likeliest` runs are enough for a verdict. If the search made that many, the
    /// function finally lowers the priority of the remaining cases.
    void play_in_turns(std::uint64_t last_of_likeliest, const Tools& tools) {
        Turns turns(frontier_, std::ranges::all_of(application_.kinds, is_of_infrastructure));
        batch_ = turns.opening();
        for (bool has_tried_nobody = false; !must_end();) {
            while (!batch_.empty() && !must_end()) play_batch(tools);
            if (!must_end() &&
                (!frontier_.has(Lane::Likeliest) || runs() >= last_of_likeliest / 2) &&
                !std::exchange(has_tried_nobody, true))
                try_without_workers();
            if (must_end()) break;
            batch_ = turns.next(std::clamp<std::size_t>(runs() / 8, smallest_batch, largest_batch),
                                room());
            if (batch_.empty()) break;
        }
        for (Case& one : std::exchange(batch_, {})) frontier_.put_back(std::move(one));
        for (Case& one :
             frontier_.take(Lane::Likeliest, runs() < last_of_likeliest ? 0 : SIZE_MAX)) {
            one.priority = {Lane::Groups};
            frontier_.put_back(std::move(one));
        }
    }

    void try_without_workers() {
        Episode nobody = together(application_);
        nobody.clients = 0;
        const auto played = play_other(nobody, "without workers");
        if (played && played->has_verdict() && played->result.verdict.outcome == Outcome::Passed)
            report_.warnings.emplace(
                "the check also passes when no worker has run. Let it demand that the work was "
                "done");
    }

    /// Runs the test cases in `batch_`. Stops early if a result must be examined with extra runs.
    /// The cases that have not run stay in `batch_` for the next call.
    void play_batch(const Tools& tools) {
        begun_ = std::max(begun_, std::min<std::size_t>(batch_.size(), runs_left()));
        std::vector<Episode> episodes;
        episodes.reserve(begun_);
        for (const Case& one : std::span(batch_).first(begun_)) {
            episodes.push_back(tools.controls.within_limits(
                tools.list.episode_of(one, subject_.setup.servers()), one.longest_wait));
            episodes.back().recoveries = recoveries_between({}, application_.longest_recovery());
        }
        std::vector<bool> is_played(batch_.size());
        std::vector<bool> is_judged(batch_.size());
        std::optional<std::pair<std::size_t, Played>> doubtful;
        const auto settle = [&](std::size_t i, Played played) {
            episodes[i].recoveries.clear();
            const std::size_t rows = report_.cases.size();
            const std::uint64_t set_aside = report_.failures_set_aside();
            const bool has_verdict = played.has_verdict();
            const bool is_tried = tools.follow_up.settle(batch_[i], episodes[i], std::move(played));
            is_judged[i] = has_verdict && (is_tried || report_.failures_set_aside() > set_aside);
            LOCKSTEP_ASSERT(report_.cases.size() == rows + (is_tried ? 1 : 0),
                            "case {} is lost, or counted twice", batch_[i].ticket);
            if (!is_tried) frontier_.put_back(batch_[i]);
        };
        Failures failures = play_all(episodes, [&](std::size_t i, Played played) {
            LOCKSTEP_ASSERT(!is_played.at(i), "case {} has two results", batch_[i].ticket);
            if (doubtful) return false;
            is_played[i] = true;
            ++played_of_batch_;
            --begun_;
            if (!played.result.error.empty()) ++errors_;
            if (tools.follow_up.needs_runs(played))
                doubtful.emplace(i, std::move(played));
            else
                settle(i, std::move(played));
            return !doubtful && !must_end();
        });
        if (doubtful) settle(doubtful->first, std::move(doubtful->second));
        for (std::size_t i = 0; i < batch_.size(); ++i) {
            if (is_played[i]) unjudged_.erase(batch_[i].ticket);
            const auto failure = failures.find(i);
            if (failure == failures.end() || is_judged[i]) continue;
            if (is_played[i])
                ledger_.cut_short(failure->second.episode, failure->second.result);
            else
                unjudged_[batch_[i].ticket] = std::move(failure->second);
        }
        for (std::size_t i = batch_.size(); i-- > 0;)
            if (is_played[i]) batch_.erase(batch_.begin() + static_cast<std::ptrdiff_t>(i));
        played_of_batch_ = 0;
    }

    void explain_missing_kinds(const std::set<FaultKind>& listed) {
        const auto explain = [&](FaultKind kind, const char* reason) {
            report_.missing_kinds.try_emplace(std::string(traits_of(kind).name), reason);
        };
        if (std::ranges::any_of(application_.servers, std::logical_not(),
                                &ServerTraits::restarts) &&
            !listed.contains(FaultKind::Restart))
            explain(FaultKind::Restart, "the server keeps no data");
        for (const FaultKind kind : application_.kinds)
            if (is_only_drawn(kind) && options_.seeds.count == 0)
                explain(kind, "only random seeds have such faults, and --seeds is 0");
            else if (!is_only_drawn(kind) && !listed.contains(kind))
                explain(kind, "no request can meet such a fault");
    }

    void count_left() {
        for (std::size_t i = 0; i < part_names.size(); ++i)
            coverage().parts.at(i).left = frontier_.left(static_cast<Part>(i));
    }

    void add_warnings(const std::vector<std::string>& of_controls) {
        report_.warnings.insert(of_controls.begin(), of_controls.end());
        for (std::string& warning : remarks_.warnings())
            report_.warnings.insert(std::move(warning));
    }

    Report& report_;
    Subject& subject_;
    Application& application_ = subject_.application;
    const Player& player_;
    const SearchOptions& options_;
    const harness::Shard shard_;
    const WallClock::time_point began_ = WallClock::now();
    Observed first_;
    Frontier frontier_;
    Remarks remarks_{application_};
    Ledger ledger_{report_, subject_, options_.keeps_going};
    const FollowUp* follow_up_ = nullptr;  ///< set only while the search tries cases
    /// The check's message, normalized by group_of(), if the fault-free run has failed.
    std::string calm_failure_;
    bool has_estimated_ = false;
    std::vector<Case> batch_;  ///< the test cases to run next
    Failures unjudged_;        ///< of those cases that have to run again, by Case::ticket
    /// This many cases at the front of `batch_` were handed to the jobs, and have no result yet.
    /// Any of them may have failed. So they are judged even if control runs use up --max-runs, and
    /// the verdict is the same with any number of jobs.
    std::size_t begun_ = 0;
    std::size_t played_of_batch_ = 0;
    std::size_t errors_ = 0;
    std::string stage_;
};

}  // namespace

void search(Report& report, Subject& subject, const Player& player, const SearchOptions& options) {
    Search(report, subject, player, options).run();
    const Coverage::Count all = report.coverage.all();
    LOCKSTEP_ASSERT(all.tried == report.cases.size(), "{} cases have {} rows", all.tried,
                    report.cases.size());
    if (!report.shard) report.known_cases = all.tried + all.left;
}

}  // namespace lockstep::real::verify
