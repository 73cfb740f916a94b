// A library for LD_PRELOAD. Files in the folder $BAD_DISK decide what a sync does: the next one
// fails if `fail` exists, and each hangs while `hang` exists. A hanging sync creates `hanging`.
#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <sys/syscall.h>
#include <unistd.h>

namespace {

int bad_sync(long call, int descriptor) {
    const char* const folder = std::getenv("BAD_DISK");
    if (folder == nullptr) std::abort();
    const std::filesystem::path flags(folder);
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
// NOLINTEND(readability-inconsistent-declaration-parameter-name)
