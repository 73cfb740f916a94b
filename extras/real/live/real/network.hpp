#pragma once

#include "core/base/time.hpp"
#include "extras/real/engine/common/system.hpp"

#include <cstddef>
#include <string>
#include <vector>

namespace lockstep::real::live {

/// Returns the reason why network namespaces cannot be made here, or "" if they can.
std::string why_no_networks();
/// Says what to do if opening /dev/net/tun has failed with this errno.
std::string why_no_tun(int error);

/// The machines of a test, and the network between them.
///
/// Each machine is a network namespace with one interface. Its packets pass through a process of
/// this test, which can drop or delay them. Where the kernel forbids namespaces, as in many
/// containers, all machines share the loopback interface, and their links cannot be disturbed.
///
/// Machine 0 is the one of the test itself. All functions throw std::system_error if they had no
/// effect.
class Network {
public:
    /// Moves this process to machine 0 for good. Without machines, it stays in its network.
    explicit Network(std::size_t machines);

    /// True if the machines share one interface, so that no link can be disturbed.
    bool is_shared() const { return namespaces_.empty(); }
    std::string address(std::size_t machine) const;

    /// Moves this process to a machine. Those that it starts from now on run there.
    void enter(std::size_t machine) const;

    /// Drops or delays each packet from and to the machine.
    void set_links(std::size_t machine, bool is_cut, Duration extra) const;
    /// Throws if the router has ended, which would look like a fault of the servers.
    void check();

private:
    std::vector<Descriptor> namespaces_;  ///< of each machine
    Descriptor control_;                  ///< socket to the process that passes the packets on
    Child router_;
};

}  // namespace lockstep::real::live
