#include "extras/real/live/real/loopback.hpp"

#include "core/base/format.hpp"

#include <algorithm>
#include <arpa/inet.h>
#include <array>
#include <cerrno>
#include <filesystem>
#include <fstream>
#include <linux/filter.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <set>
#include <sstream>
#include <string>
#include <string_view>
#include <sys/socket.h>
#include <sys/xattr.h>
#include <system_error>

namespace lockstep::real::live {
namespace {

constexpr int socket_flags = SOCK_CLOEXEC | SOCK_NONBLOCK;

sockaddr_in loopback_address(std::uint16_t port) {
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    address.sin_port = htons(port);
    return address;
}

void switch_on(const Descriptor& socket, int level, int option) {
    const int on = 1;
    posix::checked(::setsockopt(socket.get(), level, option, &on, sizeof on), "setsockopt");
}

Descriptor tcp_socket() {
    Descriptor socket(
        posix::checked(::socket(AF_INET, SOCK_STREAM | socket_flags, 0), "cannot make a socket"));
    switch_on(socket, IPPROTO_TCP, TCP_NODELAY);  // accepted connections inherit this
    return socket;
}

/// Returns the sockets that are connected to the ports, as /proc/PID/fd names them.
std::set<std::string> sockets_to(const std::vector<std::uint16_t>& ports) {
    std::set<std::string> found;
    std::vector<std::string> wanted;
    wanted.reserve(ports.size());
    for (const std::uint16_t port : ports) wanted.push_back(fmt::format(":{:04X}", port));
    for (const char* table : {"/proc/net/tcp", "/proc/net/tcp6"}) {
        std::ifstream file(table);
        for (std::string line; std::getline(file, line);) {
            const auto is_in_line = [&](const std::string& end) { return line.contains(end); };
            if (std::ranges::none_of(wanted, is_in_line)) continue;
            std::istringstream words(line);
            std::array<std::string, 10> columns;
            for (std::string& column : columns) words >> column;
            const std::string& remote = columns[2];
            if (std::ranges::any_of(wanted,
                                    [&](const std::string& end) { return remote.ends_with(end); }))
                found.insert("socket:[" + columns.back() + "]");
        }
    }
    return found;
}

}  // namespace

Port reserve_port() {
    Port port{tcp_socket()};
    sockaddr_in address = loopback_address(0);
    socklen_t size = sizeof address;
    auto* const any = reinterpret_cast<sockaddr*>(&address);
    posix::checked(::bind(port.socket.get(), any, size), "cannot get a port on 127.0.0.1");
    posix::checked(::getsockname(port.socket.get(), any, &size), "getsockname");
    switch_on(port.socket, SOL_SOCKET, SO_REUSEADDR);
    port.number = ntohs(address.sin_port);
    return port;
}

Port listen_on(const Port& reserved) {
    Port port{tcp_socket(), reserved.number};
    switch_on(port.socket, SOL_SOCKET, SO_REUSEADDR);
    const sockaddr_in address = loopback_address(port.number);
    posix::checked(
        ::bind(port.socket.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address),
        "cannot get a port on 127.0.0.1");
    posix::checked(::listen(port.socket.get(), SOMAXCONN), "cannot listen on 127.0.0.1");
    return port;
}

Descriptor accept_from(const Port& port) {
    return Descriptor(::accept4(port.socket.get(), nullptr, nullptr, socket_flags));
}

Descriptor connect_to(std::uint16_t port, const std::string& host) {
    Descriptor socket = tcp_socket();
    sockaddr_in address = loopback_address(port);
    address.sin_addr.s_addr = ::inet_addr(host.c_str());
    if (::connect(socket.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0 &&
        errno != EINPROGRESS)
        return {};
    return socket;
}

void reset_connection(Descriptor& connection) {
    const linger at_once{1, 0};
    if (connection) ::setsockopt(connection.get(), SOL_SOCKET, SO_LINGER, &at_once, sizeof at_once);
    connection.close();
}

void drop_packets(const Descriptor& connection) {
    sock_filter keep_nothing{BPF_RET | BPF_K, 0, 0, 0};
    const sock_fprog filter{1, &keep_nothing};
    // Without socket filters, the connection only stalls.
    ::setsockopt(connection.get(), SOL_SOCKET, SO_ATTACH_FILTER, &filter, sizeof filter);
}

void accept_packets(const Descriptor& connection) {
    const int one = 1;
    if (::setsockopt(connection.get(), SOL_SOCKET, SO_DETACH_FILTER, &one, sizeof one) != 0) return;
    // The other end's reset may have been discarded. It answers a keepalive with another one.
    switch_on(connection, IPPROTO_TCP, TCP_KEEPIDLE);
    switch_on(connection, SOL_SOCKET, SO_KEEPALIVE);
}

std::set<std::string> tcp_sockets_of(const std::vector<pid_t>& processes) {
    namespace fs = std::filesystem;
    std::set<std::string> sockets;
    for (const pid_t process : processes) {
        std::error_code error;
        std::error_code closed;
        for (fs::directory_iterator entry(fmt::format("/proc/{}/fd", process), error), end;
             !error && entry != end; entry.increment(error)) {
            const std::string name = fs::read_symlink(entry->path(), closed).string();
            if (!name.starts_with("socket:")) continue;
            std::array<char, 32> protocol{};
            const bool is_known = ::getxattr(entry->path().c_str(), "system.sockprotoname",
                                             protocol.data(), protocol.size() - 1) > 0;
            if (!is_known || std::string_view(protocol.data()).starts_with("TCP"))
                sockets.insert(name);
        }
    }
    return sockets;
}

bool is_connected_to(const std::vector<std::uint16_t>& ports,
                     const std::set<std::string>& sockets) {
    return std::ranges::any_of(sockets_to(ports),
                               [&](const std::string& one) { return sockets.contains(one); });
}

void Poller::watch(const Descriptor& descriptor, short events) {
    if (descriptor && events != 0) watched_.push_back({descriptor.get(), events, 0});
}

void Poller::wait(Duration longest) {
    // After a signal, nothing is ready, and the caller asks again.
    ::poll(watched_.data(), watched_.size(),
           static_cast<int>((longest.ns + milliseconds(1).ns - 1) / milliseconds(1).ns));
}

bool Poller::is_ready(const Descriptor& descriptor) const {
    return std::ranges::any_of(watched_, [&](const pollfd& one) {
        return one.fd == descriptor.get() && one.revents != 0;
    });
}

}  // namespace lockstep::real::live
