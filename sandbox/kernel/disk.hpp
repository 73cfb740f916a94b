#pragma once

#include "sandbox/kernel/file.hpp"

#include <cstdint>
#include <filesystem>
#include <map>
#include <memory>
#include <string>
#include <sys/stat.h>
#include <utility>
#include <vector>

namespace lockstep::sandbox {

/// The wall clocks begin near this time, 2025-01-01.
inline constexpr std::int64_t epoch = 1'735'689'600'000'000'000;

/// What guests see of a file that was made or changed during the run.
struct Stamp {
    std::uint64_t inode = 0;
    std::int64_t modified = epoch;
    std::int64_t changed = epoch;
};

/// Files are real. But the name of the run's folder, and the times and numbers of new files,
/// differ between runs, so guests see others.
class Disk {
public:
    explicit Disk(const std::filesystem::path& folder);

    /// Translate a path between a guest's view and the real machine. Only the run's folder and
    /// /dev/shm differ.
    std::string real_path(const std::string& seen) const;
    std::string seen_path(const std::string& real) const;
    /// The path of an empty placeholder ("file", "folder" or "link") for an imitated entry of
    /// /proc.
    std::string blank(const char* name) const { return own_ + "/" + name; }

    /// Null if the file is older than the run or outside its folder, and no guest has changed it.
    std::shared_ptr<Stamp> stamp_of(const struct stat& file, const std::string& path);
    /// Records a change at this wall time. A new file gets a new number.
    std::shared_ptr<Stamp> touch(const struct stat& file, std::int64_t time, bool is_new);

private:
    std::string folder_;
    std::string own_;
    timespec began_{};
    std::map<std::pair<dev_t, ino_t>, std::shared_ptr<Stamp>> stamps_;
    std::uint64_t inodes_ = 0;
};

struct FolderEntry {
    std::string name;
    std::uint64_t inode = 0;
    unsigned char type = 0;
};

/// An open file that has a stamp.
class DiskFile final : public File {
public:
    DiskFile(Kernel& kernel, std::shared_ptr<Stamp> stamp)
        : File(kernel, 0), stamp(std::move(stamp)) {}
    bool is_real() const override { return true; }

    const std::shared_ptr<Stamp> stamp;
    std::vector<FolderEntry> entries;  ///< of a folder, when its listing began
};

}  // namespace lockstep::sandbox
