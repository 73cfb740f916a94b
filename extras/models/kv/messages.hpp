#pragma once

#include "extras/models/kv/table.hpp"
#include "scenarios/world/guest_payload.hpp"
#include "sim/types.hpp"

#include <optional>

namespace lockstep::kv {

/// A transaction for the server. The answer is a Reply.
struct Request {
    static constexpr const char* name = "kv-request";
    std::uint64_t id = 0;
    Transaction transaction;
    /// Answer when this number of replicas have the changes, or after a second.
    std::uint32_t wait_for_replicas = 0;
    static void visit(auto&& self, auto&& field) {
        field("id", self.id);
        field("transaction", self.transaction);
        field("wait_for_replicas", self.wait_for_replicas);
    }
    std::string text() const { return to_string(transaction); }
};

struct Reply {
    static constexpr const char* name = "kv-reply";
    std::uint64_t id = 0;
    Result result;
    std::uint32_t replicas = 0;  ///< how many replicas have the changes
    bool refused = false;        ///< this server does not accept the request, or has given it up
    sim::ProcessId primary;      ///< if refused: whom to ask instead, if the server knows
    /// With ConsensusOptions::tells_term: that of the log entry, or of the leader that has
    /// answered.
    Term term{};
    static void visit(auto&& self, auto&& field) {
        field("id", self.id);
        field("result", self.result);
        field("replicas", self.replicas);
        field("refused", self.refused);
        field("primary", self.primary);
    }
    std::optional<sim::ProcessId> redirect() const {
        return refused ? std::optional(primary) : std::nullopt;
    }
};

/// Asks for a Notice as soon as a record whose key begins with `prefix` has changed after the
/// revision `after`. A server forgets this request when it has sent the notice, and when it
/// restarts.
struct Watch {
    static constexpr const char* name = "kv-watch";
    std::uint64_t id = 0;
    std::string prefix;
    std::uint64_t after = 0;
    static void visit(auto&& self, auto&& field) {
        field("id", self.id);
        field("prefix", self.prefix);
        field("after", self.after);
    }
};

/// The answer to a Watch. It is sent once. If it is lost, the client never hears of the change.
struct Notice {
    static constexpr const char* name = "kv-notice";
    std::uint64_t id = 0;
    std::uint64_t revision = 0;  ///< zero: the server has ended the watch
    static void visit(auto&& self, auto&& field) {
        field("id", self.id);
        field("revision", self.revision);
    }
};

inline auto& term_of(auto& message) {
    if constexpr (requires { message.reply; })
        return message.reply.term;
    else
        return message.term;
}

/// For a message that ends in a Reply. A term of zero takes no byte, so that stored repros with
/// network.per_kib keep their times.
template <class T, std::uint16_t number>
struct ReplyPayload : world::PlainPayload<T, number> {
    static void encode(const T& message, Writer& out) {
        world::PlainPayload<T, number>::encode(message, out);
        if (term_of(message)) out.id(term_of(message));
    }
    static bool decode(Reader& in, T& message) {
        if (world::PlainPayload<T, number>::decode(in, message) && !in.done())
            term_of(message) = in.id<Term>();
        return !in.failed();
    }
};

}  // namespace lockstep::kv

namespace lockstep::sim {

template <>
struct PayloadTraits<kv::Request> : world::PlainPayload<kv::Request, world::StoreFamily + 0> {};
template <>
struct PayloadTraits<kv::Reply> : kv::ReplyPayload<kv::Reply, world::StoreFamily + 1> {};
template <>
struct PayloadTraits<kv::Watch> : world::PlainPayload<kv::Watch, world::StoreFamily + 2> {};
template <>
struct PayloadTraits<kv::Notice> : world::PlainPayload<kv::Notice, world::StoreFamily + 3> {};

}  // namespace lockstep::sim
