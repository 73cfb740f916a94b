#pragma once

#include "extras/real/engine/drivers/host.hpp"
#include "extras/real/engine/drivers/prober.hpp"
#include "extras/real/engine/engine.hpp"
#include "extras/real/engine/servers/kinds.hpp"
#include "extras/real/engine/setup.hpp"
#include "extras/real/engine/transcript.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace lockstep::real {

/// One node of a service. No function waits for its start, so the clients go on meanwhile.
class Server {
public:
    Server(const Setup& setup, std::string name, std::string address, Host& host,
           Transcript& transcript);

    /// Begins to start a server that does not run. If `ready_test` is not empty, it is a command
    /// that replaces the probes.
    void start(std::vector<ServerStep> steps, std::string ready_test = "");
    /// Lets the start that has begun take any time.
    void lift_time_limit() { began_.reset(); }
    void signal(Signal signal);
    /// Goes on with the start. Throws FailedStart if the server has ended or takes too long.
    void pump();
    bool is_started() const { return !steps_.empty(); }
    bool is_ready() const { return is_started() && ready_steps_ == steps_.size(); }
    bool is_running() const { return is_ready() && !is_paused_; }

    /// Such as "Redis 7.0.15". Known once the server was ready. Empty for a user's command.
    const std::string& version() const { return version_; }

private:
    void read_output();
    bool has_answered(const ServerStep& step);
    bool passes_users_test();
    [[noreturn]] void fail(const std::string& why) const;

    const Setup& setup_;
    const std::string name_;
    const std::string address_;
    Host& host_;
    Transcript& transcript_;
    LineBuffer output_;
    std::vector<ServerStep> steps_;  ///< empty while the server is killed
    std::vector<pid_t> processes_;   ///< of the steps that have begun; zero: the step only asks
    std::size_t ready_steps_ = 0;
    bool is_paused_ = false;
    std::optional<Time> began_;
    std::optional<Prober> prober_;
    std::string ready_test_;
    Time tested_at_ = INT64_MIN;
    pid_t users_test_ = 0;  ///< zero: it does not run
    std::string version_;
};

}  // namespace lockstep::real
