#pragma once

#include "serve/ctl/guardian_protocol.hpp"
#include "serve/ctl/waker.hpp"
#include "support/posix/descriptor.hpp"

#include <optional>
#include <set>
#include <sys/types.h>
#include <utility>

namespace lockstep::ctl {

/// Owns the guardian, a second process that starts the job and stops it in time, whatever becomes
/// of the wrapper. If the guardian dies, the wrapper inherits the job's processes.
class Guardian {
public:
    /// Forks, so create it before any thread. `waker` must watch SIGCHLD.
    Guardian(const Job& job, const Waker& waker);
    ~Guardian();
    Guardian(const Guardian&) = delete;
    Guardian& operator=(const Guardian&) = delete;

    /// Never blocks. An order that gets lost can only make the job stop earlier.
    void send(const Order& order) const;
    /// Call it after each SIGCHLD.
    bool has_ended();
    /// Returns once, after has_ended(), the names of the workers that have outlived the job.
    std::optional<Waiting> take_waiting() { return std::exchange(waiting_, {}); }
    /// Empty unless the guardian has seen the job and its descendants end.
    const std::optional<Outcome>& outcome() const { return outcome_; }
    /// Kills the guardian, the job and its descendants, and waits until they are gone.
    void kill_all();
    /// True if a process of the job had to be killed, and we were not allowed to.
    bool was_out_of_reach() const { return out_of_reach_ || (outcome_ && outcome_->out_of_reach); }

private:
    void take_reports();

    const Waker& waker_;
    std::set<pid_t> spared_;  ///< what the process had started before it became the wrapper
    posix::Descriptor socket_;
    pid_t process_ = 0;  ///< 0 once it has ended
    std::optional<Waiting> waiting_;
    std::optional<Outcome> outcome_;
    bool out_of_reach_ = false;
};

}  // namespace lockstep::ctl
