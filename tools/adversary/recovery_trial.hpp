#pragma once

#include "tools/adversary/log_disk.hpp"

#include <cstddef>
#include <functional>
#include <span>

namespace lockstep::adversary {

/// Returns true if the server with this identity starts with this log file.
using StartsWith = std::function<bool(const raft::Identity&, std::span<const std::byte>)>;

/// Damages copies of a replica's log file, and demands that the server refuses each of them, as
/// "Files and messages" in docs/protocol.md promises. In between, it adds a snapshot and records to
/// the file, which some seeds make megabytes long. So call this only after the run.
void try_recovery(Stage& stage, LogDisk& disk, const StartsWith& starts_with);

}  // namespace lockstep::adversary
