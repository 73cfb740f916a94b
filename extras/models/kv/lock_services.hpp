#pragma once

#include "extras/models/kv/consensus_service.hpp"
#include "extras/models/kv/library.hpp"
#include "extras/models/kv/lock_queue.hpp"
#include "extras/models/kv/lock_record.hpp"
#include "extras/models/kv/session_client.hpp"
#include "scenarios/world/service_abilities.hpp"

/// The base classes for services on a group with consensus, by the form of their locks. They report
/// who gets and who releases which lock.
namespace lockstep::kv {

/// A lock is one key, which a session can hold. Its clients are KeyClients.
class KeyService : public ConsensusService {
public:
    using ConsensusService::ConsensusService;

private:
    void on_change(sim::ProcessId server, const Change& change) final {
        if (change.how == Change::How::Expired &&
            change.item.key.starts_with(SessionClient::node_prefix))
            failed_check_ = change.revision;
        else if (change.revision == failed_check_ && change.removes() && lock_of(change.item.key))
            reporter().evicts(server, "its agent failed the health check");
        report_lock(reporter(), server, change);
    }

    std::uint64_t failed_check_ = 0;  ///< the revision in which the record of a node last expired
};

/// A lock is a queue of records. Its clients are QueueClients.
class QueueService : public ConsensusService {
public:
    QueueService(const scenario::Resolved& settings, world::Recorder& recorder,
                 ConsensusOptions options)
        : ConsensusService(settings, recorder, std::move(options)), queues_(reporter()) {}

private:
    void on_change(sim::ProcessId server, const Change& change) final {
        queues_.on_change(server, change);
    }

    LockQueues queues_;
};

/// A lock is a WatchedLease. Only the clients decide who holds it, so no grant is reported.
class WatchedLeaseService : public ConsensusService, public world::LockRecords {
public:
    using ConsensusService::ConsensusService;

    bool has_dropped(LockId lock, SessionId session, sim::ProcessId) const final {
        const SessionId* holder = holders_.find(lock);
        return holder != nullptr && *holder != session;
    }

private:
    void on_change(sim::ProcessId server, const Change& change) final {
        const auto lock = lock_of(change.item.key);
        if (!lock) return;
        const SessionId next(std::stoull(change.item.record.value));
        if (const SessionId last = std::exchange(holders_[*lock], next); last && !next)
            reporter().note_as(world::NoteKind::Erased, server, "erases a lease", {*lock, last});
    }

    FlatMap<LockId, SessionId> holders_;
};

/// After this time, a server of etcd answers with an error. etcd 3.7.1: ReqTimeout in
/// server/config/config.go.
inline Duration etcd_request_timeout(const scenario::Resolved& settings) {
    return real_errors.in(settings) ? seconds(5) + settings.election_min * 2 : Duration{};
}

}  // namespace lockstep::kv
