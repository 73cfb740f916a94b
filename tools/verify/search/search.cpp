#include "tools/verify/search/search.hpp"

#include "core/base/assert.hpp"
#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "harness/explore/stop_signals.hpp"
#include "tools/verify/run/calm_runs.hpp"
#include "tools/verify/search/case_list.hpp"
#include "tools/verify/search/controls.hpp"
#include "tools/verify/search/remarks.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::verify {
namespace {

using adapter::Episode;
using adapter::Outcome;
using adapter::Played;
using WallClock = std::chrono::steady_clock;

/// An error that comes this often will come in the other cases, too.
constexpr std::size_t most_errors = 3;
/// Cases are played in batches, whose results can add better ones. Small batches follow those
/// sooner, and large ones keep more jobs busy.
constexpr std::size_t smallest_batch = 16;
constexpr std::size_t largest_batch = 256;

/// For SeedRow::fault.
std::string fault_of(const Case& one, const Episode& episode) {
    if (std::holds_alternative<RandomSeed>(one.what)) return "several";
    std::vector<std::string> names;
    names.reserve(episode.choices.faults.size());
    for (const RequestFault& fault : episode.choices.faults)
        names.emplace_back(traits_of(fault.kind).name);
    if (const auto* const end = std::get_if<EarlyEnd>(&one.what); end && end->head_start)
        names.pop_back();
    // An overlap is only a timing, so it does not count beside other faults, or twice.
    std::string overlap(traits_of(FaultKind::Overlap).name);
    if (std::erase(names, overlap) > 0 && names.empty()) return overlap;
    return names.empty() ? "none" : joined(names, ",");
}

class Search {
public:
    Search(adapter::SeedsReport& report, adapter::Runner& runner, const SearchOptions& options)
        : report_(report),
          runner_(runner),
          // NOLINTNEXTLINE(bugprone-unchecked-optional-access): search() has asserted it
          application_(*runner.subject.application),
          options_(options),
          shard_(report.shard.value_or(harness::Shard{})) {}

    void run() {
        runner_.on_wait = [this] { show_progress(); };
        if (play_first_runs()) try_cases();
        runner_.on_wait = nullptr;
        report_.interrupted = harness::StopSignals::caught();
        report_.subject = runner_.subject;
    }

private:
    Coverage& coverage() { return report_.coverage; }
    std::chrono::milliseconds elapsed() const {
        return std::chrono::duration_cast<std::chrono::milliseconds>(WallClock::now() - began_);
    }
    bool is_out_of_time() const {
        return options_.budget.count() > 0 && elapsed() >= options_.budget;
    }
    bool has_limit() const { return options_.most_runs || options_.budget.count() > 0; }
    bool must_end() const {
        return harness::StopSignals::caught() || errors_ >= most_errors || report_.failed() > 0 ||
               runs_ >= options_.most_runs.value_or(UINT64_MAX) || is_out_of_time();
    }

    /// How many more runs the cases of this lane may have.
    std::uint64_t room_in(Lane lane) const {
        const auto [used, most] =
            lane == Lane::Likeliest ? std::pair(runs_, most_runs_of_first_part - 1)
            : has_limit()           ? std::pair(runs_, options_.most_runs.value_or(UINT64_MAX))
            : lane == Lane::Groups
                ? std::pair(report_.coverage[Part::Groups].tried, usual_runs_of_groups)
                : std::pair(report_.coverage.from(Part::LookAlikes).tried, usual_runs_of_rest);
        return most - std::min(most, used);
    }

    void show_progress() {
        if (!options_.on_progress) return;
        const std::uint64_t left = in_batch_ + frontier_.left(Part::Likeliest) +
                                   frontier_.left(Part::Groups) + frontier_.left(Part::LookAlikes) +
                                   frontier_.left(Part::FurtherFaults) +
                                   frontier_.left(Part::Interleavings);
        const std::uint64_t room = has_limit() ? room_in(Lane::Groups)
                                               : frontier_.left(Part::Likeliest) + in_batch_ +
                                                     frontier_.left(Part::Groups) +
                                                     room_in(Lane::LookAlikes);
        options_.on_progress(stage_,
                             {runs_, runs_ + std::min(left, room), 0, elapsed(), options_.budget});
    }

    /// Plays a run that is no case. Returns nothing after Ctrl-C.
    std::optional<Played> play_other(const Episode& episode, const char* stage) {
        stage_ = stage;
        std::optional<Played> played = runner_.play({episode});
        stage_.clear();
        if (!played || harness::StopSignals::caught()) return std::nullopt;
        count_other(*played);
        return played;
    }
    void count_other(const Played& played) {
        ++runs_;
        ++report_.other_runs;
        report_.processor += played.processor;
    }

