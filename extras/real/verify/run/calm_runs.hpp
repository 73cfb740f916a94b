#pragma once

#include "extras/real/verify/model/episode.hpp"

#include <cstddef>

/// The fault-free runs that the search, its control runs and its explanations share.
namespace lockstep::real::verify {

/// All programs start at once.
inline Episode together(const Application& application) {
    return {
        .clients = application.programs(), .length = milliseconds(1), .choices = {.spreads = true}};
}

/// This worker starts at once, the next one after `first_gap`, and each further one `gap` later.
inline Episode led_by(const Application& application, std::size_t leader, Duration first_gap,
                      Duration gap = {}) {
    Episode episode = together(application);
    episode.starts.resize(episode.clients);
    for (std::size_t worker = 0, place = 0; worker < application.workers(); ++worker)
        if (worker != leader)
            episode.starts[worker] = first_gap + gap * static_cast<std::int64_t>(place++);
    return episode;
}

/// A little more than the time that the workers need together.
inline Duration rounded_work(const Observed& calm) {
    return seconds(calm.work.ns * 3 / 2 / seconds(1).ns + 1);
}

/// The workers run one after the other. Those that never end only start so.
inline Episode in_turn(const Application& application, std::size_t leader, const Observed& calm) {
    const Duration gap = application.stop_after == Duration()
                             ? rounded_work(calm)
                             : std::min(seconds(2), application.stop_after);
    return led_by(application, leader, gap, gap);
}

}  // namespace lockstep::real::verify
