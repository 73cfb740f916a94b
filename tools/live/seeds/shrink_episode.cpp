#include "tools/live/seeds/shrink_episode.hpp"

#include "core/base/format.hpp"
#include "scenarios/fault_file.hpp"
#include "tools/live/common/packed.hpp"
#include "tools/live/drivers/own_bug.hpp"
#include "tools/repro/shrink/search.hpp"
#include "tools/repro/shrink/shrunk_failure.hpp"
#include "tools/verify/run/application_run.hpp"
#include "tools/verify/run/cause.hpp"
#include "tools/verify/run/happenings.hpp"
#include "tools/verify/run/shrinking.hpp"

#include <algorithm>
#include <array>
#include <cstdio>
#include <map>
#include <set>
#include <string_view>
#include <utility>

namespace lockstep::adapter {
namespace {

using harness::Candidates;
using scenario::Scenario;

/// More faults than these make a story hard to read, so they are worth many other seeds.
constexpr std::size_t few_faults = 3;
constexpr std::uint64_t first_other_seeds = 2;
constexpr std::uint64_t most_other_seeds = 32;

/// Scenarios call their clients worker-a, worker-b, and so on.
sim::FaultPlan renamed(sim::FaultPlan faults, std::string_view from, std::string_view to) {
    const auto rename = [&](std::string& name) {
        if (const auto at = name.find(from); at != std::string::npos)
            name.replace(at, from.size(), to);
    };
    for (sim::Fault& fault : faults) {
        rename(fault.aim.name);
        for (std::string& peer : fault.peers) rename(peer);
        if (fault.trigger && fault.trigger->where) rename(fault.trigger->where->name);
    }
    return faults;
}

/// The search works on scenarios. This one has a single server and lock, so that none is removed.
Scenario carrier_of(const Episode& episode) {
    Scenario carrier;
    carrier.cluster.servers = carrier.cluster.locks = carrier.cluster.sessions = 1;
    carrier.cluster.clients = static_cast<std::uint32_t>(episode.clients);
    carrier.run.faults_for = episode.length;
    carrier.faults = renamed(episode.faults, "client-", "worker-");
    return carrier;
}

std::vector<Duration> starts_in(const Scenario& carrier) {
    std::vector<Duration> starts;
    starts.reserve(carrier.faults.size());
    for (const sim::Fault& fault : carrier.faults) starts.push_back(fault.start);
    std::ranges::stable_sort(starts);
    return starts;
}

/// Most failures need only the faults just before them.
void with_last_faults(Candidates& to) {
    const std::vector<Duration> starts = starts_in(to.origin());
    for (const std::size_t kept : std::array<std::size_t, 4>{1, 2, 3, 5}) {
        if (kept + 1 >= starts.size()) return;
        Scenario changed = to.origin();
        std::erase_if(changed.faults, [&](const sim::Fault& fault) {
            return fault.start < starts[starts.size() - kept];
        });
        to.offer(std::move(changed), fmt::format("the last {} faults", kept));
    }
}

/// Leaves out the calm time before the first fault.
void with_faults_sooner(Candidates& to) {
    const std::vector<Duration> starts = starts_in(to.origin());
    for (const Duration first : {seconds(1), seconds(5)}) {
        if (starts.empty() || starts.front() < first * 2) return;
        const Duration by = seconds((starts.front() - first).ns / seconds(1).ns);
        Scenario changed = to.origin();
        changed.run.faults_for = changed.run.faults_for - by;
        for (sim::Fault& fault : changed.faults) fault.start = fault.start - by;
        to.offer(std::move(changed), "all faults sooner");
    }
}

/// A race may need only one fault, and yet vanish with each removal. A run with nothing but the
/// last faults is so short that many seeds can be tried.
Scenario short_run_of(Scenario carrier, std::size_t kept) {
    const std::vector<Duration> starts = starts_in(carrier);
    const Duration first = starts.at(starts.size() - kept);
    std::erase_if(carrier.faults, [&](const sim::Fault& fault) { return fault.start < first; });
    Duration end;
    for (sim::Fault& fault : carrier.faults) {
        fault.start = fault.start - first + seconds(1);
        end = std::max(end, fault.start + fault.duration);
    }
    carrier.run.faults_for = end + seconds(1);
    return carrier;
}

void with_last_fault_at_once(Candidates& to) {
    to.offer(short_run_of(to.origin(), 1), "the last fault at once");
}

void with_last_faults_at_once(Candidates& to) {
    to.offer(short_run_of(to.origin(), few_faults), "the last faults at once");
}

/// The last fault may have fallen between two steps of a call only by luck. This aims it there,
/// in the first such call, when no other client adds to the count of messages.
void with_last_fault_in_a_call(Candidates& to) {
    for (const auto& [call, nth] : {std::pair("acquire", 2U), {"release", 2U}, {"acquire", 3U}}) {
        Scenario changed = short_run_of(to.origin(), 1);
        for (sim::Fault& fault : changed.faults) {
            fault.start = {};
            fault.aim = {sim::Aim::By::Trigger, ""};
            fault.trigger = sim::Trigger{sim::Trigger::On::Message, call, std::nullopt};
            fault.trigger->nth = nth;
            if (sim::fields_of(fault.kind).peers) fault.peers = {"servers"};
        }
        to.offer(std::move(changed), "the last fault in a call");
    }
}

/// Numbers get round, but no smaller: a fault that is barely strong enough would miss a program
/// that has changed a little, and that would look like a repair.
void with_round_faults(Candidates& to) {
    const auto offer = [&](std::size_t from, std::size_t end, Duration unit) {
        const auto round = [&](Duration& span) {
            const std::int64_t half = span.ns < 0 ? -unit.ns / 2 : unit.ns / 2;
            if (const std::int64_t units = (span.ns + half) / unit.ns; units != 0)
                span = unit * units;
        };
        Scenario changed = to.origin();
        for (std::size_t i = from; i < end; ++i) {
            sim::Fault& fault = changed.faults[i];
            for (Duration* span : {&fault.start, &fault.duration, &fault.amount}) round(*span);
            changed.run.faults_for = std::max(changed.run.faults_for, fault.start + fault.duration);
        }
        to.offer(std::move(changed), "round numbers");
    };
    const std::size_t count = to.origin().faults.size();
    for (const Duration unit : {seconds(1), milliseconds(100), milliseconds(1)}) {
        offer(0, count, unit);
        for (std::size_t i = 0; i < count && count > 1 && count <= few_faults; ++i)
            offer(i, i + 1, unit);
    }
}

constexpr std::array<harness::Stage, 2> fewer_faults{with_last_faults, harness::without_faults};
constexpr std::array<harness::Stage, 1> last_faults{with_last_faults};
constexpr std::array<harness::Stage, 1> one_short_run{with_last_fault_at_once};
constexpr std::array<harness::Stage, 3> short_runs{
    with_last_fault_at_once, with_last_fault_in_a_call, with_last_faults_at_once};
/// These make all later runs cheaper.
constexpr std::array<harness::Stage, 2> smaller_runs{harness::without_members, with_faults_sooner};
constexpr std::array<harness::Stage, 1> round_numbers{with_round_faults};

/// A run of real programs costs as much as a thousand simulated ones. So this search has few
/// stages, and never runs a candidate twice.
class EpisodeSearch final : harness::Search {
public:
    EpisodeSearch(const Runner& runner, FailedEpisode failure,
                  const harness::ShrinkOptions& options)
        : runner_(runner), options_(options), best_(std::move(failure)) {
        current_ = carrier_of(best_.episode);
        seed_ = best_.episode.seed;
        is_valid_ = [this](const Scenario& carrier) {
            return carrier.cluster.clients >= 2 &&
                   verify::why_episode_cannot_play(runner_.subject, episode_in(carrier, seed_))
                       .empty();
        };
    }

