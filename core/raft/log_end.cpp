#include "core/raft/log_end.hpp"

#include "core/base/assert.hpp"
#include "core/base/hash.hpp"
#include "core/raft/wal.hpp"

#include <algorithm>

namespace lockstep::raft {
namespace {

constexpr std::size_t tail_header_size = 4 * sizeof(std::uint64_t);

std::uint64_t tail_checksum(std::span<const std::byte> tail, std::size_t length) {
    return hash_bytes(tail.first(tail_header_size + length).subspan(sizeof(std::uint64_t)));
}

}  // namespace

// A snapshot may have hundreds of megabytes, so only the bytes of the last block are copied.
void LogEnd::add_written(std::span<const std::byte> bytes) {
    LOCKSTEP_ASSERT(unwritten().empty(), "{} bytes would be passed over", unwritten().size());
    if (offset_ == 0 && bytes_.empty()) file_ = wal::first_checksum(bytes).value_or(0);
    const std::uint64_t size = offset_ + bytes_.size() + bytes.size();
    const std::size_t in_last_block = size % block_size_;
    if (in_last_block <= bytes.size()) bytes_.clear();
    add(bytes.last(std::min(in_last_block, bytes.size())));
    offset_ = size - in_last_block;
    written_ = in_last_block;
}

void LogEnd::encode_tail(Writer& out) {
    out.clear();
    out.u64(0);
    out.u64(file_);
    out.u64(offset_);
    out.u64(bytes_.size());
    out.raw(bytes_);
    out.u64_at(0, tail_checksum(out.bytes(), bytes_.size()));
    is_turn_of_tail_ = false;
}

void LogEnd::on_written() {
    written_ = bytes_.size() % block_size_;
    offset_ += bytes_.size() - written_;
    bytes_.erase(bytes_.begin(), bytes_.end() - static_cast<std::ptrdiff_t>(written_));
    is_turn_of_tail_ = true;
}

std::uint64_t apply_tail(std::span<const std::byte> tail, std::vector<std::byte>& log) {
    Reader in(tail);
    const std::uint64_t checksum = in.u64();
    const std::uint64_t file = in.u64();
    const std::uint64_t offset = in.u64();
    const std::span<const std::byte> bytes = in.raw(in.u64());
    if (in.failed() || checksum != tail_checksum(tail, bytes.size())) return 0;
    // A short log has its Head in its last block, so the Head itself may be torn. If a disk
    // damages the Head of a new file before that file's first tail, an old tail is taken for its
    // own.
    if (wal::first_checksum(log).value_or(file) != file) return 0;
    if (offset > log.size()) return offset;
    log.resize(std::max<std::size_t>(log.size(), offset + bytes.size()));
    std::ranges::copy(bytes, log.begin() + static_cast<std::ptrdiff_t>(offset));
    return offset + bytes.size();
}

}  // namespace lockstep::raft
