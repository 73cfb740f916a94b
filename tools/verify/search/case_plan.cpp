// Learns from runs without faults which cases there are.
#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "harness/explore/stop_signals.hpp"
#include "support/text/text.hpp"
#include "tools/live/seeds/finding.hpp"
#include "tools/verify/search/cases.hpp"

#include <algorithm>
#include <array>
#include <map>
#include <set>
#include <utility>

namespace lockstep::adapter {
namespace {

constexpr std::uint64_t shuffled_orders = 4;
/// Further copies of a command would only repeat what these do.
constexpr std::size_t copies_struck = 2;
constexpr Duration time_to_restart = seconds(1);
constexpr std::size_t longest_request = 70;

/// One request that gets faults, in the runs in which it was seen.
struct Aimed {
    Asked asked;
    std::vector<std::pair<Episode, Strike>> places;
    std::size_t occurrence = 0;  ///< of its shape in its worker
};

class Planner {
public:
    Planner(Runner& runner, Application& application) : runner_(runner), application_(application) {
        together_.clients = application.workers();
        together_.length = milliseconds(1);
    }

    Result<CasePlan> plan(harness::SeedRange seeds, bool may_shorten) {
        if (auto error = run_first()) return *std::move(error);
        if (!plan_.doubt.empty()) return plan_;
        add_calm(together_, first_);
        if (first_.failed()) return plan_;
        if (auto error = run_in_turn()) return *std::move(error);
        for (std::uint64_t seed = 2; seed < 2 + shuffled_orders && together_.clients > 1; ++seed) {
            Episode shuffled = together_;
            shuffled.seed = seed;
            shuffled.jitters = true;
            plan_.cases.push_back({"none", "", {shuffled}});
        }
        if (std::ranges::any_of(in_turn_, [](const auto& run) { return run.second.failed(); }))
            return plan_;
        if (may_shorten)
            if (auto error = shorten_pauses()) return *std::move(error);
        add_single_faults();
        for (std::uint64_t i = 0; i < seeds.count && !application_.troubles.empty(); ++i)
            plan_.cases.push_back(
                {"several", "", {drawn_episode(runner_.subject, calm(), seeds.first + i)}});
        return plan_;
    }

private:
    const Observed& calm() const { return first_.result.observed; }
    void add_calm(const Episode& episode, Played played) {
        played.episode = episode;
        played.result.observed = {};
        --plan_.runs;
        plan_.processor = plan_.processor - played.processor;
        plan_.cases.push_back({"none", "", {episode}, std::move(played)});
    }

    Result<std::vector<Played>> play(const std::vector<Episode>& episodes) {
        harness::ExplorePlan all;
        all.first_seed = 0;
        all.seeds = episodes.size();
        std::vector<Played> results;
        runner_.play_all(
            all, [&](std::uint64_t i) { return runner_.play_in_worker({episodes[i]}); },
            [&](std::uint64_t, Played one) { results.push_back(std::move(one)); });
        if (harness::StopSignals::caught()) return Error{"interrupted", {}};
        for (const Played& one : results) {
            ++plan_.runs;
            plan_.processor += one.processor;
            if (!one.result.error.empty()) return Error{one.result.error, {}};
        }
        if (results.size() < episodes.size() || std::ranges::any_of(results, &Played::timed_out))
            return Error{
                "a run without faults did not end in time. If the workers never end, add "
                "--for 30s. Otherwise raise --watchdog",
                {}};
        return results;
    }

    /// Makes the same run twice, one after the other, because runs may share files.
    std::optional<Error> run_first() {
        const auto first = play({together_});
        if (!first) return first.error();
        first_ = first.value().front();
        const EpisodeResult& result = first_.result;
        plan_.version = result.version;
        if (!calm().doubt.empty()) {
            plan_.doubt = calm().doubt + "\n" + result.verdict.details;
            return std::nullopt;
        }
        std::string outside;
        if (!calm().outputs.empty()) {
            runner_.jobs = 1;
            outside = fmt::format("the commands change {}{}, which all runs share",
                                  calm().outputs.front(),
                                  calm().outputs.size() > 1 ? " and other files" : "");
            plan_.warnings.push_back(
                outside +
                ". So runs take turns, and no fault strikes at such a "
                "file. Keep shared files in $SHARED_DIR, and others in $TMPDIR");
        }
        const auto second = play({together_});
        if (!second) return second.error();
        if (!is_same_run(first_, second.value().front()))
            plan_.doubt = "a run does not repeat\n" + runner_.difference_in(together_);
        application_.calm.requests = result.grants;
        if (!first_.failed()) application_.calm.quiet = calm().longest_quiet;
        return std::nullopt;
    }

