#include "serve/client/wait_place.hpp"

#include "core/base/format.hpp"
#include "support/locks/locks.hpp"

#include <atomic>
#include <sys/resource.h>

namespace lockstep::serve {
namespace {

std::atomic<rlim_t>& taken() {
    static std::atomic<rlim_t> count = 0;
    return count;
}

}  // namespace

WaitPlace::WaitPlace() {
    rlimit files{RLIM_INFINITY, RLIM_INFINITY};
    getrlimit(RLIMIT_NOFILE, &files);
    const rlim_t most = files.rlim_cur / 2;
    if (++taken() <= most) return;
    --taken();
    throw ClientError(fmt::format(
        "{} calls of acquire, campaign and observe are waiting already, which is half of "
        "this process's limit of open files; wait for fewer locks at once, or raise the "
        "limit with `ulimit -n`",
        most));
}

WaitPlace::~WaitPlace() {
    --taken();
}

}  // namespace lockstep::serve
