#pragma once

#include "core/base/result.hpp"
#include "extras/advisor/advice/report.hpp"

#include <string>
#include <vector>

namespace lockstep::advisor::command {

struct LeaseSettings {
    std::string text;    ///< text to print
    bool found = false;  ///< false if no setting is recommended
    /// The same for the first screen, which has no room for all of it.
    std::vector<AnswerLine> brief = {};
};
/// Returns the recommended setting in the format of another system. If that system would have to
/// round the setting, returns an error: the rounded setting was not simulated. To avoid this, run
/// the sweep with --emit, which tries only settings that the system accepts.
Result<LeaseSettings> lease_emit(const std::string& system, const Sweep& sweep,
                                 const Conclusions& conclusions);

/// Returns the recommended times in words, for users who name no system. Empty if there are none.
std::vector<AnswerLine> plain_settings(const Sweep& sweep, const Conclusions& conclusions);

}  // namespace lockstep::advisor::command
