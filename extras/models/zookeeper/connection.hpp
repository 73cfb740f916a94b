#pragma once

#include "extras/models/kv/messages.hpp"
#include "scenarios/world/service.hpp"
#include "sim/process.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <vector>

namespace lockstep::models::zookeeper_model {

/// The connection over which ZooKeeper's client keeps its session alive.
///
/// The client pings one server, and does not wait for the answers. It closes the connection if that
/// breaks, if the server has no leader, or if the server is silent for too long. Answers on a
/// closed connection never count. After a pause, the client tries the next server. That takes two
/// round trips, each with a short limit: TCP's handshake, and the request that resumes the session.
///
/// With a session timeout of 10 s and three servers, a ping leaves every 3.3 s, and the client
/// bears 6.7 s of silence. So it is disconnected if round trips jump to 4 s. A handshake may take
/// only 3.3 s, so no server hears of the session again.
///
/// Source: ZooKeeper 3.9.5, SendThread in ClientCnxn.java, ClientCnxnSocketNIO.java and
/// StaticHostProvider.java.
class Connection {
public:
    struct Limits {
        Duration ping_every;
        Duration read_timeout;     ///< the longest silence of a connected server
        Duration connect_timeout;  ///< for each of the two round trips of a new connection
    };
    struct News {
        enum class Kind : std::uint8_t {
            Renewing,  ///< a renewal has just been sent
            Answered,  ///< `result` is the answer to the renewal that left at `sent`
            Reached,   ///< a server has accepted a new connection
            TimedOut,  ///< the client has closed the connection to its silent server
            Broken,    ///< the server or the network has closed it
        } kind;
        kv::Result result = {};
        LocalTime sent = {};
    };

    Connection(sim::Process& process, world::ClientSlot slot, std::vector<sim::ProcessId> servers,
               Limits limits);

    /// Begins to renew a session that `server` has just opened.
    void open(sim::ProcessId server, kv::Transaction renewal);
    /// Sends nothing more until the next `open`.
    void close();
    sim::ProcessId server() const { return servers_[current_]; }

    /// Does the next thing that is due, or else blocks until something may be due. Call this in a
    /// loop.
    std::optional<News> step();

    bool on_message(sim::Envelope& message);
    void on_reset(sim::ProcessId peer);

private:
    enum class State : std::uint8_t { Closed, Pausing, Handshake, Resuming, Connected };

    void enter(State state, Duration limit);
    void send(kv::Transaction transaction);
    std::optional<News> renew();
    News take(kv::Reply reply);
    std::optional<News> hang_up(News::Kind why);

    sim::Process& process_;
    const std::vector<sim::ProcessId> servers_;
    const Limits limits_;
    kv::Transaction renewal_;
    State state_ = State::Closed;
    LocalTime state_ends_ = LocalTime::never();
    LocalTime next_ping_;
    std::size_t current_ = 0;
    std::size_t last_connected_ = 0;
    std::uint64_t last_id_;
    // These three are about the current connection only.
    std::map<std::uint64_t, LocalTime> sent_;  ///< when each unanswered request left
    std::deque<kv::Reply> replies_;
    bool is_broken_ = false;
    sim::Condition changed_;
};

}  // namespace lockstep::models::zookeeper_model
