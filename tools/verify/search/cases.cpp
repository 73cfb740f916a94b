// Plays one case, and draws the faults of a random seed.
#include "tools/verify/search/cases.hpp"

#include "core/base/prng.hpp"
#include "tools/live/explore/fault_player.hpp"

#include <algorithm>
#include <array>
#include <set>
#include <utility>

namespace lockstep::adapter {
namespace {

/// The runs of a request must not grow with the number of all requests.
constexpr std::size_t most_moments = 5;
/// For so long, the woken worker is ahead of the request at which it woke.
constexpr Duration head_start = milliseconds(50);

class CasePlayer {
public:
    CasePlayer(const Runner& runner, const Application& application)
        : runner_(runner), application_(application) {
        last_.runs = 0;
    }

    Played play(const Case& one) {
        for (const Episode& episode : one.episodes) {
            const std::optional<Strike> strike =
                one.request.empty() ? std::nullopt : strike_in(episode.faults.front());
            if (strike ? !play_with_moments(episode, *strike) : !passes(episode)) break;
        }
        last_.result.observed = {};
        if (!last_.failed()) last_.result.story.clear();
        return std::move(last_);
    }

private:
    bool passes(const Episode& episode) {
        Played played = runner_.play_in_worker({episode});
        played.episode = episode;
        played.runs += last_.runs;
        played.processor += last_.processor;
        EpisodeResult& result = played.result;
        if (!played.failed()) {
            result.simulated += last_.result.simulated;
            std::ranges::copy(last_.result.faults, std::back_inserter(result.faults));
            std::ranges::copy(last_.result.verdict.caveats,
                              std::back_inserter(result.verdict.caveats));
        }
        last_ = std::move(played);
        return last_.has_verdict() && last_.result.verdict.outcome == Outcome::Passed;
    }

    /// Returns the requests before which the fault is to end, each at most once in a case.
    std::vector<Asked> moments_in(const Observed& run, Duration from, const Strike& strike) {
        std::vector<Asked> all;
        for (const Asked& asked : run.requests)
            if (asked.at > from && asked.at < from + strike.lasts && asked.is_new &&
                !asked.is_routine &&
                (asked.worker != strike.worker || asked.number != strike.request))
                all.push_back(asked);
        // After the longest wait, a lease or a timeout has ended. What follows matters most.
        std::size_t first = 0;
        Duration longest_wait;
        for (std::size_t i = 0; i < all.size(); ++i) {
            const Duration wait =
                all[i].answered.value_or(all[i].at) - (i == 0 ? from : all[i - 1].at);
            if (wait > longest_wait) std::tie(first, longest_wait) = std::pair(i, wait);
        }
        all.erase(all.begin(), all.begin() + static_cast<std::ptrdiff_t>(first));
        std::erase_if(all, [&](const Asked& asked) { return !tried_.insert(asked.shape).second; });
        if (all.size() <= most_moments) return all;
        std::vector<Asked> spread(all.begin(), all.begin() + 3);
        for (std::size_t i = 1; i <= most_moments - 3; ++i)
            spread.push_back(all[2 + (all.size() - 3) * i / (most_moments - 3)]);
        return spread;
    }

    // NOLINTNEXTLINE(misc-no-recursion): a late request leads to one pause
    bool play_with_moments(const Episode& probe, Strike strike) {
        if (!passes(probe)) return false;
        const Observed run = last_.result.observed;
        if (!run.struck_at) {
            last_.result.verdict = {Outcome::DidNotHit,
                                    "a fault missed its request, so runs do not repeat"};
            return false;
        }
        if (strike.trouble != Trouble::Pause && strike.trouble != Trouble::Late) return true;
        // If the worker has nothing left to do, the moment of its waking cannot matter.
        const bool is_done = strike.at_reply && run.outputs.empty() &&
                             std::ranges::none_of(run.requests, [&](const Asked& asked) {
                                 return asked.worker == strike.worker &&
                                        asked.number > strike.request && !asked.is_routine;
                             });
        if (is_done && application_.allows(Trouble::Late)) return true;
        Episode calm = probe;
        calm.faults.clear();
        for (const Asked& moment : moments_in(run, *run.struck_at, strike)) {
            std::vector<Strike> strikes{strike};
            strikes.front().lasts = moment.at - *run.struck_at + microseconds(10);
            if (application_.allows(Trouble::Late) && !moment.server.empty())
                strikes.push_back({Trouble::Late, moment.worker, moment.number, false, head_start});
            if (application_.allows(Trouble::Pause) && moment.server.empty())
                strikes.push_back({Trouble::Pause, moment.worker, moment.number, true, head_start});
            if (!passes(episode_with(calm, strikes))) return false;
        }
        // A worker that only waits for its late request might as well be paused. Any other, such as
        // one that renews its lease, also gets a pause between its last look and this request.
        const bool goes_on = std::ranges::any_of(run.requests, [&](const Asked& asked) {
            return asked.worker == strike.worker && asked.number > strike.request &&
                   asked.at < *run.struck_at + strike.lasts;
        });
        const bool lacks_pause =
            strike.trouble == Trouble::Late
                ? goes_on
                : strike.at_reply && !application_.allows(Trouble::Late) &&
                      std::ranges::any_of(run.requests, [](const Asked& asked) {
                          return asked.was_struck && !asked.server.empty();
                      });
        if (!lacks_pause || !application_.allows(Trouble::Pause)) return true;
        strike.trouble = Trouble::Pause;
        strike.at_reply = false;
        return play_with_moments(episode_with(calm, {strike}), strike);
    }

