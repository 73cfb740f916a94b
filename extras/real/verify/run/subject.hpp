#pragma once

#include "core/base/result.hpp"
#include "extras/real/verify/model/episode.hpp"

namespace lockstep::real::verify {

/// Checks the options of `lockstep verify`, and finds the servers' programs. Runs none.
Result<Subject> subject_of(const Options& options);
/// "lockstep verify redis --worker ./worker --check ./check", without passwords.
std::string command_line_of(const Subject& subject);

}  // namespace lockstep::real::verify
