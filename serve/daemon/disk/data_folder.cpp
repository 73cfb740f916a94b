#include "serve/daemon/disk/data_folder.hpp"

#include "core/base/codec.hpp"
#include "core/base/format.hpp"
#include "core/raft/log_file.hpp"
#include "core/raft/wal.hpp"
#include "serve/daemon/base/fatal.hpp"
#include "serve/daemon/base/logging.hpp"
#include "serve/daemon/base/system.hpp"
#include "serve/daemon/disk/identity_file.hpp"
#include "serve/daemon/disk/log_writer.hpp"
#include "support/text/text.hpp"

#include <cerrno>
#include <fcntl.h>
#include <filesystem>
#include <span>
#include <sys/file.h>
#include <sys/stat.h>
#include <system_error>
#include <unistd.h>
#include <vector>

namespace lockstep::serve {
namespace {

namespace fs = std::filesystem;

constexpr const char* identity_name = "identity";
constexpr const char* unfinished_identity = "identity.new";
constexpr const char* next_identity = "identity.next";

/// Creates the folder and its parents, and makes their names durable.
void create_folders(const fs::path& path, mode_t mode) {
    std::error_code unreadable;
    if (fs::exists(path, unreadable)) return;
    const fs::path parent = path.has_parent_path() ? path.parent_path() : ".";
    if (parent != path) create_folders(parent, path.has_filename() ? 0755 : mode);
    if (::mkdir(path.c_str(), mode) != 0 && errno != EEXIST)
        throw_system_failure("cannot create the folder " + path.string());
    try {
        File(parent, O_RDONLY | O_DIRECTORY).sync_names();
    } catch (const Fatal&) {
        ::rmdir(path.c_str());  // or the next attempt would take the name for durable
        throw;
    }
}

void create_durably(const File& folder, const std::string& name, std::span<const std::byte> bytes) {
    const File file = folder.open(name, O_WRONLY | O_CREAT | O_TRUNC);
    file.write(bytes);
    file.sync_data();
}

bool has_its_name(const File& file) {
    struct stat opened{};
    struct stat named{};
    return ::fstat(file.descriptor(), &opened) == 0 && ::stat(file.path().c_str(), &named) == 0 &&
           opened.st_ino == named.st_ino;
}

/// Returns false, with the reason in errno, if the file system cannot lock the file.
bool lock_exclusively(const File& file, const std::string& folder, bool may_be_replaced = false) {
    const bool locked = ::flock(file.descriptor(), LOCK_EX | LOCK_NB) == 0;
    if (!locked && errno != EWOULDBLOCK) return false;
    // A server that has just stopped may have replaced the file since we opened it.
    if (locked && (!may_be_replaced || has_its_name(file))) return true;
    throw Fatal(fmt::format(
        "{} is in use by another lockstepd; stop that process, or choose another folder", folder));
}

void refuse_if_filled(const File& folder) {
    if (folder.has(identity_name))
        throw Fatal(fmt::format("{0} already has data; to use it, type: lockstepd run --data {0}",
                                text::shell_word(folder.path())));
}

}  // namespace

void refuse_data(const std::string& path, const std::string& why) {
    throw Fatal(fmt::format(
        "cannot use {}: {}. Nothing was changed. If a majority of the cluster works, replace "
        "this member: `lockstepctl member remove`, then `lockstepd join` with an empty folder. "
        "Otherwise see: lockstepd restore --help",
        path, why));
}

// A new folder has no file to lock. But over NFS, only a regular file's lock reaches other
// machines.
DataFolder::DataFolder(const std::string& path) : folder_(path, O_RDONLY | O_DIRECTORY) {
    if (!lock_exclusively(folder_, path)) throw_system_failure("cannot lock " + path);
    if (!folder_.has(identity_name)) return;
    // NFS locks a file only if it is open for writing.
    const bool writable = ::faccessat(folder_.descriptor(), identity_name, W_OK, 0) == 0;
    lock_file(identity_name, writable ? O_RDWR : O_RDONLY);
}

void DataFolder::lock_file(const std::string& name, int flags) {
    const File& file = locked_.emplace_back(folder_.open(name, flags));
    if (lock_exclusively(file, folder_.path(), name == identity_name)) return;
    const int error = errno;
    log_warning(system_failure("cannot lock " + file.path(), error).message +
                "; make sure that no other machine uses this folder");
}

DataFolder DataFolder::open(const std::string& path) {
    std::error_code unreadable;
    if (fs::exists(path, unreadable) || unreadable) {
        DataFolder folder(path);
        if (!folder.locked_.empty()) return folder;
        const File& files = folder.folder_;
        if ((files.has("log") || files.has("log-0")) && !files.has(unfinished_identity))
            refuse_data(path + "/" + identity_name, "the file is missing");
    }
    throw Fatal(fmt::format(
        "{0} is no data folder: it has no file `identity`. To start a new cluster, type: lockstepd "
        "init --data {0}. To enter an existing cluster, see: lockstepd join --help",
        text::shell_word(path)));
}

DataFolder DataFolder::open_empty(const std::string& path) {
    create_folders(path, 0700);
    DataFolder folder(path);
    const File& files = folder.folder_;
    refuse_if_filled(files);
    const bool interrupted = files.has(unfinished_identity);
    std::vector<std::string> left_over;
    for (const fs::directory_entry& entry : fs::directory_iterator(path)) {
        const std::string name = entry.path().filename();
        if (interrupted && (name == "log" || name == "log.synced" || name.starts_with("log-")))
            left_over.push_back(name);
        else if (name != "lost+found" && name != unfinished_identity)
            throw Fatal(fmt::format("{} is not empty: it has {}; choose a new or empty folder",
                                    path, name));
    }
    folder.lock_file(unfinished_identity, O_RDWR | O_CREAT);  // the lock follows its renaming
    // Another machine may have filled the folder before we got the lock.
    if (files.has(identity_name) && files.has(unfinished_identity))
        files.remove(unfinished_identity);
    refuse_if_filled(files);
    for (const std::string& name : left_over) files.remove(name);
    // The folder may be a volume that belongs to another user. The files are private anyway.
    if (::fchmod(files.descriptor(), 0700) != 0 && errno != EPERM)
        throw_system_failure("cannot make " + path + " private");
    create_durably(files, unfinished_identity, {});  // fails now if nothing can be written
    files.sync_names();
    return folder;
}

void DataFolder::fill(const raft::Identity& identity, const raft::Stored& first) const {
    for (raft::Identity own = identity; own.group < own.groups; ++own.group) {
        Writer log;
        raft::wal::encode_file({own, random_number()}, first.hard, first.snapshot, first.entries,
                               log);
        const std::string name = raft::LogFile::name_of(own);
        folder_.open(name, O_WRONLY | O_CREAT | O_TRUNC).write(log.bytes());
        LogWriter(folder_, name).sync(name, log.size());
    }
    const std::string text = identity_text(identity);
    create_durably(folder_, unfinished_identity, std::as_bytes(std::span(text)));
    folder_.sync_names();
    folder_.rename(unfinished_identity, identity_name);
    folder_.sync_names();
}

// A write in place could tear the file's only block.
void DataFolder::set_version(std::uint32_t version) {
    const std::string text = identity_text(identity(), version);
    create_durably(folder_, next_identity, std::as_bytes(std::span(text)));
    lock_file(next_identity, O_RDWR);
    folder_.rename(next_identity, identity_name);
    folder_.sync_names();
}

void DataFolder::check_exists() const {
    struct stat status{};
    if (::fstat(folder_.descriptor(), &status) != 0)
        throw_system_failure("cannot look at " + folder_.path());
    if (status.st_nlink == 0) refuse_data(folder_.path(), "the folder was removed");
}

raft::Identity DataFolder::identity() const {
    const File file = folder_.open(identity_name, O_RDONLY);
    const Result<raft::Identity> identity = parse_identity(file.read_text(4'096));
    if (!identity) refuse_data(file.path(), "it " + identity.error().message);
    return identity.value();
}

}  // namespace lockstep::serve
