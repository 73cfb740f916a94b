#include "tools/repro/explain/one_group.hpp"

#include "scenarios/world/recorder.hpp"

namespace lockstep::repro {

harness::Outcome seen_by_group(const harness::Outcome& outcome, std::uint32_t group) {
    harness::Outcome seen = outcome;
    for (harness::LoggedEvent& logged : seen.log)
        if (logged.group != group && logged.group != world::no_group)
            logged = {logged.at, {}, sim::WorldEvent(sim::MessagesCounted{})};
    return seen;
}

}  // namespace lockstep::repro
