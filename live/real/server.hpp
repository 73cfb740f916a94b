#pragma once

#include "live/real/loopback.hpp"
#include "live/real/output.hpp"
#include "live/real/prober.hpp"
#include "live/servers/kinds.hpp"
#include "live/situations/engine.hpp"
#include "live/situations/setup.hpp"
#include "live/situations/transcript.hpp"
#include "posix/child.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace lockstep::adapter {

/// One node of a service. No function waits for its start, so the clients go on meanwhile.
class Server {
public:
    Server(const Setup& setup, std::string name, Transcript& transcript);
    ~Server();
    Server(const Server&) = delete;
    Server& operator=(const Server&) = delete;

    /// Begins to start a server that does not run. If `ready_test` is not empty, it is a command
    /// that replaces the probes.
    void start(std::vector<live::ServerStep> steps, std::string ready_test = "");
    void signal(Signal signal);
    void watch(Poller& poller) const;
    /// Goes on with the start. Throws FailedStart if the server has ended or takes too long.
    void pump();
    bool is_started() const { return !steps_.empty(); }
    bool is_ready() const { return is_started() && ready_steps_ == steps_.size(); }
    bool is_running() const { return is_ready() && !is_paused_; }

    /// Such as "Redis 7.0.15". Known once the server was ready. Empty for a user's command.
    const std::string& version() const { return version_; }

private:
    void kill();
    bool has_answered(const live::ServerStep& step);
    bool passes_users_test();
    [[noreturn]] void fail(const std::string& why) const;

    const Setup& setup_;
    const std::string name_;
    Transcript& transcript_;
    Output output_;
    std::vector<live::ServerStep> steps_;  ///< empty while the server is killed
    std::vector<posix::Child> processes_;  ///< of the steps that were started
    std::size_t ready_steps_ = 0;
    bool is_paused_ = false;
    std::int64_t began_ = 0;
    std::optional<Prober> prober_;
    std::string ready_test_;
    std::int64_t tested_at_ = 0;
    posix::Child users_test_;
    std::string version_;
};

}  // namespace lockstep::adapter
