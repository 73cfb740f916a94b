#include "scenarios/services/raft/groups.hpp"

#include "core/base/hash.hpp"
#include "core/server/server.hpp"
#include "core/wire/shards.hpp"
#include "scenarios/plan/age.hpp"

namespace lockstep::services {

Groups::Groups(const scenario::Resolved& settings) : settings_(settings) {
    for (const wire::Placement& placed :
         wire::place_groups(settings.shards, settings.first_servers(), settings.group_size)) {
        raft::Membership first = raft::Membership::of_voters(placed.voters);
        for (raft::Member& member : first.members)
            member.address = settings.servers[member.id.value - 1];
        groups_.push_back({first,
                           settings.shards > 1 ? placed.leader : NodeId(),
                           first,
                           {{}, placed.voters},
                           {}});
    }
    for (const std::string& name : settings.locks) {
        group_of_.push_back(wire::group_of(name, size()));
        lock_names_.push_back(Blob::copy_of(std::as_bytes(std::span(name))));
        groups_[group_of_.back()].locks.emplace_back(static_cast<std::uint32_t>(group_of_.size()));
    }
}

LogIndex Groups::first_index(std::uint32_t group) const {
    return LogIndex(scenario::Age(settings_).first_index().value +
                    group * std::uint64_t{100'000'000});
}

bool Groups::hosts(NodeId server, std::uint32_t group) const {
    return server.value > settings_.first_servers() || groups_[group].first.votes(server);
}

raft::Identity Groups::identity(NodeId server, std::uint32_t group) const {
    return {hash_words(settings_.seed, hash_name("cluster")), server, group, size()};
}

std::optional<raft::Stored> Groups::first_state(NodeId server, std::uint32_t group) const {
    if (has_lost_disk(server)) return std::nullopt;
    if (!groups_[group].first.votes(server)) return raft::Stored();
    return scenario::Age(settings_).with_term(
        server::first_state(groups_[group].first, first_index(group)));
}

void Groups::saw_committed(std::uint32_t group, const Blob& members) {
    const auto seen = raft::decode_members(members);
    if (!seen || seen->since <= groups_[group].known.since) return;
    groups_[group].known = *seen;
    groups_[group].directory = {seen->since, seen->voters()};
}

}  // namespace lockstep::services
