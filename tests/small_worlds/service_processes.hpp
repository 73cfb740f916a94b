#pragma once

#include "tests/small_worlds/processes.hpp"

#include <memory>
#include <variant>
#include <vector>

namespace lockstep::test::small_worlds {

struct Grant {
    SessionId session;
    FencingToken token;
    bool operator==(const Grant&) const = default;
};

struct ServerView {
    struct Lease {
        SessionId session;
        Duration left;  ///< until this leader, or a successor that began now, may end the session
    };
    bool leads = false;
    bool serves = false;
    bool unsynced = false;
    Term term;
    LogIndex applied;
    std::uint64_t table_hash = 0;
    Grant holder;
    bool holder_expires = false;  ///< this leader has proposed the expiry of its session
    std::size_t waiters = 0;
    std::vector<Lease> leases{};           ///< empty unless it serves
    Duration hold_left = Duration::max();  ///< until it may end the grant because of hold_max
};

struct ClientView {
    Grant grant;  ///< the token is zero unless it holds the lock
    bool may_act;
    bool busy;  ///< it is opening a session, or waits for the lock
    bool has_open_requests;
    Duration lease_left;   ///< until its deadline, by the servers' clocks
    Duration hold_left;    ///< the same for the deadline that hold_max sets
    std::size_t sessions;  ///< how many it has had
};

struct StoreView {
    std::uint64_t writes;  ///< under the newest token
};

using ServiceView = std::variant<ServerView, ClientView, StoreView>;

/// The servers come first, then the clients, and last the store. `bounds` must outlive the process.
std::unique_ptr<Process<ServiceView>> make_service_process(int self, const ServiceBounds& bounds);

}  // namespace lockstep::test::small_worlds
