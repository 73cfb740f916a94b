#include "tests/extras/sandbox/guest/guest.hpp"

#include <cstdarg>
#include <sys/mman.h>

namespace guest {

void say(const char* format, ...) {
    char line[1000];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(line, sizeof line - 1, format, arguments);
    va_end(arguments);
    const size_t size = strlen(line);
    line[size] = '\n';
    if (write(1, line, size + 1) < 0) abort();
}

void show(const char* what, long result) {
    if (result == -1 && errno != 0)
        say("%s: %s", what, strerrorname_np(errno));
    else
        say("%s: %ld", what, result);
}

int must(const char* what, long result) {
    if (result < 0) say("%s has failed: %s", what, strerrorname_np(errno));
    return static_cast<int>(result);
}

long now(clockid_t clock) {
    timespec time = {};
    MUST(clock_gettime(clock, &time));
    return time.tv_sec * 1000 * ms + time.tv_nsec;
}

timespec span(long nanoseconds) {
    return {nanoseconds / (1000 * ms), nanoseconds % (1000 * ms)};
}

void nap(long nanoseconds) {
    timespec left = span(nanoseconds);
    while (nanosleep(&left, &left) < 0 && errno == EINTR) {
    }
}

volatile int& caught(int signal) {
    static volatile int counts[NSIG];
    return counts[signal];
}

siginfo_t& last_signal() {
    static siginfo_t info;
    return info;
}

void handle(int signal, int flags) {
    struct sigaction action = {};
    action.sa_flags = SA_SIGINFO | flags;
    action.sa_sigaction = [](int number, siginfo_t* info, void*) {
        caught(number) = caught(number) + 1;
        last_signal() = *info;
    };
    MUST(sigaction(signal, &action, nullptr));
}

sigset_t only(int signal) {
    sigset_t set;
    sigemptyset(&set);
    if (signal != 0) sigaddset(&set, signal);
    return set;
}

void block(int signal, int how) {
    const sigset_t set = only(signal);
    pthread_sigmask(how, &set, nullptr);
}

bool is_blocked(int signal) {
    sigset_t set = only(0);
    pthread_sigmask(SIG_BLOCK, nullptr, &set);
    return sigismember(&set, signal) == 1;
}

bool is_pending(int signal) {
    sigset_t set = only(0);
    MUST(sigpending(&set));
    return sigismember(&set, signal) == 1;
}

void start_ticks(int flags) {
    handle(SIGALRM, flags);
    const itimerval every = {{0, 500}, {0, 500}};
    MUST(setitimer(ITIMER_REAL, &every, nullptr));
}

void stop_ticks() {
    const itimerval never = {};
    MUST(setitimer(ITIMER_REAL, &never, nullptr));
}

long put(int descriptor, const char* text) {
    return write(descriptor, text, strlen(text));
}

void take(int descriptor, size_t most) {
    char text[101] = {};
    if (read(descriptor, text, most) < 0)
        say("read: %s", strerrorname_np(errno));
    else
        say("read: '%s'", text);
}

void show_events(const char* what, int descriptor) {
    pollfd entry = {descriptor, POLLIN | POLLOUT | POLLRDHUP | POLLPRI, 0};
    MUST(poll(&entry, 1, 0));
    const auto name = [&](int bit, const char* text) { return entry.revents & bit ? text : ""; };
    say("%s is:%s%s%s%s%s%s%s", what, name(POLLIN, " IN"), name(POLLPRI, " PRI"),
        name(POLLOUT, " OUT"), name(POLLERR, " ERR"), name(POLLHUP, " HUP"),
        name(POLLRDHUP, " RDHUP"), name(POLLNVAL, " NVAL"));
}

void await(int descriptor, short events) {
    pollfd entry = {descriptor, events, 0};
    MUST(poll(&entry, 1, -1));
}

int unread(int descriptor) {
    int size = 0;
    return ioctl(descriptor, FIONREAD, &size) < 0 ? -1 : size;
}

void never_block(int descriptor) {
    MUST(fcntl(descriptor, F_SETFL, fcntl(descriptor, F_GETFL) | O_NONBLOCK));
}

long fill(int descriptor) {
    static const char zeros[1 << 16] = {};
    long total = 0;
    for (long size = 0; size >= 0; size = write(descriptor, zeros, sizeof zeros)) total += size;
    return errno == EAGAIN ? total : -1;
}

long write_pattern(int descriptor, long size) {
    static char bytes[1 << 20];
    for (long i = 0; i < size; i += 251) bytes[i] = static_cast<char>(i / 251 % 100 + 1);
    return write(descriptor, bytes, size);
}

long read_pattern(int descriptor) {
    static char bytes[(1 << 20) + 1];
    long total = 0;
    for (long size = 1; size != 0; total += size) {
        const long room = static_cast<long>(sizeof bytes) - total;
        size = read(descriptor, bytes + total, room < 30'000 ? room : 30'000);
        if (size < 0) return -1;
    }
    for (long i = 0; i < total; i += 251)
        if (bytes[i] != i / 251 % 100 + 1) return -1;
    return total;
}

Pipe::Pipe(int flags) {
    int ends[2] = {-1, -1};
    MUST(pipe2(ends, flags));
    reader = ends[0];
    writer = ends[1];
}

Address::Address(int port, in_addr_t host) {
    inet.sin_family = AF_INET;
    inet.sin_port = htons(static_cast<uint16_t>(port));
    inet.sin_addr.s_addr = host;
}

Address Address::of(int socket) {
    Address address;
    MUST(getsockname(socket, address.raw(), &address.size));
    return address;
}

bool Address::operator==(const Address& other) const {
    return size == other.size && memcmp(&inet, &other.inet, sizeof inet) == 0;
}

int bind_to(int socket, Address address) {
    return socket < 0 ? -1 : bind(socket, address.raw(), address.size);
}

int connect_to(int socket, Address address) {
    return socket < 0 ? -1 : connect(socket, address.raw(), address.size);
}

int bound(int type) {
    const int fresh = MUST(socket(AF_INET, type, 0));
    MUST(bind_to(fresh, Address()));
    return fresh;
}

int option(int socket, int level, int name) {
    int value = -2;
    socklen_t size = sizeof value;
    return getsockopt(socket, level, name, &value, &size) < 0 ? -1 : value;
}

int set_option(int socket, int level, int name, int value) {
    return setsockopt(socket, level, name, &value, sizeof value);
}

Tcp::Tcp() : client(MUST(socket(AF_INET, SOCK_STREAM, 0))) {
    MUST(listen(listener, 8));
    MUST(connect_to(client, Address::of(listener)));
    server = MUST(accept(listener, nullptr, nullptr));
}

void reap(pid_t process, int flags) {
    int status = 0;
    const pid_t found = MUST(waitpid(process, &status, flags));
    if (process > 0 && found != process) say("waitpid names another process");
    if (WIFEXITED(status)) say("exit code %d", WEXITSTATUS(status));
    if (WIFSIGNALED(status)) say("killed by %s", sigabbrev_np(WTERMSIG(status)));
    if (WIFSTOPPED(status)) say("stopped by %s", sigabbrev_np(WSTOPSIG(status)));
    if (WIFCONTINUED(status)) say("continued");
}

void idle() {
    for (;;) pause();
}

const char* program() {
    return getenv("GUEST_PROGRAM");
}

const char* folder() {
    return getenv("GUEST_FOLDER");
}

void become(const char* name) {
    // The path comes from GUEST_PROGRAM, which only the test sets.
    // NOLINTNEXTLINE(clang-analyzer-optin.taint.GenericTaint)
    MUST(execl(program(), program(), name, nullptr));
}

void* shared_page() {
    return mmap(nullptr, 4096, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
}

}  // namespace guest
