#pragma once

#include <string>
#include <sys/types.h>
#include <vector>

namespace lockstep::ctl {

/// The descendants of this process that have outlived the job. Those in the job's POSIX session are
/// *workers*, and keep the lock. The others are daemons. The kernel reports no change of session,
/// so the caller must look again and again.
class Leftovers {
public:
    /// A job that calls setsid() has had two sessions.
    void add_session(pid_t session) { sessions_.push_back(session); }
    /// Also answers for a process that has ended, until it is reaped.
    bool is_in_session(pid_t process) const;

    /// Sorts the descendants into workers and daemons. `witness` is none of the job's, or 0.
    void look(pid_t witness);
    /// Like look(), but costs little while a known worker runs. The lists may then be out of date.
    void glance(pid_t witness);

    /// False if the last look has proved that no worker is left.
    bool may_have_workers() const { return !workers_.empty() || may_have_missed_; }
    const std::vector<pid_t>& workers() const { return workers_; }
    const std::vector<pid_t>& daemons() const { return daemons_; }
    /// The daemons that keep a worker such as `tee` from ending: they hold the write end of a pipe
    /// that a worker reads, and no worker holds that end. Call it right after look().
    std::vector<pid_t> blocking_daemons() const;

private:
    std::vector<pid_t> sessions_;
    std::vector<pid_t> workers_;
    std::vector<pid_t> daemons_;
    bool may_have_missed_ = false;
};

/// Returns a text such as "tee (4711), curl (4712)". Arguments may be secret, so it shows none.
std::string names_of(const std::vector<pid_t>& processes);

}  // namespace lockstep::ctl
