#include "serve/daemon/disk/group_log.hpp"

#include "core/base/assert.hpp"
#include "core/base/format.hpp"
#include "serve/daemon/base/fatal.hpp"
#include "serve/daemon/base/logging.hpp"
#include "serve/daemon/base/system.hpp"
#include "serve/daemon/disk/data_folder.hpp"

#include <exception>
#include <fcntl.h>
#include <variant>

namespace lockstep::serve {

GroupLog::GroupLog(Crew& crew, Metrics& metrics, const File& folder, const raft::Identity& identity)
    : crew_(crew),
      metrics_(metrics),
      folder_(folder),
      life_(random_number()),
      log_(*this, *this, identity),
      writer_(folder, log_.name()) {
    log_.open(std::nullopt);
    const std::uint64_t whole = log_.size();
    if (!noted_size_) {
        // No crash removes the note. So if the log has a bad end too, do not blame a crash.
        if (whole < zeros_from_ && !writer_.has_note())
            refuse(fmt::format("it is damaged at byte {}, and its file .synced is missing", whole));
        log_warning(
            fmt::format("{}/{}.synced is missing, damaged or old, so a lost end of the log would "
                        "not be noticed. This is normal only after a crash",
                        folder_.path(), log_.name()));
    } else if (whole < *noted_size_) {
        refuse(
            fmt::format("it ends at byte {}, but {} bytes were durable, so it or its file .tail is "
                        "damaged, cut off or missing",
                        whole, *noted_size_));
    }
}

void GroupLog::refuse(const std::string& why) const {
    refuse_data(folder_.path() + "/" + log_.name(), why);
}

void GroupLog::on_event(const events::Event& event) {
    if (std::holds_alternative<events::LogMissing>(event)) refuse("the file is missing");
    if (const auto* refused = std::get_if<events::StorageRefused>(&event))
        refuse(fmt::format("{} (at byte {})", log_.refusal(), refused->offset));
    const auto* torn = std::get_if<events::TornTailCut>(&event);
    if (torn != nullptr && torn->offset >= noted_size_.value_or(0) && torn->offset < zeros_from_)
        log_warning(fmt::format("{}/{} ends with an unfinished write at byte {}, which is dropped",
                                folder_.path(), log_.name(), torn->offset));
}

void GroupLog::on_failed() {
    throw Fatal(failure_ +
                ". The server stops, and has acknowledged only what is on the disk. Make room or "
                "repair the disk, and start it again");
}

std::optional<raft::Stored> GroupLog::take_stored() {
    return std::exchange(stored_, std::nullopt);
}

bool GroupLog::exists(const std::string& file) {
    return folder_.has(file);
}

std::vector<std::byte> GroupLog::read(const std::string& file) {
    std::vector<std::byte> content = folder_.open(file, O_RDONLY).read(std::size_t{8} << 30);
    if (file != log_.name()) return content;
    sizes_[file] = content.size();
    zeros_from_ = content.size();
    while (zeros_from_ > 0 && content[zeros_from_ - 1] == std::byte{0}) --zeros_from_;
    noted_size_ = writer_.noted_size(content);
    return content;
}

void GroupLog::install(const std::string& file, std::span<const std::byte>) {
    LOCKSTEP_ASSERT(false, "only DataFolder::fill may create {}", file);
}

bool GroupLog::append(const std::string& file, std::span<const std::byte> bytes) {
    if (file != appended_to_) {
        end_appends();
        appended_to_ = file;
    }
    appended_.append_range(bytes);
    sizes_[file] += bytes.size();
    return true;
}

bool GroupLog::append_shared(const std::string& file, const Blob& bytes) {
    add_job([this, file, offset = size(file), plain = bytes.bytes()] {
        writer_.write(file, offset, plain);
    });
    shared_.push_back(bytes);
    sizes_[file] += bytes.size();
    return true;
}

bool GroupLog::overwrite(const std::string& file, std::span<const std::byte> bytes) {
    add_job([this, file, copy = std::vector(bytes.begin(), bytes.end())] {
        writer_.overwrite(file, copy);
    });
    return true;
}

void GroupLog::end_appends() {
    if (appended_.empty()) return;
    const std::uint64_t offset = size(appended_to_) - appended_.size();
    jobs_.emplace_back([this, file = appended_to_, offset, bytes = std::exchange(appended_, {})] {
        writer_.write(file, offset, bytes);
    });
}

void GroupLog::add_job(std::function<void()> job) {
    end_appends();
    jobs_.push_back(std::move(job));
}

void GroupLog::truncate(const std::string& file, std::uint64_t size) {
    add_job([this, file, size] { writer_.truncate(file, size); });
    sizes_[file] = size;
}

void GroupLog::rename(const std::string& from, const std::string& to) {
    add_job([this, from, to] { writer_.rename(from, to); });
    sizes_[to] = std::exchange(sizes_[from], 0);
}

void GroupLog::remove(const std::string& file) {
    add_job([this, file] { writer_.remove(file); });
}

void GroupLog::sync(const std::string& file, Sync purpose) {
    const std::uint64_t bytes = purpose == Sync::Appended ? log_.size() : size(file);
    add_job([this, file, bytes] { writer_.sync(file, bytes); });
    asked_.push_back(purpose);
}

void GroupLog::sync_folder(Sync purpose) {
    add_job([this] { writer_.sync_folder(); });
    asked_.push_back(purpose);
}

void GroupLog::submit() {
    if (asked_.empty() || !running_.empty()) return;
    running_.swap(asked_);
    batch_.jobs.swap(jobs_);
    batch_.quick = batch_.took < milliseconds(5) && !log_.rewriting() && !log_.compacting();
    crew_.add(batch_);
}

PersistId GroupLog::collect() {
    if (running_.empty() || !crew_.is_done(batch_)) return {};
    try {
        if (batch_.thrown) std::rethrow_exception(batch_.thrown);
    } catch (const Fatal& fatal) {
        failure_ = fatal.what();
    }
    metrics_.count_sync(batch_.took);
    batch_.jobs.clear();
    if (jobs_.empty()) shared_.clear();
    for (const Sync purpose : running_) log_.on_synced(purpose, failure_.empty());
    running_.clear();
    return std::exchange(durable_, {});
}

}  // namespace lockstep::serve
