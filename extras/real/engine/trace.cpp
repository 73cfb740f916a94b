#include "extras/real/engine/trace.hpp"

#include "core/base/assert.hpp"

#include <map>

namespace lockstep::real {

void assert_sound(const Trace& trace) {
    std::map<std::size_t, Time> idle_since;
    Time last_grant = 0;
    for (const Hold& hold : trace.holds) {
        LOCKSTEP_ASSERT(idle_since[hold.client] <= hold.asked && hold.asked <= hold.granted &&
                            last_grant <= hold.granted && hold.granted <= hold.ended,
                        "the hold of client {} from {} is out of order", hold.client, hold.granted);
        LOCKSTEP_ASSERT((hold.ending == Hold::Ending::None) == (hold.ended == never),
                        "the hold of client {} from {} has half an end", hold.client, hold.granted);
        for (const Call& check : hold.confirmations)
            LOCKSTEP_ASSERT(hold.granted <= check.asked && check.answered <= hold.ended,
                            "the check at {} is outside its hold", check.asked);
        idle_since[hold.client] = hold.ended;
        last_grant = hold.granted;
    }
    for (const Fault& fault : trace.faults)
        LOCKSTEP_ASSERT(fault.from <= fault.to, "a fault lasts from {} to {}", fault.from,
                        fault.to);
}

}  // namespace lockstep::real
