#include "extras/real/sandbox/calls/file_steps.hpp"

#include <algorithm>

namespace lockstep::sandbox {
namespace {

std::vector<FileStep> steps_by_number() {
    std::vector<FileStep> steps;
    const auto add = [&](FileStep step, std::initializer_list<std::size_t> numbers) {
        steps.resize(std::max(steps.size(), std::max(numbers) + 1));
        for (const std::size_t number : numbers) steps[number] = step;
    };
    add({"open"}, {SYS_open, SYS_openat, SYS_creat});
    add({"stat"}, {SYS_stat, SYS_lstat, SYS_newfstatat, SYS_statx});
    add({"access"}, {SYS_access, SYS_faccessat, SYS_faccessat2});
    add({"readlink"}, {SYS_readlink, SYS_readlinkat});
    add({"truncate"}, {SYS_truncate});
    add({"rename"}, {SYS_rename, SYS_renameat, SYS_renameat2});
    add({"link"}, {SYS_link, SYS_linkat});
    add({"symlink"}, {SYS_symlink, SYS_symlinkat});
    add({"unlink"}, {SYS_unlink, SYS_unlinkat});
    add({"mkdir"}, {SYS_mkdir, SYS_mkdirat});
    add({"rmdir"}, {SYS_rmdir});
    add({"mknod"}, {SYS_mknod, SYS_mknodat});
    add({"chmod"}, {SYS_chmod, SYS_fchmodat});
    add({"chown"}, {SYS_chown, SYS_lchown, SYS_fchownat});
    add({"utime"}, {SYS_utime, SYS_utimes, SYS_futimesat, SYS_utimensat});
    add({"getxattr"}, {SYS_getxattr, SYS_lgetxattr, SYS_listxattr, SYS_llistxattr});
    add({"setxattr"}, {SYS_setxattr, SYS_lsetxattr, SYS_removexattr, SYS_lremovexattr});
    add({"bind"}, {SYS_bind});
    add({"connect"}, {SYS_connect});
    add({"stat", true}, {SYS_fstat});
    add({"read", true}, {SYS_read, SYS_readv, SYS_pread64, SYS_preadv, SYS_preadv2});
    add({"write", true},
        {SYS_write, SYS_writev, SYS_pwrite64, SYS_pwritev, SYS_pwritev2, SYS_sendfile});
    add({"truncate", true}, {SYS_ftruncate, SYS_fallocate});
    add({"getdents", true}, {SYS_getdents64});
    add({"chmod", true}, {SYS_fchmod});
    add({"chown", true}, {SYS_fchown});
    add({"getxattr", true}, {SYS_fgetxattr, SYS_flistxattr});
    add({"setxattr", true}, {SYS_fsetxattr, SYS_fremovexattr});
    add({"flock", true}, {SYS_flock});
    add({"fcntl", true}, {SYS_fcntl});
    add({"close", true}, {SYS_close});
    return steps;
}

bool is_about_locks(int command) {
    constexpr std::array commands{F_GETLK,     F_SETLK,     F_SETLKW,
                                  F_OFD_GETLK, F_OFD_SETLK, F_OFD_SETLKW};
    return std::ranges::contains(commands, command);
}

}  // namespace

FileStep file_step_of(const Call& call) {
    static const std::vector<FileStep> steps = steps_by_number();
    const auto number = static_cast<std::size_t>(call.number);
    if (number >= steps.size() || (number == SYS_fcntl && !is_about_locks(call.integer(1))))
        return {};
    return steps[number];
}

bool changes_file(const Call& call, const FileStep& step) {
    if (step.name == "open")
        return call.number == SYS_creat ||
               (call.integer(call.number == SYS_openat ? 2 : 1) & (O_CREAT | O_TRUNC)) != 0;
    constexpr std::array looks{"stat",    "access", "readlink", "getxattr",
                               "connect", "read",   "getdents", "close"};
    return !std::ranges::contains(looks, step.name);
}

std::string written_bytes(const Call& call) {
    constexpr std::size_t most = 65'536;
    if (call.number != SYS_write && call.number != SYS_pwrite64) return "";
    std::string bytes(std::min<std::size_t>(call.args[2], most), '\0');
    call.guest.read(call.args[1], bytes.data(), bytes.size());
    return bytes;
}

}  // namespace lockstep::sandbox
