#include "serve/daemon/disk/log_writer.hpp"

#include "core/base/codec.hpp"
#include "core/base/hash.hpp"
#include "core/raft/log_file.hpp"

#include <array>
#include <fcntl.h>
#include <utility>
#include <vector>

namespace lockstep::serve {
namespace {

constexpr std::uint64_t note_version = 1;

/// A log's first 16 bytes end with the checksum of its Head, which contains the file's own salt.
std::uint64_t head_sum_of(std::span<const std::byte> content) {
    Reader in(content);
    (void)in.u64();
    return in.u64();
}

std::uint64_t note_checksum(std::uint64_t head_sum, std::uint64_t size) {
    return hash_words(note_version, head_sum, size);
}

}  // namespace

LogWriter::LogWriter(const File& folder, std::string log)
    : folder_(folder),
      log_(std::move(log)),
      tail_(raft::LogFile::tail_of(log_)),
      note_name_(log_ + ".synced") {}

std::optional<std::uint64_t> LogWriter::noted_size(std::span<const std::byte> content) const {
    if (!has_note()) return std::nullopt;
    const std::vector<std::byte> note = folder_.open(note_name_, O_RDONLY).read(1 << 20);
    Reader in(note);
    const std::uint64_t size = in.u64();
    if (in.u64() != note_checksum(head_sum_of(content), size) || in.failed()) return std::nullopt;
    return size;
}

void LogWriter::write_note() {
    OpenFile& log = open(log_);
    if (log.head_sum == 0) {
        std::array<std::byte, 16> start{};
        log.file.read_at(0, start);
        log.head_sum = head_sum_of(start);
    }
    if (!note_) note_ = folder_.open(note_name_, O_WRONLY | O_CREAT);
    Writer note;
    note.u64(log.synced);
    note.u64(note_checksum(log.head_sum, log.synced));
    note_->write_at(0, note.bytes());
}

LogWriter::OpenFile& LogWriter::open(const std::string& name) {
    if (const auto found = files_.find(name); found != files_.end()) return found->second;
    const int flags = name == log_ ? O_RDWR : O_RDWR | O_CREAT | O_TRUNC;
    return files_.emplace(name, OpenFile{folder_.open(name, flags)}).first->second;
}

void LogWriter::write(const std::string& name, std::uint64_t offset,
                      std::span<const std::byte> bytes) {
    OpenFile& target = open(name);
    if (name != log_) return target.file.write_at(offset, bytes);
    if (!target.appender) target.appender.emplace(folder_, name, target.file, offset);
    target.appender->append(target.file, bytes);
}

void LogWriter::overwrite(const std::string& name, std::span<const std::byte> bytes) {
    OpenFile& target = open(name);
    if (!target.appender) target.appender.emplace(folder_, name, target.file, 0);
    target.appender->overwrite(target.file, bytes);
}

void LogWriter::truncate(const std::string& name, std::uint64_t size) {
    open(name).file.truncate(size);
}

void LogWriter::sync(const std::string& name, std::uint64_t size) {
    open(name).file.sync_data();
    const std::string& log = name == tail_ ? log_ : name;
    open(log).synced = size;
    if (log == log_) write_note();
}

void LogWriter::rename(const std::string& from, const std::string& to) {
    folder_.rename(from, to);
    files_.insert_or_assign(to, std::move(open(from)));
    files_.erase(from);
    open(to).file = folder_.open(to, O_RDWR);  // so that errors give the present name
}

void LogWriter::remove(const std::string& name) {
    files_.erase(name);
    if (folder_.has(name)) folder_.remove(name);
}

void LogWriter::sync_folder() {
    folder_.sync_names();
    write_note();
}

}  // namespace lockstep::serve
