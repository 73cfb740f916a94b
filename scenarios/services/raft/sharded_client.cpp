#include "scenarios/services/raft/sharded_client.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::services {

ShardedClient::ShardedClient(sim::Process& process, world::Recorder& recorder, const Groups& groups,
                             Duration patience, Make make)
    : process_(process),
      recorder_(recorder),
      groups_(groups),
      patience_(patience),
      make_(std::move(make)),
      clients_(groups.size()) {}

RaftClient& ShardedClient::client_for(LockId lock) {
    const std::uint32_t group = groups_.group_of(lock);
    if (!clients_[group]) {
        clients_[group] = make_(group);
        clients_[group]->on_lost(
            [this](LockId lost, FencingToken token, events::LossReason reason) {
                tell_lost(lost, token, reason);
            });
    }
    return *clients_[group];
}

world::Acquired ShardedClient::acquire(LockId lock, Duration wait_max) {
    closed_ = false;
    RaftClient& client = client_for(lock);
    if (client.has_session()) return client.acquire(lock, wait_max);
    const std::uint32_t group = groups_.group_of(lock);
    recorder_.emit(process_.id(), events::SessionAwaited{lock, false}, group);
    const LocalTime began = process_.now();
    const bool forever = wait_max == Duration::max();
    client.open_until(forever ? LocalTime::never()
                              : began + (wait_max.ns > 0 ? wait_max : patience_));
    if (!client.has_session())
        recorder_.emit(process_.id(), events::SessionAwaited{lock, true}, group);
    if (!forever && wait_max.ns > 0)
        wait_max = std::max(wait_max - (process_.now() - began), Duration{1});
    return client.acquire(lock, wait_max);
}

void ShardedClient::close() {
    open_ = false;
    closed_ = true;
    for (const auto& client : clients_)
        if (client) client->close();
}

bool ShardedClient::on_message(sim::Envelope& message) {
    return std::ranges::any_of(clients_, [&](const auto& client) {
        if (!client || !client->on_message(message)) return false;
        if (closed_) client->close();  // a session that was still being opened
        return true;
    });
}

void ShardedClient::on_timer(sim::TimerId timer) {
    for (const auto& client : clients_)
        if (client && client->timer() == timer) client->on_timer(timer);
}

void ShardedClient::on_reset(sim::ProcessId peer) {
    for (const auto& client : clients_)
        if (client) client->on_reset(peer);
}

}  // namespace lockstep::services
