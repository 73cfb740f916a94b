#include "serve/daemon/net/address.hpp"

#include "core/base/format.hpp"
#include "serve/common/failure.hpp"

#include <algorithm>
#include <array>
#include <cctype>
#include <charconv>
#include <cstring>
#include <memory>
#include <netdb.h>
#include <netinet/in.h>
#include <optional>

namespace lockstep::serve {
namespace {

Result<std::vector<SocketAddress>> look_up(const HostPort& where, int flags) {
    addrinfo hints{};
    hints.ai_socktype = SOCK_STREAM;
    hints.ai_flags = flags | AI_NUMERICSERV;
    addrinfo* first = nullptr;
    const int error =
        ::getaddrinfo(where.host.c_str(), std::to_string(where.port).c_str(), &hints, &first);
    if (error != 0)
        return failure(fmt::format("cannot resolve {}: {}", where.host, ::gai_strerror(error)));
    const std::unique_ptr<addrinfo, void (*)(addrinfo*)> owner(first, ::freeaddrinfo);
    std::vector<SocketAddress> found;
    for (const addrinfo* next = first; next != nullptr; next = next->ai_next) {
        SocketAddress address;
        address.size = next->ai_addrlen;
        std::memcpy(&address.storage, next->ai_addr, next->ai_addrlen);
        if (!std::ranges::contains(found, address.text(), &SocketAddress::text))
            found.push_back(address);
    }
    return found;
}

in6_addr ipv6_of(const SocketAddress& address) {
    return reinterpret_cast<const sockaddr_in6*>(&address.storage)->sin6_addr;
}

/// The IPv4 address in host order, also if it is written as ::ffff:A.B.C.D.
std::optional<std::uint32_t> ipv4_of(const SocketAddress& address) {
    if (address.storage.ss_family == AF_INET)
        return ntohl(reinterpret_cast<const sockaddr_in*>(&address.storage)->sin_addr.s_addr);
    const in6_addr six = ipv6_of(address);
    if (IN6_IS_ADDR_V4MAPPED(&six)) return ntohl(six.s6_addr32[3]);
    return std::nullopt;
}

}  // namespace

std::string HostPort::text() const {
    if (host.contains(':')) return fmt::format("[{}]:{}", host, port);
    return fmt::format("{}:{}", host, port);
}

Result<HostPort> parse_host_port(std::string_view text) {
    const auto wrong = [text] {
        return failure(
            fmt::format("'{}' is no address; expected HOST:PORT with a port from 1 to "
                        "65535, such as 127.0.0.1:7400 or [::1]:7400",
                        text));
    };
    const std::size_t colon = text.rfind(':');
    if (colon == std::string_view::npos || text.size() > max_address) return wrong();
    std::string_view host = text.substr(0, colon);
    const bool brackets = host.starts_with('[') && host.ends_with(']');
    if (brackets) host = host.substr(1, host.size() - 2);
    const auto allowed = [brackets](unsigned char c) {
        return std::isalnum(c) != 0 || c == '.' || c == '-' || c == '_' ||
               (brackets && (c == ':' || c == '%'));
    };
    if (host.empty() || !std::ranges::all_of(host, allowed)) return wrong();
    const std::string_view digits = text.substr(colon + 1);
    const char* const end = std::to_address(digits.end());
    std::uint16_t port = 0;
    const auto read = std::from_chars(std::to_address(digits.begin()), end, port);
    if (read.ec != std::errc() || read.ptr != end || port == 0) return wrong();
    return HostPort{std::string(host), port};
}

void SocketAddress::set_port(std::uint16_t port) {
    if (storage.ss_family == AF_INET)
        reinterpret_cast<sockaddr_in*>(&storage)->sin_port = htons(port);
    else
        reinterpret_cast<sockaddr_in6*>(&storage)->sin6_port = htons(port);
}

bool SocketAddress::is_loopback() const {
    if (const auto four = ipv4_of(*this)) return *four >> 24 == 127;
    const in6_addr six = ipv6_of(*this);
    return IN6_IS_ADDR_LOOPBACK(&six);
}

bool SocketAddress::is_wildcard() const {
    if (const auto four = ipv4_of(*this)) return *four == 0;
    const in6_addr six = ipv6_of(*this);
    return IN6_IS_ADDR_UNSPECIFIED(&six);
}

std::string SocketAddress::text() const {
    std::array<char, NI_MAXHOST> host{};
    if (::getnameinfo(get(), size, host.data(), host.size(), nullptr, 0, NI_NUMERICHOST) != 0)
        return "an unknown address";
    // The port is at the same place in both families.
    const auto port = ntohs(reinterpret_cast<const sockaddr_in*>(&storage)->sin_port);
    return HostPort{host.data(), port}.text();
}

Result<std::vector<SocketAddress>> resolve(const HostPort& where) {
    return look_up(where, 0);
}

Result<std::vector<SocketAddress>> resolve_number(const HostPort& where) {
    return look_up(where, AI_NUMERICHOST);
}

}  // namespace lockstep::serve