    /// Returns nothing after Ctrl-C or an error.
    std::optional<Played> play_together() {
        std::optional<Played> played = play_other(together(application_), "without a fault");
        if (!played || played->has_verdict()) return played;
        report_.error = !played->timed_out
                            ? played->result.error
                            : "a run without faults did not end in time. If the workers never end, "
                              "add --for 30s. Otherwise raise --watchdog";
        return std::nullopt;
    }

    /// Plays the same run twice, one after the other, because runs may share files. Returns false
    /// if no search can follow.
    bool play_first_runs() {
        std::optional<Played> first = play_together();
        if (!first) return false;
        report_.server = first->result.version;
        if (const Observed& seen = first->result.observed; !seen.doubt.empty()) {
            report_.doubt = seen.doubt + "\n" + first->result.verdict.details;
            return false;
        }
        if (!first->result.observed.outputs.empty()) runner_.jobs = 1;
        const std::optional<Played> second = play_together();
        if (!second) return false;
        if (!is_same_run(*first, *second)) {
            report_.doubt =
                "a run does not repeat\n" + runner_.difference_in(together(application_));
            return false;
        }
        application_.calm.requests = first->result.grants;
        if (!first->failed()) application_.calm.quiet = first->result.observed.longest_quiet;
        // What is now known about its pace moves the jumps of time, and with them its places.
        if (!first->failed() && first->result.observed.has_unasked_pause) first = play_together();
        if (!first) return false;
        first_ = first->result.observed;
        remarks_.add(first->result, "");
        report_.lacks.insert(first->result.lacks.begin(), first->result.lacks.end());
        const bool has_failed = first->failed();
        if (has_failed || shard_.index == 1) {
            --runs_;
            --report_.other_runs;
            first->processor = {};
            if (has_failed) first->repeats = true;
            add_row(Part::Likeliest, together(application_), *std::move(first), "none", nullptr);
        }
        if (has_failed) add_warnings({});
        return !has_failed;
    }

