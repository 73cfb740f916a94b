#pragma once

#include "core/base/time.hpp"
#include "extras/real/engine/protocol.hpp"
#include "extras/real/engine/trace.hpp"
#include "extras/real/engine/transcript.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <stdexcept>
#include <string>
#include <vector>

/// All that situations know of the world. They touch no clock, process or socket themselves, so
/// an engine may be real (live/real) or simulated.
namespace lockstep::real {

/// The test cannot go on, because of the user's command or server. The text may have several lines.
struct Refusal : std::runtime_error {
    using std::runtime_error::runtime_error;
};
/// A server or a client did not begin to work. On a busy machine, another try may succeed.
struct FailedStart : Refusal {
    using Refusal::Refusal;
};

enum class Signal : std::uint8_t { Pause, Resume, Terminate, Kill };
enum class Direction : std::uint8_t { Request, Reply };

/// Waits for one message. The engine knows no protocol, so a message is all that one side of a
/// connection sends until the other side speaks, or until it has been silent for a moment.
/// Without servers, a simulated engine counts calls on shared files, and stops the client after
/// one.
struct Trap {
    Direction direction = Direction::Request;
    std::size_t number = 1;  ///< counts from 1, since Line::count_anew()
    /// False: the message and all after it in that direction wait until Line::heal().
    /// True: the message is not delivered, and its connection is reset.
    bool loses = false;
    bool delays_retry = false;  ///< after the loss, the next request waits until Line::heal()
};

/// The network between one client and the servers. It does only what TCP can do: bytes and the end
/// of a stream arrive late or not at all, but never out of order, and never with a gap.
class Line {
public:
    virtual ~Line() = default;

    /// Stalls the connections to this server and all after it, also those that are opened later.
    /// The client's TCP keepalives get no answer.
    virtual void cut(std::size_t first_server) = 0;
    /// The cut goes on, but packets are acknowledged again. Otherwise TCP would double its pauses
    /// between retransmissions, and the client would stay silent long after the cut.
    virtual void acknowledge() = 0;
    /// During a cut: resets only the servers' ends, as if the servers had timed out.
    virtual void abandon() = 0;
    /// Resets both ends of all connections. Returns false if there were none.
    virtual bool reset() = 0;
    /// Also counts anew.
    virtual void set(const Trap& trap) = 0;
    /// Ends a cut and a delay, and removes the trap. What has waited is delivered.
    virtual void heal() = 0;

    /// When the trap caught its message.
    virtual std::optional<Time> caught_at() const = 0;
    virtual void count_anew() = 0;
    /// When the first request since count_anew() was sent.
    virtual std::optional<Time> first_request_at() const = 0;
    virtual std::size_t messages(Direction direction) const = 0;
    /// How many of the last requests each had the size and the server of an earlier one.
    virtual std::size_t repeated_requests() const = 0;
    /// How many bytes the client has sent to each server since its start.
    virtual const std::vector<std::uint64_t>& bytes_sent() const = 0;
};

/// The processes of one client. An adapter and a wrapper differ only in their driver.
class Driver {
public:
    virtual ~Driver() = default;

    /// The caller sends the next verb only after the reply to this one.
    virtual void send(Verb verb) = 0;
    /// Sends the signal to all processes of the client.
    virtual void signal(Signal signal) = 0;
    /// Kills or terminates only the wrapper, and leaves its job alone. Returns false if there is no
    /// wrapper with a job.
    virtual bool signal_wrapper(Signal /*signal*/) { return false; }
    /// Output that has no line break yet.
    virtual std::string unfinished_line() const = 0;
    /// Says why Role::clock_ahead has no effect on the running processes. Empty if it has.
    virtual std::string why_clock_is_right() const = 0;
};

/// How one client differs from the others.
struct Role {
    bool is_reader = false;
    /// Of its wall clock; may be negative. Zero runs the client as if its clock were wrong.
    std::optional<Duration> clock_ahead = {};
    std::optional<Duration> longest_wait = {};  ///< after which an acquire should answer `no`
    std::string time_zone = {};                 ///< its TZ, unless empty
    std::size_t first_command = 0;              ///< see Setup::command_of()
};

/// The servers and clients of one trial. They run only during wait_until(), or independently of it.
/// Each function may throw Refusal.
class Engine {
public:
    struct Machine {
        Driver& driver;
        Line& line;
    };
    struct Heard {
        std::size_t client = 0;
        Message message;
    };

    virtual ~Engine() = default;

    virtual Time now() const = 0;
    /// Returns what the clients have said, in its order. May return before that time.
    virtual std::vector<Heard> wait_until(Time time) = 0;
    virtual Transcript& transcript() = 0;

    /// The result is valid as long as the engine.
    virtual Machine start_client(std::size_t client, const Role& role) = 0;
    /// True if a client has a connection to a server that does not lead through its line.
    virtual bool is_bypassed() const = 0;

    /// Kills the servers that run, and begins to start all, with the files that they have left.
    virtual void start_servers() = 0;
    virtual bool are_servers_ready() const = 0;
    virtual void signal_server(std::size_t server, Signal signal) = 0;
    /// Asks the running servers who leads. Call it again after each wait, until it has an answer.
    virtual std::optional<std::size_t> leader() = 0;
    /// Such as "Redis 7.0.15". Known once the servers were ready. Empty for a user's command.
    virtual std::string version() const = 0;
};

}  // namespace lockstep::real
