#pragma once

#include "core/base/result.hpp"
#include "core/base/strong.hpp"

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>

/// The bytes between two servers. The connection begins as an HTTP upgrade. Then each side sends
/// frames: a length of four bytes, in little-endian order, and so many bytes. The first frame is a
/// Hello. An empty frame only shows that its sender lives. All others are for Node::on_frame.
namespace lockstep::serve {

inline constexpr std::string_view peer_path = "/peer";
inline constexpr std::string_view peer_protocol = "lockstep-peer";
inline constexpr std::string_view upgrade_response =
    "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: lockstep-peer\r\n\r\n";
inline constexpr std::uint32_t peer_version = 1;
inline constexpr std::size_t max_hello = 1'024;                  ///< in bytes
inline constexpr std::size_t max_frame = std::size_t{64} << 20;  ///< in bytes

std::string upgrade_request(std::string_view address);

/// A part at the start of a stream's input.
struct Piece {
    std::size_t size = 0;  ///< bytes to consume; zero if the part is not complete yet
    std::span<const std::byte> payload{};
};

/// These functions accept any bytes.
Result<Piece> read_upgrade_response(std::string_view input);
Result<Piece> read_frame(std::string_view input, std::size_t limit);
void append_frame(std::string& out, std::span<const std::byte> payload);

struct Hello {
    std::uint64_t cluster = 0;
    std::uint32_t groups = 1;
    NodeId member;
    std::string address;  ///< empty if the member does not know how others reach it
    bool operator==(const Hello&) const = default;
};

void append_hello(std::string& out, const Hello& hello);
/// Accepts any bytes. Refuses another version or cluster, and a sender with the id of `own`.
Result<Hello> read_hello(std::span<const std::byte> payload, const Hello& own);

}  // namespace lockstep::serve
