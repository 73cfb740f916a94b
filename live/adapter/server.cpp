#include "live/adapter/server.hpp"

#include "live/adapter/shell.hpp"
#include "live/clock.hpp"
#include "live/versions.hpp"
#include "posix/process_tree.hpp"
#include "text/text.hpp"
#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <sys/socket.h>
#include <utility>

namespace lockstep::adapter {
namespace {

constexpr const char* server_speaker = "server";
constexpr Duration longest_server_start = seconds(60);
constexpr Duration probe_every = milliseconds(100);
/// A server that starts may accept a connection, and then forget it.
constexpr Duration longest_probe = seconds(1);

}  // namespace

Server::Server(const Setup& setup, std::filesystem::path folder, Transcript& transcript)
    : setup_(setup), folder_(std::move(folder)), transcript_(transcript) {
    std::filesystem::create_directories(folder_);
    restart();
}

Server::~Server() {
    // PostgreSQL gives its shared memory back only if it may end by itself.
    if (setup_.server == nullptr || setup_.server->expiry != Expiry::Connection) return;
    for (const posix::Child& process : processes_) process.signal(SIGQUIT);
    const std::int64_t give_up = live::now_ns() + seconds(10).ns;
    for (posix::Child& process : processes_)
        while (process.is_running() && live::now_ns() < give_up) live::sleep_for(milliseconds(5));
}

void Server::restart() {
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
    if (setup_.server != nullptr) {
        ServerPlace place{setup_.server_program, folder_, {}};
        while (reserved_.size() < 3) reserved_.push_back(reserve_port());
        for (const Port& port : reserved_) place.ports.push_back(port.number);
        port_ = place.ports.front();
        steps_ = setup_.server->steps(place);
    } else {
        // A server without SO_REUSEADDR can use neither a reserved port nor its former one.
        port_ = reserve_port().number;
        steps_ = {{in_shell(filled_in(setup_.server_command, {{"host", loopback_host},
                                                              {"port", std::to_string(port_)},
                                                              {"dir", folder_.string()}})),
                   port_}};
    }
    ready_steps_ = 0;
    began_ = live::now_ns();
}

void Server::watch(Poller& poller) const {
    output_.watch(poller);
    poller.watch(probe_);
}

void Server::fail(const std::string& why) const {
    throw ServerFailure(why + "\n" + transcript_.last_lines(server_speaker));
}

void Server::pump() {
    std::string ended;
    for (std::size_t i = 0; i < processes_.size(); ++i)
        if (!processes_[i].is_running() && (steps_[i].port != 0 || processes_[i].status() != 0))
            ended = ending_text(processes_[i].status());
    for (const std::string& line : output_.lines()) transcript_.add(server_speaker, line);
    if (!ended.empty())
        fail(fmt::format("the server ended with {}; expected that it stays in the foreground",
                         ended));
    if (is_ready()) return;
    ServerStep& step = steps_[ready_steps_];
    if (processes_.size() == ready_steps_) {
        step.launch.output = step.launch.errors = output_.writer();
        processes_.push_back(started(step.launch));
    }
    const bool done = step.port == 0                 ? processes_.back().id() == 0
                      : !setup_.server_ready.empty() ? passes_users_test()
                                                     : has_answered(step);
    if (done) ++ready_steps_;
    const Duration limit = std::max(longest_server_start, setup_.patience);
    if (!done && live::now_ns() > began_ + limit.ns)
        fail(fmt::format("the server was not ready at {}:{} after {}", loopback_host, port_,
                         harness::span_text(limit)));
}

bool Server::has_answered(const ServerStep& step) {
    const std::int64_t now = live::now_ns();
    if (now > probed_at_ + (probe_ ? longest_probe : probe_every).ns) {
        probe_ = connect_to(step.port);
        probed_at_ = now;
        unsent_ = step.probe.request;
        answer_.clear();
    }
    if (!probe_) return false;
    const ssize_t sent = ::send(probe_.get(), unsent_.data(), unsent_.size(), MSG_NOSIGNAL);
    if (sent < 0) {
        if (errno != EAGAIN) probe_.close();
        return false;
    }
    unsent_.erase(0, static_cast<std::size_t>(sent));
    std::array<char, 16'384> block{};
    const ssize_t size = ::recv(probe_.get(), block.data(), block.size(), 0);
    if (size == 0 || (size < 0 && errno != EAGAIN)) probe_.close();
    if (size > 0) answer_.append(block.data(), static_cast<std::size_t>(size));
    const std::size_t at = answer_.find(step.probe.before_version);
    if (at == std::string::npos || answer_.find(step.probe.ready) == std::string::npos)
        return false;
    probe_.close();
    if (setup_.server == nullptr || step.probe.before_version.empty()) return true;
    const std::string rest = answer_.substr(at + step.probe.before_version.size());
    version_ = setup_.server == server_kind("redis")
                   ? live::redis_product(answer_)
                   : fmt::format("{} {}", setup_.server->product,
                                 rest.substr(0, rest.find_first_not_of("0123456789.")));
    return true;
}

bool Server::passes_users_test() {
    if (users_test_.id() != 0) return !users_test_.is_running() && users_test_.status() == 0;
    if (live::now_ns() < probed_at_ + probe_every.ns) return false;
    probed_at_ = live::now_ns();
    posix::Launch launch = in_shell(filled_in(
        setup_.server_ready,
        {{"host", loopback_host}, {"port", std::to_string(port_)}, {"dir", folder_.string()}}));
    launch.output = launch.errors = output_.writer();
    users_test_ = started(launch);
    return false;
}

}  // namespace lockstep::adapter
