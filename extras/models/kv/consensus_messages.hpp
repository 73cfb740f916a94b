#pragma once

#include "extras/models/kv/messages.hpp"

/// What the servers of a group with consensus tell each other (consensus.hpp), besides the messages
/// of Raft.
namespace lockstep::kv {

/// A request that is passed on to the leader. A write is also stored in Raft's log in this form.
struct Command {
    static constexpr const char* name = "kv-forward";
    sim::ProcessId server;   ///< the server that answers the client
    std::uint64_t life = 0;  ///< of that server's process
    sim::ProcessId client;
    std::uint64_t id = 0;  ///< of the client's request
    Transaction transaction;
    /// Not empty: this record has expired. It is deleted unless it was written again.
    std::string expired;
    std::uint64_t created = 0;  ///< the revision of the write whose TTL ran out
    static void visit(auto&& self, auto&& field) {
        field("server", self.server);
        field("life", self.life);
        field("client", self.client);
        field("id", self.id);
        field("transaction", self.transaction);
        field("expired", self.expired);
        field("created", self.created);
    }
    std::string text() const {
        return expired.empty() ? to_string(transaction) : "expired " + expired;
    }
};

/// The leader's answer to a request that another server has passed on.
struct Relay {
    static constexpr const char* name = "kv-relay";
    sim::ProcessId client;
    Reply reply;
    static void visit(auto&& self, auto&& field) {
        field("client", self.client);
        field("reply", self.reply);
    }
};

}  // namespace lockstep::kv

namespace lockstep::sim {

template <>
struct PayloadTraits<kv::Command> : world::PlainPayload<kv::Command, world::StoreFamily + 7> {};
template <>
struct PayloadTraits<kv::Relay> : kv::ReplyPayload<kv::Relay, world::StoreFamily + 8> {};

}  // namespace lockstep::sim
