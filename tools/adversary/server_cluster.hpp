#pragma once

#include "core/wire/codec.hpp"
#include "tools/adversary/cluster.hpp"
#include "tools/adversary/scale.hpp"

#include <memory>
#include <utility>
#include <vector>

namespace lockstep::adversary {

/// A cluster that runs core/server on each host.
class ServerCluster : public Cluster {
protected:
    explicit ServerCluster(Stage& run) : Cluster(run, 1), servers_(run.settings.servers.size()) {}

    /// Called after each step of a server, before its messages are sent.
    virtual void on_step(Host& /*host*/) {}
    virtual void on_reply(NodeId server, NodeId caller, const wire::Reply& reply) = 0;

    server::Server& server_of(const Host& host) const { return *servers_[host.id.value - 1]; }
    void receive(Host& host, Packet packet) override {
        if (packet.message)
            step(host, server::PeerMessage{packet.from, *std::move(packet.message)});
        if (packet.request) step(host, server::ClientRequest{packet.from, *packet.request});
    }

    server::Effects effects;  ///< of the present step

private:
    raft::Stored first_log() const override {
        return server::first_state(raft::Membership::of_voters(founders()),
                                   first_index_of(stage.settings));
    }
    void start(Host& host, std::vector<raft::Stored> logs) override {
        servers_[host.id.value - 1] = std::make_unique<server::Server>(
            settings_of(host), std::move(logs[0]), prng_of(host), host.clock, effects);
        collect(host);
    }
    const raft::Replica& replica(const Host& host, std::uint32_t /*group*/) const override {
        return server_of(host).replica();
    }
    LocalTime wake_at(const Host& host) const override { return server_of(host).wake_at(); }
    void tick(Host& host) override { step(host, server::Tick{}); }
    void persisted(Host& host, std::uint32_t /*group*/, PersistId id) override {
        step(host, server::Persisted{id});
    }
    void reset_link(Host& host, NodeId peer) override { step(host, server::LinkReset{peer}); }
    void change(const raft::Change& requested, Host& leader, Choices& /*choices*/) override {
        server_of(leader).change(requested, leader.clock, effects);
        collect(leader);
    }

    void step(Host& host, server::Input input) {
        server_of(host).step(std::move(input), host.clock, effects);
        collect(host);
    }
    void collect(Host& host) {
        if (stage.tells())
            for (const events::Event& event : effects.events) tell_event(host, 0, event);
        stepped(host, 0, effects.persist);
        on_step(host);
        for (raft::Send& one : effects.to_peers)
            send({.from = host.id, .to = one.to, .message = std::move(one.message)});
        for (const auto& [caller, reply] : effects.replies) {
            if (stage.tells())
                stage.tell(NoteKind::Answer, host.id, "answers {}: {}", stage.name(caller),
                           wire_text(reply));
            stage.add_to_digest(caller.value, reply.index());
            on_reply(host.id, caller, reply);
        }
        effects.clear();
    }

    std::vector<std::unique_ptr<server::Server>> servers_;
};

}  // namespace lockstep::adversary
