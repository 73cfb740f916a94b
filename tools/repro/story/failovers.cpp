#include "tools/repro/story/failovers.hpp"

#include "core/base/format.hpp"

#include <variant>

namespace lockstep::harness {

void Failovers::hear(const LoggedEvent& logged) {
    const auto* event = std::get_if<events::Event>(&logged.what);
    if (const auto* elected = std::get_if<events::BecameLeader>(event)) {
        Leader& leader = leaders_[logged.group];
        if (elected->term >= leader.term) leader = {logged.process, elected->term, {}};
    } else if (const auto* transfer = std::get_if<events::TransferBegan>(event)) {
        leaders_[logged.group].successor = transfer->successor;
    } else if (std::get_if<events::TransferAborted>(event) != nullptr) {
        leaders_[logged.group].successor = {};
    }
}

std::string Failovers::election_text(const Names& names, std::uint32_t group, sim::ProcessId server,
                                     Term term) const {
    std::string text = fmt::format("is elected leader, term {}", term.value);
    const auto found = leaders_.find(group);
    if (found == leaders_.end()) return text;
    const Leader& old = found->second;
    if (old.server && old.server != server && old.successor != server && old.term < term)
        text += ": a failover from " + names.process(old.server);
    return text;
}

}  // namespace lockstep::harness
