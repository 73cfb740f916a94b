#pragma once

#include "core/base/time.hpp"
#include "support/posix/pipe.hpp"

#include <cstdint>
#include <poll.h>
#include <set>
#include <string>
#include <sys/types.h>
#include <vector>

/// TCP sockets on 127.0.0.1. None of them blocks.
namespace lockstep::real::live {

using posix::Descriptor;

inline constexpr const char* loopback_host = "127.0.0.1";

struct Port {
    Descriptor socket;
    std::uint16_t number = 0;
};

/// Keeps a free port from being given to others. A server that sets SO_REUSEADDR can still listen
/// on it. Throws std::system_error.
Port reserve_port();
/// Listens on a reserved port. When the result is closed, the port refuses connections again.
Port listen_on(const Port& reserved);
/// Both return no descriptor if there is no connection.
Descriptor accept_from(const Port& port);
Descriptor connect_to(std::uint16_t port, const std::string& host = loopback_host);
/// Closes the connection so that its other end gets "connection reset".
void reset_connection(Descriptor& connection);

/// Lets the kernel discard all packets that arrive for the connection, also TCP keepalives.
void drop_packets(const Descriptor& connection);
/// Undoes that, and finds out whether the other end has given up meanwhile.
void accept_packets(const Descriptor& connection);

/// Returns the sockets as /proc/PID/fd names them.
std::set<std::string> tcp_sockets_of(const std::vector<pid_t>& processes);
/// True if one of these sockets is connected to one of the ports. Reads the kernel's table of all
/// connections, which can take seconds on a busy machine.
bool is_connected_to(const std::vector<std::uint16_t>& ports, const std::set<std::string>& sockets);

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

}  // namespace lockstep::real::live
