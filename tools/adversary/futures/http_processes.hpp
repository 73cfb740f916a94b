#pragma once

#include "core/holder/holder.hpp"
#include "core/holder/session.hpp"
#include "core/node/node.hpp"
#include "tools/adversary/futures/processes.hpp"
#include "tools/adversary/stage.hpp"

#include <map>
#include <memory>
#include <string>
#include <vector>

namespace lockstep::adversary {

/// Runs a copy of the node. The callers of the `open` calls hang up at once.
std::unique_ptr<ServerProcess> copy_of(const node::Node& node,
                                       const std::vector<node::CallId>& open, LocalTime now);

/// What the driver of a machine of core/holder keeps.
struct Connections {
    struct Open {
        NodeId server;
        LocalTime timeout;
    };
    NodeId self;
    std::string client;
    std::string owner;          ///< see node::Request
    std::vector<NodeId> given;  ///< the servers that the user has named
    std::map<holder::CallId, Open> open{};
};

/// A request of an application, and then its grant.
struct SessionRequest {
    holder::Ticket ticket;
    LocalTime end{};  ///< of the work under the grant
};

/// Drives a copy of the session. `requests` has at most one for each lock.
std::unique_ptr<ClientLibrary> copy_of(const holder::Session& session,
                                       std::map<std::size_t, SessionRequest> requests,
                                       Connections connections, const scenario::Resolved& settings);
/// Drives a copy of a job that awaits or holds this lock. It refuses all other locks.
std::unique_ptr<ClientLibrary> copy_of(const holder::Holder& job, std::size_t lock,
                                       Connections connections, const scenario::Resolved& settings);

}  // namespace lockstep::adversary
