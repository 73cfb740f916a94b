#include "extras/real/live/explore/availability.hpp"

#include "core/base/format.hpp"
#include "extras/real/live/situations/aftermath.hpp"
#include "extras/real/live/situations/beliefs.hpp"

#include <cstddef>
#include <map>
#include <vector>

namespace lockstep::real::live {

TimedVerdict judge_survival(const Trace& trace, const Setup& setup) {
    for (const Hold& hold : trace.holds) {
        if (hold.ending != Hold::Ending::Told) continue;
        std::vector<Fault> near;
        for (const Fault& fault : trace.faults) {
            const bool is_back_off =
                fault.is_back_off && !near.empty() && fault.from == near.back().to;
            if (fault.hits(hold.client) && fault.from <= hold.ended && !is_back_off &&
                fault.to >= hold.asked - setup.past_lease().ns)
                near.push_back(fault);
        }
        if (near.size() != 1) continue;
        using enum Fault::Kind;
        const Fault& fault = near.front();
        const bool passes = fault.kind == Pause || fault.kind == Cut || fault.kind == Delay ||
                            (fault.kind == Reset && !setup.lives_in_session()) ||
                            (fault.kind == ServerPause && !fault.is_partial);
        // The holder may be about to renew, TCP may double a cut, and a second try takes time, too.
        if (!passes || fault.from < hold.granted || Duration{fault.to - fault.from} > setup.ttl / 8)
            continue;
        return {{Outcome::LostWithoutNeed,
                 fmt::format("a fault of {} cost {} the lock", rough_text({fault.to - fault.from}),
                             client_name(hold.client)),
                 "", Cause::ShortFault, false},
                hold.ended};
    }
    return {};
}

TimedVerdict judge_recovery(const Trace& trace, const Setup& setup) {
    const Beliefs beliefs(trace, setup);
    std::map<std::size_t, std::size_t> losses;
    for (const Hold& hold : trace.holds) {
        if (hold.asked < trace.script_ended || hold.ending != Hold::Ending::Told ||
            beliefs.is_spent(hold, hold.ended) || !beliefs.is_undisturbed(hold, hold.ended) ||
            ++losses[hold.client] < 2)
            continue;
        return {lost_afterwards(trace, setup, hold), hold.ended};
    }
    return {};
}

}  // namespace lockstep::real::live
