#pragma once

#include "core/base/time.hpp"
#include "core/holder/schedule.hpp"
#include "serve/ctl/waker.hpp"
#include "support/posix/descriptor.hpp"

#include <array>
#include <csignal>
#include <cstdint>
#include <span>
#include <string>
#include <variant>
#include <vector>

/// What passes between the wrapper and its guardian. Both are one program, so the structs cross
/// their socket as they are.
namespace lockstep::ctl {

struct Job {
    std::vector<std::string> command;
    std::string lock;
    Duration grace;              ///< between SIGTERM and SIGKILL
    sigset_t blocked_signals{};  ///< as the wrapper found them
    std::span<char*> arguments;  ///< of main(); the guardian overwrites its copy
};

struct Order {
    enum class Kind : std::uint8_t { Start, Extend, Forward };
    Kind kind = Kind::Start;
    holder::Schedule schedule{};  ///< Start and Extend
    std::uint64_t token = 0;      ///< Start
    Signal signal{};              ///< Forward
};

/// A result of names_of(), which ends with a zero byte.
using Names = std::array<char, 512>;

/// The job has ended, and these workers keep the lock. It comes at most once, with a SIGCHLD.
struct Waiting {
    Names workers{};
};

/// The guardian's last message. It comes when the job and all its descendants are gone.
struct Outcome {
    int exit_code = 0;    ///< of the job, as a shell reports it
    int worker_code = 0;  ///< of the last worker that has failed after the job's end
    /// How many orders to forward concerned only the job. Any further one concerned the workers.
    std::uint64_t signals_for_job = 0;
    bool ran_out = false;  ///< the work was stopped, or ended when the lease may have been over
    bool out_of_reach = false;  ///< we were not allowed to kill a process
    Names daemons{};            ///< outlived the work, and were stopped
};

using Report = std::variant<Waiting, Outcome>;

/// The guardian's whole life. Call it right after fork().
[[noreturn]] void run_guardian(const Job& job, posix::Descriptor wrapper);

}  // namespace lockstep::ctl
