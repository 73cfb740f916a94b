#pragma once

#include "core/wire/codec.hpp"
#include "sim/envelope.hpp"

#include <string>
#include <string_view>
#include <variant>

/// How the messages of core/wire are sent in the simulator. Each alternative of a message has its
/// own kind, so that a fault can aim at "the reply to Acquire".
namespace lockstep::world {

/// Numbers of message kinds: the base of the family plus the index of the alternative. For a
/// RequestReply, the operation counts.
enum MessageFamily : std::uint16_t {
    RaftFamily = 0x100,
    RequestFamily = 0x200,
    ReplyFamily = 0x300,
    ResourceRequestFamily = 0x400,
    ResourceReplyFamily = 0x500,
    StoreFamily = 0x600,  ///< extras/models/kv
    OperatorFamily = 0x700,
    /// Services that are not ours number their messages from here on.
    GuestFamily = 0x1000,
};

/// Returns the number of a message kind by its name in scenarios, such as `acquire-reply`. Returns
/// zero if there is no such kind.
std::uint16_t message_kind(std::string_view name);

}  // namespace lockstep::world

namespace lockstep::sim {

template <class T, std::uint16_t family>
struct WireTraits {
    static constexpr std::uint16_t kind = family;
    static std::uint16_t kind_of(const T& message) {
        return static_cast<std::uint16_t>(family + message.index());
    }
    static void encode(const T& message, Writer& out) { wire::encode(message, out); }
    static bool decode(Reader& in, T& message) { return wire::decode(in, message); }
    static std::string print(const T& message) { return wire::to_string(message); }
};

template <>
struct PayloadTraits<wire::Request> : WireTraits<wire::Request, world::RequestFamily> {
    static constexpr const char* name = "request";
};
template <>
struct PayloadTraits<wire::ResourceRequest>
    : WireTraits<wire::ResourceRequest, world::ResourceRequestFamily> {
    static constexpr const char* name = "resource-request";
};
template <>
struct PayloadTraits<wire::ResourceReply>
    : WireTraits<wire::ResourceReply, world::ResourceReplyFamily> {
    static constexpr const char* name = "resource-reply";
};
template <>
struct PayloadTraits<wire::Reply> : WireTraits<wire::Reply, world::ReplyFamily> {
    static constexpr const char* name = "reply";
    static std::uint16_t kind_of(const wire::Reply& message) {
        if (const auto* reply = std::get_if<wire::RequestReply>(&message))
            return static_cast<std::uint16_t>(world::ReplyFamily + 0x10 +
                                              static_cast<std::uint16_t>(reply->operation));
        return static_cast<std::uint16_t>(world::ReplyFamily + message.index());
    }
};

}  // namespace lockstep::sim
