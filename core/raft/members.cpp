#include "core/raft/members.hpp"

#include "core/base/codec.hpp"
#include "core/base/format.hpp"

#include <algorithm>

namespace lockstep::raft {

Membership Membership::of_voters(std::span<const NodeId> ids) {
    Membership all;
    for (const NodeId id : ids) all.members.push_back({id});
    return all;
}

const Member* Membership::find(NodeId id) const {
    const auto found = std::ranges::find(members, id, &Member::id);
    return found == members.end() ? nullptr : &*found;
}

bool Membership::votes(NodeId id) const {
    const Member* member = find(id);
    return member != nullptr && member->votes;
}

std::vector<NodeId> Membership::voters() const {
    std::vector<NodeId> ids;
    for (const Member& member : members)
        if (member.votes) ids.push_back(member.id);
    return ids;
}

events::MembersChanged Membership::event() const {
    events::MembersChanged changed{since, {}, {}};
    for (const Member& member : members)
        (member.votes ? changed.voters : changed.learners).value |= events::only(member.id).value;
    return changed;
}

Blob encode(const Membership& membership) {
    Writer out;
    out.id(membership.since);
    out.varint(membership.members.size());
    for (const Member& member : membership.members) {
        out.id(member.id);
        out.boolean(member.votes);
        out.text(member.address);
    }
    out.varint(membership.retired.size());
    for (const NodeId id : membership.retired) out.id(id);
    return Blob::copy_of(out.bytes());
}

std::optional<Membership> decode_members(const Blob& bytes) {
    Reader in(bytes.bytes());
    Membership read;
    read.since = in.id<LogIndex>();
    const std::size_t count = in.count();
    if (count > Membership::most) return std::nullopt;
    NodeId last;
    for (std::size_t i = 0; i < count; ++i) {
        Member& member = read.members.emplace_back();
        member.id = in.id<NodeId>();
        member.votes = in.boolean();
        member.address = in.text();
        if (member.id <= last) return std::nullopt;
        last = member.id;
    }
    last = NodeId();
    for (std::size_t left = in.count(); left > 0; --left) {
        const auto id = in.id<NodeId>();
        if (id <= last || read.find(id) != nullptr) return std::nullopt;
        read.retired.push_back(id);
        last = id;
    }
    if (!in.done() || std::ranges::none_of(read.members, &Member::votes)) return std::nullopt;
    return read;
}

std::string to_string(const Membership& membership) {
    std::string text;
    for (const Member& member : membership.members) {
        if (!text.empty()) text += ',';
        const std::string name = fmt::format("n{}", member.id.value);
        text += member.votes ? name : "(" + name + ")";
    }
    return text;
}

namespace {

events::ChangeStatus move_to(const std::string& address, Member& member) {
    if (address.empty() || address == member.address) return events::ChangeStatus::Done;
    member.address = address;
    return events::ChangeStatus::Begun;
}

}  // namespace

events::ChangeStatus apply(const Change& change, Membership& now) {
    using events::ChangeKind;
    using events::ChangeStatus;
    const NodeId id = change.server;
    const auto place = std::ranges::lower_bound(now.members, id, {}, &Member::id);
    const bool present = place != now.members.end() && place->id == id;
    const bool retired = std::ranges::binary_search(now.retired, id);
    if (change.kind == ChangeKind::AddLearner) {
        if (present) return move_to(change.address, *place);
        if (retired || !id) return ChangeStatus::IdUsed;
        if (now.members.size() >= Membership::most) return ChangeStatus::TooMany;
        now.members.insert(place, {id, false, change.address});
    } else if (change.kind == ChangeKind::Promote) {
        if (!present) return ChangeStatus::NotAMember;
        if (place->votes) return ChangeStatus::Done;
        place->votes = true;
    } else {
        if (!present) return retired ? ChangeStatus::Done : ChangeStatus::NotAMember;
        if (place->votes && now.voters().size() == 1) return ChangeStatus::LastVoter;
        now.members.erase(place);
        now.retired.insert(std::ranges::lower_bound(now.retired, id), id);
    }
    return ChangeStatus::Begun;
}

}  // namespace lockstep::raft