    void try_cases() {
        Controls controls(runner_.subject.setup, application_, first_, [this](const Episode& one) {
            const auto played = play_other(one, "a control run");
            return played && played->result.verdict.outcome >= Outcome::CheckFailed;
        });
        controls.limit_pauses();
        if (options_.seeds.count > 0) controls.limit_restarts();
        if (harness::StopSignals::caught()) return;
        CaseList list(application_, first_, options_.most_faults, frontier_);
        list.add_first(room_in(Lane::Likeliest), options_.seeds);
        count_left();
        report_.all_seeds = {1, coverage().all().left + 1};
        frontier_.keep_share(shard_.index - 1, shard_.count);
        coverage().is_listed = true;
        while (!must_end() && frontier_.has(Lane::Likeliest) && room_in(Lane::Likeliest) > 0)
            play(frontier_.take(Lane::Likeliest, largest_batch), list, controls);
        // Control runs have taken their room.
        for (Case& one :
             frontier_.take(Lane::Likeliest, room_in(Lane::Likeliest) > 0 ? 0 : SIZE_MAX)) {
            one.priority = {Lane::Groups, 0};
            frontier_.put_back(std::move(one));
        }
        if (!must_end()) try_without_workers();
        while (!must_end()) {
            const std::size_t size =
                std::clamp<std::size_t>(runs_ / 8, smallest_batch, largest_batch);
            std::vector<Case> batch = frontier_.has(Lane::Groups) && room_in(Lane::Groups) > 0
                                          ? frontier_.take(Lane::Groups, size)
                                          : frontier_.take_of_rest(std::min<std::uint64_t>(
                                                size, room_in(Lane::LookAlikes)));
            if (batch.empty()) break;
            play(std::move(batch), list, controls);
        }
        count_left();
        report_.out_of_time = is_out_of_time() && coverage().all().left > 0;
        coverage().is_limited = !controls.warnings().empty();
        add_warnings(controls.warnings());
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

    /// Ends at the first failure, because control runs have to come between.
    void play(std::vector<Case> batch, CaseList& list, Controls& controls) {
        std::vector<Episode> episodes;
        episodes.reserve(batch.size());
        for (const Case& one : batch)
            episodes.push_back(controls.within_limits(
                list.episode_of(one, runner_.subject.setup.servers()), one.longest_wait));
        std::vector<bool> is_tried(batch.size());
        std::optional<std::pair<std::size_t, Played>> failure;
        harness::ExplorePlan plan{.first_seed = 0, .seeds = batch.size()};
        if (options_.budget.count() > 0)
            plan.budget = std::max(options_.budget - elapsed(), std::chrono::milliseconds(1));
        plan.enough = [&] { return failure || must_end() || room_in(batch[0].priority.lane) == 0; };
        in_batch_ = batch.size();
        const auto take = [&](std::uint64_t i, Played played) {
            // Ctrl-C ends a run as the watchdog does.
            if (played.timed_out && harness::StopSignals::caught()) return;
            --in_batch_;
            is_tried[i] = !played.failed();
            if (played.failed())
                failure.emplace(i, std::move(played));
            else
                add_result(batch[i], episodes[i], std::move(played), list);
        };
        const harness::Exploration exploration = runner_.play_all(
            plan, [&](std::uint64_t i) { return runner_.play_in_worker({episodes[i]}); }, take);
        for (const harness::GivenUp& lost : exploration.given_up)
            take(lost.seed, {.result = {}, .timed_out = true});
        if (failure) {
            auto& [i, played] = *failure;
            is_tried[i] = judge(batch[i], episodes[i], std::move(played), controls);
        }
        in_batch_ = 0;
        for (std::size_t i = 0; i < batch.size(); ++i)
            if (!is_tried[i]) frontier_.put_back(std::move(batch[i]));
    }

    /// For a case that has not failed.
    void add_result(const Case& one, const Episode& episode, Played played, CaseList& list) {
        const auto* const fault = std::get_if<FaultAt>(&one.what);
        const Observed& run = played.result.observed;
        const std::string faults = fault_of(one, episode);
        if (!played.result.error.empty()) ++errors_;
        if (played.has_verdict()) remarks_.add(played.result, faults);
        if (played.has_verdict() && fault != nullptr && !run.struck_at.back()) {
            // Shorter waits can change the run that another case was listed from.
            const bool repeats_first_run = !fault->from->episode.has_faults() &&
                                           fault->from->episode.starts.empty() &&
                                           !episode.choices.is_serial;
            played.result.verdict = {repeats_first_run ? Outcome::DidNotHit : Outcome::NotTested,
                                     "a fault missed its request, so runs do not repeat"};
            if (!repeats_first_run) remarks_.add_not_judged("their fault missed its request");
        } else if (played.has_verdict() && played.result.verdict.outcome == Outcome::Passed) {
            list.add_after(one, episode, run);
        }
        add_row(part_of(one.priority.lane), episode, std::move(played), faults,
                fault == nullptr ? nullptr : fault->hint);
    }

    /// Returns false if the case is still to be tried.
    bool judge(Case& one, const Episode& episode, Played played, Controls& controls) {
        const Controls::Blame blame = controls.blame(one, episode, played.result);
        if (blame == Controls::Blame::TryAgain || harness::StopSignals::caught()) {
            count_other(played);
            return false;
        }
        if (blame == Controls::Blame::Nobody) {
            played.result.verdict = {Outcome::NotTested};
            remarks_.add_not_judged(
                "they failed the check, but so does a run without faults whose check comes as "
                "late");
        } else {
            stage_ = "it has failed, and is repeated";
            const std::optional<Played> second = runner_.play({episode});
            if (second && !harness::StopSignals::caught()) {
                played.repeats = is_same_run(played, *second);
                played.processor += second->processor;
            }
        }
        const auto* const fault = std::get_if<FaultAt>(&one.what);
        add_row(part_of(one.priority.lane), episode, std::move(played), fault_of(one, episode),
                fault == nullptr ? nullptr : fault->hint);
        return true;
    }

    void add_row(Part part, const Episode& episode, Played played, const std::string& faults,
                 const Hint* hint) {
        ++runs_;
        ++coverage()[part].tried;
        if (played.result.verdict.outcome == Outcome::NotTested) ++coverage().not_judged;
        played.episode = episode;
        // The numbers of all shards differ.
        report_.add(report_.rows.size() * shard_.count + shard_.index, std::move(played));
        adapter::SeedRow& row = report_.rows.back();
        row.fault = faults;
        if (hint != nullptr && !hint->text.empty())
            row.request = fmt::format(
                "{} {:>3}  {}",
                runner_.subject.setup.client_names.at(episode.choices.faults.front().program),
                hint->number, hint->text);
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

    adapter::SeedsReport& report_;
    adapter::Runner& runner_;
    Application& application_;
    const SearchOptions& options_;
    const harness::Shard shard_;
    const WallClock::time_point began_ = WallClock::now();
    Observed first_;
    Frontier frontier_;
    Remarks remarks_{application_};
    std::uint64_t runs_ = 0;
    std::uint64_t in_batch_ = 0;  ///< cases that are neither in the frontier nor tried
    std::size_t errors_ = 0;
    std::string stage_;
};

}  // namespace

void search(adapter::SeedsReport& report, adapter::Runner& runner, const SearchOptions& options) {
    LOCKSTEP_ASSERT(runner.subject.application.has_value(), "{} has no workers", report.command);
    Search(report, runner, options).run();
    const Coverage::Count all = report.coverage.all();
    LOCKSTEP_ASSERT(all.tried == report.rows.size(), "{} cases have {} rows", all.tried,
                    report.rows.size());
    report.seeds = {1, all.tried + all.left};
    if (!report.shard) report.all_seeds = report.seeds;
}

}  // namespace lockstep::verify
