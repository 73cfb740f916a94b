#pragma once

#include "extras/real/engine/drivers/host.hpp"
#include "extras/real/engine/engine.hpp"
#include "extras/real/engine/environment.hpp"

#include <filesystem>
#include <memory>
#include <string>
#include <vector>

namespace lockstep::real {

struct DriverOptions {
    std::string command;
    Environment environment;
    std::filesystem::path folder;       ///< for this client alone
    std::filesystem::path seen_folder;  ///< its path for the client's programs
};

/// A client that consists of the processes of one host.
class HostedDriver : public Driver {
public:
    explicit HostedDriver(Host& host) : host_(host) {}

    /// May be called again after Host::clear(). Throws Refusal.
    virtual void start(const DriverOptions& options) = 0;
    /// Returns what has happened since the last call, in its order.
    virtual std::vector<Message> receive() = 0;

    void signal(Signal signal) final { host_.signal_all(signal); }
    std::string why_clock_is_right() const final { return host_.why_clock_is_right(); }

protected:
    Host& host() const { return host_; }

private:
    Host& host_;
};

std::unique_ptr<HostedDriver> make_adapter_driver(Host& host);
std::unique_ptr<HostedDriver> make_wrapper_driver(Host& host);

}  // namespace lockstep::real
