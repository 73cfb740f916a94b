#include "support/posix/whole_file.hpp"

#include "core/base/format.hpp"

#include <atomic>
#include <cerrno>
#include <cstring>
#include <fcntl.h>
#include <filesystem>
#include <sys/stat.h>
#include <system_error>
#include <unistd.h>
#include <utility>

namespace lockstep::posix {
namespace {

namespace fs = std::filesystem;

bool names_descriptor(const fs::path& path) {
    std::error_code code;
    return fs::is_symlink(path, code) && fs::equivalent(path.parent_path(), "/dev/fd", code);
}

/// Also follows a link to a file that does not exist yet. Stops at a name such as /dev/fd/1.
fs::path link_followed(fs::path path) {
    constexpr int most_links = 40;  // as in the kernel
    std::error_code code;
    for (int i = 0; i < most_links && fs::is_symlink(path, code) && !names_descriptor(path); ++i)
        path = path.parent_path() / fs::read_symlink(path, code);
    return path;
}

std::string draft_beside(const fs::path& target) {
    static std::atomic<int> drafts = 0;
    return target.parent_path() / fmt::format(".lockstep-{}-{}.part", ::getpid(), ++drafts);
}

Error unwritable(const std::string& path, int error) {
    return {fmt::format("cannot be written: {}", std::strerror(error)), path};
}

}  // namespace

WholeFile::WholeFile(std::string path) : path_(std::move(path)), target_(link_followed(path_)) {
    struct stat old{};
    const bool exists = ::stat(target_.c_str(), &old) == 0;
    expect(exists ? ::access(target_.c_str(), W_OK) == 0 : errno == ENOENT);
    if (error_ != 0) return;
    int fd = -1;
    if (names_descriptor(target_)) {
        // A copy shares the descriptor's position, so that `>> log` still appends.
        fd = ::fcntl(std::stoi(fs::path(target_).filename()), F_DUPFD_CLOEXEC, 0);
    } else if (exists && !has_content(target_)) {
        fd = ::open(target_.c_str(), O_WRONLY | O_CLOEXEC);
        was_empty_ = S_ISREG(old.st_mode);
    } else {
        // Containers that share the folder can have the same process number.
        do {
            draft_ = draft_beside(target_);
            fd = ::open(draft_.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC,
                        exists ? 0600 : 0666);
        } while (fd < 0 && errno == EEXIST);
    }
    if (fd >= 0) file_ = ::fdopen(fd, "wb");
    expect(file_ != nullptr);
    if (file_ == nullptr || !exists || draft_.empty()) return;
    // Only root may give a file away, and some file systems have no modes.
    [[maybe_unused]] const int ignored = ::fchown(fd, old.st_uid, old.st_gid);
    ::fchmod(fd, old.st_mode & 0777);
}

WholeFile::~WholeFile() {
    if (file_ != nullptr) std::fclose(file_);
    std::error_code code;
    if (!draft_.empty()) fs::remove(draft_, code);
    if (was_empty_) fs::resize_file(target_, 0, code);
}

void WholeFile::expect(bool succeeded) {
    if (!succeeded && error_ == 0) error_ = errno;
}

void WholeFile::write(std::string_view text) {
    if (error_ == 0) expect(std::fwrite(text.data(), 1, text.size(), file_) == text.size());
}

Result<void> WholeFile::commit() {
    if (error_ == 0) expect(std::fflush(file_) == 0);
    // Otherwise a power loss could destroy both the old text and the new one.
    if (error_ == 0 && has_content(target_) && !draft_.empty())
        expect(::fdatasync(::fileno(file_)) == 0);
    if (error_ == 0) expect(std::fclose(std::exchange(file_, nullptr)) == 0);
    if (error_ == 0 && !draft_.empty()) expect(std::rename(draft_.c_str(), target_.c_str()) == 0);
    if (error_ != 0) return unwritable(path_, error_);
    draft_.clear();
    was_empty_ = false;
    return {};
}

Result<void> write_whole(const std::string& path, std::string_view text) {
    WholeFile file(path);
    file.write(text);
    return file.commit();
}

Result<void> check_writable(const std::string& path) {
    // To open and close a named pipe would end its reader.
    if (std::error_code code; fs::is_fifo(path, code)) return {};
    WholeFile trial(path);
    // A full disk still has room for an empty file.
    if (!trial.draft_.empty() || trial.was_empty_) trial.write("\n");
    if (trial.error_ == 0) trial.expect(std::fflush(trial.file_) == 0);
    if (trial.error_ != 0) return unwritable(path, trial.error_);
    return {};
}

bool has_content(const std::string& path) {
    std::error_code code;
    return fs::is_regular_file(path, code) && !fs::is_empty(path, code) &&
           !names_descriptor(link_followed(path));
}

}  // namespace lockstep::posix
