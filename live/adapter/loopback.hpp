#pragma once

#include "core/base/time.hpp"

#include "posix/pipe.hpp"

#include <cstdint>
#include <poll.h>
#include <sys/types.h>
#include <vector>

/// TCP sockets on 127.0.0.1. None of them blocks.
namespace lockstep::adapter {

using posix::Descriptor;

inline constexpr const char* loopback_host = "127.0.0.1";

struct Port {
    Descriptor socket;
    std::uint16_t number = 0;
};

/// Keeps a free port from being given to others. A server that sets SO_REUSEADDR can still listen
/// on it. Throws std::system_error.
Port reserve_port();
Port listen_on_free_port();
/// Both return no descriptor if there is no connection.
Descriptor accept_from(const Port& port);
Descriptor connect_to(std::uint16_t port);
/// Closes the connection so that its other end gets "connection reset".
void reset_connection(Descriptor& connection);

/// True if one of the processes has a TCP connection to this port.
bool is_connected_to(std::uint16_t port, const std::vector<pid_t>& processes);

/// Waits until one of several descriptors is ready.
class Poller {
public:
    /// Ignores a descriptor that is closed.
    void watch(const Descriptor& descriptor, short events = POLLIN);
    void wait(Duration longest);
    bool is_ready(const Descriptor& descriptor) const;

private:
    std::vector<pollfd> watched_;
};

}  // namespace lockstep::adapter
