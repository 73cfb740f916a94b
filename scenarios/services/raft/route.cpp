#include "scenarios/services/raft/route.hpp"

#include "core/raft/codec.hpp"
#include "core/raft/identity.hpp"

namespace lockstep::services {

std::string to_string(const Framed& framed) {
    Reader in(framed.bytes.bytes());
    raft::Identity from;
    raft::Message message;
    (void)raft::read_identity(in, {}, from);
    if (!raft::decode(in, message)) return "malformed";
    if (from.groups == 1) return raft::to_string(message);
    return fmt::format("{} group={}", raft::to_string(message), from.group);
}

}  // namespace lockstep::services

namespace lockstep::sim {

using services::ChangeReply;
using services::ChangeRequest;
using services::Framed;

void PayloadTraits<Framed>::encode(const Framed& framed, Writer& out) {
    out.varint(framed.group);
    out.varint(framed.kind);
    out.blob(framed.bytes);
}

bool PayloadTraits<Framed>::decode(Reader& in, Framed& framed) {
    framed.group = static_cast<std::uint32_t>(in.varint());
    framed.kind = static_cast<std::uint16_t>(in.varint());
    framed.bytes = in.blob();
    return !in.failed();
}

void PayloadTraits<ChangeRequest>::encode(const ChangeRequest& request, Writer& out) {
    out.varint(request.number);
    out.u8(static_cast<std::uint8_t>(request.change.kind));
    out.id(request.change.server);
    out.text(request.change.address);
    out.id(request.change.after);
}

bool PayloadTraits<ChangeRequest>::decode(Reader& in, ChangeRequest& request) {
    request.number = in.varint();
    request.change.kind = static_cast<events::ChangeKind>(in.u8());
    request.change.server = in.id<NodeId>();
    request.change.address = in.text();
    request.change.after = in.id<LogIndex>();
    return !in.failed();
}

std::string PayloadTraits<ChangeRequest>::print(const ChangeRequest& request) {
    return fmt::format("change number={} {} server={}", request.number,
                       events::to_string(request.change.kind), request.change.server.value);
}

void PayloadTraits<ChangeReply>::encode(const ChangeReply& reply, Writer& out) {
    out.varint(reply.number);
    out.u8(static_cast<std::uint8_t>(reply.status));
    out.id(reply.leader);
    out.blob(reply.members);
}

bool PayloadTraits<ChangeReply>::decode(Reader& in, ChangeReply& reply) {
    reply.number = in.varint();
    reply.status = static_cast<events::ChangeStatus>(in.u8());
    reply.leader = in.id<NodeId>();
    reply.members = in.blob();
    return !in.failed();
}

std::string PayloadTraits<ChangeReply>::print(const ChangeReply& reply) {
    return fmt::format("change-reply number={} {} leader={}", reply.number,
                       events::to_string(reply.status), reply.leader.value);
}

}  // namespace lockstep::sim
