#pragma once

#include "core/base/result.hpp"
#include "core/base/time.hpp"
#include "extras/real/live/explore/episode.hpp"
#include "extras/real/live/seeds/options.hpp"

#include <string>
#include <vector>

namespace lockstep::real::live {

inline constexpr Duration shortest_ttl = milliseconds(100);

/// The subject has not been surveyed yet. Runs no program.
Result<Subject> subject_of(const SubjectOptions& options);
/// "told-late", "two-holders" and so on.
std::vector<std::string> failure_names();
/// Returns the kinds of failure that the words of --expect name.
Result<std::vector<std::string>> known_kinds(const std::vector<std::string>& words);
/// "lockstep live redis --adapter 'node a.js' --simulate"
std::string command_line_of(SubjectOptions options, const Secrets& secrets);
/// "redis", or "server" for any other.
std::string short_name_of(const SubjectOptions& options);

}  // namespace lockstep::real::live
