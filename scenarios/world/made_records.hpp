#pragma once

#include "core/base/codec.hpp"
#include "core/raft/types.hpp"

#include <string>
#include <string_view>

namespace lockstep::world {

/// Finds the step in which a replica makes a record that recovery would refuse. It keeps a copy of
/// the log that no crash and no missing sync can touch. Only reports need that, so it does nothing
/// until begin() is called.
class MadeRecords {
public:
    /// Call this whenever a log file has been opened.
    void begin(const raft::Stored& stored);
    /// Returns the step of a story if this is the first request whose record is refused, or else
    /// "". The step ends with the reason.
    std::string add(const raft::Persist& request);
    /// The same for the first tail that does not begin with the last block of the log file. The log
    /// has `log_bytes`, of which `file_bytes` are in that file.
    std::string add_tail(std::span<const std::byte> tail, std::uint64_t file_bytes,
                         std::uint64_t log_bytes, std::uint64_t block);
    /// Why recovery refuses that record. Empty if there is none.
    std::string_view reason() const { return reason_; }

private:
    Writer file_;
    LogIndex last_index_;
    Term last_term_;
    std::string_view reason_;
    std::size_t snapshot_bytes_ = 0;  ///< of the last rewrite
    bool has_wrong_tail_ = false;
};

}  // namespace lockstep::world
