#include "extras/real/live/explore/episode.hpp"

#include "core/base/format.hpp"
#include "extras/real/engine/drivers/own_bug.hpp"
#include "extras/real/episodes/fault_player.hpp"
#include "extras/real/live/explore/disturbances.hpp"
#include "extras/real/live/explore/library_run.hpp"
#include "extras/real/live/explore/own_episode.hpp"
#include "extras/real/live/situations/situations.hpp"
#include "extras/real/live/situations/stage.hpp"

#include <memory>

namespace lockstep::real::live {

Subject surveyed(const Subject& subject, const EpisodeFiles& files) {
    if (subject.own) return own_surveyed(subject, files);
    const auto engine =
        make_simulated_engine(subject.setup, {1, files.folder, files.stem + ".log", files.trace});
    Subject measured = subject;
    try {
        Stage stage(subject.setup, *engine);
        begin(stage, Play{});
        take_survey(stage).apply_to(measured.setup);
    } catch (const Curtain& curtain) {
        throw Refusal(curtain.verdict.text + " at its first grant\n" + curtain.verdict.details +
                      lacks_text(engine->world()));
    } catch (const Refusal& refusal) {
        throw Refusal(refusal.what() + lacks_text(engine->world()));
    }
    return measured;
}

std::string why_unplayable(const Subject& subject, const Episode& episode) {
    if (episode.clients < 2 || episode.clients > most_clients)
        return fmt::format("found {} clients; expected 2 to {}", episode.clients, most_clients);
    if (episode.length < Duration{}) return "found a negative length of the run";
    const std::string why = real::why_unplayable(episode.faults, subject.setup, episode.clients);
    return why.empty() && subject.own ? why_own_cannot_play(subject, episode) : why;
}

EpisodeResult play_episode(const Subject& subject, const Episode& episode,
                           const EpisodeFiles& files) {
    EpisodeResult result;
    result.error = why_unplayable(subject, episode);
    if (!result.error.empty()) return result;
    std::unique_ptr<SimulatedEngine> engine;
    try {
        if (subject.own) return play_own_episode(subject, episode, files);
        engine = make_simulated_engine(
            subject.setup, {episode.seed, files.folder, files.stem + ".log", files.trace});
        result = run_library(subject, episode, files, *engine);
    } catch (...) {
        result.error = caught_error();
    }
    if (engine == nullptr) return result;
    const sandbox::World& world = engine->world();
    result.digest = world.digest();
    result.lacks = world.lacks();
    result.inputs = world.inputs();
    return result;
}

}  // namespace lockstep::real::live
