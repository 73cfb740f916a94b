#pragma once

#include "core/base/time.hpp"

#include "live/adapter/loopback.hpp"
#include "live/adapter/protocol.hpp"

#include <cstdint>
#include <filesystem>
#include <memory>
#include <string>
#include <sys/types.h>
#include <vector>

namespace lockstep::adapter {

inline constexpr const char* lock_name = "job";

/// The processes of one client. An adapter and a wrapper differ only in their driver.
class Driver {
public:
    virtual ~Driver() = default;

    /// The caller sends the next verb only after the reply to this one.
    virtual void send(Verb verb) = 0;
    virtual void watch(Poller& poller) const = 0;
    /// Returns what has happened since the last call, in its order.
    virtual std::vector<Message> receive(const Poller& poller) = 0;
    /// Output that has no line break yet.
    virtual std::string unfinished_line() const = 0;

    /// Sends the signal to all processes of the client.
    virtual void signal(int number) = 0;
    /// Kills only the wrapper, and leaves its job alone. Returns false if there is no wrapper.
    virtual bool kill_wrapper() { return false; }
    virtual std::vector<pid_t> processes() const = 0;
};

struct DriverOptions {
    std::string command;
    std::uint16_t port = 0;
    Duration ttl;
    std::vector<std::string> environment;  ///< NAME=VALUE
    std::filesystem::path folder;          ///< for this client alone; need not exist
};

/// Both throw Refusal.
std::unique_ptr<Driver> start_adapter(const DriverOptions& options);
std::unique_ptr<Driver> start_wrapper(const DriverOptions& options);

}  // namespace lockstep::adapter
