#pragma once

#include "core/holder/calls.hpp"
#include "core/server/server.hpp"
#include "core/wire/roster.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

/// Servers and clients as a what-if sees them. wire_processes.hpp has core/server and core/client
/// behind these interfaces, and http_processes.hpp has core/node and core/holder.
namespace lockstep::adversary {

struct Message {
    struct Call {
        holder::Call call;
        std::string client;
        std::string owner;  ///< see node::Request
    };
    struct Answer {
        holder::CallId id;
        holder::Answer answer;
        std::string text{};  ///< for the story
    };
    struct HangUp {
        holder::CallId id;
    };
    /// All connections between the two processes have broken.
    struct Reset {};
    /// To each client when a future begins. Its HTTP connections have broken, and whoever operates
    /// it names the members.
    struct Begin {
        wire::Roster members;
    };
    /// From a server's disk to that server.
    struct Synced {
        std::uint32_t group = 0;
        PersistId id;
    };

    NodeId from;
    NodeId to;
    /// A Blob is a frame between nodes.
    std::variant<Reset, Synced, raft::Message, wire::Request, wire::Reply, Begin, Blob, Call,
                 Answer, HangUp>
        body;
};

/// Its owner empties `sent` and `events` after each call.
class ServerProcess {
public:
    virtual ~ServerProcess() = default;

    /// Begins a new life from these logs, one for each group.
    virtual void restart(std::vector<raft::Stored> logs, Prng prng, LocalTime now) = 0;
    virtual void receive(Message message, LocalTime now) = 0;
    virtual void tick(LocalTime now) = 0;
    virtual LocalTime wake_at() const = 0;
    /// Transfers the leadership of each group that this server leads.
    virtual void hand_over(LocalTime now) = 0;
    /// For scheduling and stories. Checks must not read it, or they would depend on a design.
    virtual const server::Server& server(std::uint32_t group) const = 0;

    std::vector<Message> sent;
    std::vector<std::pair<std::uint32_t, events::Event>> events;  ///< each with its group
};

/// What a client tells its application about a lock.
struct LockNews {
    enum class Kind : std::uint8_t {
        Granted,
        Refused,
        Expired,  ///< the client's own deadline has passed
        Taken,    ///< the service has ended the grant, although the application could still act
    };
    Kind kind;
    std::size_t lock;  ///< see lock_name()
    FencingToken token{};
};

/// What an application sees of its client. Its owner empties `sent` and `news` after each call.
class ClientLibrary {
public:
    virtual ~ClientLibrary() = default;

    /// The application neither holds nor awaits this lock. An empty `wait` has no limit.
    virtual void acquire(std::size_t lock, std::optional<Duration> wait, LocalTime now) = 0;
    /// Also after the lock was lost.
    virtual void release(std::size_t lock, FencingToken token, LocalTime now) = 0;
    /// Ends all grants and waits.
    virtual void close(LocalTime now) = 0;
    /// True if the client lets its application work under this grant.
    virtual bool may_act(std::size_t lock, FencingToken token, LocalTime now) const = 0;

    virtual void receive(const Message& message, LocalTime now) = 0;
    virtual void tick(LocalTime now) = 0;
    virtual LocalTime wake_at() const = 0;

    std::vector<Message> sent;
    std::vector<LockNews> news;
};

/// What an answer is about to do to the belief of its client.
enum class Gain : std::uint8_t { Nothing, MoreTime, Grant };

}  // namespace lockstep::adversary
