#include "tests/large_life/log_on_disk.hpp"

#include "tests/large_life/demand.hpp"

#include <unistd.h>
#include <utility>

namespace lockstep::large_life {

raft::Stored LogOnDisk::open(const raft::Stored& first) {
    ++lives_;
    syncs_.clear();
    raft::LogFile::Disk& disk = *this;
    raft::LogFile::Owner& owner = *this;
    log_ = std::make_unique<raft::LogFile>(disk, owner, identity_);
    log_->open(first);
    finish_syncs();
    std::optional<raft::Stored> stored = std::exchange(opened_, std::nullopt);
    DEMAND(stored.has_value(), "member {} refuses its own log: {}", identity_.member.value,
           log_->refusal());
    return std::move(stored).value_or(raft::Stored());
}

PersistId LogOnDisk::finish_syncs() {
    while (!syncs_.empty()) {
        const raft::LogFile::Sync purpose = syncs_.front();
        syncs_.pop_front();
        log_->on_synced(purpose, true);
    }
    return std::exchange(durable_, {});
}

void LogOnDisk::on_failed() {
    DEMAND(false, "member {} gives up its log, although its disk works", identity_.member.value);
}

int LogOnDisk::descriptor_of(const std::string& file) const {
    return ::fileno(files_.at(file).get());
}

std::uint64_t LogOnDisk::size(const std::string& file) {
    return static_cast<std::uint64_t>(::lseek(descriptor_of(file), 0, SEEK_END));
}

std::vector<std::byte> LogOnDisk::read(const std::string& file) {
    std::vector<std::byte> bytes(size(file));
    DEMAND(
        std::cmp_equal(::pread(descriptor_of(file), bytes.data(), bytes.size(), 0), bytes.size()),
        "cannot read a temporary file");
    return bytes;
}

bool LogOnDisk::append(const std::string& file, std::span<const std::byte> bytes) {
    auto& opened = files_[file];
    if (!opened) opened.reset(std::tmpfile());
    DEMAND(opened && std::cmp_equal(::write(descriptor_of(file), bytes.data(), bytes.size()),
                                    bytes.size()),
           "cannot write a temporary file");
    return true;
}

void LogOnDisk::truncate(const std::string& file, std::uint64_t new_size) {
    DEMAND(::ftruncate(descriptor_of(file), static_cast<off_t>(new_size)) == 0 &&
               size(file) == new_size,
           "cannot shorten a temporary file");
}

void LogOnDisk::rename(const std::string& from, const std::string& to) {
    files_[to] = std::move(files_.at(from));
    files_.erase(from);
}

}  // namespace lockstep::large_life
