#pragma once

#include "core/base/time.hpp"

#include <cstdint>
#include <string>

namespace lockstep::adapter {

struct ServerKind;

/// What ends the lock of a client that has fallen silent.
enum class Expiry : std::uint8_t {
    Lease,
    Connection,  ///< nothing but the end of its connection
    Unknown,     ///< expected to be a lease, but the end of the connection may end the lock, too
};

/// What all situations of one command share.
struct Setup {
    std::string command;
    bool is_wrapper = false;

    const ServerKind* server = nullptr;  ///< null: `server_command`
    std::string server_program;
    std::string server_command;
    std::string server_ready;
    Expiry expiry = Expiry::Lease;

    Duration ttl;       ///< what the clients are told to ask for
    Duration patience;  ///< the longest wait for a grant or a reply that has to come
    /// How long a silent holder really keeps the lock, as the survey has measured it. At least
    /// `ttl`.
    Duration lease;
};

}  // namespace lockstep::adapter
