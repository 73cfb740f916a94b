#pragma once

#include "core/base/blob.hpp"
#include "core/base/result.hpp"
#include "core/base/strong.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>

/// The frames that two members exchange about their link, and that never reach Node::on_frame.
namespace lockstep::node {

/// Version 2 added the receiver to the greeting, and the lists of addresses.
inline constexpr std::uint32_t link_version = 2;

struct Hello {
    std::uint64_t cluster = 0;
    std::uint32_t groups = 1;
    NodeId member;
    std::string address;  ///< empty if the member does not know how others reach it
    NodeId receiver{};    ///< zero makes it a greeting of version 1, which every release reads
    bool operator==(const Hello&) const = default;
};

Blob encode_hello(const Hello& hello);
/// Accepts any bytes. Refuses an unknown version, another cluster, and a sender with the id of
/// `own`. The caller must check the receiver.
Result<Hello> read_hello(std::span<const std::byte> payload, const Hello& own);

/// A member may have several addresses.
using Addresses = std::set<std::pair<NodeId, std::string>>;

Blob encode_addresses(const Addresses& addresses);
/// Accepts any bytes. Returns std::nullopt for all other frames.
std::optional<Addresses> read_addresses(std::span<const std::byte> payload);

}  // namespace lockstep::node
