#include "extras/real/live/real/real_host.hpp"

#include "core/base/assert.hpp"
#include "extras/real/engine/common/clock.hpp"
#include "extras/real/engine/common/store.hpp"
#include "extras/real/live/real/wrong_clock.hpp"
#include "support/posix/process_tree.hpp"

#include <array>
#include <cerrno>
#include <csignal>
#include <fcntl.h>
#include <fstream>
#include <sys/socket.h>
#include <unistd.h>
#include <utility>

namespace lockstep::real::live {
namespace {

void never_wait_for(const Descriptor& descriptor) {
    posix::checked(::fcntl(descriptor.get(), F_SETFL, O_NONBLOCK), "fcntl");
}

/// Reads at most what a pipe can hold.
std::string bytes_in(const posix::Pipe& pipe) {
    std::array<char, 65'536> block;
    const ssize_t size = ::read(pipe.reader.get(), block.data(), block.size());
    return {block.data(), size < 0 ? 0 : static_cast<std::size_t>(size)};
}

int number_of(Signal signal) {
    switch (signal) {
        case Signal::Pause:
            return SIGSTOP;
        case Signal::Resume:
            return SIGCONT;
        case Signal::Terminate:
            return SIGTERM;
        case Signal::Kill:
            break;
    }
    return SIGKILL;
}

/// Sends the signal to the process group, and to the descendants that have left that group.
void signal_tree(const posix::Child& child, int signal) {
    if (child.id() == 0) return;
    const std::vector<pid_t> below = posix::descendants_of(child.id());
    child.signal(signal);
    // Some programs take a second SIGTERM as the order to exit without cleaning up.
    for (const pid_t process : below)
        if (signal != SIGTERM || ::getpgid(process) != child.id()) ::kill(process, signal);
}

}  // namespace

class RealHost::Socket final : public Stream {
public:
    Socket(RealHost& host, Descriptor socket, pid_t peer)
        : host_(host), socket_(std::move(socket)), peer_(peer) {
        host_.sockets_.insert(this);
    }
    ~Socket() override { host_.sockets_.erase(this); }
    Socket(const Socket&) = delete;
    Socket& operator=(const Socket&) = delete;

    std::size_t send(std::string_view bytes) override {
        const ssize_t sent = ::send(socket_.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL);
        return sent < 0 ? 0 : static_cast<std::size_t>(sent);  // receive() finds a broken end
    }

    std::string receive() override {
        std::array<char, 16'384> block;
        const ssize_t size = ::recv(socket_.get(), block.data(), block.size(), 0);
        if (size == 0 || (size < 0 && errno != EAGAIN)) socket_.close();
        return {block.data(), size < 0 ? 0 : static_cast<std::size_t>(size)};
    }

