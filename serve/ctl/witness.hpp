#pragma once

#include "serve/ctl/waker.hpp"
#include "support/posix/descriptor.hpp"

#include <optional>
#include <span>
#include <sys/types.h>

namespace lockstep::ctl {

/// A signal does not say whether it was sent to the wrapper alone, or also to the job: to their
/// group by `kill %1`, or to each process by `systemctl stop`. The witness is an idle process in
/// that group. If it got the signal too, so did the job, and the guardian does not pass it on.
class Witness {
public:
    /// Forks. The process stays in the caller's present group. `arguments` are those of main().
    void start(std::span<char*> arguments);
    /// Never blocks. Returns false if there is no witness to ask.
    bool ask(const Signal& signal) const;
    /// Takes a signal of ask() that the witness did not get.
    std::optional<Signal> next_unseen();
    /// Readable when next_unseen() has work.
    int descriptor() const { return socket_.get(); }
    /// 0 once it is reaped.
    pid_t process() const { return process_; }

    void dismiss() const;
    /// Call it for each reaped child.
    void on_reaped(pid_t child);

private:
    posix::Descriptor socket_;
    pid_t process_ = 0;  ///< 0 unless it is our child
};

}  // namespace lockstep::ctl
