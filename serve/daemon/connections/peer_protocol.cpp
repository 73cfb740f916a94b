#include "serve/daemon/connections/peer_protocol.hpp"

#include "core/base/codec.hpp"
#include "core/base/format.hpp"
#include "core/node/links.hpp"
#include "serve/common/failure.hpp"

#include <algorithm>
#include <charconv>
#include <memory>

namespace lockstep::serve {
namespace {

constexpr std::string_view link_version_header = "\r\nLockstep-Link-Version: ";

}  // namespace

std::string upgrade_request(std::string_view address) {
    return fmt::format("GET {} HTTP/1.1\r\nHost: {}\r\nConnection: Upgrade\r\nUpgrade: {}\r\n\r\n",
                       peer_path, address, peer_protocol);
}

std::string upgrade_response() {
    return fmt::format(
        "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: {}{}{}\r\n\r\n",
        peer_protocol, link_version_header, node::link_version);
}

std::uint32_t offered_version(std::string_view response) {
    const std::size_t place = response.find(link_version_header);
    if (place == std::string_view::npos) return 2;
    const std::string_view digits = response.substr(place + link_version_header.size());
    std::uint32_t version = 2;
    std::from_chars(std::to_address(digits.begin()), std::to_address(digits.end()), version);
    return std::max(version, std::uint32_t{2});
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

Result<Piece> read_frame(std::string_view input, std::size_t limit, bool has_checksum) {
    Reader in(std::as_bytes(std::span(input)));
    const std::uint32_t length = in.u32();
    Piece piece{sizeof length};
    if (has_checksum) {
        const std::uint32_t inverted = in.u32();
        piece.checksum = in.u32();
        piece.size *= 3;
        if (in.failed()) return Piece{};
        if (inverted != ~length) return failure(node::damaged_frame);
    }
    if (length > limit)
        return failure(
            fmt::format("it sends a frame of {} bytes; expected at most {}", length, limit));
    piece.payload = in.raw(length);
    piece.size += length;
    return in.failed() ? Piece{} : piece;
}

void append_frame(std::string& out, std::span<const std::byte> payload,
                  std::optional<std::uint32_t> checksum) {
    const auto append_word = [&out](std::uint32_t word) {
        for (unsigned shift = 0; shift < 32; shift += 8) out += static_cast<char>(word >> shift);
    };
    const auto length = static_cast<std::uint32_t>(payload.size());
    append_word(length);
    if (checksum) {
        append_word(~length);
        append_word(*checksum);
    }
    out.append(reinterpret_cast<const char*>(payload.data()), payload.size());
}

}  // namespace lockstep::serve
