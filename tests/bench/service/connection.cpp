#include "tests/bench/service/transport.hpp"

#include <array>
#include <cerrno>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdexcept>
#include <sys/socket.h>
#include <sys/time.h>
#include <system_error>

namespace lockstep::bench {

void throw_errno(const char* what) {
    throw std::system_error(errno, std::generic_category(), what);
}

Connection::Connection(std::uint16_t port)
    : socket_(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)) {
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    address.sin_port = htons(port);
    const int on = 1;
    const timeval patience{patience_s, 0};
    if (!socket_ || ::setsockopt(descriptor(), IPPROTO_TCP, TCP_NODELAY, &on, sizeof on) != 0 ||
        ::setsockopt(descriptor(), SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience) != 0 ||
        ::connect(descriptor(), reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0)
        throw_errno("cannot connect");
}

void Connection::send(std::string_view bytes) const {
    while (!bytes.empty()) {
        const ssize_t sent = ::send(descriptor(), bytes.data(), bytes.size(), MSG_NOSIGNAL);
        if (sent < 0) throw_errno("cannot send");
        bytes.remove_prefix(static_cast<std::size_t>(sent));
    }
}

void Connection::receive(std::string& bytes) const {
    static std::array<char, 65'536> block;
    const ssize_t size = ::recv(descriptor(), block.data(), block.size(), 0);
    if (size < 0) throw_errno("no answer");
    if (size == 0) throw std::runtime_error("the server closed the connection");
    bytes.append(block.data(), static_cast<std::size_t>(size));
}

}  // namespace lockstep::bench