    const Runner& runner_;
    const Application& application_;
    Played last_;
    std::set<std::uint64_t> tried_;
};

template <class T, std::size_t N>
T one_of(Prng& random, const std::array<T, N>& values) {
    return values.at(random.below(N));
}

sim::Fault timed_fault(Trouble trouble, const Subject& subject, std::size_t workers, Prng& random) {
    const std::string server = name_of(Party{true, random.below(subject.setup.servers())});
    const std::string worker = worker_name(random.below(workers));
    sim::Fault fault;
    fault.aim = {sim::Aim::By::Process, worker};
    if (trouble == Trouble::Cut) {
        fault.kind = sim::FaultKind::Cut;
        fault.peers = {random.below(2) == 0 ? server : "servers"};
        return fault;
    }
    fault.kind =
        trouble == Trouble::Restart ? sim::FaultKind::CrashKill : sim::FaultKind::ClockStep;
    if (trouble == Trouble::Restart || random.below(3) == 0) fault.aim.name = server;
    return fault;
}

}  // namespace

Played play_case(const Runner& runner, const Case& one) {
    if (one.known) return *one.known;
    return CasePlayer(runner, runner.subject.application.value_or(Application())).play(one);
}

Episode episode_with(Episode calm, const std::vector<Strike>& strikes) {
    for (const Strike& strike : strikes) {
        calm.faults.push_back(fault_of(strike));
        calm.length = std::max(calm.length, strike.lasts);
    }
    return calm;
}

Episode drawn_episode(const Subject& subject, const Observed& calm, std::uint64_t seed) {
    const Application application = subject.application.value_or(Application());
    Prng random(hash_words(seed, hash_name("application")));
    Episode episode{
        .seed = seed, .clients = application.workers(), .length = milliseconds(1), .jitters = true};
    const auto span = [&] {
        const Duration most =
            one_of(random, std::array{milliseconds(100), seconds(3), seconds(15), seconds(45)});
        return std::min(milliseconds(random.between(most / 10, most).ns / milliseconds(1).ns),
                        application.calm.longest_pause);
    };
    for (std::uint64_t left = 2 + random.below(3); left > 0 && !calm.requests.empty(); --left) {
        const Trouble trouble = application.troubles.at(random.below(application.troubles.size()));
        const Asked& asked = calm.requests[random.below(calm.requests.size())];
        if (trouble <= Trouble::LostReply) {
            const bool at_reply =
                trouble != Trouble::Late &&
                (trouble != Trouble::Pause || asked.server.empty() || random.below(2) == 0);
            episode =
                episode_with(episode, {{trouble, asked.worker, asked.number, at_reply, span()}});
        } else if (subject.setup.servers() > 0) {
            sim::Fault fault = timed_fault(trouble, subject, episode.clients, random);
            fault.start = microseconds(asked.at.ns / microseconds(1).ns) +
                          microseconds(random.between(0, 20'000));
            fault.duration = trouble == Trouble::Restart ? std::min(span(), seconds(3)) : span();
            if (trouble == Trouble::ClockStep)
                fault.amount = span() * (random.below(2) == 0 ? 1 : -1);
            episode.length = std::max(episode.length, fault.start + fault.duration);
            episode.faults.push_back(fault);
        }
    }
    return episode;
}

}  // namespace lockstep::adapter