    ShrunkEpisode shrink();

private:
    Episode episode_in(const Scenario& carrier, std::uint64_t seed) const {
        return {seed,
                carrier.cluster.clients,
                carrier.run.faults_for,
                renamed(carrier.faults, "worker-", "client-"),
                best_.episode.shuts_down,
                best_.episode.aims_at_timers};
    }
    std::chrono::milliseconds elapsed() const {
        return std::chrono::duration_cast<std::chrono::milliseconds>(
            std::chrono::steady_clock::now() - begun_);
    }
    bool over() const override {
        return (options_.budget.count() > 0 && elapsed() >= options_.budget - reserve_) ||
               (options_.stop && options_.stop());
    }
    harness::ScenarioSize size() const {
        return {current_.faults.size() + best_.episode.choices.faults.size(),
                static_cast<std::uint32_t>(runner_.subject.setup.servers()),
                current_.cluster.clients, 1, best_.result.failed_at};
    }
    std::optional<std::size_t> take_first(const std::vector<Trial>& trials) override;
    std::optional<std::size_t> take_first_of(const std::vector<Episode>& episodes);
    ShrunkEpisode shrink_application(const verify::Application& application);
    const EpisodeResult* result_of(const Episode& episode);
    void cut_after_failure();
    void try_short_runs();
    void remove_what_can_go();