    /// The worker of this number starts first, and the others after so much time each.
    Episode led_by(std::size_t leader, Duration first_gap, Duration gap) const {
        Episode episode = together_;
        for (std::size_t worker = 0, place = 0; worker < together_.clients; ++worker)
            episode.starts.push_back(worker == leader
                                         ? Duration()
                                         : first_gap + gap * static_cast<std::int64_t>(place++));
        return episode;
    }

    Duration rounded_work() const { return seconds(calm().work.ns * 3 / 2 / seconds(1).ns + 1); }

    std::optional<Error> run_in_turn() {
        Episode nobody = together_;
        nobody.clients = 0;
        std::vector<Episode> episodes{nobody};
        const Duration gap = application_.stop_after == Duration()
                                 ? rounded_work()
                                 : std::min(seconds(2), application_.stop_after);
        for (std::size_t leader = 0; leader < together_.clients && together_.clients > 1;
             leader += application_.copies)
            episodes.push_back(led_by(leader, gap, gap));
        const auto played = play(episodes);
        if (!played) return played.error();
        if (played.value().front().result.verdict.outcome == Outcome::Passed)
            plan_.warnings.emplace_back(
                "the check also passes when no worker has run. Let it demand that the work was "
                "done");
        for (std::size_t i = 1; i < episodes.size(); ++i) {
            add_calm(episodes[i], played.value()[i]);
            in_turn_.emplace_back(episodes[i], played.value()[i]);
        }
        return std::nullopt;
    }

    /// Data with a time to live is no bug. So time alone must not break the check.
    std::optional<Error> shorten_pauses() {
        if (!application_.allows(Trouble::Pause) && !application_.allows(Trouble::Late))
            return std::nullopt;
        Duration& longest = application_.calm.longest_pause;
        for (const Duration shorter : shorter_pauses) {
            const bool have_ends = application_.stop_after == Duration();
            Episode control = have_ends ? led_by(0, longest, {}) : led_by(0, {}, {});
            control.starts.push_back(longest);
            const auto played = play({control});
            if (!played) return played.error();
            if (played.value().front().result.verdict.outcome != Outcome::CheckFailed) break;
            longest = shorter;
        }
        if (longest != usual_longest_pause)
            plan_.warnings.push_back(fmt::format(
                "no pause lasted longer than {}, because more time alone makes the check fail, "
                "perhaps as data expires. If a lease is longer, set --longest-pause",
                harness::long_span_text(longest)));
        return std::nullopt;
    }

    /// Returns the requests of the run, with the first and the last round of each loop.
    std::vector<Asked> requests_to_strike(const Observed& run, bool counts) {
        std::vector<Asked> all;
        for (const Asked& asked : run.requests) {
            if (asked.is_routine || asked.worker % application_.copies >= copies_struck) continue;
            all.push_back(asked);
            if (asked.repeats == 0) continue;
            all.push_back(asked);
            all.back().number = asked.last_number;
            all.back().text = "last round like " + asked.text;
            rounds_left_out_ += counts ? asked.repeats - 1 : 0;
        }
        return all;
    }

