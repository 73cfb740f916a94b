#include "serve/ctl/own_process.hpp"

#include "serve/ctl/failure.hpp"
#include "support/posix/process_tree.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdlib>
#include <cstring>
#include <fcntl.h>
#include <filesystem>
#include <sys/prctl.h>
#include <unistd.h>
#include <vector>

namespace lockstep::ctl {

void rename_process(const char* name, std::span<char*> arguments) {
    checked(prctl(PR_SET_NAME, name), "prctl");
    const std::size_t room = std::strlen(arguments.front());
    for (char* const word : arguments) std::memset(word, 0, std::strlen(word));
    std::memcpy(arguments.front(), name, std::min(room, std::strlen(name)));
}

void become_reaper() {
    if (!posix::proc_shows_this_process())
        throw Failure(Exit::System,
                      "/proc does not show this process, so the job's children could not be "
                      "stopped; mount it with: mount -t proc proc /proc");
    checked(posix::adopt_orphans(), "prctl");
}

void drop_descriptors(int kept) {
    std::vector<int> numbers;
    for (const auto& entry : std::filesystem::directory_iterator("/proc/self/fd"))
        numbers.push_back(std::atoi(entry.path().filename().c_str()));
    for (const int number : numbers)
        if (number != kept) close(number);
    for (int stream = 0; stream <= STDERR_FILENO; ++stream)
        checked(open("/dev/null", O_RDWR), "open");
}

}  // namespace lockstep::ctl
