#pragma once

#include <string_view>

namespace lockstep::ctl {

/// Writes a result to standard output. Throws if that fails.
void print(std::string_view text);

/// Writes "lockstepctl: MESSAGE" to standard error, with control characters escaped. A failure is
/// ignored, because it must not disturb a job.
void note(std::string_view message);

}  // namespace lockstep::ctl
