#pragma once

#include "core/base/time.hpp"

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <sys/types.h>
#include <vector>

/// Runs unmodified Linux programs, the guests, under simulated time and a simulated network. One
/// thread of all guests runs at a time, and the seed decides which. This is no security boundary:
/// guests read and write the real files of their user.
namespace lockstep::sandbox {

/// Nanoseconds since the world began.
using Time = std::int64_t;
/// Counts from 0, in the order of World::add_node().
using NodeId = std::size_t;
/// Names one process of a world. Guests see this number, unless NodeOptions::has_own_pids is set.
using Pid = int;

/// Where guests see Options::folder, whose real name may differ from run to run.
inline constexpr std::string_view guest_folder = "/sandbox";
/// Holds the files that nodes share. Calls on them take time, and a Tap sees them.
inline constexpr std::string_view shared_folder = "/sandbox/shared";

/// The world cannot go on, for example because a guest spins. The text says who, and why.
struct Failure : std::runtime_error {
    using std::runtime_error::runtime_error;
};

struct Options {
    std::uint64_t seed = 1;
    /// Must exist. Fill it only after the world was made, so that its files get simulated times.
    std::filesystem::path folder;
    /// Gets a line for each thing that the digest covers. Empty: none.
    std::filesystem::path trace = {};
    /// All clocks begin with the same reading. Otherwise each node has been up for another time.
    bool has_equal_clocks = false;
    /// Processor time after which a guest that makes no system call counts as spinning.
    Duration longest_computation = seconds(20);
};

/// A connection to 127.0.0.1 that a node does not serve itself leads to the node that serves this
/// port, and a port on 127.0.0.1 is open at the node's address, too. So programs that were set up
/// for one machine work unchanged.
struct NodeOptions {
    std::string name;     ///< its host name
    std::string address;  ///< IPv4
    /// Other nodes see its connections come from 127.0.0.1, as behind a proxy.
    bool hides_address = false;
    /// As in a container, its guests see only each other. Their process and thread IDs are counted
    /// for this node alone, and anew after World::kill().
    bool has_own_pids = false;
    /// If given, guests take this for their host name. Several nodes may have the same.
    std::string shared_name = {};

    const std::string& host_name() const { return shared_name.empty() ? name : shared_name; }
};

/// The caller's end of a pipe or a connection. Never waits.
class Channel {
public:
    virtual ~Channel() = default;

    /// Returns how many bytes were taken: none if there is no room, or no connection yet.
    virtual std::size_t send(std::string_view bytes) = 0;
    /// Returns all bytes that have come.
    virtual std::string receive() = 0;
    /// False if no more bytes can come, and receive() has returned all.
    virtual bool is_open() const = 0;
    /// The process that has connected to a Listener.
    virtual Pid peer() const = 0;
};

class Listener {
public:
    virtual ~Listener() = default;
    /// Returns null if nobody has connected.
    virtual std::unique_ptr<Channel> accept() = 0;
};

/// All paths are those that guests see.
struct Launch {
    std::vector<std::string> command;      ///< its first word is looked up in this process's PATH
    std::vector<std::string> environment;  ///< NAME=VALUE; nothing is inherited
    std::filesystem::path directory = {};  ///< empty: that of this process
    std::optional<uid_t> user = {};        ///< also the group; needs root
    bool joins_errors = false;             ///< standard error goes to Started::output
};

struct Started {
    Pid id = 0;
    std::unique_ptr<Channel> input;
    /// Writes to these never block. `errors` is null if Launch::joins_errors is set.
    std::unique_ptr<Channel> output;
    std::unique_ptr<Channel> errors;
};

/// One direction between two nodes. As in TCP, bytes are never lost: they wait until the link is
/// good again, or until their connection times out.
struct Link {
    /// Nothing arrives. Keepalives fail, and datagrams are lost. TCP doubles its wait before each
    /// retry, so after a cut, a connection may stay silent for as long as the cut lasted, plus 1 s.
    bool is_cut = false;
    /// Nothing reaches the program at the other end, but its machine acknowledges all.
    bool is_stalled = false;
    Duration delay = {};   ///< for each packet that is sent from now on
    bool refuses = false;  ///< new connections, as if nobody listened
};

/// Sees the bytes of each TCP connection that one node opens to another, as they are sent, and the
/// node's calls on shared files. Its functions must not call the world, except now().
class Tap {
public:
    struct Bytes {
        std::uint64_t connection = 0;
        NodeId peer = 0;
        bool is_from_opener = false;
        std::size_t size = 0;
        std::string_view text = {};  ///< the bytes themselves; valid only during the call
    };
    enum class Fate : std::uint8_t {
        Pass,
        Wait,   ///< they and all after them in that direction, until World::release()
        Reset,  ///< they are lost, and both ends are reset
        Stop,   ///< as Wait, and World::run_until() returns
        Break,  ///< as Reset, and World::run_until() returns
        Note,   ///< as Pass, and World::run_until() returns
        Drop,   ///< they are lost, nobody learns of it, and World::run_until() returns
    };
    /// A completed call on files in `shared_folder`.
    struct FileCall {
        std::string_view name;           ///< such as "open"
        std::vector<std::string> paths;  ///< as the guest has named them
        Pid thread = 0;
        bool changes = false;  ///< it changes a file or its lock, unless it fails
        int error = 0;
    };

