#pragma once

#include "extras/real/engine/engine.hpp"
#include "support/posix/child.hpp"

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <sys/types.h>
#include <vector>

/// Starts and leads servers and clients in the same way for both engines (live/real,
/// live/simulated). They reach clocks, processes and sockets only through a Host.
namespace lockstep::real {

/// The test's end of a connection. Never waits, and must not outlive its host.
class Stream {
public:
    virtual ~Stream() = default;

    /// Returns how many bytes were taken.
    virtual std::size_t send(std::string_view bytes) = 0;
    /// Returns bytes that have come.
    virtual std::string receive() = 0;
    /// True if the other end has taken the connection.
    virtual bool is_connected() = 0;
    /// False if no more bytes can come, and receive() has returned all.
    virtual bool is_open() const = 0;
    /// The process at the other end of a stream of Host::accept().
    virtual pid_t peer() const = 0;
};

enum class Wiring : std::uint8_t {
    Log,       ///< the program has no input, and all that it prints goes to Host::output()
    Dialogue,  ///< it reads Host::write(), and its standard error goes to Host::errors()
};

/// Runs the processes of one server or client. No function but clear() waits.
class Host {
public:
    virtual ~Host() = default;

    virtual Time now() const = 0;

    /// Ignores the descriptors of `launch`. Throws Refusal.
    virtual pid_t start(const posix::Launch& launch, Wiring wiring) = 0;
    /// How a program of start() has ended, as waitpid says it. Nothing while it runs.
    virtual std::optional<int> status_of(pid_t program) = 0;
    /// Drops the bytes if the program does not read.
    virtual void write(std::string_view bytes) = 0;
    /// Both return what has come, also from processes that have outlived their program.
    virtual std::string output() = 0;
    virtual std::string errors() = 0;

    /// Reaches all programs and the processes that they have started.
    virtual void signal_all(Signal signal) = 0;
    /// Kills them, forgets them, and returns when their ports and files are free.
    virtual void clear() = 0;
    /// Sends the signal to only this process.
    virtual void kill(pid_t process, int signal) = 0;
    /// Zero if the process is gone. For an orphan, it is no process of this host.
    virtual pid_t parent_of(pid_t process) const = 0;
    virtual std::vector<std::string> command_of(pid_t process) const = 0;
    /// See Driver::why_clock_is_right().
    virtual std::string why_clock_is_right() const = 0;

    /// Connects to a TCP port of this host, past all faults of the network. May return null.
    virtual std::unique_ptr<Stream> connect(std::uint16_t port) = 0;
    /// Listens for packets on a Unix socket, whose path is as programs see it. Throws Refusal.
    virtual void listen(const std::filesystem::path& socket) = 0;
    /// Returns null if nobody has connected to that socket.
    virtual std::unique_ptr<Stream> accept() = 0;
};

}  // namespace lockstep::real
