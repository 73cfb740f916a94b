#include "extras/models/postgres/database.hpp"

#include <algorithm>

namespace lockstep::postgres {

void Database::on_message(sim::Process& process, sim::Envelope& message) {
    if (!message.payload.holds<Query>()) return;
    const Query& query = message.payload.get<Query>();
    const Session own{message.from, query.connection};
    newest_links_[message.from] = query.link;
    if (query.statement == Statement::Disconnect) {
        disconnect(process, own);
        return;
    }
    Value value = Value::ConnectionLost;
    if (query.id == query.connection || connections_.contains(own)) {
        connections_[own] = {query.link, process.now() + options_.keepalive};
        set_timer(process);
        const Session session = options_.shared_sessions == 0
                                    ? own
                                    : Session{{}, process.prng().below(options_.shared_sessions)};
        value = execute(process, session, query) ? Value::True : Value::False;
    }
    process.send(message.from, sim::Payload::make(Row{query.id, value}));
}

bool Database::execute(sim::Process& process, Session session, const Query& query) {
    if (query.statement == Statement::Ping) return true;
    if (query.statement == Statement::TryLock) {
        Hold& hold = locks_.try_emplace(query.lock, Hold{session}).first->second;
        if (hold.session != session) return false;
        if (++hold.count > 1)
            reporter_.note(
                process.id(),
                "grants the lock again, because the pooler chose the session that holds it");
        return true;
    }
    const auto held = locks_.find(query.lock);
    if (held == locks_.end() || held->second.session != session) {
        reporter_.note(
            process.id(),
            "refuses an unlock, because it came in a session that does not hold the lock");
        return false;
    }
    if (--held->second.count == 0) locks_.erase(held);
    return true;
}

void Database::disconnect(const sim::Process& process, Session session) {
    connections_.erase(session);
    if (std::erase_if(locks_, [&](const auto& lock) { return lock.second.session == session; }) > 0)
        reporter_.note(process.id(), "frees the lock, because its holder's connection has ended");
}

void Database::on_reset(sim::Process& process, sim::ProcessId peer) {
    const auto all = connections_;
    for (const auto& [session, connection] : all)
        if (session.first == peer && connection.link == newest_links_[peer])
            disconnect(process, session);
}

void Database::on_timer(sim::Process& process, sim::TimerId) {
    const auto all = connections_;
    for (const auto& [session, connection] : all) {
        if (process.now() < connection.probe_at) continue;
        connections_[session].probe_at = process.now() + options_.keepalive;
        if (connection.link == newest_links_[session.first])
            process.send(session.first, sim::Payload::make(Row{}));
        else  // the client's kernel would answer the probe with a reset
            disconnect(process, session);
    }
    set_timer(process);
}

void Database::set_timer(sim::Process& process) const {
    LocalTime next = process.now() + options_.keepalive;
    for (const auto& [session, connection] : connections_)
        next = std::min(next, connection.probe_at);
    process.set_timer(0, std::max(next, process.now()));
}

}  // namespace lockstep::postgres
