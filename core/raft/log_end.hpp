#pragma once

#include "core/base/codec.hpp"

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

namespace lockstep::raft {

/// The end of a log: the last, partly filled block of its file, and all later records.
///
/// A disk writes whole blocks, and a power loss may destroy the blocks that are being written. An
/// append rewrites the file's last block, which has synced records. So these need a second copy,
/// the *tail*. It has a file of its own, and syncs write the two files in turn:
///
///   1. The tail is replaced by the end of the log, with the new records. The log file has all that
///      was synced before, so the old tail is not needed.
///   2. The log file gets all that it lacks. The tail has the synced bytes of its last block.
///
/// Each sync still writes to one place. A tail is `checksum u64 | file u64 | offset u64 | length
/// u64 | bytes`. `file` is the checksum of the log file's Head. Anything may follow the bytes.
class LogEnd {
public:
    explicit LogEnd(std::size_t block_size = 1) : block_size_(block_size) {}

    /// Adds records that no file has yet.
    void add(std::span<const std::byte> records) { bytes_.append_range(records); }
    /// Adds bytes that go straight into the log file. The first call has the whole Head.
    void add_written(std::span<const std::byte> bytes);

    /// True if the next sync must write the tail.
    bool is_turn_of_tail() const { return is_turn_of_tail_; }
    /// Encodes the tail, which ends its turn.
    void encode_tail(Writer& out);
    /// The records that the log file lacks.
    std::span<const std::byte> unwritten() const { return std::span(bytes_).subspan(written_); }
    /// The log file has got these records, which ends its turn.
    void on_written();

private:
    std::size_t block_size_;
    std::uint64_t file_ = 0;
    std::uint64_t offset_ = 0;  ///< of `bytes_` in the log; a multiple of the block size
    std::vector<std::byte> bytes_;
    std::size_t written_ = 0;  ///< the log file has this many of `bytes_`
    bool is_turn_of_tail_ = true;
};

/// Copies the bytes of a tail to their place in `log`, the content of the log file. Accepts any
/// bytes, and ignores a tail that is torn or belongs to an earlier file. Returns where the tail
/// ends in the log, or zero. No crash can damage the log before that place.
std::uint64_t apply_tail(std::span<const std::byte> tail, std::vector<std::byte>& log);

}  // namespace lockstep::raft
