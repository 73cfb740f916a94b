// A shared library in the style of C, with one bug of each kind.
#undef NDEBUG
#include <cassert>
#include <cstdlib>
#include <cstring>
#include <fcntl.h>
#include <string_view>
#include <unistd.h>

// NOLINTBEGIN: the bugs are intended
namespace {

int* volatile nowhere = nullptr;
void (*volatile no_callback)() = nullptr;
volatile std::size_t some_bytes = 100;

[[gnu::noinline]] int read_entry() {
    return *nowhere + 1;
}

[[gnu::noinline]] int read_vote() {
    return *nowhere + 2;
}

[[gnu::noinline]] int clear_entry() {
    std::memset(nowhere, 0, some_bytes);
    return *nowhere;
}

[[gnu::noinline]] int notify() {
    no_callback();
    return static_cast<int>(some_bytes);
}

[[gnu::noinline]] int give_up() {
    std::abort();
}

[[gnu::noinline]] int pong(std::size_t depth);

[[gnu::noinline]] int ping(std::size_t depth) {
    volatile int kept = 0;
    return depth < some_bytes * 1'000'000 ? pong(depth + 1) + kept : 0;
}

int pong(std::size_t depth) {
    volatile int kept = 1;
    return ping(depth + 1) + kept;
}

}  // namespace

extern "C" int misbehave(const char* how) {
    const std::string_view bug = how;
    const std::size_t term = some_bytes;
    if (bug == "entry") return read_entry();
    if (bug == "vote") return read_vote();
    if (bug == "memset") return clear_entry();
    if (bug == "callback") return notify();
    if (bug == "abort") return give_up();
    if (bug == "overflow") return ping(0);
    if (bug == "less") assert(term < 100);
    if (bug == "greater") assert(term > 100);
    if (bug == "exit") std::exit(0);
    if (bug == "vanish") ::_exit(7);
    if (bug == "spin") ::close(::creat("spinning", 0600));
    while (bug == "spin") ::usleep(1'000);
    return 0;
}
// NOLINTEND
