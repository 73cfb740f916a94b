#include "extras/real/sandbox/kernel/disk.hpp"

#include "extras/real/sandbox/world.hpp"

#include <algorithm>
#include <fstream>
#include <string_view>
#include <tuple>

namespace lockstep::sandbox {
namespace {

constexpr std::uint64_t first_inode = 4'000'000'000;
constexpr off_t smallest_library = 4'096;

bool is_below(const std::string& path, std::string_view folder) {
    return path.starts_with(folder) && (path.size() == folder.size() || path[folder.size()] == '/');
}

/// Puts `to` in place of the folder `from`, if the path is in it.
std::string moved_path(const std::string& path, std::string_view from, std::string_view to) {
    return is_below(path, from) ? std::string(to) + path.substr(from.size()) : path;
}

}  // namespace

Disk::Disk(const std::filesystem::path& folder) try
    : folder_(std::filesystem::canonical(folder)), own_(folder_ + "/.sandbox") {
    namespace fs = std::filesystem;
    fs::remove_all(own_);
    fs::create_directories(blank("folder"));
    fs::create_directories(own_ + "/shm");
    std::ofstream(blank("file")).flush();
    fs::create_symlink("folder", blank("link"));
    // A guest may run as another user.
    for (const std::string& path : {own_, blank("folder"), blank("file")})
        fs::permissions(path, fs::perms::others_read | fs::perms::others_exec,
                        fs::perm_options::add);
    fs::permissions(own_ + "/shm", fs::perms::all | fs::perms::sticky_bit);
    struct stat first{};
    ::stat(folder_.c_str(), &first);
    began_ = first.st_ctim;
} catch (const std::filesystem::filesystem_error& error) {
    throw Failure(folder.string() + ": " + error.code().message());
}

std::string Disk::real_path(const std::string& seen) const {
    if (seen.starts_with("/dev/shm")) return moved_path(seen, "/dev/shm", own_ + "/shm");
    return moved_path(seen, guest_folder, folder_);
}

std::string Disk::seen_path(const std::string& real) const {
    return moved_path(moved_path(real, own_ + "/shm", "/dev/shm"), folder_, guest_folder);
}

Area Disk::area_of(std::string real) const {
    if (!is_below(real, folder_)) return Area::Outside;
    if (real.contains("./")) real = std::filesystem::path(real).lexically_normal();
    return is_below(seen_path(real), shared_folder) ? Area::Shared : Area::Inside;
}

std::shared_ptr<Stamp> Disk::stamp_of(const struct stat& file, const std::string& path) {
    if (auto stamp = find(file)) return stamp;
    const bool is_old = std::tie(file.st_ctim.tv_sec, file.st_ctim.tv_nsec) <
                        std::tie(began_.tv_sec, began_.tv_nsec);
    if (is_old) return nullptr;
    // Other processes change folders such as /tmp at any time.
    std::error_code unnamed;
    const std::string real = std::filesystem::canonical(path, unnamed);
    const bool is_outside = !unnamed && !S_ISLNK(file.st_mode) && seen_path(real) == real;
    return is_outside ? nullptr : touch(file, epoch, true);
}

std::shared_ptr<Stamp> Disk::touch(const struct stat& file, std::int64_t time, bool is_new) {
    std::shared_ptr<Stamp> stamp = is_new ? nullptr : find(file);
    if (!stamp)
        stamps_[{file.st_dev, file.st_ino}] = stamp =
            std::make_shared<Stamp>(Stamp{is_new ? free_inode() : file.st_ino});
    if (is_new) stamp->born = stamp->accessed = time;
    stamp->modified = stamp->changed = time;
    return stamp;
}

void Disk::remove(const struct stat& file) {
    // A socket may still be bound, and a library still mapped. So their inodes are never reused.
    if (S_ISSOCK(file.st_mode) || (S_ISREG(file.st_mode) && file.st_size >= smallest_library))
        return;
    const auto entry = stamps_.extract({file.st_dev, file.st_ino});
    if (entry && entry.mapped()->inode != file.st_ino)
        removed_.push_back({entry.key(), entry.mapped()->inode, entry.mapped()});
}

std::shared_ptr<Stamp> Disk::find(const struct stat& file) const {
    const Key key{file.st_dev, file.st_ino};
    if (const auto found = stamps_.find(key); found != stamps_.end()) return found->second;
    for (const Removed& one : removed_)
        if (one.key == key && !one.open.expired()) return one.open.lock();
    return nullptr;
}

std::uint64_t Disk::free_inode() {
    const auto closed = std::find_if(removed_.rbegin(), removed_.rend(),
                                     [](const Removed& one) { return one.open.expired(); });
    if (closed == removed_.rend()) return first_inode + ++inodes_;
    const std::uint64_t inode = closed->inode;
    removed_.erase(std::next(closed).base());
    return inode;
}

}  // namespace lockstep::sandbox
