#include "extras/real/engine/common/work_folder.hpp"

#include "core/base/format.hpp"
#include "extras/real/engine/common/system.hpp"

#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <fcntl.h>
#include <string>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <system_error>
#include <unistd.h>
#include <utility>

namespace lockstep::real {
namespace {

/// Waits until nobody has the other end of the pipe, and removes the folder.
int remove_at_end(int pipe, const std::filesystem::path& folder) {
    ::prctl(PR_SET_NAME, "live-remover");  // so that it outlives `killall -9 lockstep`
    for (const int signal : {SIGINT, SIGTERM, SIGHUP}) std::signal(signal, SIG_IGN);
    // Somebody may wait for the end of this program's output.
    for (const int file : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) ::close(file);
    char byte = 0;
    while (::read(pipe, &byte, 1) < 0 && errno == EINTR) {
    }
    std::error_code ignored;
    std::filesystem::remove_all(folder, ignored);
    return 0;
}

}  // namespace

Result<WorkFolder> WorkFolder::make() {
    const auto failed = [](const std::string& what) {
        return Error{fmt::format("{}: {}", what, std::strerror(errno)), {}};
    };
    std::error_code error;
    std::string name = (std::filesystem::temp_directory_path(error) / "lockstep-XXXXXX").string();
    if (::mkdtemp(name.data()) == nullptr) return failed("no folder for temporary files: " + name);
    // Under root, some servers run as another user.
    if (::geteuid() == 0) checked(::chmod(name.c_str(), S_IRWXU | S_IXGRP | S_IXOTH), "chmod");
    posix::adopt_orphans();
    Pipe pipe;
    checked(::fcntl(pipe.writer.get(), F_SETFD, 0), "cannot pass a pipe on");
    Child remover = Child::survivor([&] {
        pipe.writer.close();
        return remove_at_end(pipe.reader.get(), name);
    });
    if (remover.id() == 0) return failed("fork");
    return WorkFolder(std::filesystem::absolute(name), std::move(pipe.writer), std::move(remover));
}

WorkFolder::~WorkFolder() {
    if (!pipe_) return;
    // A server may have left processes behind, such as one that went into the background.
    posix::kill_descendants(remover_.id());
    pipe_.close();
    remover_.wait();
}

}  // namespace lockstep::real
