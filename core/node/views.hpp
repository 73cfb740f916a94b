#pragma once

#include "core/lock/table.hpp"
#include "core/node/ask.hpp"

#include <cstddef>
#include <string_view>
#include <vector>

/// Describes the locks of a table for people.
namespace lockstep::node {

inline constexpr std::size_t max_listed = 1'000;  ///< locks of a list, and waiters of a lock

/// Counts the waiters, but does not name them.
LockView show_holder(const lock::Table& table, std::string_view name);
LockView show_lock(const lock::Table& table, std::string_view name);
/// In the order of the names. Counts the waiters, but does not name them.
std::vector<LockView> list_locks(const lock::Table& table, std::string_view prefix,
                                 std::string_view after, std::size_t limit);
/// The names and tokens of the session's grants.
std::vector<LockView> locks_of(const lock::Table& table, SessionId session);

/// About how much room the locks take in a reply.
std::size_t bytes_of(const std::vector<LockView>& locks);
/// The same for locks_of(), without copying the names.
std::size_t bytes_of(const lock::Table& table, SessionId session);

}  // namespace lockstep::node
