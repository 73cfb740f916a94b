#include "core/base/assert.hpp"
#include "core/raft/replica.hpp"
#include "core/wire/shards.hpp"
#include "tests/rapid/luck.hpp"

#include <algorithm>
#include <cstdint>
#include <vector>

namespace lockstep::test::members {
namespace {

using events::ChangeKind;
using events::ChangeStatus;

/// Returns Begun if the members allow the change.
ChangeStatus status_by_members(const raft::Membership& members, const raft::Change& change) {
    const raft::Member* member = members.find(change.server);
    const bool retired = std::ranges::contains(members.retired, change.server);
    if (change.kind == ChangeKind::AddLearner && member != nullptr) return ChangeStatus::Done;
    if (change.kind == ChangeKind::AddLearner)
        return retired ? ChangeStatus::IdUsed : ChangeStatus::Begun;
    if (member == nullptr)
        return retired && change.kind == ChangeKind::Remove ? ChangeStatus::Done
                                                            : ChangeStatus::NotAMember;
    if (change.kind == ChangeKind::Promote)
        return member->votes ? ChangeStatus::Done : ChangeStatus::Begun;
    return members.voters() == std::vector{change.server} ? ChangeStatus::LastVoter
                                                          : ChangeStatus::Begun;
}

}  // namespace

/// Changes a group at random. Ids repeat often, and sometimes the group grows to its limit.
void change_members(Luck& luck) {
    raft::Membership members;
    members.members = {{NodeId(1), true}};
    const bool grows = luck.below(8) == 0;
    for (std::uint32_t step = 0; step < (grows ? 2 * raft::Membership::most : 24); ++step) {
        const raft::Change change =
            grows ? raft::Change{ChangeKind::AddLearner, NodeId(2 + step)}
                  : raft::Change{static_cast<ChangeKind>(luck.below(3)),
                                 NodeId(1 + static_cast<std::uint32_t>(luck.below(5)))};
        const bool full = members.members.size() == raft::Membership::most;
        const ChangeStatus right =
            full ? ChangeStatus::TooMany : status_by_members(members, change);
        const raft::Membership before = members;
        const ChangeStatus status = apply(change, members);
        RC_ASSERT(events::to_string(status) == events::to_string(right));
        RC_ASSERT((members != before) == (right == ChangeStatus::Begun));
        RC_ASSERT((raft::decode_members(encode(members)) == members));
    }
}

void check_placement(Luck& luck) {
    const auto up_to = [&](std::uint64_t most) {
        return 1 + static_cast<std::uint32_t>(luck.below(most));
    };
    const std::uint32_t servers = up_to(7);
    const std::uint32_t size = up_to(servers);
    std::vector<int> hosted(servers);
    std::vector<int> led(servers);
    for (const wire::Placement& group : wire::place_groups(up_to(9), servers, size)) {
        bool fits = group.voters.size() == size && std::ranges::is_sorted(group.voters) &&
                    std::ranges::count(group.voters, group.leader) == 1;
        for (const NodeId voter : group.voters) {
            ++hosted.at(voter.value - 1);
            fits = fits && led.at(group.leader.value - 1) <= led.at(voter.value - 1);
        }
        const auto [fewest, most] = std::ranges::minmax(hosted);
        LOCKSTEP_ASSERT(fits && most - fewest <= 1,
                        "groups of {} would be spread unevenly over {} servers", size, servers);
        ++led.at(group.leader.value - 1);
    }
}

TEST_CASE("members: former members take no place") {
    raft::Membership members;
    members.members = {{NodeId(1), true}};
    for (NodeId id(2); id.value < 3 * raft::Membership::most; id = id.next()) {
        REQUIRE(apply({ChangeKind::AddLearner, id}, members) == ChangeStatus::Begun);
        REQUIRE(apply({ChangeKind::Remove, id}, members) == ChangeStatus::Begun);
    }
    CHECK((raft::decode_members(encode(members)) == members));
}

TEST_CASE("members: a change has the documented answer, and survives the codec") {
    check_with_luck(300, change_members);
}

TEST_CASE("members: groups and leaders are spread evenly") {
    check_with_luck(300, check_placement);
}

}  // namespace lockstep::test::members
