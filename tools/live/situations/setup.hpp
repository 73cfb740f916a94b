#pragma once

#include "core/base/time.hpp"
#include "tools/live/servers/kinds.hpp"

#include <cstddef>
#include <filesystem>
#include <optional>
#include <string>

namespace lockstep::adapter {

using live::Expiry;
using live::Teamwork;

/// What all situations of one command share.
struct Setup {
    std::string command;
    bool is_wrapper = false;

    const live::ServerKind* server = nullptr;  ///< null: `server_command`
    std::string server_program;
    std::string server_command;
    std::string server_ready;
    Expiry expiry = Expiry::Lease;

    std::size_t permits = 1;
    bool has_readers = false;  ///< implies one permit
    bool renews = true;        ///< false: a holder has one lease, and then stops by itself
    bool can_shift_clocks = false;

    Duration ttl;                      ///< what the clients are told to ask for
    Duration patience;                 ///< the longest wait for a grant or a reply that has to come
    std::optional<Duration> max_idle;  ///< the user's limit for a free lock beside a waiter
    /// How long a silent holder really keeps the lock, as the survey has measured it. At least
    /// `ttl`.
    Duration lease;
    Duration hand_over;  ///< from a release to the next grant, as the survey has measured it
    /// Where simulated runs may keep files for each other, to start faster. It changes no run.
    std::filesystem::path store = {};

    /// Zero for locks in files.
    std::size_t servers() const { return server == nullptr ? 1 : server->nodes; }
    Teamwork teamwork() const { return server == nullptr ? Teamwork::Alone : server->teamwork; }
    /// A time after which the lease of a silent client is over, and the next one has noticed that.
    Duration past_lease() const { return lease * 5 / 4 + seconds(1); }
    /// After a cut of this length, a server without leases gives up a connection.
    Duration session_timeout() const { return lease * 2 + seconds(2); }
};

}  // namespace lockstep::adapter
