#include "extras/real/live/real/network.hpp"

#include "core/base/assert.hpp"
#include "core/base/format.hpp"
#include "extras/real/engine/common/clock.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <fcntl.h>
#include <fstream>
#include <linux/if_tun.h>
#include <net/if.h>
#include <netinet/in.h>
#include <optional>
#include <poll.h>
#include <queue>
#include <sched.h>
#include <string>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <system_error>
#include <unistd.h>
#include <utility>

namespace lockstep::real::live {
namespace {

/// The machines are 10.0.0.1, 10.0.0.2 and so on. Nothing else can be reached from there.
constexpr std::uint32_t first_address = 0x0a000001;
constexpr std::uint32_t netmask = 0xffffff00;
constexpr std::size_t longest_packet = 2048;  // the interfaces have 1500 bytes

/// What the links of one machine do.
struct LinkState {
    std::size_t machine = 0;
    bool cut = false;
    Duration extra{};
};

/// Passes packets from one machine to another.
class Router {
public:
    Router(int control, const std::vector<Descriptor>& interfaces)
        : control_(control), interfaces_(interfaces), links_(interfaces.size()) {}

    int run() {
        std::vector<pollfd> ends{{control_, POLLIN, 0}};
        for (const Descriptor& interface : interfaces_)
            ends.push_back({interface.get(), POLLIN, 0});
        for (;;) {
            ::poll(ends.data(), ends.size(), wait_ms());
            if (ends.front().revents != 0) {
                LinkState state;
                if (::read(control_, &state, sizeof state) != sizeof state) return 0;
                links_.at(state.machine) = state;
                if (::send(control_, "y", 1, MSG_NOSIGNAL) != 1) return 0;
            }
            for (std::size_t i = 1; i < ends.size(); ++i)
                if (ends[i].revents != 0) receive(i - 1);
            deliver();
        }
    }

private:
    struct Packet {
        std::int64_t due = 0;
        std::uint64_t number = 0;  ///< keeps the order of packets that are due at the same time
        std::size_t to = 0;
        std::vector<char> bytes;
        bool operator<(const Packet& other) const {
            return std::pair(due, number) > std::pair(other.due, other.number);
        }
    };

    int wait_ms() const {
        if (packets_.empty()) return -1;
        constexpr std::int64_t ms = 1'000'000;
        const std::int64_t wait = packets_.top().due - now_ns();
        return static_cast<int>(std::max<std::int64_t>(0, (wait + ms - 1) / ms));
    }

    void receive(std::size_t from) {
        std::vector<char> bytes(longest_packet);
        const ssize_t size = ::read(interfaces_[from].get(), bytes.data(), bytes.size());
        constexpr ssize_t header = 20;
        if (size < header || (bytes[0] & 0xf0) != 0x40) return;  // only IPv4
        bytes.resize(static_cast<std::size_t>(size));
        std::uint32_t address = 0;
        std::memcpy(&address, &bytes[16], sizeof address);
        const std::size_t to = ntohl(address) - first_address;
        if (to >= links_.size() || links_[from].cut || links_[to].cut) return;
        packets_.push({now_ns() + links_[from].extra.ns + links_[to].extra.ns, ++packets_so_far_,
                       to, std::move(bytes)});
    }

    void deliver() {
        for (; !packets_.empty() && packets_.top().due <= now_ns(); packets_.pop()) {
            const Packet& packet = packets_.top();
            // A full queue loses the packet, as in any network.
            [[maybe_unused]] const ssize_t written =
                ::write(interfaces_[packet.to].get(), packet.bytes.data(), packet.bytes.size());
        }
    }

