#pragma once

#include "core/base/format.hpp"
#include "core/raft/members.hpp"
#include "scenarios/world/payloads.hpp"
#include "scenarios/world/recorder.hpp"

#include <string>
#include <type_traits>
#include <utility>

/// The messages of a service with shards, or with members that change.
namespace lockstep::services {

/// A request or reply that names its Raft group.
template <class Message>
struct InGroup {
    std::uint32_t group = 0;
    Message message{};
};

/// An encoded server::Frame. The other fields are for the receiving process and for faults.
struct Framed {
    std::uint32_t group = 0;
    std::uint16_t kind = 0;  ///< of the message inside
    Blob bytes;
};
std::string to_string(const Framed& framed);

struct ChangeRequest {
    std::uint64_t number = 0;  ///< the reply repeats it
    raft::Change change;
};
struct ChangeReply {
    std::uint64_t number = 0;
    events::ChangeStatus status{};
    NodeId leader;  ///< as far as the server knows
    Blob members;   ///< the newest that it knows to be committed
};

/// Sends and picks out the requests and replies of one group. Without shards they name no group.
struct Route {
    std::uint32_t group = world::no_group;

    template <class Message>
    void send(sim::Process& from, NodeId to, Message&& message) const {
        if (group == world::no_group)
            from.send_value(to, std::forward<Message>(message));
        else
            from.send_value(
                to, InGroup<std::remove_cvref_t<Message>>{group, std::forward<Message>(message)});
    }
    /// Returns nullptr if the payload is of another type or group.
    template <class Message>
    Message* take(sim::Payload& payload) const {
        if (group == world::no_group)
            return payload.holds<Message>() ? &payload.get<Message>() : nullptr;
        if (!payload.holds<InGroup<Message>>()) return nullptr;
        auto& named = payload.get<InGroup<Message>>();
        return named.group == group ? &named.message : nullptr;
    }
};

}  // namespace lockstep::services

namespace lockstep::sim {

template <class Message>
struct PayloadTraits<services::InGroup<Message>> {
    using Inner = PayloadTraits<Message>;
    using Named = services::InGroup<Message>;
    static constexpr std::uint16_t kind = Inner::kind;
    static constexpr const char* name = Inner::name;
    static std::uint16_t kind_of(const Named& named) {
        if constexpr (requires { Inner::kind_of(named.message); })
            return Inner::kind_of(named.message);
        else
            return kind;
    }
    static void encode(const Named& named, Writer& out) {
        out.u32(named.group);
        Inner::encode(named.message, out);
    }
    static bool decode(Reader& in, Named& named) {
        named.group = in.u32();
        return Inner::decode(in, named.message);
    }
    static std::string print(const Named& named) {
        return fmt::format("{} group={}", Inner::print(named.message), named.group);
    }
};

template <>
struct PayloadTraits<services::Framed> {
    static constexpr std::uint16_t kind = world::RaftFamily;
    static constexpr const char* name = "frame";
    static std::uint16_t kind_of(const services::Framed& framed) { return framed.kind; }
    static void encode(const services::Framed& framed, Writer& out);
    static bool decode(Reader& in, services::Framed& framed);
    static std::string print(const services::Framed& framed) { return to_string(framed); }
};

template <>
struct PayloadTraits<services::ChangeRequest> {
    static constexpr std::uint16_t kind = world::OperatorFamily;
    static constexpr const char* name = "change";
    static void encode(const services::ChangeRequest& request, Writer& out);
    static bool decode(Reader& in, services::ChangeRequest& request);
    static std::string print(const services::ChangeRequest& request);
};

template <>
struct PayloadTraits<services::ChangeReply> {
    static constexpr std::uint16_t kind = world::OperatorFamily + 1;
    static constexpr const char* name = "change-reply";
    static void encode(const services::ChangeReply& reply, Writer& out);
    static bool decode(Reader& in, services::ChangeReply& reply);
    static std::string print(const services::ChangeReply& reply);
};

}  // namespace lockstep::sim