    std::vector<Aimed> targets() {
        std::vector<Aimed> all;
        for (const Asked& asked : requests_to_strike(calm(), true))
            all.push_back(
                {asked, {{together_, {.worker = asked.worker, .request = asked.number}}}});
        // A worker that does not wait for its lock meets an expired one only if it starts late.
        const Duration longest = application_.calm.longest_pause;
        const Duration late =
            std::max(longest - std::max(longest / 25, rounded_work()), longest / 2);
        std::set<const Aimed*> matched;
        std::vector<Aimed> more;
        for (const auto& [episode, played] : in_turn_) {
            if (application_.stop_after != Duration()) break;
            const auto leader = static_cast<std::size_t>(
                std::ranges::find(episode.starts, Duration()) - episode.starts.begin());
            for (const Asked& asked : requests_to_strike(played.result.observed, false)) {
                if (asked.worker != leader || asked.at >= rounded_work()) continue;
                const auto same = std::ranges::find_if(all, [&](const Aimed& other) {
                    return other.asked.signature == asked.signature && !matched.contains(&other) &&
                           other.asked.worker / application_.copies == leader / application_.copies;
                });
                if (same != all.end()) matched.insert(&*same);
                Aimed& target =
                    same != all.end()
                        ? *same
                        : more.emplace_back(Aimed{
                              asked, {{episode, {.worker = leader, .request = asked.number}}}});
                target.places.emplace_back(led_by(leader, late, {}),
                                           Strike{.worker = leader, .request = asked.number});
            }
        }
        all.insert(all.end(), more.begin(), more.end());
        // If a limit cuts the search short, each kind of request has had its faults.
        std::map<std::pair<std::size_t, std::uint64_t>, std::size_t> seen;
        for (Aimed& target : all)
            target.occurrence =
                seen[{target.asked.worker / application_.copies, target.asked.shape}]++;
        std::ranges::stable_sort(all, {}, &Aimed::occurrence);
        return all;
    }

    /// A pause or a delay takes several runs, and the other faults one. Each kind of case gets
    /// about the same share of the first runs.
    void add_in_turns(std::vector<Case> slow, std::vector<Case> quick) {
        constexpr std::size_t quick_for_each_slow = 5;
        std::ranges::stable_partition(
            quick, [](const Case& one) { return one.fault == name_of(Trouble::Kill); });
        for (std::size_t next = 0, turn = 0; turn < slow.size() || next < quick.size(); ++turn) {
            if (turn < slow.size()) plan_.cases.push_back(std::move(slow[turn]));
            for (; next < std::min(quick.size(), (turn + 1) * quick_for_each_slow); ++next)
                plan_.cases.push_back(std::move(quick[next]));
        }
    }

    void add_single_faults() {
        std::vector<Case> slow;
        std::vector<Case> quick;
        for (const Aimed& target : targets())
            for (const Trouble trouble :
                 {Trouble::Pause, Trouble::Kill, Trouble::LostReply, Trouble::Late}) {
                const Asked& asked = target.asked;
                const bool needs_network =
                    trouble == Trouble::Late || trouble == Trouble::LostReply;
                if (!application_.allows(trouble) || (needs_network && asked.server.empty()) ||
                    (trouble == Trouble::LostReply && !asked.answered))
                    continue;
                const bool waits = trouble == Trouble::Pause || trouble == Trouble::Late;
                Case one{name_of(trouble),
                         fmt::format("{} {:>3}  {}", worker_name(asked.worker), asked.number,
                                     text_of(asked, longest_request)),
                         {}};
                for (auto [episode, strike] : target.places) {
                    strike.trouble = trouble;
                    strike.at_reply = trouble != Trouble::Late && asked.answered;
                    strike.lasts = waits ? application_.calm.longest_pause : time_to_restart;
                    if (waits || one.episodes.empty())
                        one.episodes.push_back(episode_with(episode, {strike}));
                }
                (waits ? slow : quick).push_back(std::move(one));
            }
        add_in_turns(std::move(slow), std::move(quick));
        if (rounds_left_out_ > 0)
            plan_.sampled.push_back(
                fmt::format("{} rounds of loops", harness::grouped(rounds_left_out_)));
        if (application_.copies > copies_struck)
            plan_.sampled.emplace_back("the third and later copies");
        if (calm().has_more_requests)
            plan_.sampled.push_back(fmt::format("all requests after the first {}",
                                                harness::grouped(calm().requests.size())));
        if (std::ranges::any_of(calm().requests, &Asked::is_routine))
            plan_.sampled.emplace_back("logins and other requests that touch no data");
    }

    Runner& runner_;
    Application& application_;
    Episode together_;
    Played first_;
    std::vector<std::pair<Episode, Played>> in_turn_;
    std::uint64_t rounds_left_out_ = 0;
    CasePlan plan_;
};

}  // namespace

Result<CasePlan> plan_cases(Runner& runner, harness::SeedRange seeds, bool may_shorten) {
    if (!runner.subject.application) return Error{"there is no application", {}};
    return Planner(runner, *runner.subject.application).plan(seeds, may_shorten);
}

}  // namespace lockstep::adapter
