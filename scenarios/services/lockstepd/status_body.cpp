// Compares the body of GET /cluster with what a node knows.
#include "core/base/format.hpp"
#include "core/node/node.hpp"
#include "scenarios/services/lockstepd/calls.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>

namespace lockstep::services::lockstepd {

bool describes(std::string_view body, const node::Node& node) {
    using Json = nlohmann::json;
    const node::Config& config = node.config();
    Json groups = Json::array();
    for (std::uint32_t group = 0; group < config.groups; ++group) {
        const raft::Replica& replica = node.server(group).replica();
        const lock::Table& table = node.server(group).table();
        Json members = Json::array();
        for (const raft::Member& member : replica.members().members)
            members.push_back(
                {{"id", member.id.value}, {"address", member.address}, {"voter", member.votes}});
        std::size_t locks = 0;
        table.for_each_name("", [&](std::string_view name, LockId) {
            locks += name == node::quiet_lock ? 0 : 1;
            return true;
        });
        groups.push_back({{"group", group},
                          {"leader", replica.leader().value},
                          {"term", replica.term().value},
                          {"commitIndex", replica.commit_index().value},
                          {"appliedIndex", table.applied().value},
                          {"locks", locks},
                          {"sessions", table.session_count()},
                          {"quiet", table.delayed(table.number_of(node::quiet_lock))},
                          {"members", members}});
    }
    const Json known{{"cluster", fmt::format("{:016x}", config.cluster)},
                     {"member", config.self.value},
                     {"shards", config.groups},
                     {"groups", groups}};
    // The body may have more members than these.
    const Json changes = Json::diff(known, Json::parse(body, nullptr, false));
    return std::ranges::all_of(changes, [](const Json& change) {
        return change.at("op") == "add" && !change.at("path").get<std::string>().ends_with("/-");
    });
}

}  // namespace lockstep::services::lockstepd
