#include "serve/daemon/peer_protocol.hpp"

#include "core/base/codec.hpp"

#include "serve/common/failure.hpp"
#include "serve/daemon/address.hpp"
#include <fmt/core.h>

namespace lockstep::serve {

std::string upgrade_request(std::string_view address) {
    return fmt::format("GET {} HTTP/1.1\r\nHost: {}\r\nConnection: Upgrade\r\nUpgrade: {}\r\n\r\n",
                       peer_path, address, peer_protocol);
}

Result<Piece> read_upgrade_response(std::string_view input) {
    const std::string_view head = input.substr(0, max_hello);
    const std::size_t end = head.find("\r\n\r\n");
    if (end == std::string_view::npos) {
        if (head.size() < max_hello) return Piece{};
        return failure("it does not answer like lockstepd");
    }
    if (head.starts_with("HTTP/1.1 101 ")) return Piece{end + 4};
    return failure(fmt::format("it answers {} {}", head.substr(0, head.find('\r')),
                               head.substr(end + 4, 200)));
}

Result<Piece> read_frame(std::string_view input, std::size_t limit) {
    Reader in(std::as_bytes(std::span(input)));
    const std::size_t length = in.u32();
    if (length > limit)
        return failure(
            fmt::format("it sends a frame of {} bytes; expected at most {}", length, limit));
    const auto payload = in.raw(length);
    if (in.failed()) return Piece{};
    return Piece{sizeof(std::uint32_t) + length, payload};
}

void append_frame(std::string& out, std::span<const std::byte> payload) {
    for (int shift = 0; shift < 32; shift += 8) out += static_cast<char>(payload.size() >> shift);
    out.append(reinterpret_cast<const char*>(payload.data()), payload.size());
}

void append_hello(std::string& out, const Hello& hello) {
    Writer payload;
    payload.u32(peer_version);
    payload.u64(hello.cluster);
    payload.u32(hello.groups);
    payload.id(hello.member);
    payload.text(hello.address);
    append_frame(out, payload.bytes());
}

Result<Hello> read_hello(std::span<const std::byte> payload, const Hello& own) {
    Reader in(payload);
    const std::uint32_t version = in.u32();
    if (!in.failed() && version != peer_version)
        return failure(
            fmt::format("it speaks version {} of the protocol, but this server speaks {}", version,
                        peer_version));
    Hello hello;
    hello.cluster = in.u64();
    hello.groups = in.u32();
    hello.member = in.id<NodeId>();
    hello.address = in.text();
    if (!in.done() || !hello.member || (!hello.address.empty() && !parse_host_port(hello.address)))
        return failure("its greeting is malformed");
    if (hello.cluster != own.cluster || hello.groups != own.groups)
        return failure(fmt::format("it belongs to cluster {:016x}, but this is cluster {:016x}",
                                   hello.cluster, own.cluster));
    if (hello.member == own.member)
        return failure(fmt::format("it is member {}, like this server", own.member.value));
    return hello;
}

}  // namespace lockstep::serve
