#include "tools/repro/story/member_words.hpp"

#include "core/base/format.hpp"
#include "scenarios/world/decision_words.hpp"

#include <array>
#include <string_view>

namespace lockstep::repro {

std::string sentence(const harness::Names& names, const events::MembersChanged& e) {
    return fmt::format("changes its list of members to voters {}{}", names.servers(e.voters),
                       e.learners ? " and learners " + names.servers(e.learners) : "");
}

std::string sentence(const harness::Names& names, const events::TransferBegan& e) {
    return world::transfer_began_words(names.process(e.successor));
}

std::string sentence(const harness::Names& names, const events::TransferAborted& e) {
    return world::transfer_aborted_words(names.process(e.successor));
}

std::string sentence(const harness::Names& names, const events::ChangeTold& e) {
    constexpr std::array<std::string_view, 4> requests{"add the learner", "promote", "remove",
                                                       "hand leadership to"};
    constexpr std::array<std::string_view, 11> answers{
        "done",
        "begun",
        "this server does not lead",
        "not now, the leader declines",
        "not yet, that server is behind or does not answer",
        "REFUSED for now, no majority of the new voters answers",
        "REFUSED, that server is no member",
        "REFUSED, that server is only a learner",
        "REFUSED, a removed server had that id",
        "REFUSED, that server is the last voter",
        "REFUSED, the group is full"};
    return fmt::format("gets the answer to \"{} {}\": {}",
                       requests.at(static_cast<std::size_t>(e.change)), names.process(e.server),
                       answers.at(static_cast<std::size_t>(e.status)));
}

std::string sentence(const harness::Names& names, const events::ServersLearned& e) {
    return fmt::format("learns that the servers are {}", names.servers(e.servers));
}

std::string sentence(const harness::Names& /*names*/, const events::LogMissing& /*e*/) {
    return "has lost its log, and stays out of the group";
}

}  // namespace lockstep::repro
