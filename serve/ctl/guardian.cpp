#include "serve/ctl/guardian.hpp"

#include "core/base/format.hpp"
#include "serve/common/time.hpp"
#include "serve/ctl/failure.hpp"
#include "serve/ctl/guardian_start.hpp"
#include "serve/ctl/output.hpp"
#include "serve/ctl/own_process.hpp"
#include "support/posix/process_tree.hpp"

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <exception>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>
#include <utility>
#include <variant>

namespace lockstep::ctl {

Guardian::Guardian(const Job& job, const Waker& waker) : waker_(waker) {
    become_reaper();
    spared_ = posix::signal_descendants(0).found;
    StartedGuardian started = start_guardian(job);
    process_ = started.process;
    socket_ = std::move(started.socket);
}

Guardian::~Guardian() {
    try {
        kill_all();
    } catch (const std::exception& error) {
        note(error.what());
    }
}

void Guardian::send(const Order& order) const {
    static_cast<void>(::send(socket_.get(), &order, sizeof order, MSG_NOSIGNAL | MSG_DONTWAIT));
}

bool Guardian::has_ended() {
    int status = 0;
    for (pid_t child = 0; (child = waitpid(-1, &status, WNOHANG | WUNTRACED | __WALL)) > 0;) {
        if (WIFSTOPPED(status)) {
            // A stopped guardian would not stop the job if the wrapper died.
            if (child == process_) checked(kill(child, SIGCONT), "kill");
            continue;
        }
        spared_.erase(child);
        if (child == process_) process_ = 0;
    }
    take_reports();
    return process_ == 0;
}

void Guardian::take_reports() {
    while (true) {
        Report report;
        const ssize_t size = recv(socket_.get(), &report, sizeof report, MSG_DONTWAIT);
        // If the guardian left orders unread, one call reports ECONNRESET.
        if (size < 0 && errno == ECONNRESET) continue;
        if (size != sizeof report) return;
        if (const auto* const waiting = std::get_if<Waiting>(&report))
            waiting_ = *waiting;
        else
            outcome_ = std::get<Outcome>(report);
    }
}

void Guardian::kill_all() {
    const LocalTime began = serve::boot_time();
    bool has_warned = false;
    while (!outcome_) {
        const posix::Descendants left = posix::signal_descendants(SIGKILL, spared_, process_);
        out_of_reach_ = out_of_reach_ || left.out_of_reach;
        // Each descendant is below one of our children, and the kernel knows whether we have any.
        if (left.found.empty() && (!spared_.empty() || !posix::has_children())) return;
        const LocalTime now = serve::boot_time();
        if (now - began > seconds(5) && !left.found.empty() && !std::exchange(has_warned, true))
            note(fmt::format("cannot kill process {} of the job; it may run without the lock",
                             *left.found.begin()));
        waker_.sleep_until(now + std::clamp(now - began, milliseconds(5), seconds(1)));
        while (waker_.next_signal()) {
        }
        has_ended();
    }
}

}  // namespace lockstep::ctl