    virtual ~Tap() = default;
    virtual Fate see(const Bytes& bytes) = 0;
    /// A thread of the node is about to make a call on a file in `shared_folder`. True pauses the
    /// node before the call, and makes World::run_until() return.
    virtual bool stops_before(Pid /*thread*/) { return false; }
    /// True pauses the node before the thread goes on, and makes World::run_until() return.
    virtual bool stops_after(const FileCall& /*call*/) { return false; }
    /// The peer's thread that has read from this connection has not answered yet, and has written
    /// to a file in the world's folder. `bytes` are the first of that write, if they are known.
    /// Returns for how long that thread stands still.
    virtual Duration holds_writer(std::uint64_t /*connection*/, std::string_view /*bytes*/) {
        return {};
    }
    /// The node connects to a port of localhost at which only other nodes listen. Returns the
    /// place of the one that gets the connection, or nothing for the one that has bound it last.
    virtual std::optional<std::size_t> choose(const std::vector<NodeId>& /*listeners*/) {
        return std::nullopt;
    }
    /// Is called when the node opens a connection. Return true to stop World::run_until() before
    /// the peer sees the connection.
    virtual bool stops_at_connect(NodeId /*peer*/) { return false; }
    /// The peer has refused a connection of the node, or a cut has swallowed its first packet.
    virtual void cannot_connect(NodeId /*peer*/, bool /*is_refused*/) {}
    /// The node talks to another one through something that no tap sees, such as "UDP".
    virtual void misses(NodeId /*peer*/, std::string_view /*way*/) {}
};

/// A process may have one world at a time, and must have neither threads nor children beside it.
/// The world takes SIGALRM and SIGSEGV, and binds the process to one core. Its guests end with it,
/// also after kill -9. Each function may throw Failure.
class World {
public:
    virtual ~World() = default;

    virtual Time now() const = 0;
    /// Runs the guests. Returns before that time if a Channel or a Listener has news, or if a
    /// process of start() has ended.
    virtual void run_until(Time time) = 0;

    virtual NodeId add_node(const NodeOptions& options) = 0;
    /// A program that is not found says so, and ends with exit code 127.
    virtual Started start(NodeId node, const Launch& launch) = 0;
    /// How the process ended, as waitpid says it. Nothing while it runs.
    virtual std::optional<int> status_of(Pid process) const = 0;
    /// Zero for a process of start(), for an orphan, and for one that has ended.
    virtual Pid parent_of(Pid process) const = 0;
    virtual std::vector<std::string> command_of(Pid process) const = 0;
    /// The running processes that come from this one of start(), also itself, however detached.
    /// Parents come first.
    virtual std::vector<Pid> family_of(Pid process) const = 0;
    /// Does nothing if the process has ended. After SIGKILL, it has ended.
    virtual void signal(Pid process, int signal) = 0;
    /// Puts the process on another node, and so the children that it starts from now on.
    virtual void move(Pid process, NodeId node) = 0;

