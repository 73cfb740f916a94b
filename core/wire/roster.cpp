#include "core/wire/roster.hpp"

#include "core/base/codec.hpp"

#include <algorithm>

namespace lockstep::wire {

Blob encode(const Roster& roster) {
    Writer out;
    out.id(roster.since);
    out.varint(roster.servers.size());
    for (const NodeId server : roster.servers) out.id(server);
    return Blob::copy_of(out.bytes());
}

std::optional<Roster> decode_roster(const Blob& bytes) {
    Reader in(bytes.bytes());
    Roster roster{in.id<LogIndex>(), {}};
    for (std::size_t left = in.count(); left > 0; --left) roster.servers.push_back(in.id<NodeId>());
    if (!in.done() || roster.servers.empty() || std::ranges::contains(roster.servers, NodeId()))
        return std::nullopt;
    return roster;
}

}  // namespace lockstep::wire
