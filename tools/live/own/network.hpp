#pragma once

#include "core/base/result.hpp"
#include "core/base/time.hpp"
#include "tools/live/common/system.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace lockstep::live {

/// Returns the reason why network namespaces cannot be made here, or "" if they can.
std::string why_no_networks();
/// Says what to do if opening /dev/net/tun has failed with this errno.
std::string why_no_tun(int error);

/// The first word of a sandbox::Request. The second is the machine. The answer is zero.
enum class NetworkOrder : std::uint8_t {
    Enter,
    SetLinks,  ///< the third word says whether they are cut, and the fourth is their delay in ns
};
/// The address of a machine that has its own.
std::string machine_address(std::size_t machine);

/// The machines of a test, and the network between them.
///
/// Each machine is a network namespace with one interface. Its packets pass through a process of
/// this test, which can drop or delay them. Where the kernel forbids namespaces, as in many
/// containers, all machines share the loopback interface, and their links cannot be disturbed.
///
/// In a sandbox, each machine is a node, and the sandbox's owner carries out NetworkOrders.
///
/// Machine 0 is the one of the test itself. All functions throw std::system_error if they had no
/// effect.
class Network {
public:
    /// Without machines, this is the network in which this process is, with the service in it.
    explicit Network(std::size_t machines);
    /// For a guest of a sandbox that has a node for each machine.
    struct InSandbox {};
    explicit Network(InSandbox) : is_simulated_(true) {}
    /// Moves this process back to its own network. Without root, the kernel refuses this, and the
    /// process stays on machine 0.
    ~Network();
    Network(const Network&) = delete;
    Network& operator=(const Network&) = delete;

    /// True if the machines share one interface, so that no link can be disturbed.
    bool is_shared() const { return namespaces_.empty() && !is_simulated_; }
    bool is_simulated() const { return is_simulated_; }
    std::string address(std::size_t machine) const;

    /// Moves this process to a machine. Those that it starts from now on run there.
    void enter(std::size_t machine) const;

    /// Drops all packets from and to the machine.
    void cut(std::size_t machine) const;
    /// Delays each packet from and to the machine by this time.
    void delay(std::size_t machine, Duration extra) const;
    void heal(std::size_t machine) const;

private:
    void build(std::size_t machines);
    void change(std::size_t machine, bool is_cut, Duration extra) const;

    bool is_simulated_ = false;
    Descriptor home_;                     ///< the namespace that this process had before
    std::vector<Descriptor> namespaces_;  ///< of each machine
    Descriptor control_;                  ///< socket to the process that passes the packets on
    Child router_;
};

}  // namespace lockstep::live
