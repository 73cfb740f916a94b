#pragma once

#include "core/base/blob.hpp"
#include "core/lock/command.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

/// Commands and tables as version 0.1.0 stored them. They have no names of locks, no limits and no
/// hold_max. All functions accept any bytes.
namespace lockstep::lock::first_layout {

/// Reads the commands that have got another field since. Returns false for all other bytes.
bool decode(std::span<const std::byte> bytes, Command& command);

/// Returns the table in today's layout, for Table::decode to judge. That function may try this
/// again on the result, which fails after at most three rounds.
std::optional<Blob> copy_table(std::span<const std::byte> bytes);

/// If `state` is such a table and has this hash, replaces both by today's.
void migrate(Blob& state, std::uint64_t& state_hash);

}  // namespace lockstep::lock::first_layout
