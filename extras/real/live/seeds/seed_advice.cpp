#include "extras/real/live/seeds/seed_advice.hpp"

#include "extras/real/episodes/fault_player.hpp"
#include "extras/real/live/adapter/advice.hpp"

#include <optional>
#include <vector>

namespace lockstep::real::live {
namespace {

bool avoids(const Runner& runner, const Episode& episode, const EpisodeResult& failure) {
    const std::optional<Played> played = runner.play(episode);
    return played && played->has_verdict() &&
           (!played->failed() ||
            (played->result.kind != failure.kind && played->result.failed_at > failure.failed_at));
}

}  // namespace

std::string advice_for(const Runner& runner, const Episode& episode, const EpisodeResult& result) {
    if (runner.subject.own) return "";
    const Setup& setup = runner.subject.setup;
    Verdict verdict = result.verdict;
    Episode faultless = episode;
    faultless.faults.clear();
    const std::optional<Played> control =
        episode.faults.empty() ? std::nullopt : runner.play(faultless);
    if (control && !control->has_verdict()) return advice_for({verdict.outcome}, setup, Blame{});
    Blame blame{control && control->result.kind != result.kind};
    if (control && !blame.needs_fault) verdict.cause = control->result.verdict.cause;

    Episode punctual = episode;
    bool has_wrong_clock = false;
    for (sim::Fault& fault : punctual.faults) {
        if (fault.start > result.failed_at || !blame.needs_fault) continue;
        const bool is_of_server = aims_at_server(fault, setup);
        if (is_of_server && setup.servers() > 1 && fault.start + fault.duration > result.failed_at)
            blame.topic = Topic::Cluster;
        if (fault.kind != sim::FaultKind::ClockStep || is_of_server) continue;
        fault.amount = {};
        has_wrong_clock = true;
    }
    // Any change may move a race, and its trace says more than a second run.
    if (verdict.cause == Cause::Race) return advice_for(verdict, setup, blame);
    std::vector<Cause> cures;
    if (has_wrong_clock && avoids(runner, punctual, result)) cures.push_back(Cause::WallClock);
    for (const Cause cause : {Cause::TimeZones, Cause::ProcessIds, Cause::HostNames}) {
        Runner alike = runner;
        if (alike.subject.setup.remove(cause) && avoids(alike, episode, result))
            cures.push_back(cause);
    }
    // A failure that any change cures is a matter of timing.
    if (cures.size() == 1) verdict.cause = cures.front();
    return advice_for(verdict, setup, blame);
}

}  // namespace lockstep::real::live
