#pragma once

#include "core/node/effects.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <utility>

namespace lockstep::node {

/// Shares a number of bytes among the calls that expect large replies. Clients take turns by bytes,
/// so one that asks for much delays only itself. A call that exceeds the budget goes alone.
class Rations {
public:
    /// One client can have `most_waiting` calls in the queue.
    Rations(std::uint64_t budget, std::uint64_t most_waiting)
        : budget_(budget), most_waiting_(most_waiting) {}

    std::uint64_t budget() const { return budget_; }
    /// Queues the call, which must not be known. Returns false if its client has too many queued.
    bool request(CallId call, std::uint64_t client, std::uint64_t bytes);
    /// Returns the call whose turn it is, if its bytes are free. They are then in use.
    std::optional<CallId> next();
    /// Frees the call's bytes, or its place in the queue.
    void end(CallId call);

private:
    struct Ration {
        std::uint64_t client;
        std::uint64_t bytes;
        std::uint64_t turn;
    };
    struct Client {
        std::uint64_t last_turn = 0;
        std::uint64_t waiting = 0;
        std::uint64_t calls = 0;
    };

    const std::uint64_t budget_;
    const std::uint64_t most_waiting_;
    std::uint64_t used_ = 0;
    std::uint64_t turn_ = 0;  ///< turns count the bytes that a client would have got by then
    std::map<CallId, Ration> rations_;
    std::map<std::uint64_t, Client> clients_;
    std::set<std::pair<std::uint64_t, CallId>> queue_;  ///< by turn
};

}  // namespace lockstep::node
