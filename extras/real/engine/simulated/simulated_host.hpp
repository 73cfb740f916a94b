#pragma once

#include "extras/real/engine/drivers/host.hpp"
#include "extras/real/sandbox/world.hpp"

#include <filesystem>
#include <memory>
#include <string>
#include <vector>

namespace lockstep::real {

/// One node of a sandbox.
class SimulatedHost final : public Host {
public:
    struct Options {
        sandbox::NodeId node = 0;
        std::string address;
        sandbox::NodeId prober = 0;            ///< the node from which connect() comes
        std::vector<std::string> environment;  ///< to which each launch adds its own
        std::filesystem::path directory = {};  ///< see sandbox::Launch
    };

    SimulatedHost(sandbox::World& world, Options options);

    sandbox::NodeId node() const { return options_.node; }

    Time now() const override { return world_.now(); }
    pid_t start(const posix::Launch& launch, Wiring wiring) override;
    std::optional<int> status_of(pid_t program) override { return world_.status_of(program); }
    void write(std::string_view bytes) override;
    std::string output() override;
    std::string errors() override;
    void signal_all(Signal signal) override;
    void clear() override;
    void kill(pid_t process, int signal) override;
    pid_t parent_of(pid_t process) const override { return world_.parent_of(process); }
    std::vector<std::string> command_of(pid_t process) const override {
        return world_.command_of(process);
    }
    std::string why_clock_is_right() const override { return ""; }
    std::unique_ptr<Stream> connect(std::uint16_t port) override;
    void listen(const std::filesystem::path& socket) override;
    std::unique_ptr<Stream> accept() override;

private:
    using Channels = std::vector<std::unique_ptr<sandbox::Channel>>;

    sandbox::World& world_;
    const Options options_;
    std::vector<sandbox::Pid> programs_;
    std::unique_ptr<sandbox::Channel> input_;
    Channels outputs_;
    Channels errors_;
    std::unique_ptr<sandbox::Listener> listener_;
};

}  // namespace lockstep::real
