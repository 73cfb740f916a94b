#include "tools/repro/story/failovers.hpp"

#include "core/base/format.hpp"

#include <variant>

namespace lockstep::harness {

void Failovers::hear(const LoggedEvent& logged) {
    if (const auto* event = std::get_if<events::Event>(&logged.what))
        leaders_.hear(logged.group, logged.process, *event);
}

std::string Failovers::election_text(const Names& names, std::uint32_t group, sim::ProcessId server,
                                     Term term) const {
    std::string text = fmt::format("is elected leader, term {}", term.value);
    if (const sim::ProcessId old = leaders_.failover_from(group, server, term))
        text += ": a failover from " + names.process(old);
    return text;
}

}  // namespace lockstep::harness
