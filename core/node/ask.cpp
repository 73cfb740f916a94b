#include "core/node/ask.hpp"

#include "core/raft/codec.hpp"
#include "core/raft/identity.hpp"

#include <fmt/core.h>

#include <utility>

namespace lockstep::node {
namespace {

template <class Enum>
void put_enum(Enum value, Writer& out) {
    out.u8(static_cast<std::uint8_t>(value));
}

template <class Enum>
Enum get_enum(Enum last, Reader& in) {
    return in.enumerator<Enum>(static_cast<std::size_t>(last) + 1);
}

Duration checked_ttl(Duration ttl, Reader& in) {
    if (ttl.ns < 0 || ttl > longest_lease) in.fail();
    return ttl;
}

void put(const raft::Message& message, Writer& out) {
    raft::encode(message, out);
}

void put(const Ask& ask, Writer& out) {
    put_enum(ask.kind, out);
    out.u64(ask.id);
    out.id(ask.term);
    lock::encode(ask.order, out);
    put_enum(ask.change.kind, out);
    out.id(ask.change.server);
    out.text(ask.change.address);
    out.id(ask.change.after);
    out.text(ask.after);
    out.u32(ask.limit);
}

Ask get_ask(Reader& in) {
    Ask ask;
    ask.kind = get_enum(Ask::Kind::Move, in);
    ask.id = in.u64();
    ask.term = in.id<Term>();
    ask.order = lock::read_order(in);
    ask.order.ttl = checked_ttl(ask.order.ttl, in);
    ask.change.kind = get_enum(events::ChangeKind::Transfer, in);
    ask.change.server = in.id<NodeId>();
    ask.change.address = in.text();
    ask.change.after = in.id<LogIndex>();
    ask.after = in.text();
    ask.limit = in.u32();
    return ask;
}

void put(const Reply& reply, Writer& out) {
    out.u64(reply.id);
    put_enum(reply.status, out);
    out.id(reply.session);
    out.id(reply.token);
    out.duration(reply.ttl);
    put_enum(reply.change, out);
    out.id(reply.member);
    out.varint(reply.locks.size());
    for (const LockView& lock : reply.locks) {
        out.text(lock.name);
        out.text(lock.holder);
        out.id(lock.token);
        out.duration(lock.ttl);
        out.varint(lock.waiting);
        out.varint(lock.waiters.size());
        for (const std::string& waiter : lock.waiters) out.text(waiter);
    }
}

Reply get_reply(Reader& in) {
    Reply reply;
    reply.id = in.u64();
    reply.status = get_enum(Reply::Status::NoAddress, in);
    reply.session = in.id<SessionId>();
    reply.token = in.id<FencingToken>();
    reply.ttl = checked_ttl(in.duration(), in);
    reply.change = get_enum(events::ChangeStatus::TooMany, in);
    reply.member = in.id<NodeId>();
    for (std::size_t left = in.count(); left > 0 && !in.failed(); --left) {
        LockView& lock = reply.locks.emplace_back();
        lock.name = in.text();
        lock.holder = in.text();
        lock.token = in.id<FencingToken>();
        lock.ttl = in.duration();
        lock.waiting = in.varint();
        for (std::size_t waiters = in.count(); waiters > 0 && !in.failed(); --waiters)
            lock.waiters.push_back(in.text());
    }
    return reply;
}

void put(const Wake& wake, Writer& out) {
    out.u64(wake.key);
}

Content get_content(Reader& in) {
    switch (in.u8()) {
        case 0: {
            raft::Message message;
            if (!raft::decode(in, message)) in.fail();
            return message;
        }
        case 1:
            return get_ask(in);
        case 2:
            return get_reply(in);
        case 3:
            return Wake{in.u64()};
        default:
            in.fail();
            return Wake{};
    }
}

}  // namespace

// The identity always names group 0, so that it can be checked before the group is known.
void encode(const Letter& letter, const Config& own, Writer& out) {
    raft::encode(own.identity(0), out);
    out.id(letter.peer);
    out.varint(letter.group);
    out.u8(static_cast<std::uint8_t>(letter.content.index()));
    std::visit([&](const auto& content) { put(content, out); }, letter.content);
}

Result<Letter> open_letter(std::span<const std::byte> bytes, const Config& own) {
    Reader in(bytes);
    raft::Identity from;
    if (const std::string wrong = raft::read_identity(in, own.identity(0), from); !wrong.empty())
        return Error{"the peer's message " + wrong, {}};
    const auto to = in.id<NodeId>();
    const std::uint64_t group = in.varint();
    Content content = get_content(in);
    if (!in.done() || group >= own.groups || !from.member || from.member == own.self)
        return Error{fmt::format("the message of member {} is malformed", from.member.value), {}};
    if (to != own.self)
        return Error{fmt::format("member {} expects member {} at this address, but this is member "
                                 "{}; if member {} is gone, remove it",
                                 from.member.value, to.value, own.self.value, to.value),
                     {}};
    return Letter{from.member, static_cast<std::uint32_t>(group), std::move(content)};
}

}  // namespace lockstep::node
