#include "extras/real/verify/results/application_repro.hpp"

#include "core/base/format.hpp"
#include "extras/real/episodes/finding.hpp"
#include "extras/real/episodes/shrinker.hpp"
#include "extras/real/verify/model/fault_text.hpp"
#include "extras/real/verify/results/limits.hpp"
#include "extras/real/verify/run/cause.hpp"
#include "extras/real/verify/run/happenings.hpp"
#include "extras/real/verify/run/play.hpp"
#include "extras/real/verify/run/shrinking.hpp"
#include "extras/real/verify/run/site.hpp"
#include "extras/real/verify/run/subject.hpp"
#include "scenarios/format/fault_file.hpp"

#include <algorithm>

namespace lockstep::real::verify {

static std::string key_of(const Episode& episode) {
    return fmt::format("{} {} {} ", episode.seed, episode.jitters, episode.has_one_copy) +
           lockstep::packed(episode.starts) + lockstep::packed(episode.choices) +
           scenario::fault_tables(episode.faults);
}

static repro::ScenarioSize size_of(const Subject& subject, const Episode& episode,
                                   const RunResult& result) {
    return {faults_in(episode), static_cast<std::uint32_t>(subject.setup.servers()),
            static_cast<std::uint32_t>(episode.clients), 1, result.failed_at};
}

std::string group_of(const RunResult& failure) {
    constexpr std::size_t digits_of_id = 8;
    std::string group;
    for (std::string_view rest = failure.observed.complaint; !rest.empty();) {
        std::string_view number = rest.substr(0, rest.find_first_not_of("0123456789abcdef-"));
        if (number.size() < digits_of_id)
            number = rest.substr(0, rest.find_first_not_of("0123456789-.,"));
        const bool is_number = number.find_first_of("0123456789") != number.npos;
        // A list of numbers counts as one, however long it is.
        if (is_number && group.ends_with("# ")) group.pop_back();
        if (!is_number || !group.ends_with('#')) group += is_number ? '#' : rest.front();
        rest.remove_prefix(is_number ? number.size() : 1);
    }
    return group.empty() ? failure.kind : shortened(group, 200);
}

real::Repro::Words ApplicationRepro::words() const {
    return {"verify",
            "verify",
            episode.seed,
            labelled("command", command_line_of(subject)),
            "To try all requests, run `lockstep verify` again",
            "Run `lockstep verify` again"};
}

std::optional<real::Played> ApplicationRepro::play(const Workers& workers,
                                                   const KeptFiles& kept) const {
    std::optional<Played> played = Runner{subject, workers}.play(episode, kept);
    if (!played) return std::nullopt;
    if (!played->failed() && played->result.requests() == 0)
        played->result.verdict = {Outcome::DidNotHit, "no program made a request"};
    if (const std::optional<Recovery> recovery = played->result.observed.recovery)
        played->result.verdict = {Outcome::NotTested,
                                  fmt::format("the run fails, and passes only with {} more than "
                                              "--for, so a search calls it inconclusive",
                                              length_text(recovery->given))};
    return played->common();
}

/// A change of the program may have added or removed requests.
real::Repro::Variant ApplicationRepro::play_variant(const Workers& workers,
                                                    std::int64_t number) const {
    constexpr std::int64_t shifts = 10;
    ApplicationRepro other = *this;
    if (number > shifts || episode.choices.faults.empty()) {
        other.episode.seed += static_cast<std::uint64_t>(number);
        return {fmt::format("seed = {} in [episode]", other.episode.seed), other.play(workers, {})};
    }
    const std::int64_t shift = number % 2 == 0 ? -number / 2 : (number + 1) / 2;
    for (RequestFault& fault : other.episode.choices.faults)
        fault.number = static_cast<std::uint32_t>(std::max<std::int64_t>(1, fault.number + shift));
    return {
        fmt::format("all faults {} requests {}", std::abs(shift), shift < 0 ? "earlier" : "later"),
        other.play(workers, {})};
}

void ApplicationRepro::explain(Finding& finding, const Workers& workers,
                               const repro::ShrinkOptions* shrinking) {
    finding.names_seed = false;
    if (!finding.excuse.empty()) return;
    if (shrinking != nullptr) shrink(finding, workers, *shrinking);
    for (const std::string& sentence :
         options_that_limit({subject, workers}, episode, finding.played.result.verdict.outcome))
        finding.advice += (finding.advice.empty() ? "" : " ") + sentence;
}

/// Its faults are few, and tied to requests. So they only go away, or get shorter.
void ApplicationRepro::shrink(Finding& finding, const Workers& workers,
                              const repro::ShrinkOptions& shrinking) {
    const Runner runner{subject, workers};
    episode.evidence.clear();
    if (!failure) failure = runner.play(episode).value_or(Played()).result;
    if (failure->kind != finding.kind) return;
    Shrinker best(runner, episode, *failure, shrinking);
    if (!finding.group.empty())
        best.is_alike = [&](const RunResult& other) { return group_of(other) == finding.group; };
    while (best.take_first_of(simpler_episodes(best.episode))) {
    }
    if (faults_in(best.episode) > 1)
        if (const RunResult* const calm = best.result_of(without_faults(best.episode)))
            best.take_first_of(single_faults(best.episode, best.result.observed, calm->observed));
    best.take_first_of(shorter_episodes(best.episode));
    const Cause cause = cause_of(subject.application, best.episode, best.result,
                                 [&](const Episode& other) { return best.result_of(other); });
    if (faults_in(episode) > faults_in(best.episode) + 1)
        finding.reduction =
            fmt::format("{} faults to {}", faults_in(episode), faults_in(best.episode));
    episode = best.episode;
    episode.evidence = cause.evidence;
    rank_by_evidence(best.result.story, cause.evidence);
    finding.played.result = best.result;
    finding.advice = cause.text;
    for (const RequestFault& fault : episode.choices.faults)
        finding.faults.push_back(text_of(fault, subject.setup.client_names));
    for (const sim::Fault& fault : episode.faults)
        finding.faults.push_back(
            fmt::format("from {}: {}", text::span_text(fault.start), fault.label()));
}

std::string ApplicationRepro::why_idle(const EpisodeResult& result) const {
    return result.verdict.outcome == Outcome::DidNotHit ? result.verdict.text : "";
}

}  // namespace lockstep::real::verify
