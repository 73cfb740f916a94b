#include "extras/real/live/seeds/shrink_episode.hpp"

#include "core/base/format.hpp"
#include "extras/real/episodes/shrinker.hpp"
#include "scenarios/format/fault_file.hpp"
#include "support/text/lists.hpp"
#include "tools/repro/shrink/search.hpp"
#include "tools/repro/shrink/shrunk_failure.hpp"

#include <algorithm>
#include <array>
#include <string_view>
#include <utility>

namespace lockstep::real::live {

static std::string key_of(const Episode& episode) {
    return fmt::format("{} {} {}", episode.seed, episode.clients, episode.length.ns) +
           scenario::fault_tables(episode.faults);
}

static repro::ScenarioSize size_of(const Subject& subject, const Episode& episode,
                                   const EpisodeResult& result) {
    return {episode.faults.size(), static_cast<std::uint32_t>(subject.setup.servers()),
            static_cast<std::uint32_t>(episode.clients), 1, result.failed_at};
}

namespace {

using repro::Candidates;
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
        auto& trigger = fault.trigger;
        if (!trigger) continue;
        if (auto& where = trigger->where) rename(where->name);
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
    std::vector<Duration> starts = mapped(carrier.faults, &sim::Fault::start);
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

constexpr std::array<repro::Stage, 2> fewer_faults{with_last_faults, repro::without_faults};
constexpr std::array<repro::Stage, 1> last_faults{with_last_faults};
constexpr std::array<repro::Stage, 1> one_short_run{with_last_fault_at_once};
constexpr std::array<repro::Stage, 3> short_runs{with_last_fault_at_once, with_last_fault_in_a_call,
                                                 with_last_faults_at_once};
/// These make all later runs cheaper.
constexpr std::array<repro::Stage, 2> smaller_runs{repro::without_members, with_faults_sooner};
constexpr std::array<repro::Stage, 1> round_numbers{with_round_faults};

/// Runs are dear, so this search has few stages.
class EpisodeSearch final : repro::Search {
public:
    EpisodeSearch(const Runner& runner, FailedEpisode failure, const repro::ShrinkOptions& options)
        : runner_(runner),
          options_(options),
          best_(runner, std::move(failure.episode), std::move(failure.result), options) {
        current_ = carrier_of(best_.episode);
        seed_ = best_.episode.seed;
        is_valid_ = [this](const Scenario& carrier) {
            return carrier.cluster.clients >= 2 &&
                   why_unplayable(runner_.subject, episode_in(carrier, seed_)).empty();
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
    bool over() const override { return best_.is_over(); }
    std::optional<std::size_t> take_first(const std::vector<Trial>& trials) override;
    void cut_after_failure();
    void try_short_runs();
    void remove_what_can_go();

    const Runner& runner_;
    const repro::ShrinkOptions& options_;
    Shrinker<Runner> best_;  ///< has `current_` with `seed_`
};

std::optional<std::size_t> EpisodeSearch::take_first(const std::vector<Trial>& trials) {
    std::vector<Episode> episodes;
    episodes.reserve(trials.size());
    for (const Trial& trial : trials) episodes.push_back(episode_in(*trial.scenario, trial.seed));
    const auto taken = best_.take_first_of(episodes);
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
    const Scenario shorter = repro::with_horizon(fewer, seconds(end.ns / seconds(1).ns + 1));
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
    best_.reserve = options_.budget / 2;
    for (std::uint64_t seeds = first_other_seeds; seeds < most_other_seeds && has_many();
         seeds *= 2)
        try_other_seeds(short_runs, seeds);
    best_.reserve = {};
}

void EpisodeSearch::remove_what_can_go() {
    for (Scenario before; before != current_ && !over();) {
        before = current_;
        cut_after_failure();
        descend(fewer_faults);
        descend(smaller_runs);
    }
}

ShrunkEpisode EpisodeSearch::shrink() {
    repro::Shrunk sizes;
    sizes.before = best_.size();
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
    sizes.after = best_.size();
    return {{best_.episode, best_.result}, repro::reduction_text(sizes)};
}

}  // namespace

ShrunkEpisode shrink_episode(const Runner& runner, const FailedEpisode& failure,
                             const repro::ShrinkOptions& options) {
    return EpisodeSearch(runner, failure, options).shrink();
}

}  // namespace lockstep::real::live
