#pragma once

#include "extras/real/engine/drivers/host.hpp"
#include "extras/real/engine/drivers/server_group.hpp"
#include "extras/real/engine/engine.hpp"

#include <cstddef>
#include <filesystem>
#include <optional>

namespace lockstep::real {

/// A server or a client. Plans call them n1, n2, ... and client-a, client-b, ...
struct Party {
    bool is_server = false;
    std::size_t number = 0;

    bool operator==(const Party&) const = default;
};

/// What both engines offer beyond the needs of situations: machines for Lockstep's own clients, and
/// faults between any two machines.
class HostedEngine : public Engine {
public:
    virtual ServerGroup& servers() = 0;

    /// Returns a new host for this program, on the machine of that client. Without one, no fault
    /// reaches it. It lives as long as the engine, and its output ends a wait.
    virtual Host& add_own_host(std::optional<std::size_t> client) = 0;
    /// Where programs see the engine's folder.
    virtual std::filesystem::path seen_folder() const = 0;
    /// True if now() reads the monotonic clock of the programs.
    virtual bool shares_clock() const = 0;

    /// Drops or delays all packets between this machine and the other servers and own clients. The
    /// links of only one party may be disturbed at a time.
    virtual void set_links(const Party& party, bool is_cut, Duration delay) = 0;
};

}  // namespace lockstep::real
