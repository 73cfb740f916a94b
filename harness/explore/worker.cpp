#include "harness/explore/worker.hpp"

#include "core/base/format.hpp"

#include <array>
#include <cerrno>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <exception>
#include <fcntl.h>
#include <sys/wait.h>
#include <unistd.h>

#ifdef __linux__
#include <sys/prctl.h>
#endif

#include "core/base/assert.hpp"
#include "harness/engine/crash_trap.hpp"
#include "harness/explore/isolated.hpp"
#include "harness/explore/summary.hpp"

namespace lockstep::harness {
namespace {

constexpr std::size_t command_size = 24;
constexpr std::size_t header_size = 4;

bool write_all(int fd, std::span<const std::byte> bytes) {
    while (!bytes.empty()) {
        const ssize_t n = ::write(fd, bytes.data(), bytes.size());
        if (n < 0 && errno == EINTR) continue;
        if (n <= 0) return false;
        bytes = bytes.subspan(static_cast<std::size_t>(n));
    }
    return true;
}

bool read_all(int fd, std::span<std::byte> bytes) {
    while (!bytes.empty()) {
        const ssize_t n = ::read(fd, bytes.data(), bytes.size());
        if (n < 0 && errno == EINTR) continue;
        if (n <= 0) return false;
        bytes = bytes.subspan(static_cast<std::size_t>(n));
    }
    return true;
}

PackedResult run_guarded(const RunJob& run_seed, std::size_t subject, std::uint64_t seed) {
    try {
        return run_seed(subject, seed);
    } catch (const std::exception& e) {
        if (is_lack_of_memory(e)) std::_Exit(1);
        Outcome crashed;
        crashed.seed = seed;
        crashed.end = End::Crashed;
        crashed.end_detail = e.what();
        return {std::nullopt, std::move(crashed)};
    }
}

/// The main loop of a worker process. Ends when the parent closes the command pipe.
[[noreturn]] void serve(const RunJob& run_seed, CrashTrap& trap, int commands, int results) {
    trap.arm();
    std::array<std::byte, command_size> command{};
    Writer body;
    Writer header;
    while (read_all(commands, command)) {
        Reader in(command);
        const auto subject = static_cast<std::size_t>(in.u64());
        const std::uint64_t first = in.u64();
        const std::uint64_t count = in.u64();
        for (std::uint64_t i = 0; i < count; ++i) {
            trap.forget_run();
            PackedResult result = run_guarded(run_seed, subject, first + i);
            result.run.seed = first + i;
            body.clear();
            body.boolean(result.value.has_value());
            if (result.value) body.text(*result.value);
            encode_summary(result.run, body);
            header.clear();
            header.u32(static_cast<std::uint32_t>(body.size()));
            if (!write_all(results, header.bytes()) || !write_all(results, body.bytes()))
                std::_Exit(1);
        }
    }
    // Skip destructors and exit handlers. They would write buffered output that the parent also
    // writes.
    std::_Exit(0);
}

[[noreturn]] void refuse(int why) {
    throw NoWorker(
        fmt::format("cannot start another worker process: {}; use fewer --jobs",
                    why == EMFILE || why == ENFILE ? "too many open files" : std::strerror(why)));
}

void set_signals_of_worker() {
    // Ctrl-C and timeout(1) send signals to the whole process group. Workers ignore them, and the
    // parent decides when to end its workers.
    ::signal(SIGINT, SIG_IGN);
    ::signal(SIGTERM, SIG_IGN);
    ::signal(SIGPIPE, SIG_DFL);
#ifdef __linux__
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
#endif
}

}  // namespace

std::string signal_text(int signal) {
    return fmt::format("signal {} ({})", signal, ::strsignal(signal));
}

std::string status_text(int status) {
    if (WIFSIGNALED(status)) return signal_text(WTERMSIG(status));
    return fmt::format("exit status {}", WIFEXITED(status) ? WEXITSTATUS(status) : status);
}

Worker::Worker(const RunJob& run_seed, const std::vector<int>& siblings)
    : trap_(std::make_unique<CrashTrap>()) {
    std::array<int, 2> commands{};
    std::array<int, 2> results{};
    if (::pipe(commands.data()) != 0) refuse(errno);
    if (::pipe(results.data()) != 0) {
        const int why = errno;
        for (const int fd : commands) ::close(fd);
        refuse(why);
    }
    std::fflush(nullptr);
    pid_ = ::fork();
    if (pid_ < 0) {
        const int why = errno;
        for (const int fd : {commands[0], commands[1], results[0], results[1]}) ::close(fd);
        refuse(why);
    }
    if (pid_ == 0) {
        for (const int fd : siblings) ::close(fd);
        ::close(commands[1]);
        ::close(results[0]);
        set_signals_of_worker();
        serve(run_seed, *trap_, commands[0], results[1]);
    }
    ::close(commands[0]);
    ::close(results[1]);
    commands_ = commands[1];
    results_ = results[0];
    ::fcntl(results_, F_SETFL, O_NONBLOCK);
}

Worker::~Worker() {
    end();
}

bool Worker::give(const Chunk& chunk) {
    LOCKSTEP_ASSERT(idle() && chunk.count > 0, "rest={} count={}", rest_.count, chunk.count);
    Writer command;
    command.u64(chunk.subject);
    command.u64(chunk.first);
    command.u64(chunk.count);
    rest_ = chunk;
    last_heard_ = Clock::now();
    return write_all(commands_, command.bytes());
}

bool Worker::receive(std::vector<PackedResult>& results) {
    std::array<std::byte, 65536> block{};
    while (true) {
        const ssize_t n = ::read(results_, block.data(), block.size());
        if (n < 0 && errno == EINTR) continue;
        if (n < 0 && (errno == EAGAIN || errno == EWOULDBLOCK)) break;
        if (n <= 0) {
            hung_up_ = true;
            break;
        }
        buffer_.insert(buffer_.end(), block.begin(), block.begin() + n);
    }
    std::size_t at = 0;
    while (buffer_.size() - at >= header_size) {
        const std::span<const std::byte> rest = std::span(buffer_).subspan(at);
        const std::size_t size = Reader(rest).u32();
        if (rest.size() - header_size < size) break;
        Reader body(rest.subspan(header_size, size));
        PackedResult& result = results.emplace_back();
        if (body.boolean()) result.value = body.text();
        Outcome& outcome = result.run;
        const bool decoded = decode_summary(body.raw(body.left()), outcome);
        LOCKSTEP_ASSERT(decoded && rest_.count > 0 && outcome.seed == rest_.first,
                        "decoded={} seed={} expected={} left={}", decoded, outcome.seed,
                        rest_.first, rest_.count);
        ++rest_.first;
        --rest_.count;
        last_heard_ = Clock::now();
        at += header_size + size;
    }
    buffer_.erase(buffer_.begin(), buffer_.begin() + static_cast<std::ptrdiff_t>(at));
    return !hung_up_;
}

std::string Worker::end() {
    if (pid_ < 0) return "";
    ::close(commands_);
    ::close(results_);
    // An idle worker exits when its pipes are closed. A worker that hung up is already exiting. Any
    // other worker is in the middle of a run and must be killed.
    if (!idle() && !hung_up_) ::kill(pid_, SIGKILL);
    while (::waitpid(pid_, &status_, 0) < 0 && errno == EINTR) {
    }
    pid_ = -1;
    return status_text(status_);
}

Outcome Worker::end_crashed() {
    end();
    throw_if_out_of_memory(status_, trap_->record());
    return fatal_outcome(status_, trap_->record());
}

}  // namespace lockstep::harness
