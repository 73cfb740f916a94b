// Counts the marks about members, transfers and groups.
#include "harness/meters/marks.hpp"
#include "properties/facts/members.hpp"

#include <algorithm>

namespace lockstep::harness {

using events::ChangeKind;
using events::ChangeStatus;

void Marks::on(const world::Stamp& stamp, const events::MembersChanged& e) {
    Group& group = group_of(stamp);
    if (!e.index) group.first_voters = e.voters;
    if (!group.voters || group.leaders.contains(stamp.process)) group.voters = e.voters;
    Replica& replica = group.replicas[stamp.process];
    if (e.index < replica.members) hit(Mark::ChangeUndone);
    if (replica.installed + 1 == stamp.ordinal && replica.members) hit(Mark::MembersFromSnapshot);
    replica.members = e.index;
    if (!group.leaders.contains(stamp.process)) return;
    if ((e.voters.value & events::only(stamp.process).value) == 0) hit(Mark::LeaderRemoved);
    if ((e.voters.value & group.first_voters.value) == 0) hit(Mark::AllServersReplaced);
}

void Marks::on(const world::Stamp& stamp, const events::ChangeTold& e) {
    if (e.status >= ChangeStatus::NotAMember) hit(Mark::OperationFailed);
    if (e.change == ChangeKind::Transfer) return;
    if (e.status == ChangeStatus::Begun) group_of(stamp).changing = true;
    if (e.status == ChangeStatus::NoMajority) hit(Mark::ChangeRefused);
    if (e.status != ChangeStatus::Done) return;
    group_of(stamp).changing = false;
    if (e.change == ChangeKind::AddLearner) hit(Mark::LearnerAdded);
    if (e.change == ChangeKind::Promote) hit(Mark::LearnerPromoted);
    if (e.change == ChangeKind::Remove) hit(Mark::MemberRemoved);
}

void Marks::on(const world::Stamp& stamp, const events::TransferBegan& e) {
    group_of(stamp).successor = {e.term.next(), e.successor};
}

/// Call this before the group knows its new leader.
void Marks::elected_in_group(const world::Stamp& stamp, Term term) {
    const Group& group = group_of(stamp);
    if (group.successor == std::pair(term, stamp.process))
        hit(Mark::LeadershipTransferred);
    else if (group.changing)
        hit(Mark::ElectedDuringChange);
}

void Marks::granted_in_group() {
    const auto stopped = [this](const Group& group) {
        return group.voters &&
               !properties::Members::is_majority(events::ServerSet(~down_.value), group.voters);
    };
    if (groups_.size() > 1 && std::ranges::any_of(groups_, stopped))
        hit(Mark::GrantedBesideStoppedGroup);
}

}  // namespace lockstep::harness
