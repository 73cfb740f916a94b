// A library for LD_PRELOAD. Files in the folder $BAD_DISK decide what a sync does: the next one
// fails if `fail` exists, and each hangs while `hang` exists. A hanging sync creates `hanging`. The
// file `trace` lists all syncs and renames, and `writes` the name, offset and size of each pwrite.
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string>
#include <sys/syscall.h>
#include <unistd.h>

namespace {

std::filesystem::path flag_folder() {
    const char* const folder = std::getenv("BAD_DISK");
    if (folder == nullptr) std::abort();
    return folder;
}

std::string name_of(int descriptor) {
    return std::filesystem::read_symlink("/proc/self/fd/" + std::to_string(descriptor)).filename();
}

int bad_sync(long call, int descriptor) {
    const std::filesystem::path flags = flag_folder();
    std::ofstream(flags / "trace", std::ios::app) << "sync " << name_of(descriptor) << '\n';
    while (std::filesystem::exists(flags / "hang")) {
        const std::ofstream hanging(flags / "hanging");
        ::usleep(5'000);
    }
    if (!std::filesystem::exists(flags / "fail"))
        return static_cast<int>(::syscall(call, descriptor));
    std::filesystem::remove(flags / "fail");  // like Linux, it reports the error only once
    errno = EIO;
    return -1;
}

}  // namespace

// NOLINTBEGIN(readability-inconsistent-declaration-parameter-name): glibc's names are reserved
extern "C" int fsync(int descriptor) {
    return bad_sync(SYS_fsync, descriptor);
}

extern "C" int fdatasync(int descriptor) {
    return bad_sync(SYS_fdatasync, descriptor);
}

extern "C" ssize_t pwrite(int descriptor, const void* bytes, size_t size, off_t offset) {
    std::ofstream(flag_folder() / "writes", std::ios::app)
        << name_of(descriptor) << ' ' << offset << ' ' << size << '\n';
    return ::syscall(SYS_pwrite64, descriptor, bytes, size, offset);
}

extern "C" int renameat(int from_folder, const char* from, int to_folder, const char* to) noexcept {
    std::ofstream(flag_folder() / "trace", std::ios::app) << "rename " << from << '\n';
    return ::renameat2(from_folder, from, to_folder, to, 0);
}
// NOLINTEND(readability-inconsistent-declaration-parameter-name)
