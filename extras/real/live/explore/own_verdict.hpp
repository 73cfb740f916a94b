#pragma once

#include "extras/history/judge_file.hpp"
#include "extras/history/server_events/event_judge.hpp"
#include "extras/real/episodes/fault_player.hpp"
#include "extras/real/live/explore/episode.hpp"

#include <optional>
#include <string>
#include <vector>

namespace lockstep::real::live {

/// The failure of an episode with Lockstep's own clients.
struct BrokenPromise {
    std::string kind;  ///< see EpisodeResult
    Verdict verdict;
    Time at = 0;
};

/// Of all violated properties, these return the one that does most harm. Its time is that of the
/// guests' clocks. The known kinds (see Subject) come last, so that they hide no other.
std::optional<BrokenPromise> worst_of(const history::HistoryReport& report,
                                      const std::vector<std::string>& known);
std::optional<BrokenPromise> worst_of(const history::EventVerdict& events,
                                      const std::vector<std::string>& known);

/// Names the known bugs and limits of the service that fit a failure and the faults before it, one
/// in each line. The failure's time is that of the engine.
std::string known_causes(const Subject& subject, const std::string& version,
                         const BrokenPromise& broken, const std::vector<PlayedFault>& faults);

}  // namespace lockstep::real::live
