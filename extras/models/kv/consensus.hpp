#pragma once

#include "core/raft/types.hpp"
#include "extras/models/kv/consensus_messages.hpp"
#include "extras/models/kv/watchers.hpp"
#include "scenarios/world/raft_log.hpp"

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace lockstep::raft {
class Replica;
}

namespace lockstep::kv {

struct ConsensusOptions {
    raft::Config raft = {};                ///< `self` and `members` are set by ConsensusService
    std::uint64_t snapshot_every = 2'000;  ///< log entries between snapshots
    /// A server answers reads from its own table, which may be old. Otherwise the leader answers
    /// them, after a majority has confirmed that it leads.
    bool local_reads = false;
    /// A server that has lost its leadership passes the expiries on that it had found before. The
    /// new leader then deletes records that were refreshed in the meantime.
    bool late_expiries = false;
    /// A leader looks for expired records, and writes their expiries into the log this much later.
    /// A server that was paused may learn in between that it leads no more.
    Duration expiry_lag = milliseconds(100);
    /// A server answers with an error if it has no result after this time, or is still starting.
    /// The request may take effect all the same. Zero: the server stays silent.
    Duration request_timeout = {};
    /// With `request_timeout`: a read fails as soon as the server loses its leader. With this, a
    /// write does, too.
    bool fails_with_leader = false;
    /// If true, a follower forwards only one renewal per session to the leader at a time. The
    /// follower waits for the answer even if a new leader is elected meanwhile. Requires
    /// `request_timeout`.
    bool refreshes_in_turn = false;
    /// If true, a server that loses its leader disconnects its clients. The model signals this by
    /// sending each client a refusal with request id 0.
    bool drops_clients = false;
    /// A leader refreshes a record, and lists what a record owns, without asking a majority. So a
    /// deposed leader still does.
    bool unconfirmed_refreshes = false;
    Duration extra_after_election = {};  ///< a new leader adds this to each TTL, once
    bool tells_term = false;             ///< see Reply::term
    /// Now and then, a server ends a new watch at once, or never sends its notice.
    bool unreliable_watches = false;
};

/// What the servers of a group report.
struct ConsensusReports {
    /// Called once for each change, by the server that applies it first.
    std::function<void(sim::ProcessId server, const Change&)> on_change;
    std::function<void(sim::ProcessId server, Term term)> on_leader;
    /// What a server finds out about its disk (world::RaftLog).
    std::function<void(sim::ProcessId server, const events::Event&)> on_disk;
    LogIndex reported;  ///< the last log entry whose changes were reported
};

/// A server of a group that replicates every write through Raft (core/raft). A client can talk to
/// any server. The server passes writes and refreshes on to the leader, and answers a write after
/// it has applied the write itself.
///
/// Records expire by the leader's monotonic clock, and the leader writes each expiry into the log.
/// Refreshes are known only to the leader. So after an election, every record gets its whole TTL
/// again. etcd, ZooKeeper and Consul all do this.
class ConsensusMember final : public sim::Program {
public:
    ConsensusMember(sim::Process& process, ConsensusOptions options, ConsensusReports& reports);
    ~ConsensusMember() override;

    void start(sim::Process& process) override;
    void on_message(sim::Process& process, sim::Envelope& message) override;
    void on_timer(sim::Process& process, sim::TimerId timer) override;
    void on_reset(sim::Process& process, sim::ProcessId peer) override;

private:
    enum Timer : sim::TimerId { RaftTimer, ExpireTimer, RequestTimer };
    struct OpenRequest {
        LocalTime due;
        bool needs_same_leader = false;
        // The key being refreshed, and the leader to which the refresh was forwarded. Both are set
        // only with ConsensusOptions::refreshes_in_turn.
        std::string refreshed = {};
        sim::ProcessId waits_for = {};
    };

    ServerTime now() const { return {process_.now().ns}; }
    void begin(raft::Stored stored);
    bool open_request(sim::ProcessId client, const Request& request);
    void step(raft::Input&& input);
    void pump();
    void take(const Command& command);
    bool answers_alone(const Transaction& transaction) const;
    void add_watch(sim::ProcessId client, const Watch& watch);
    Reply reply_with(Result result, Term term) const;
    void lead();
    void apply(const raft::Entry& entry);
    void answer(const Command& command, Reply reply);
    void answer_confirmed(const raft::Confirmation& confirmation);
    void reply_to(sim::ProcessId client, Reply reply);
    void fail_requests(LocalTime due_by);
    void on_leader_lost();
    void compact_if_due();
    void expire();
    void find_expired();
    void set_expire_timer();

    sim::Process& process_;
    const ConsensusOptions options_;
    ConsensusReports& reports_;
    world::RaftLog log_;
    std::unique_ptr<raft::Replica> replica_;  ///< absent until the log is read
    raft::Effects effects_;
    Table table_;
    Term applied_term_{1};
    LogIndex applied_;
    Watchers watchers_;
    /// With ConsensusOptions::request_timeout: the open requests, by client and id.
    std::map<std::pair<sim::ProcessId, std::uint64_t>, OpenRequest> requests_;
    NodeId known_leader_;
    /// The clients that this server has served. If ConsensusOptions::drops_clients is set, the
    /// server disconnects these clients when it loses its leader.
    std::set<sim::ProcessId> clients_;

    // As a leader.
    std::optional<Term> leads_;  ///< set when an entry of this term was committed
    LocalTime last_step_;
    Term paused_term_;  ///< in which it was last paused as the leader
    LocalTime unaware_until_;
    std::uint64_t last_context_ = 0;
    std::map<std::uint64_t, Command> unconfirmed_;  ///< by the context of the confirmation
    /// Records whose expiry was found. They cannot be refreshed any more.
    std::map<std::string, std::uint64_t> expired_;
    std::vector<Command> expiries_;             ///< found, but not written into the log yet
    LocalTime expire_at_ = LocalTime::never();  ///< of ExpireTimer
};

}  // namespace lockstep::kv
