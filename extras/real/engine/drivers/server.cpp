#include "extras/real/engine/drivers/server.hpp"

#include "core/base/format.hpp"
#include "extras/real/engine/drivers/shell.hpp"
#include "support/text/text.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::real {
namespace {

constexpr Duration longest_server_start = seconds(60);
constexpr Duration test_every = milliseconds(100);

}  // namespace

Server::Server(const Setup& setup, std::string name, std::string address, Host& host,
               Transcript& transcript)
    : setup_(setup),
      name_(std::move(name)),
      address_(std::move(address)),
      host_(host),
      transcript_(transcript) {}

void Server::start(std::vector<ServerStep> steps, std::string ready_test) {
    steps_ = std::move(steps);
    ready_test_ = std::move(ready_test);
    began_ = host_.now();
}

void Server::signal(Signal signal) {
    is_paused_ = signal == Signal::Pause;
    if (signal != Signal::Kill) return host_.signal_all(signal);
    read_output();
    host_.clear();
    processes_.clear();
    users_test_ = 0;
    steps_.clear();
    ready_steps_ = 0;
    prober_.reset();
}

void Server::fail(const std::string& why) const {
    throw FailedStart(why + "\n" + transcript_.last_lines(name_));
}

void Server::read_output() {
    for (const std::string& line : output_.add(host_.output())) transcript_.add(name_, line);
}

void Server::pump() {
    std::string ended;
    bool has_last_ended = false;
    for (std::size_t i = 0; i < processes_.size(); ++i) {
        const auto status = processes_[i] == 0 ? std::nullopt : host_.status_of(processes_[i]);
        if (status && (steps_[i].port != 0 || *status != 0)) ended = ending_text(*status);
        has_last_ended = status.has_value();
    }
    read_output();
    if (!ended.empty())
        fail(fmt::format("the server ended with {}; expected that it stays in the foreground",
                         ended));
    if (ready_steps_ == steps_.size()) return;
    const ServerStep& step = steps_[ready_steps_];
    if (processes_.size() == ready_steps_) {
        processes_.push_back(step.launch.command.empty() ? 0
                                                         : host_.start(step.launch, Wiring::Log));
        has_last_ended = false;
    }
    const bool done = step.port == 0         ? has_last_ended
                      : !ready_test_.empty() ? passes_users_test()
                                             : has_answered(step);
    if (done) ++ready_steps_;
    const Duration limit = std::max(longest_server_start, setup_.patience);
    if (!done && began_ && host_.now() > *began_ + limit.ns)
        fail(fmt::format("the server was not ready at {}:{} after {}", address_, steps_.back().port,
                         text::span_text(limit)));
}

bool Server::has_answered(const ServerStep& step) {
    if (!prober_) prober_.emplace(host_, step.port, step.probe);
    if (!prober_->is_answered()) return false;
    if (setup_.server != nullptr)
        version_ = version_in(*setup_.server, step.probe, prober_->answer());
    prober_.reset();
    return true;
}

bool Server::passes_users_test() {
    if (users_test_ != 0) {
        const std::optional<int> status = host_.status_of(users_test_);
        if (status) users_test_ = 0;
        return status == 0;
    }
    if (host_.now() < tested_at_ + test_every.ns) return false;
    tested_at_ = host_.now();
    users_test_ = host_.start(in_shell(ready_test_), Wiring::Log);
    return false;
}

}  // namespace lockstep::real
