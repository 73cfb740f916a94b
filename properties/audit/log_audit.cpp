#include "properties/audit/log_audit.hpp"

#include "properties/audit/audit_violation.hpp"

#include <algorithm>
#include <cstring>

namespace lockstep::kinds {
const ViolationKind damaged_log_is_refused{
    Audit1,
    "damaged-log-is-refused",
    {.looks_like = "a recovery that takes damage to synced data for a torn write, or overlooks it",
     .harm = harms::forgets,
     .is_early_warning = true}};
const ViolationKind refused_log_is_unchanged{
    Audit1,
    "refused-log-is-unchanged",
    {.looks_like = "a recovery that writes to a log file before it has accepted it",
     .harm = harms::stays_down,
     .is_early_warning = true}};
}  // namespace lockstep::kinds

namespace lockstep::audit {
namespace {

bool share_part(LogAudit::Bytes a, LogAudit::Bytes b, std::size_t offset, std::size_t size) {
    return offset + size <= std::min(a.size(), b.size()) &&
           (size == 0 || std::memcmp(&a[offset], &b[offset], size) == 0);
}

}  // namespace

void LogAudit::begin_version(const std::string& file, Bytes bytes) {
    files_[file] = versions_.size();
    versions_.push_back({{bytes.begin(), bytes.end()}});
}

void LogAudit::on_read(const std::string& file, Bytes content) {
    files_.clear();
    // A server in a crash loop reads the same bytes again and again. Such a version shows nothing
    // that the one before it does not, and each start would have to compare with it.
    while (versions_.size() > 1 && versions_.back().witnesses.empty() &&
           share_part(versions_.back().bytes, versions_.end()[-2].bytes, 0,
                      versions_.back().bytes.size()))
        versions_.pop_back();
    read_ = versions_.size();
    begin_version(file, content);
}

void LogAudit::on_append(const std::string& file, Bytes bytes, std::size_t synced) {
    if (!files_.contains(file)) begin_version(file, {});
    Version& version = versions_[files_.at(file)];
    if (synced > 0) version.witnesses.push_back({version.bytes.size(), bytes.size(), synced});
    version.bytes.append_range(bytes);
}

void LogAudit::on_truncate(const std::string& file, std::size_t size) {
    if (files_.contains(file))
        begin_version(file, Bytes(versions_[files_.at(file)].bytes).first(size));
}

void LogAudit::on_rename(const std::string& from, const std::string& to) {
    if (const auto moved = files_.extract(from)) files_[to] = moved.mapped();
}

void LogAudit::check_start(std::size_t kept) const {
    const Bytes found = versions_.at(read_).bytes;
    bool was_written = false;
    for (const Version& version : std::span(versions_).first(read_)) {
        if (!share_part(found, version.bytes, 0, kept)) continue;
        was_written = true;
        for (const Witness& witness : version.witnesses)
            LOCKSTEP_DEMAND(
                kinds::damaged_log_is_refused,
                witness.synced <= kept ||
                    !share_part(found, version.bytes, witness.offset, witness.size),
                "it discards its log from byte {} on, and starts; but the intact record at byte {} "
                "was written after {} bytes had been synced, so no crash explains the damage",
                kept, witness.offset, witness.synced);
    }
    LOCKSTEP_DEMAND(kinds::damaged_log_is_refused, was_written,
                    "it starts with {} bytes of its log, which are not the bytes that it wrote",
                    kept);
}

void LogAudit::check_refusal(Bytes found, Bytes left) {
    LOCKSTEP_DEMAND(kinds::refused_log_is_unchanged, std::ranges::equal(left, found),
                    "it refuses its log file, but changes the file, so its next start may not "
                    "notice the damage");
}

}  // namespace lockstep::audit
