#include "tools/adversary/log_disk.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::adversary::kinds {
const Promise log_damaged{Raft7, "log-damaged", harms::stays_down, log_would_be_damaged.looks_like};
}  // namespace lockstep::adversary::kinds

namespace lockstep::adversary {
namespace {

/// Bytes in a sector. Real sectors are larger, but then a power loss could not tear a short log.
constexpr std::size_t sector = 64;

std::size_t start_of_sector(std::size_t offset) {
    return offset - offset % sector;
}

}  // namespace

void LogDisk::begin_life(const raft::Stored& first) {
    ++lives_;
    found_tear_.reset();
    raft::LogFile::Disk& disk = *this;
    raft::LogFile::Owner& owner = *this;
    log_ = std::make_unique<raft::LogFile>(disk, owner, identity_);
    log_->open(first);
}

bool LogDisk::starts_with(std::span<const std::byte> file) {
    File& log = files_.emplace_back(File{{file.begin(), file.end()}, file.size()});
    synced_folder_ = folder_ = {{raft::LogFile::name_of(identity_), &log}};
    begin_life({});
    return !refused_;
}

void LogDisk::open(const raft::Stored& first) {
    begin_life(first);
    LOCKSTEP_PROMISE_WITH(
        stage_, kinds::log_damaged, !refused_, clue_of_refusal(log_->refusal(), false),
        "n{} refuses its log file{}, although its disk kept all synced data: {}",
        identity_.member.value, stage_.in_shard(identity_.group), log_->refusal());
}

void LogDisk::write(std::span<const raft::Persist> requests) {
    for (const raft::Persist& request : requests)
        if (const std::string step = made_.add(request); !step.empty()) {
            stage_.tell(NoteKind::BadRecord, identity_.member, "{}{}", step,
                        stage_.in_shard(identity_.group));
            made_refused_record_ = stage_.now;
        }
    File& file = *find(log_->name());
    const std::size_t before = content().size();
    log_->write(requests);
    if (content().size() <= before) return;
    file.witnessed = std::max(file.synced, file.confirmed);
    if (!file.torn_at || file.appended_behind_tear.note > 0) return;
    stage_.tell(NoteKind::Decision, identity_.member, "appends behind the torn record at byte {}{}",
                *file.torn_at, stage_.in_shard(identity_.group));
    file.appended_behind_tear = stage_.now;
}

std::span<const std::byte> LogDisk::content() const {
    const File& file = *find(log_->name());
    return file.records.empty() ? file.bytes : file.records;
}

void LogDisk::on_records(std::span<const std::byte> bytes) {
    File& file = *find(log_->name());
    if (file.records.empty()) file.records = file.bytes;
    file.records.append_range(bytes);
}

Clue LogDisk::clue_of_refusal(std::string_view reason, bool can_folder_matter) const {
    if (reason.empty() || reason != made_.reason()) return clue(can_folder_matter);
    return {
        fmt::format("The file is intact: recovery refuses a record as the server made it at {}. "
                    "Either that record is wrong, or recovery is.",
                    time_text(made_refused_record_.time)),
        made_refused_record_};
}

void LogDisk::check_accepted(const raft::wal::Promises& left) {
    const auto is_under_old_names = [&] { return at_worst().front().refused; };
    const auto reason = [&] {
        return raft::wal::recover(worst_log(is_under_old_names() ? synced_folder_ : folder_))
            .reason;
    };
    LOCKSTEP_PROMISE_WITH(stage_, kinds::log_would_be_damaged, !left.refused,
                          clue_of_refusal(reason(), is_under_old_names()),
                          "n{} would refuse its log file{} if it lost power now: {}",
                          identity_.member.value, stage_.in_shard(identity_.group), reason());
}

Clue LogDisk::clue(bool can_folder_matter) const {
    if (wrong_tail_.decided.note > 0) return wrong_tail_;
    const File& file = *find(log_->name());
    if (file.appended_behind_tear.note > 0)
        return {fmt::format("A power loss tore the record at byte {}. The restart left it in the "
                            "file, and the server appended behind it.",
                            file.torn_at.value_or(0)),
                file.appended_behind_tear};
    const auto named = synced_folder_.find(log_->name());
    if (can_folder_matter && (named == synced_folder_.end() || named->second != &file))
        return {"It has replaced its log file, and the folder with the new name is not synced."};
    if (worst_log(folder_).size() < file.synced)
        return {
            fmt::format("It is rewriting the block at byte {} of its log file, which "
                        "has the only copy of synced records.",
                        start_of_sector(file.synced))};
    const std::size_t unsynced = content().size() - std::max(file.synced, file.confirmed);
    if (unsynced == 0) return {"All of its log file is synced."};
    return {fmt::format("The last {} bytes of its log file are not synced.", unsynced)};
}

void LogDisk::finish_sync(std::size_t which) {
    check_torn();
    const auto place = syncs_.begin() + static_cast<std::ptrdiff_t>(which);
    OpenSync done = std::move(*place);
    syncs_.erase(place);
    if (done.file)
        done.file->synced = std::max(done.file->synced, done.size);
    else
        synced_folder_ = std::move(done.folder);
    if (done.log != nullptr) done.log->confirmed = done.log_size;
    at_worst_.clear();
    if (stage_.tells())
        stage_.tell(NoteKind::Detail, identity_.member, "finishes a sync of its {}{}",
                    done.file ? "file" : "folder", stage_.in_shard(identity_.group));
    log_->on_synced(done.purpose, true);
}

bool LogDisk::fail_sync(std::size_t which) {
    const raft::LogFile::Sync purpose = syncs_[which].purpose;
    syncs_.erase(syncs_.begin() + static_cast<std::ptrdiff_t>(which));
    log_->on_synced(purpose, false);
    return !std::exchange(refused_, false);
}

void LogDisk::kill() {
    syncs_.clear();
    opened.reset();
    durable = {};
}

void LogDisk::lose_power(Choices& choices) {
    if (choices.below(2) == 0 && std::exchange(folder_, synced_folder_) != synced_folder_)
        stage_.tell(NoteKind::Fault, identity_.member,
                    "FAULT: the power loss undoes the changes of its folder that had no sync{}",
                    stage_.in_shard(identity_.group));
    synced_folder_ = folder_;
    for (const auto& [name, file] : folder_) {
        const std::size_t unsynced = file->bytes.size() - file->synced;
        const std::uint64_t damage = choices.below(4);
        std::size_t intact = file->bytes.size();
        if (damage < 2) file->bytes.resize(file->synced + damage * choices.below(unsynced + 1));
        bool lost = false;
        for (std::size_t i = file->synced; i < file->bytes.size(); ++i) {
            if (i == file->synced || i % sector == 0) lost = choices.rarely(3);
            if (lost && std::exchange(file->bytes[i], {}) != std::byte{})
                intact = std::min(intact, i);
        }
        // A write rewrites the synced bytes of its first sector, too.
        if (unsynced > 0 && damage == 3)
            for (std::size_t i = start_of_sector(file->synced); i < file->synced; ++i)
                if (std::exchange(file->bytes[i], {}) != std::byte{}) intact = std::min(intact, i);
        intact = std::min(intact, file->bytes.size());
        if (intact < file->synced + unsynced && (name == log_->name() || name == log_->tail_name()))
            stage_.tell(
                NoteKind::Fault, identity_.member,
                "FAULT: the power loss {} its writes without a sync{}, at byte {} of its {}",
                file->bytes.size() == file->synced ? "cuts off" : "tears",
                stage_.in_shard(identity_.group), intact,
                name == log_->name() ? "log file" : "log's tail");
        file->synced = file->bytes.size();
        file->witnessed = file->confirmed = 0;
        file->records.clear();
    }
    at_worst_.clear();
}

/// Completes the log with the tail of this folder, unless a power loss could tear that tail.
void LogDisk::add_safe_tail(const Folder& folder, std::vector<std::byte>& log) const {
    const auto tail = folder.find(log_->tail_name());
    if (tail != folder.end() && tail->second->synced == tail->second->bytes.size())
        raft::apply_tail(tail->second->bytes, log);
}

/// The log after a power loss that destroys each sector that is being written.
std::vector<std::byte> LogDisk::worst_log(const Folder& folder) const {
    const auto found = folder.find(log_->name());
    if (found == folder.end()) return {};
    const File& file = *found->second;
    const auto left =
        std::span(file.bytes)
            .first(file.synced == file.bytes.size() ? file.synced : start_of_sector(file.synced));
    std::vector<std::byte> log(left.begin(), left.end());
    add_safe_tail(folder, log);
    return log;
}

std::span<const raft::wal::Promises> LogDisk::at_worst() {
    if (!at_worst_.empty()) return at_worst_;
    at_worst_.push_back(raft::wal::promises(worst_log(synced_folder_)));
    const auto same = [this](const std::string& name) {
        const auto then = synced_folder_.find(name);
        const auto now = folder_.find(name);
        return (then == synced_folder_.end() ? nullptr : then->second) ==
               (now == folder_.end() ? nullptr : now->second);
    };
    if (!same(log_->name()) || !same(log_->tail_name()))
        at_worst_.push_back(raft::wal::promises(worst_log(folder_)));
    return at_worst_;
}

/// The worst tear loses the sectors up to the first new record, and keeps all later ones.
void LogDisk::check_torn() {
    const auto found = synced_folder_.find(log_->name());
    if (found == synced_folder_.end()) return;
    const File& file = *found->second;
    const std::size_t from = start_of_sector(file.synced);
    const std::size_t end = start_of_sector(std::max(file.synced, file.confirmed)) + sector;
    if (end >= file.bytes.size()) return;
    std::vector<std::byte> torn = file.bytes;
    std::ranges::fill(std::span(torn).subspan(from, end - from), std::byte{});
    add_safe_tail(synced_folder_, torn);
    LOCKSTEP_PROMISE_WITH(
        stage_, kinds::log_would_be_damaged, !raft::wal::promises(torn).refused,
        clue_of_refusal(raft::wal::recover(torn).reason, true),
        "n{} would refuse its log file{} if a power loss now took bytes {} to {}, "
        "which it is writing, and kept the later ones: {}",
        identity_.member.value, stage_.in_shard(identity_.group), from, end,
        raft::wal::recover(torn).reason);
}

LogDisk::File* LogDisk::find(const std::string& file) const {
    const auto found = folder_.find(file);
    LOCKSTEP_ASSERT(found != folder_.end(), "there is no file {}", file);
    return found->second;
}

void LogDisk::install(const std::string& file, std::span<const std::byte> bytes) {
    append(file, bytes);
    find(file)->synced = bytes.size();
    synced_folder_ = folder_;
    at_worst_.clear();
}

bool LogDisk::append(const std::string& file, std::span<const std::byte> bytes) {
    File*& to = folder_[file];
    if (to == nullptr) to = &files_.emplace_back();
    to->bytes.append_range(bytes);
    if (file == log_->name()) at_worst_.clear();
    return true;
}

bool LogDisk::overwrite(const std::string& file, std::span<const std::byte> bytes) {
    if (stage_.tells() && !bytes.empty())
        if (const std::string step =
                made_.add_tail(bytes, size(log_->name()), content().size(), sector);
            !step.empty()) {
            stage_.tell(NoteKind::BadRecord, identity_.member, "{}{}", step,
                        stage_.in_shard(identity_.group));
            wrong_tail_ = {
                fmt::format("At {}, it {}. Recovery copies a tail to the place that it names.",
                            time_text(stage_.now.time), step),
                stage_.now};
        }
    return Disk::overwrite(file, bytes);
}

std::size_t LogDisk::block_size() const {
    return sector;
}

void LogDisk::truncate(const std::string& file, std::uint64_t size) {
    File* const cut = find(file);
    cut->bytes.resize(size);
    cut->witnessed = cut->confirmed = 0;
    cut->records.clear();
    cut->synced = std::min(cut->synced, cut->bytes.size());
    for (OpenSync& open : syncs_)
        if (open.file == cut) open.size = std::min(open.size, cut->bytes.size());
    at_worst_.clear();
}

void LogDisk::rename(const std::string& from, const std::string& to) {
    folder_[to] = find(from);
    remove(from);
}

void LogDisk::remove(const std::string& file) {
    folder_.erase(file);
    at_worst_.clear();
}

void LogDisk::sync(const std::string& file, raft::LogFile::Sync purpose) {
    syncs_.push_back({purpose, find(file), size(file)});
    if (purpose != raft::LogFile::Sync::Appended) return;
    syncs_.back().log = find(log_->name());
    syncs_.back().log_size = content().size();
}

void LogDisk::sync_folder(raft::LogFile::Sync purpose) {
    syncs_.push_back({purpose, nullptr, 0, folder_});
}

void LogDisk::on_opened(raft::Stored stored) {
    if (stage_.tells()) made_.begin(stored);
    opened = std::move(stored);
    if (File& file = *find(log_->name()); found_tear_ && file.bytes.size() > *found_tear_)
        file.torn_at = found_tear_;
}

void LogDisk::on_event(const events::Event& event) {
    if (const auto* torn = std::get_if<events::TornTailCut>(&event)) {
        found_tear_ = torn->offset;
        stage_.tell(NoteKind::Decision, identity_.member,
                    "finds a torn record at byte {} of its log file{}", torn->offset,
                    stage_.in_shard(identity_.group));
    }
    refused_ = refused_ || std::holds_alternative<events::StorageRefused>(event);
}

}  // namespace lockstep::adversary
