#include "extras/real/engine/drivers/job.hpp"

#include "extras/real/engine/common/store.hpp"
#include "support/posix/pipe.hpp"

#include <array>
#include <csignal>
#include <filesystem>
#include <poll.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <unistd.h>

namespace lockstep::real {

bool is_job(std::string_view program) {
    return std::filesystem::path(program).filename() == job_name;
}

int run_job(std::string_view program) {
    sigset_t warnings;
    ::sigemptyset(&warnings);
    for (const int signal : {SIGTERM, SIGINT, SIGHUP, SIGQUIT, SIGUSR1, SIGUSR2, SIGALRM})
        ::sigaddset(&warnings, signal);
    ::sigprocmask(SIG_BLOCK, &warnings, nullptr);
    const posix::Descriptor signals(posix::checked(::signalfd(-1, &warnings, 0), "signalfd"));
    const posix::Descriptor test =
        connect_at(std::filesystem::path(program).parent_path() / job_socket);
    for (;;) {
        std::array<pollfd, 2> ends{{{test.get(), POLLIN, 0}, {signals.get(), POLLIN, 0}}};
        if (::poll(ends.data(), ends.size(), -1) < 0) continue;
        // A signal comes first: a job that was told must not confirm the lock again.
        signalfd_siginfo signal{};
        constexpr int after_signal = 128;  // as a shell reports it
        if (ends[1].revents != 0 && ::read(signals.get(), &signal, sizeof signal) > 0)
            return after_signal + static_cast<int>(signal.ssi_signo);
        std::array<char, 16> word{};
        if (::recv(test.get(), word.data(), word.size() - 1, 0) <= 0) return 1;
        if (std::string_view(word.data()) != "check") return 0;
        if (::send(test.get(), "ok", 2, MSG_NOSIGNAL) < 0) return 1;
    }
}

}  // namespace lockstep::real
