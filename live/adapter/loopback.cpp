#include "live/adapter/loopback.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <filesystem>
#include <fstream>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <set>
#include <sstream>
#include <string>
#include <sys/socket.h>
#include <system_error>

namespace lockstep::adapter {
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

/// Returns the sockets that are connected to the port, as /proc/PID/fd names them.
std::set<std::string> sockets_to(std::uint16_t port) {
    std::set<std::string> found;
    const std::string wanted = fmt::format(":{:04X}", port);
    for (const char* table : {"/proc/net/tcp", "/proc/net/tcp6"}) {
        std::ifstream file(table);
        for (std::string line; std::getline(file, line);) {
            if (line.find(wanted) == std::string::npos) continue;
            std::istringstream words(line);
            std::array<std::string, 10> columns;
            for (std::string& column : columns) words >> column;
            const std::string& remote = columns[2];
            if (remote.ends_with(wanted)) found.insert("socket:[" + columns.back() + "]");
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

Port listen_on_free_port() {
    Port port = reserve_port();
    posix::checked(::listen(port.socket.get(), SOMAXCONN), "cannot listen on 127.0.0.1");
    return port;
}

Descriptor accept_from(const Port& port) {
    return Descriptor(::accept4(port.socket.get(), nullptr, nullptr, socket_flags));
}

Descriptor connect_to(std::uint16_t port) {
    Descriptor socket = tcp_socket();
    const sockaddr_in address = loopback_address(port);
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

bool is_connected_to(std::uint16_t port, const std::vector<pid_t>& processes) {
    namespace fs = std::filesystem;
    const std::set<std::string> sockets = sockets_to(port);
    for (const pid_t process : processes) {
        std::error_code error;
        std::error_code closed;
        for (fs::directory_iterator entry(fmt::format("/proc/{}/fd", process), error), end;
             !error && entry != end; entry.increment(error))
            if (sockets.contains(fs::read_symlink(entry->path(), closed).string())) return true;
    }
    return false;
}

void Poller::watch(const Descriptor& descriptor, short events) {
    if (descriptor && events != 0) watched_.push_back({descriptor.get(), events, 0});
}

void Poller::wait(Duration longest) {
    // After a signal, nothing is ready, and the caller asks again.
    ::poll(watched_.data(), watched_.size(), static_cast<int>(longest.ns / milliseconds(1).ns));
}

bool Poller::is_ready(const Descriptor& descriptor) const {
    return std::ranges::any_of(watched_, [&](const pollfd& one) {
        return one.fd == descriptor.get() && one.revents != 0;
    });
}

}  // namespace lockstep::adapter
