#include "scenarios/world/made_records.hpp"

#include "core/base/format.hpp"
#include "core/raft/wal.hpp"

#include <cstddef>

namespace lockstep::world {

void MadeRecords::begin(const raft::Stored& stored) {
    *this = {};
    raft::wal::encode_file({}, stored.hard, stored.snapshot, stored.entries, file_);
}

std::string MadeRecords::add(const raft::Persist& request) {
    if (file_.size() == 0 || !reason_.empty()) return "";
    // To read the file after each append would take too long. Most only continue the last one.
    bool continues = !request.rewrite && !request.has_hard && !request.truncate_from;
    for (const raft::Entry& entry : request.entries) {
        continues = continues && entry.kind == raft::EntryKind::Command &&
                    entry.index.prev() == last_index_ && entry.term == last_term_;
        last_index_ = entry.index;
        last_term_ = entry.term;
    }
    const std::size_t before = request.rewrite ? 0 : file_.size();
    if (request.rewrite)
        begin({request.hard, request.snapshot, request.entries});
    else
        raft::wal::encode_append(request, file_, 0, 0);
    if (request.rewrite) snapshot_bytes_ = request.snapshot.state.size();
    if (continues) return "";
    const raft::wal::Recovery found = raft::wal::recover(file_.bytes());
    if (!found.refused || found.valid_bytes < before) return "";
    reason_ = found.reason;
    if (!request.rewrite)
        return fmt::format("adds a record to its log that recovery would refuse: {}", reason_);
    return fmt::format(
        "makes a log file with a snapshot up to entry {}, which recovery would refuse: {}",
        request.snapshot.index.value, reason_);
}

std::string MadeRecords::add_tail(std::span<const std::byte> tail, std::uint64_t file_bytes,
                                  std::uint64_t log_bytes, std::uint64_t block) {
    if (file_.size() == 0 || tail.empty() || has_wrong_tail_) return "";
    Reader in(tail.subspan(2 * sizeof(std::uint64_t)));  // see raft::LogEnd
    const std::uint64_t from = in.u64();
    const std::uint64_t last_block = file_bytes - (file_bytes % block);
    has_wrong_tail_ = from != last_block;
    if (!has_wrong_tail_) return "";
    return fmt::format(
        "writes a tail that covers bytes {} to {} of its log, but should cover {} to {}{}", from,
        from + in.u64(), last_block, log_bytes,
        snapshot_bytes_ == 0
            ? ""
            : fmt::format("; it had rewritten the log file with a snapshot of {} bytes",
                          snapshot_bytes_));
}

}  // namespace lockstep::world