    const Runner& runner_;
    const harness::ShrinkOptions& options_;
    const std::chrono::steady_clock::time_point begun_ = std::chrono::steady_clock::now();
    FailedEpisode best_;  ///< `current_` with `seed_`
    /// By key_of() each episode that did not fail in this way. Only an application keeps results.
    std::map<std::string, std::optional<EpisodeResult>> refused_;
    std::chrono::milliseconds reserve_{0};  ///< the part of the budget that later stages need
    std::uint64_t tried_ = 0;
    std::uint64_t taken_ = 0;
};

std::string key_of(const Episode& episode) {
    std::string key = fmt::format("{} {} {} {}", episode.seed, episode.clients, episode.length.ns,
                                  episode.jitters);
    for (const Duration start : episode.starts) key += fmt::format(" {}", start.ns);
    return key + live::packed(episode.choices) + scenario::fault_tables(episode.faults);
}

std::optional<std::size_t> EpisodeSearch::take_first(const std::vector<Trial>& trials) {
    std::vector<Episode> episodes;
    episodes.reserve(trials.size());
    for (const Trial& trial : trials) episodes.push_back(episode_in(*trial.scenario, trial.seed));
    return take_first_of(episodes);
}

std::optional<std::size_t> EpisodeSearch::take_first_of(const std::vector<Episode>& episodes) {
    std::vector<std::pair<std::size_t, Episode>> fresh;
    std::set<std::string> listed;
    for (std::size_t i = 0; i < episodes.size(); ++i) {
        const std::string key = key_of(episodes[i]);
        if (!refused_.contains(key) && listed.insert(key).second)
            fresh.emplace_back(i, episodes[i]);
    }
    if (fresh.empty() || over()) return std::nullopt;
    std::optional<std::size_t> taken;
    harness::ExplorePlan plan;
    plan.first_seed = 0;
    plan.seeds = fresh.size();
    plan.enough = [&] { return taken.has_value() || over(); };
    runner_.play_all(
        plan, [&](std::uint64_t i) { return runner_.play_in_worker({fresh[i].second}); },
        [&](std::uint64_t i, Played played) {
            ++tried_;
            if (is_own_bug(played.result.error))
                fmt::print(stderr, "live: while shrinking: {}\n", played.result.error);
            const auto& [position, episode] = fresh[i];
            if (!played.failed() || played.result.kind != best_.result.kind) {
                std::optional<EpisodeResult>& kept = refused_[key_of(episode)];
                if (runner_.subject.application && played.has_verdict())
                    kept = std::move(played.result);
                return;
            }
            ++taken_;
            taken = position;
            best_ = {episode, std::move(played.result)};
        },
        [&](const harness::ExploreProgress&) {
            if (options_.on_progress) options_.on_progress({tried_, taken_, size(), elapsed()});
        });
    current_ = carrier_of(best_.episode);
    seed_ = best_.episode.seed;
    return taken;
}

/// Leaves a lease of room, because a candidate may fail a little later.
void EpisodeSearch::cut_after_failure() {
    const Duration failed_at = best_.result.failed_at;
    Scenario fewer = current_;
    std::erase_if(fewer.faults, [&](const sim::Fault& fault) { return fault.start > failed_at; });
    const Duration end = failed_at + runner_.subject.setup.past_lease();
    const Scenario shorter = harness::with_horizon(fewer, seconds(end.ns / seconds(1).ns + 1));
    std::vector<Trial> trials;
    for (const Scenario* cut : {&shorter, static_cast<const Scenario*>(&fewer)})
        if (*cut != current_ && is_valid_(*cut)) trials.push_back({cut, seed_});
    take_first(trials);
}

/// Comes first, because removing faults one by one from a long run can use up the whole budget.
void EpisodeSearch::try_short_runs() {
    const auto has_many = [&] { return current_.faults.size() > few_faults; };
    // Clusters fail mostly by races.
    if (runner_.subject.own && runner_.subject.setup.teamwork() == Teamwork::Consensus) {
        if (has_many()) try_other_seeds(one_short_run, most_other_seeds);
        return;
    }
    descend(last_faults);
    reserve_ = options_.budget / 2;
    for (std::uint64_t seeds = first_other_seeds; seeds < most_other_seeds && has_many();
         seeds *= 2)
        try_other_seeds(short_runs, seeds);
    reserve_ = {};
}

void EpisodeSearch::remove_what_can_go() {
    for (Scenario before; before != current_ && !over();) {
        before = current_;
        cut_after_failure();
        descend(fewer_faults);
        descend(smaller_runs);
    }
}

/// Returns null after Ctrl-C, and for a run without a verdict.
const EpisodeResult* EpisodeSearch::result_of(const Episode& episode) {
    const std::string key = key_of(episode);
    if (!refused_.contains(key) && !(options_.stop && options_.stop())) {
        std::optional<Played> played = runner_.play({episode});
        std::optional<EpisodeResult>& kept = refused_[key];
        if (played && played->has_verdict()) kept = std::move(played->result);
    }
    const auto found = refused_.find(key);
    if (found == refused_.end()) return nullptr;
    const std::optional<EpisodeResult>& result = found->second;
    return result ? &*result : nullptr;
}

/// Its faults are few, and tied to requests. So they only go away, or get shorter.
ShrunkEpisode EpisodeSearch::shrink_application(const verify::Application& application) {
    const std::size_t before = verify::faults_in(best_.episode);
    best_.episode.evidence.clear();
    while (take_first_of(verify::simpler_episodes(best_.episode))) {
    }
    if (verify::faults_in(best_.episode) > 1)
        if (const EpisodeResult* const calm = result_of(verify::without_faults(best_.episode)))
            take_first_of(
                verify::single_faults(best_.episode, best_.result.observed, calm->observed));
    take_first_of(verify::shorter_episodes(best_.episode));
    const verify::Cause cause =
        verify::cause_of(application, best_.episode, best_.result,
                         [this](const Episode& episode) { return result_of(episode); });
    best_.episode.evidence = cause.evidence;
    verify::rank_by_evidence(best_.result.story, cause.evidence);
    const std::size_t after = verify::faults_in(best_.episode);
    return {best_, before > after + 1 ? fmt::format("{} faults to {}", before, after) : "",
            cause.text};
}

ShrunkEpisode EpisodeSearch::shrink() {
    if (const auto& application = runner_.subject.application)
        return shrink_application(*application);
    harness::Shrunk sizes;
    sizes.before = size();
    cut_after_failure();
    try_short_runs();
    remove_what_can_go();
    // A removal changes which thread runs when. So a needless fault may look needed with one seed.
    for (std::uint64_t seeds = first_other_seeds; current_.faults.size() > 1 && !over();) {
        if (try_other_seeds(fewer_faults, seeds))
            remove_what_can_go();
        else if (current_.faults.size() > few_faults && seeds < most_other_seeds)
            seeds *= 2;
        else
            break;
    }
    sizes.minimal = !over();
    descend(round_numbers);
    sizes.after = size();
    return {best_, harness::reduction_text(sizes)};
}

}  // namespace

ShrunkEpisode shrink_episode(const Runner& runner, const FailedEpisode& failure,
                             const harness::ShrinkOptions& options) {
    return EpisodeSearch(runner, failure, options).shrink();
}

}  // namespace lockstep::adapter
