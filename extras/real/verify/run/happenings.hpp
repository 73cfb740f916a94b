#pragma once

#include "core/base/time.hpp"
#include "extras/real/episodes/story.hpp"
#include "extras/real/verify/run/request.hpp"
#include "extras/real/wire/wire.hpp"

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <vector>

namespace lockstep::real::verify {

/// What has happened in a run of an application, besides its requests.
struct Happening {
    enum class Kind : std::uint8_t { Output, Life, FaultBegins, FaultEnds, Judged };
    Kind kind = Kind::Life;
    Duration at{};
    std::string who{};  ///< empty if the text names its machines
    std::string text{};
    /// Of a pause or a kill: until when the worker did not run.
    std::optional<Duration> until{};
    bool is_kill = false;
    bool is_thread_death = false;  ///< true if `text` is program output about a dead thread
};

/// Returns the requests and the happenings in their order, with their ranks. Leaves out routine.
/// `checked` is the data that the check has read.
std::vector<StoryLine> story_of(const std::vector<Request>& requests,
                                const std::deque<Happening>& happenings, const Secrets& secrets,
                                const Names& checked);

/// Moves the requests with these signatures ahead, the first ones furthest, and behind them the
/// other requests on their data. See Episode::evidence.
void rank_by_evidence(std::vector<StoryLine>& story, const std::vector<std::uint64_t>& evidence);

struct TimelineOfRun {
    std::vector<std::string> workers;
    std::vector<std::string> servers;
    std::string failure;  ///< empty after a pass
    Duration end;
    std::vector<StoryLine> story;
    std::string command = {};  ///< that repeats the run; empty without a repro
};
std::string timeline_of(const TimelineOfRun& run, const std::vector<Request>& requests,
                        const std::deque<Happening>& happenings, const Secrets& secrets);

}  // namespace lockstep::real::verify
