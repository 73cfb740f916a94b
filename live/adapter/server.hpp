#pragma once

#include "live/adapter/loopback.hpp"
#include "live/adapter/output.hpp"
#include "live/adapter/server_kinds.hpp"
#include "live/adapter/setup.hpp"
#include "live/adapter/shell.hpp"
#include "live/adapter/transcript.hpp"
#include "posix/child.hpp"

#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

namespace lockstep::adapter {

/// The server has ended or does not start. Another process may just have taken its port.
struct ServerFailure : Refusal {
    using Refusal::Refusal;
};

/// The server of one situation. No function waits for it, so the clients go on while it starts.
class Server {
public:
    Server(const Setup& setup, std::filesystem::path folder, Transcript& transcript);
    ~Server();
    Server(const Server&) = delete;
    Server& operator=(const Server&) = delete;

    /// Kills the server if it runs, and begins to start it, with the files that it has left.
    void restart();
    void watch(Poller& poller) const;
    /// Goes on with the start. Throws ServerFailure if the server has ended or takes too long.
    void pump();
    bool is_ready() const { return ready_steps_ == steps_.size(); }

    const std::uint16_t& port() const { return port_; }
    /// Such as "Redis 7.0.15". Known once the server was ready. Empty for a user's command.
    const std::string& version() const { return version_; }

private:
    bool has_answered(const ServerStep& step);
    bool passes_users_test();
    [[noreturn]] void fail(const std::string& why) const;

    const Setup& setup_;
    const std::filesystem::path folder_;
    Transcript& transcript_;
    Output output_;
    std::vector<Port> reserved_;  ///< so that nobody takes the ports during a restart
    std::uint16_t port_ = 0;
    std::vector<ServerStep> steps_;
    std::vector<posix::Child> processes_;  ///< of the steps that were started
    std::size_t ready_steps_ = 0;
    std::int64_t began_ = 0;
    Descriptor probe_;
    std::int64_t probed_at_ = 0;
    std::string unsent_;
    std::string answer_;
    posix::Child users_test_;
    std::string version_;
};

}  // namespace lockstep::adapter
