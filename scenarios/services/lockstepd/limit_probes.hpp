#pragma once

#include <string>

namespace lockstep::services::lockstepd {

/// The first difference of each kind between the servers of the two versions, or "".
struct LimitFindings {
    std::string shrunk;   ///< only the new one refuses a call
    std::string misread;  ///< both refuse it, but a real client draws different conclusions
};

/// Puts the same calls to both versions' parsers: at and beyond each limit of the base, and with a
/// wrong route or role. The clients of a run make no such calls. Needs a linked base.
const LimitFindings& probe_limits();

}  // namespace lockstep::services::lockstepd
