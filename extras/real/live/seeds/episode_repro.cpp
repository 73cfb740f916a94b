#include "extras/real/live/seeds/episode_repro.hpp"

#include "core/base/format.hpp"
#include "extras/real/episodes/fault_player.hpp"
#include "extras/real/episodes/finding.hpp"
#include "extras/real/episodes/repro_file.hpp"
#include "extras/real/live/seeds/seed_advice.hpp"
#include "extras/real/live/seeds/shrink_episode.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::real::live {
namespace {

/// Formats 2 and 3 only added keys, and format 4 added nothing for this tool.
constexpr std::uint64_t newest_format = 4;

ReproFile file_of(EpisodeRepro& repro) {
    Episode& episode = repro.episode;
    Setup& setup = repro.subject.setup;
    return {repro,
            repro.options.keys(),
            {{"episode.seed", &episode.seed},
             {"episode.clients", &episode.clients},
             {"episode.length", &episode.length},
             {"episode.shuts_down", &episode.shuts_down},
             {"episode.aims_at_timers", &episode.aims_at_timers},
             {"survey.lease", &setup.lease},
             {"survey.hand_over", &setup.hand_over},
             {"survey.patience", &setup.patience},
             {"survey.outlives_connection", &setup.outlives_connection}},
            episode.faults,
            episode.length};
}

}  // namespace

std::string EpisodeRepro::text() const {
    EpisodeRepro copy = *this;
    return file_of(copy).text(newest_format);
}

Result<void> EpisodeRepro::read(const std::string& path) {
    ReproFile file = file_of(*this);
    if (auto done = file.read(path, newest_format); !done) return done;
    if (options.ttl < shortest_ttl) return file.wrong("live.ttl", "100ms or more");
    if (options.permits < 1 || options.permits > 16) return file.wrong("live.permits", "1 to 16");
    if (episode.clients < 2 || episode.clients > scenario::limits::clients)
        return file.wrong("episode.clients", "2 to 26");
    edited = file.content_now() != file.content;
    return {};
}

Result<void> EpisodeRepro::prepare(const std::string& path) {
    const auto made = subject_of(options);
    if (!made) return Error{"[live]: " + made.error().message, path, options_line};
    const Setup stored = std::exchange(subject, made.value()).setup;
    subject.setup.lease = std::max(stored.lease, subject.setup.lease);
    subject.setup.hand_over = stored.hand_over;
    subject.setup.outlives_connection = stored.outlives_connection;
    subject.setup.patience = std::max(stored.patience, subject.setup.patience);
    return check_playable(*this, path, episode.faults, [&](const sim::FaultPlan& faults) {
        Episode shorter = episode;
        shorter.faults = faults;
        return why_unplayable(subject, shorter);
    });
}

Repro::Words EpisodeRepro::words() const {
    return {"live",
            short_name_of(options),
            episode.seed,
            labelled("clients", subject.own ? "Lockstep's own" : subject.setup.shown_commands()),
            "For a rare race, explore again with --seeds",
            "Explore again with --seeds"};
}

std::optional<Played> EpisodeRepro::play(const Workers& workers, const KeptFiles& kept) const {
    return Runner{subject, workers}.play(episode, kept);
}

/// Variants 1 to 5 delay the faults, 6 to 10 change the seed, and the rest draw new faults.
Repro::Variant EpisodeRepro::play_variant(const Workers& workers, std::int64_t number) const {
    constexpr std::int64_t shifts = 5;
    constexpr std::int64_t similar_runs = shifts + 5;
    const Duration shift = milliseconds(subject.setup.lease.ns / milliseconds(16).ns) * number;
    Episode other = episode;
    std::string change;
    if (number <= shifts && !other.faults.empty()) {
        other.length += shift;
        for (sim::Fault& fault : other.faults) fault.start += shift;
        change = fmt::format("all faults {} later", text::span_text(shift));
    } else if (number > similar_runs) {
        other = drawn_episode(subject,
                              other.seed + static_cast<std::uint64_t>(number - similar_runs - 1));
        change = fmt::format("the faults of --seed {}", other.seed);
    } else {
        other.seed += static_cast<std::uint64_t>(similar_runs + 1 - number);
        change = fmt::format("seed = {} in [episode]", other.seed);
    }
    return {change, Runner{subject, workers}.play(other)};
}

void EpisodeRepro::explain(Finding& finding, const Workers& workers,
                           const repro::ShrinkOptions* shrinking) {
    const Runner runner{subject, workers};
    if (shrinking != nullptr) {
        ShrunkEpisode shrunk = shrink_episode(runner, {episode, finding.played.result}, *shrinking);
        episode = std::move(shrunk.failure.episode);
        finding.played.result = std::move(shrunk.failure.result);
        finding.reduction = std::move(shrunk.reduction);
        for (const sim::Fault& fault : episode.faults) {
            const bool is_shut_down = episode.shuts_down &&
                                      fault.kind == sim::FaultKind::CrashKill &&
                                      !aims_at_server(fault, subject.setup);
            finding.faults.push_back(fmt::format("from {}: {}{}", text::span_text(fault.start),
                                                 fault.label(),
                                                 is_shut_down ? ", by SIGTERM" : ""));
        }
    }
    finding.advice = advice_for(runner, episode, finding.played.result);
}

std::string EpisodeRepro::why_idle(const EpisodeResult& result) const {
    if (result.grants == 0) return "no client got the lock";
    // The faults of a shrunk repro may be over before a correct lock has to move.
    const bool moved_later = result.grants >= 2 && result.verdict.lacks_hand_over;
    return result.verdict.outcome == Outcome::DidNotHit && !moved_later ? result.verdict.text : "";
}

Result<bool> EpisodeRepro::survey(const Workers& workers) {
    const auto fresh = subject_of(options);
    if (!fresh) return fresh.error();
    const Setup before = std::exchange(subject, fresh.value()).setup;
    if (const auto done = live::survey(subject, workers); !done) return done.error();
    return subject.setup.lease != before.lease || subject.setup.hand_over != before.hand_over;
}

}  // namespace lockstep::real::live
