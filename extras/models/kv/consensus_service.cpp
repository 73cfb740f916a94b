#include "extras/models/kv/consensus_service.hpp"

#include "scenarios/world/raft_payload.hpp"

#include <utility>

namespace lockstep::kv {

ConsensusService::ConsensusService(const scenario::Resolved& settings, world::Recorder& recorder,
                                   ConsensusOptions options)
    : GuestService(settings, recorder), options_(std::move(options)) {
    options_.raft.members = servers();
    options_.raft.election_min = settings.election_min;
    options_.raft.election_max = settings.election_max;
    options_.raft.heartbeat = settings.heartbeat;
    options_.raft.max_entries_per_append = settings.raft.append_entries;
    options_.raft.announce_commits = true;  // clients wait for the answers of followers
    options_.snapshot_every = settings.snapshot_every;
    reports_.on_change = [this](sim::ProcessId server, const Change& change) {
        on_change(server, change);
    };
    reports_.on_leader = [this](sim::ProcessId server, Term term) {
        reporter().leads(server, term);
    };
    reports_.on_disk = [this](sim::ProcessId server, const events::Event& event) {
        reporter().emit(server, event);
    };
}

std::unique_ptr<sim::Program> ConsensusService::make_server(sim::Process& process, std::size_t) {
    ConsensusOptions options = options_;
    options.raft.self = process.id();
    return std::make_unique<ConsensusMember>(process, std::move(options), reports_);
}

void add_consensus(world::ServiceFace& face) {
    face.messages = {world::request<Request>(),         world::answer<Reply>(),
                     world::request<Watch>(),           world::answer<Notice>(),
                     world::between_servers<Command>(), world::between_servers<Relay>()};
    for (const char* name : scenario::raft_messages)
        face.messages.push_back(
            {name, world::message_kind(name), world::MessageKind::Way::BetweenServers});
    face.roles.insert(face.roles.end(), {"leader", "follower"});
    face.reports_leaders = true;
    if (face.keys)
        face.keys->insert(face.keys->end(),
                          {"raft.election_timeout_min", "raft.election_timeout_max",
                           "raft.heartbeat", "raft.snapshot_every", "raft.append_entries"});
}

}  // namespace lockstep::kv
