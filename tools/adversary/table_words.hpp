#pragma once

#include "core/lock/table.hpp"
#include "core/raft/types.hpp"

#include <cstdint>
#include <functional>
#include <string>

/// Puts the entries and the state of a lock table into words, for stories.
namespace lockstep::adversary {

/// Returns the number of the first HTTP call that the log knows by this key, or zero.
using CallOfKey = std::function<std::size_t(std::uint64_t key)>;

/// Returns what the entry asks of the lock table, or "" if it asks nothing. `call_of` may be empty.
std::string entry_text(const raft::Entry& entry, const CallOfKey& call_of);

/// Returns a sentence about the first part in which the server's table differs from the right one.
std::string difference_text(const lock::Table& found, const lock::Table& right);

}  // namespace lockstep::adversary
