#pragma once

#include "live/real/loopback.hpp"
#include "live/real/wrong_clock.hpp"
#include "live/situations/engine.hpp"
#include "live/situations/environment.hpp"

#include <filesystem>
#include <memory>
#include <string>
#include <sys/types.h>
#include <vector>

namespace lockstep::adapter {

/// A client that consists of processes of this machine.
class RealDriver : public Driver {
public:
    virtual void watch(Poller& poller) const = 0;
    /// Returns what has happened since the last call, in its order.
    virtual std::vector<Message> receive(const Poller& poller) = 0;
    virtual std::vector<pid_t> processes() const = 0;

    std::string why_clock_is_right() const override { return why_not_shifted(processes()); }
};

struct DriverOptions {
    std::string command;
    Environment environment;
    std::filesystem::path folder;  ///< for this client alone
};

/// Both throw Refusal.
std::unique_ptr<RealDriver> start_adapter(const DriverOptions& options);
std::unique_ptr<RealDriver> start_wrapper(const DriverOptions& options);

}  // namespace lockstep::adapter
