#include "harness/checks/time_limits.hpp"

#include "harness/services/built_in.hpp"

#include <algorithm>

namespace lockstep::harness {

Duration slack_of(const scenario::Resolved& settings) {
    if (settings.slack < scenario::RunSettings().slack) return settings.slack;
    return std::max(settings.slack, rules_of(settings.service).time_limits(settings).slack);
}

}  // namespace lockstep::harness
