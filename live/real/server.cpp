#include "live/real/server.hpp"

#include "live/clock.hpp"
#include "live/real/shell.hpp"
#include "posix/process_tree.hpp"
#include "text/text.hpp"
#include <fmt/core.h>

#include <algorithm>
#include <csignal>
#include <utility>

namespace lockstep::adapter {
namespace {

constexpr Duration longest_server_start = seconds(60);
constexpr Duration test_every = milliseconds(100);

}  // namespace

Server::Server(const Setup& setup, std::string name, Transcript& transcript)
    : setup_(setup), name_(std::move(name)), transcript_(transcript) {}

Server::~Server() {
    // PostgreSQL gives its shared memory back only if it may end by itself.
    if (setup_.server == nullptr || setup_.server->expiry != Expiry::Connection) return;
    signal(Signal::Resume);
    for (const posix::Child& process : processes_) process.signal(SIGQUIT);
    const std::int64_t give_up = live::now_ns() + seconds(10).ns;
    for (posix::Child& process : processes_)
        while (process.is_running() && live::now_ns() < give_up) live::sleep_for(milliseconds(5));
}

void Server::start(std::vector<live::ServerStep> steps, std::string ready_test) {
    steps_ = std::move(steps);
    ready_test_ = std::move(ready_test);
    began_ = live::now_ns();
}

void Server::signal(Signal signal) {
    is_paused_ = signal == Signal::Pause;
    if (signal == Signal::Kill) return kill();
    for (const posix::Child& process : processes_) signal_tree(process, number_of(signal));
}

void Server::kill() {
    std::vector<pid_t> old;
    for (const posix::Child& process : processes_) {
        if (process.id() == 0) continue;
        process.pause();  // so that it starts nothing more
        for (const pid_t below : posix::descendants_of(process.id())) old.push_back(below);
        signal_tree(process, SIGKILL);
    }
    processes_.clear();
    // The old processes may still have the server's ports and files.
    const std::int64_t give_up = live::now_ns() + seconds(5).ns;
    for (const pid_t process : old)
        while (posix::parent_of(process) != 0 && live::now_ns() < give_up)
            live::sleep_for(milliseconds(1));
    steps_.clear();
    ready_steps_ = 0;
    prober_.reset();
}

void Server::watch(Poller& poller) const {
    output_.watch(poller);
    if (prober_) prober_->watch(poller);
}

void Server::fail(const std::string& why) const {
    throw FailedStart(why + "\n" + transcript_.last_lines(name_));
}

void Server::pump() {
    std::string ended;
    for (std::size_t i = 0; i < processes_.size(); ++i)
        if (!processes_[i].is_running() && (steps_[i].port != 0 || processes_[i].status() != 0))
            ended = ending_text(processes_[i].status());
    for (const std::string& line : output_.lines()) transcript_.add(name_, line);
    if (!ended.empty())
        fail(fmt::format("the server ended with {}; expected that it stays in the foreground",
                         ended));
    if (ready_steps_ == steps_.size()) return;
    live::ServerStep& step = steps_[ready_steps_];
    if (processes_.size() == ready_steps_) {
        step.launch.output = step.launch.errors = output_.writer();
        processes_.push_back(started(step.launch));
    }
    const bool done = step.port == 0         ? processes_.back().id() == 0
                      : !ready_test_.empty() ? passes_users_test()
                                             : has_answered(step);
    if (done) ++ready_steps_;
    const Duration limit = std::max(longest_server_start, setup_.patience);
    if (!done && live::now_ns() > began_ + limit.ns)
        fail(fmt::format("the server was not ready at {}:{} after {}", loopback_host,
                         steps_.back().port, harness::span_text(limit)));
}

bool Server::has_answered(const live::ServerStep& step) {
    if (!prober_) prober_.emplace(step.port, step.probe);
    if (!prober_->is_answered()) return false;
    if (setup_.server != nullptr)
        version_ = live::version_in(*setup_.server, step.probe, prober_->answer());
    prober_.reset();
    return true;
}

bool Server::passes_users_test() {
    if (users_test_.id() != 0) return !users_test_.is_running() && users_test_.status() == 0;
    if (live::now_ns() < tested_at_ + test_every.ns) return false;
    tested_at_ = live::now_ns();
    posix::Launch launch = in_shell(ready_test_);
    launch.output = launch.errors = output_.writer();
    users_test_ = started(launch);
    return false;
}

}  // namespace lockstep::adapter
