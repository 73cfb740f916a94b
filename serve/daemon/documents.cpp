#include "serve/daemon/documents.hpp"

#include "core/node/config.hpp"
#include "core/node/json_members.hpp"
#include "serve/common/failure.hpp"

#include <charconv>
#include <cstdint>

namespace lockstep::serve {

Result<raft::Identity> parse_new_member(std::string_view text) {
    node::JsonMembers members(text);
    raft::Identity identity;
    const std::string cluster = members.text("cluster");
    const char* const end = cluster.data() + cluster.size();
    if (cluster.size() != 16 ||
        std::from_chars(cluster.data(), end, identity.cluster, 16).ptr != end)
        return failure("has no valid \"cluster\"; expected 16 hexadecimal digits");
    identity.member = NodeId(static_cast<std::uint32_t>(members.number("member", 1, UINT32_MAX)));
    identity.groups = static_cast<std::uint32_t>(members.number("shards", 1, node::max_groups));
    if (!members.problem().empty()) return failure(members.problem());
    return identity;
}

std::string error_in(std::string_view text) {
    const std::string error = node::JsonMembers(text).text("error");
    return error.empty() ? std::string(text.substr(0, 200)) : error;
}

}  // namespace lockstep::serve
