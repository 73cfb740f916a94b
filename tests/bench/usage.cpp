// bench_usage COMMAND: runs a shell command. Prints its exit code, its processor time, and the peak
// memory of its largest process.
#include "core/base/format.hpp"

#include <cstdlib>
#include <sys/resource.h>
#include <sys/wait.h>

int main(int argc, char** argv) {
    if (argc != 2) return 2;
    const int status = std::system(argv[1]);
    rusage usage{};
    if (!WIFEXITED(status) || ::getrusage(RUSAGE_CHILDREN, &usage) != 0) return 1;
    const auto ms = [](timeval time) { return time.tv_sec * 1'000 + time.tv_usec / 1'000; };
    fmt::print("exit={} cpu_ms={} resident_mb={}\n", WEXITSTATUS(status),
               ms(usage.ru_utime) + ms(usage.ru_stime), usage.ru_maxrss * 1'024 / 1'000'000);
}
