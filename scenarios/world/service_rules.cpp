#include "scenarios/world/service_rules.hpp"

#include "core/base/assert.hpp"
#include "properties/facts/property_traits.hpp"
#include "scenarios/format/call_times.hpp"

#include <algorithm>

namespace lockstep::world {

bool ServiceRules::has_evidence(const ServiceFace& face, properties::PropertyId id) const {
    using enum properties::Offer;
    switch (properties::traits_of(id).offer) {
        case Nothing:
            return true;
        case Tokens:
            return face.gives_tokens;
        case Exclusion:
            return face.excludes;
        case Leaders:
            return face.reports_leaders;
        case Grants:
            return face.reports_grants;
        case GrantsAndTokens:
            return face.reports_grants && face.gives_tokens;
        case OwnChecks:
            return traits.has_own_checks;
        case Internals:
        case Http:
            return false;
    }
    LOCKSTEP_ASSERT(false, "property {}", static_cast<int>(id));
}

TimeLimits ServiceRules::time_limits(const scenario::Resolved& settings) const {
    const scenario::CallTimes times(settings);
    TimeLimits limits;
    limits.notice = settings.client_link.delay.max + settings.longest_queue();
    // Allow time for three calls: an earlier call in the queue, the call itself, and one retry.
    limits.slack = times.idle_call(hops(settings)) * 3;
    if (!traits.promises_progress) return limits;
    limits.request = times.longest_call(false);
    // An outage may last live1_bound() (ten election timeouts), plus extra time for clients to time
    // out and retry. The extra time doubles the bound, but never raises it above 20 s. For example,
    // 3 s becomes 6 s, 15 s becomes 20 s, and 30 s stays 30 s.
    limits.outage = std::clamp(seconds(20), settings.live1_bound(), settings.live1_bound() * 2);
    return limits;
}

}  // namespace lockstep::world