    int control_;
    const std::vector<Descriptor>& interfaces_;
    std::vector<LinkState> links_;
    std::priority_queue<Packet> packets_;
    std::uint64_t packets_so_far_ = 0;
};

/// Moves this process into a new network namespace. Without root, it also moves into a user
/// namespace of its own, in which it stays. Returns false and sets errno if that is not allowed.
bool enter_new_namespace() {
    if (::unshare(CLONE_NEWNET) == 0) return true;
    const uid_t user = ::geteuid();
    const gid_t group = ::getegid();
    if (::unshare(CLONE_NEWUSER | CLONE_NEWNET) != 0) return false;
    std::ofstream("/proc/self/setgroups") << "deny";
    std::ofstream("/proc/self/uid_map") << fmt::format("{0} {0} 1", user);
    std::ofstream("/proc/self/gid_map") << fmt::format("{0} {0} 1", group);
    return true;
}

bool start_interface(int socket, const char* name, std::optional<std::uint32_t> address) {
    ifreq request{};
    std::strcpy(request.ifr_name, name);
    const auto set = [&](unsigned long what, std::uint32_t value) {
        sockaddr_in in{};
        in.sin_family = AF_INET;
        in.sin_addr.s_addr = htonl(value);
        std::memcpy(&request.ifr_addr, &in, sizeof in);
        return ::ioctl(socket, what, &request) == 0;
    };
    if (address && !(set(SIOCSIFADDR, *address) && set(SIOCSIFNETMASK, netmask))) return false;
    if (::ioctl(socket, SIOCGIFFLAGS, &request) != 0) return false;
    request.ifr_flags = static_cast<short>(request.ifr_flags | IFF_UP);
    return ::ioctl(socket, SIOCSIFFLAGS, &request) == 0;
}

/// Gives the network namespace of this process an interface. Its packets can be read from and
/// written to the result. None: that is not allowed.
Descriptor make_interface(std::uint32_t address) {
    Descriptor packets(::open("/dev/net/tun", O_RDWR | O_CLOEXEC | O_NONBLOCK));
    ifreq request{};
    std::strcpy(request.ifr_name, "net0");
    request.ifr_flags = IFF_TUN | IFF_NO_PI;
    if (!packets || ::ioctl(packets.get(), TUNSETIFF, &request) != 0) return {};
    const Descriptor socket(::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0));
    if (!socket || !start_interface(socket.get(), "lo", std::nullopt) ||
        !start_interface(socket.get(), "net0", address))
        return {};
    return packets;
}

Descriptor this_namespace() {
    return Descriptor(::open("/proc/self/ns/net", O_RDONLY | O_CLOEXEC));
}

}  // namespace

std::string why_no_tun(int error) {
    return fmt::format("cannot open /dev/net/tun: {}. {}", std::strerror(error),
                       error == EACCES
                           ? "Ask root to let this user read and write it"
                           : "Try modprobe tun, or in a container --device /dev/net/tun");
}

std::string why_no_networks() {
    if (!Descriptor(::open("/dev/net/tun", O_RDWR | O_CLOEXEC))) return why_no_tun(errno);
    // Tries it in another process: after half a success, this one would have no network.
    Child trial = Child::function(
        [] { return enter_new_namespace() && make_interface(first_address) ? 0 : errno; });
    if (trial.id() == 0) return std::strerror(errno);
    const int status = trial.wait();
    return status == 0 ? ""
                       : fmt::format(
                             "cannot set up a network namespace: {}. In a container, try --cap-add "
                             "SYS_ADMIN --cap-add NET_ADMIN",
                             std::strerror(WEXITSTATUS(status)));
}

Network::Network(std::size_t machines) {
    if (machines == 0 || !why_no_networks().empty()) return;
    std::vector<Descriptor> interfaces;
    for (std::uint32_t i = 0; i < machines; ++i) {
        checked(enter_new_namespace() ? 0 : -1, "cannot make a network namespace");
        checked(namespaces_.emplace_back(this_namespace()).get(),
                "cannot open a network namespace");
        checked(interfaces.emplace_back(make_interface(first_address + i)).get(),
                "cannot make a network interface");
    }
    std::array<int, 2> pair{-1, -1};
    checked(::socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, pair.data()), "socketpair");
    const Descriptor routers_end(pair[0]);
    control_ = Descriptor(pair[1]);
    router_ = Child::function([&] {
        control_.close();
        return Router(routers_end.get(), interfaces).run();
    });
    enter(0);
}

std::string Network::address(std::size_t machine) const {
    return is_shared() ? "127.0.0.1" : fmt::format("10.0.0.{}", machine + 1);
}

void Network::enter(std::size_t machine) const {
    if (!is_shared())
        checked(::setns(namespaces_.at(machine).get(), CLONE_NEWNET),
                "cannot enter a network namespace (setns)");
}

void Network::set_links(std::size_t machine, bool is_cut, Duration extra) const {
    LOCKSTEP_ASSERT(machine < namespaces_.size(), "machine {} has no network of its own", machine);
    const LinkState state{machine, is_cut, extra};
    char confirmed = 0;
    if (TEMP_FAILURE_RETRY(::send(control_.get(), &state, sizeof state, MSG_NOSIGNAL)) < 0 ||
        TEMP_FAILURE_RETRY(::recv(control_.get(), &confirmed, 1, 0)) != 1)
        throw std::system_error(
            std::make_error_code(std::errc::broken_pipe),
            "cannot change the test's network, because its router does not run");
}

void Network::check() {
    const bool is_routed = is_shared() || router_.is_running();
    LOCKSTEP_ASSERT(is_routed, "the router has ended with status {}", router_.status());
}

}  // namespace lockstep::real::live
