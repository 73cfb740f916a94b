#pragma once

#include "core/base/time.hpp"
#include "core/holder/schedule.hpp"
#include "serve/ctl/waker.hpp"
#include "support/posix/descriptor.hpp"

#include <csignal>
#include <cstdint>
#include <span>
#include <string>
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

/// The guardian's only message. It comes when the job and all its descendants are gone.
struct Outcome {
    int exit_code = 0;     ///< as a shell reports it
    bool ran_out = false;  ///< the job was stopped, or ended when the lease may have been over
    bool left_processes = false;  ///< some outlived the job, and were stopped
    bool out_of_reach = false;    ///< we were not allowed to kill one of them
};

/// The guardian's whole life. Call it right after fork().
[[noreturn]] void run_guardian(const Job& job, posix::Descriptor wrapper);

}  // namespace lockstep::ctl