    virtual std::unique_ptr<Channel> connect(NodeId from, const std::string& address,
                                             std::uint16_t port) = 0;
    /// Listens on a Unix socket, for streams and packets.
    virtual std::unique_ptr<Listener> listen(const std::filesystem::path& socket) = 0;

    /// No thread of a paused node runs. Its clocks go on, and its kernel takes connections.
    virtual void set_paused(NodeId node, bool is_paused) = 0;
    /// Kills all its processes, and frees their ports. Files keep all that was written. Also ends a
    /// pause.
    virtual void kill(NodeId node) = 0;
    /// Sets NodeOptions::shared_name.
    virtual void set_host_name(NodeId node, const std::string& name) = 0;
    /// From now on, all its clocks run faster than simulated time by this much. May be negative.
    virtual void set_drift(NodeId node, Ppm drift) = 0;
    virtual void step_wall_clock(NodeId node, Duration step) = 0;

    virtual void set_link(NodeId from, NodeId to, const Link& link) = 0;
    /// Resets both ends of all connections between two nodes. Returns false if there were none.
    virtual bool reset(NodeId one, NodeId other) = 0;
    /// The ends at `node` of its connections with `other` time out. The other ends learn of it
    /// when the link lets them.
    virtual void abandon(NodeId node, NodeId other) = 0;
    /// Drops the established connections between the two nodes without notifying `other`. That node
    /// gets a TCP reset only when it next sends data or a keepalive.
    virtual void vanish(NodeId node, NodeId other) = 0;
    /// Null removes the tap.
    virtual void set_tap(NodeId node, Tap* tap) = 0;
    /// Lets all bytes go on that the node's tap has held.
    virtual void release(NodeId node) = 0;
    virtual void release_connection(std::uint64_t connection) = 0;
    /// Lets only the oldest send go on that a tap has held on this connection.
    virtual void release_one(std::uint64_t connection) = 0;
    virtual bool is_listening(NodeId node, std::uint16_t port) const = 0;
    /// What the node's guests have tried to reach, but the world lacks: host names, addresses with
    /// their port, and "localhost:PORT" for a port at which nobody has ever listened. Sorted.
    virtual std::vector<std::string> unreached(NodeId node) const = 0;

    /// Covers the time, thread and result of each simulated call, and each byte of pipes and
    /// sockets.
    virtual std::uint64_t digest() const = 0;
    /// A sentence for each call that a guest has made and the world lacks. It got an error. Calls
    /// that programs only try, and then do without, are left out.
    virtual std::vector<std::string> lacks() const = 0;
    /// The real paths of all programs that were executed, and of the files outside the folder and
    /// /etc that were only read. Sorted.
    virtual std::vector<std::string> inputs() const = 0;
    /// The real paths of the files outside the folder that guests made, removed or opened for
    /// writing, such as caches. They may change the next run. Sorted.
    virtual std::vector<std::string> outputs() const = 0;
};

/// Says why this machine or build cannot run guests, and what to change. Empty if it can.
std::string why_unavailable();
/// Returns a warning with its remedy if this machine lets programs see the processor's random
/// numbers, which no seed decides. Returns "" if the sandbox hides them.
std::string warning_of_rdrand();
/// Throws Failure.
std::unique_ptr<World> make_world(const Options& options);

/// Compares two files of Options::trace. Names their first difference and its likely source, in a
/// few lines. Empty if they are equal. The programs' bytes go through `shown` before they are cut.
std::string first_difference(
    const std::filesystem::path& one, const std::filesystem::path& other,
    const std::function<std::string(const std::string&)>& shown = std::identity());

}  // namespace lockstep::sandbox
