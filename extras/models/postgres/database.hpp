#pragma once

#include "extras/models/postgres/protocol.hpp"
#include "scenarios/world/reporting.hpp"
#include "sim/process.hpp"

#include <cstdint>
#include <map>
#include <utility>

namespace lockstep::postgres {

/// A server with advisory locks, and the pooler in front of it. Locks are only in memory.
class Database final : public sim::Program {
public:
    struct Options {
        Duration keepalive;  ///< how long a connection is idle before the server probes it
        /// Each statement runs in any of so many sessions. Zero: each connection has its own.
        std::uint64_t shared_sessions = 0;
    };

    Database(Options options, world::Reporter& reporter) : options_(options), reporter_(reporter) {}

    void start(sim::Process&) override {}
    void on_message(sim::Process& process, sim::Envelope& message) override;
    void on_timer(sim::Process& process, sim::TimerId) override;
    void on_reset(sim::Process& process, sim::ProcessId peer) override;

    /// True if a session of this client has the lock, or a session that all clients share.
    bool keeps(LockId lock, sim::ProcessId client) const {
        const auto held = locks_.find(lock);
        return held != locks_.end() &&
               (options_.shared_sessions > 0 || held->second.session.first == client);
    }

private:
    /// A client and its Query::connection. For a shared session: no client, and a number.
    using Session = std::pair<sim::ProcessId, std::uint64_t>;
    struct Connection {
        std::uint64_t link = 0;  ///< if it is not the client's newest, the other end is gone
        LocalTime probe_at;
    };
    struct Hold {
        Session session;
        std::uint64_t count = 0;  ///< a session must unlock as often as it has locked
    };

    bool execute(sim::Process& process, Session session, const Query& query);
    void disconnect(const sim::Process& process, Session session);
    void set_timer(sim::Process& process) const;

    const Options options_;
    world::Reporter& reporter_;
    std::map<Session, Connection> connections_;
    std::map<sim::ProcessId, std::uint64_t> newest_links_;
    std::map<LockId, Hold> locks_;
};

}  // namespace lockstep::postgres
