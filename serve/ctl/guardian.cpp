#include "serve/ctl/guardian.hpp"

#include "core/base/format.hpp"
#include "serve/common/time.hpp"
#include "serve/ctl/failure.hpp"
#include "serve/ctl/guardian_start.hpp"
#include "serve/ctl/output.hpp"
#include "serve/ctl/own_process.hpp"
#include "support/posix/process_tree.hpp"

#include <algorithm>
#include <csignal>
#include <exception>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>
#include <utility>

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
        if (child != process_) continue;
        process_ = 0;
        // If the guardian left orders unread, the first call reports ECONNRESET.
        for (int attempt = 0; attempt < 2 && !outcome_; ++attempt) {
            Outcome outcome;
            if (recv(socket_.get(), &outcome, sizeof outcome, MSG_DONTWAIT) == sizeof outcome)
                outcome_ = outcome;
        }
    }
    return process_ == 0;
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
