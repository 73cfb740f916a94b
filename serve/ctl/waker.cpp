#include "serve/ctl/waker.hpp"

#include "serve/ctl/failure.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdint>
#include <poll.h>
#include <sys/signalfd.h>
#include <sys/timerfd.h>
#include <unistd.h>

namespace lockstep::ctl {

Waker::Waker(const sigset_t& signals)
    : signals_(checked(signalfd(-1, &signals, SFD_CLOEXEC | SFD_NONBLOCK), "signalfd")),
      timer_(checked(timerfd_create(CLOCK_BOOTTIME, TFD_CLOEXEC), "timerfd_create")) {
    checked(sigprocmask(SIG_BLOCK, &signals, nullptr), "sigprocmask");
}

void Waker::sleep_until(LocalTime time, int other, int another) const {
    // The timeout of poll() would not count the time in which the machine is suspended.
    const std::int64_t ns = std::max<std::int64_t>(time.ns, 1);  // 0 would disarm the timer
    itimerspec setting{};
    setting.it_value = {ns / seconds(1).ns, ns % seconds(1).ns};
    checked(timerfd_settime(timer_.get(), TFD_TIMER_ABSTIME, &setting, nullptr), "timerfd_settime");
    std::array<pollfd, 4> sources{{{signals_.get(), POLLIN, 0},
                                   {timer_.get(), POLLIN, 0},
                                   {other, POLLIN, 0},
                                   {another, POLLIN, 0}}};
    if (poll(sources.data(), sources.size(), -1) < 0 && errno != EINTR) checked(-1, "poll");
}

std::optional<Signal> Waker::next_signal() const {
    signalfd_siginfo info{};
    if (read(signals_.get(), &info, sizeof info) < 0) {
        if (errno != EAGAIN) checked(-1, "cannot read a signal");
        return std::nullopt;
    }
    const int number = static_cast<int>(info.ssi_signo);
    // The kernel sends the SIGHUP of a closed terminal to the session's leader alone.
    return Signal{number, info.ssi_code == SI_KERNEL && number != SIGHUP,
                  static_cast<pid_t>(info.ssi_pid)};
}

}  // namespace lockstep::ctl