    bool is_connected() override { return ::send(socket_.get(), "", 0, MSG_NOSIGNAL) == 0; }
    bool is_open() const override { return static_cast<bool>(socket_); }
    pid_t peer() const override { return peer_; }
    void watch(Poller& poller) const { poller.watch(socket_); }

private:
    RealHost& host_;
    Descriptor socket_;
    pid_t peer_;  ///< zero for TCP
};

RealHost::RealHost(const Network& network, std::size_t machine, bool ends_gently)
    : network_(network), machine_(machine), ends_gently_(ends_gently) {
    never_wait_for(input_.writer);
    never_wait_for(output_.reader);
    never_wait_for(errors_.reader);
}

RealHost::~RealHost() {
    if (!ends_gently_) return;
    signal_all(Signal::Resume);
    for (const auto& [id, program] : programs_) program.signal(SIGQUIT);
    const Time give_up = now() + seconds(10).ns;
    for (auto& [id, program] : programs_)
        while (program.is_running() && now() < give_up) sleep_for(milliseconds(5));
}

void RealHost::watch(Poller& poller) const {
    poller.watch(output_.reader);
    poller.watch(errors_.reader);
    poller.watch(listener_);
    for (const Socket* const socket : sockets_) socket->watch(poller);
}

std::vector<pid_t> RealHost::processes() const {
    std::vector<pid_t> all;
    for (const auto& [id, program] : programs_) {
        if (program.id() == 0) continue;
        for (const pid_t below : posix::descendants_of(id)) all.push_back(below);
        all.push_back(id);
    }
    return all;
}

Time RealHost::now() const {
    return now_ns();
}

pid_t RealHost::start(const posix::Launch& launch, Wiring wiring) {
    posix::Launch wired = launch;
    wired.input = wiring == Wiring::Dialogue ? input_.reader.get() : -1;
    wired.output = output_.writer.get();
    wired.errors = (wiring == Wiring::Dialogue ? errors_ : output_).writer.get();
    network_.enter(machine_);
    auto child = posix::Child::program(wired);
    network_.enter(0);
    if (!child) throw Refusal(child.error().message);
    const pid_t id = child.value().id();
    programs_[id] = std::move(child).value();
    return id;
}

std::optional<int> RealHost::status_of(pid_t program) {
    posix::Child& child = programs_.at(program);
    return child.is_running() ? std::nullopt : std::optional(child.status());
}

void RealHost::write(std::string_view bytes) {
    [[maybe_unused]] const ssize_t written =
        ::write(input_.writer.get(), bytes.data(), bytes.size());
}

std::string RealHost::output() {
    return bytes_in(output_);
}

std::string RealHost::errors() {
    return bytes_in(errors_);
}

void RealHost::signal_all(Signal signal) {
    const int number = number_of(signal);
    for (const auto& [id, program] : programs_) signal_tree(program, number);
    // A job may have outlived its wrapper.
    for (const Socket* const socket : sockets_)
        if (socket->peer() != 0 && socket->is_open()) ::kill(socket->peer(), number);
}

void RealHost::clear() {
    for (const auto& [id, program] : programs_) program.pause();  // so that it starts nothing more
    const std::vector<pid_t> old = processes();
    signal_all(Signal::Kill);
    programs_.clear();
    const Time give_up = now() + seconds(5).ns;
    for (const pid_t process : old)
        while (posix::parent_of(process) != 0 && now() < give_up) sleep_for(milliseconds(1));
}

void RealHost::kill(pid_t process, int signal) {
    LOCKSTEP_ASSERT(process > 0, "{} would be a group of processes", process);
    ::kill(process, signal);
}

pid_t RealHost::parent_of(pid_t process) const {
    return posix::parent_of(process);
}

std::vector<std::string> RealHost::command_of(pid_t process) const {
    std::ifstream file("/proc/" + std::to_string(process) + "/cmdline");
    std::vector<std::string> words;
    for (std::string word; std::getline(file, word, '\0');) words.push_back(word);
    return words;
}

std::string RealHost::why_clock_is_right() const {
    return why_not_shifted(processes());
}

std::unique_ptr<Stream> RealHost::connect(std::uint16_t port) {
    network_.enter(machine_);
    Descriptor socket = connect_to(port, network_.address(machine_));
    network_.enter(0);
    return socket ? std::make_unique<Socket>(*this, std::move(socket), 0) : nullptr;
}

void RealHost::listen(const std::filesystem::path& socket) {
    auto listener = listen_at(socket);
    if (!listener) throw Refusal(listener.error().file + ": " + listener.error().message);
    listener_ = std::move(listener).value();
    never_wait_for(listener_);
}

std::unique_ptr<Stream> RealHost::accept() {
    Descriptor socket(::accept4(listener_.get(), nullptr, nullptr, SOCK_CLOEXEC | SOCK_NONBLOCK));
    ucred peer{};
    socklen_t size = sizeof peer;
    if (!socket || ::getsockopt(socket.get(), SOL_SOCKET, SO_PEERCRED, &peer, &size) != 0)
        return nullptr;
    return std::make_unique<Socket>(*this, std::move(socket), peer.pid);
}

}  // namespace lockstep::real::live
