#pragma once

#include "core/base/result.hpp"
#include "extras/real/live/explore/episode.hpp"

#include <string>

/// What the functions of episode.hpp do if Subject::own is given.
namespace lockstep::real::live {

/// `server` is the user's choice of the server program, or empty.
Result<Subject> own_subject_of(const Service& service, const std::string& server,
                               const TestOptions& options);

/// Throws Refusal.
Subject own_surveyed(const Subject& subject, const EpisodeFiles& files);

/// Leaves out or weakens the drawn faults that a history cannot judge, or that the service does not
/// promise to bear. Half of all seeds get faults of the leader instead, one at a time.
Episode own_fitted(const Subject& subject, Episode episode);
/// Names the first such fault. Empty if there is none.
std::string why_own_cannot_play(const Subject& subject, const Episode& episode);

/// May throw: play_episode() turns that into EpisodeResult::error.
EpisodeResult play_own_episode(const Subject& subject, const Episode& episode,
                               const EpisodeFiles& files);

}  // namespace lockstep::real::live
