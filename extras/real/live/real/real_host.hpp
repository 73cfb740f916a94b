#pragma once

#include "extras/real/engine/drivers/host.hpp"
#include "extras/real/live/real/loopback.hpp"
#include "extras/real/live/real/network.hpp"
#include "support/posix/child.hpp"
#include "support/posix/pipe.hpp"

#include <map>
#include <set>
#include <vector>

namespace lockstep::real::live {

/// Processes of this machine, in real time.
class RealHost final : public Host {
public:
    /// With `ends_gently`, the destructor first asks the programs to end (SIGQUIT).
    RealHost(const Network& network, std::size_t machine, bool ends_gently = false);
    ~RealHost() override;
    RealHost(const RealHost&) = delete;
    RealHost& operator=(const RealHost&) = delete;

    void watch(Poller& poller) const;
    /// The running programs and their descendants.
    std::vector<pid_t> processes() const;

    Time now() const override;
    pid_t start(const posix::Launch& launch, Wiring wiring) override;
    std::optional<int> status_of(pid_t program) override;
    void write(std::string_view bytes) override;
    std::string output() override;
    std::string errors() override;
    void signal_all(Signal signal) override;
    void clear() override;
    void kill(pid_t process, int signal) override;
    pid_t parent_of(pid_t process) const override;
    std::vector<std::string> command_of(pid_t process) const override;
    std::string why_clock_is_right() const override;
    std::unique_ptr<Stream> connect(std::uint16_t port) override;
    void listen(const std::filesystem::path& socket) override;
    std::unique_ptr<Stream> accept() override;

private:
    class Socket;

    const Network& network_;
    const std::size_t machine_;
    const bool ends_gently_;
    posix::Pipe input_;
    posix::Pipe output_;
    posix::Pipe errors_;
    Descriptor listener_;
    std::set<const Socket*> sockets_;
    std::map<pid_t, posix::Child> programs_;
};

}  // namespace lockstep::real::live
