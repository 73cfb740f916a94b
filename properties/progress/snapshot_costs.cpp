#include "properties/progress/snapshot_costs.hpp"

#include <algorithm>

namespace lockstep::properties {

void SnapshotCosts::on(const Stamp& stamp, const events::SnapshotSent& e) {
    Server& peer = servers_[e.peer];
    // Each of the peer's last answers may still cause a snapshot.
    constexpr int last_answers = 5;
    const Hindrances& hindrances = context_.majority.hindrances();
    if (peer.down && hindrances.works_since(stamp.process, e.peer) <= *peer.down &&
        ++peer.sent_while_down > last_answers)
        context_.ledger.violated(kinds::snapshots_to_dead_server, stamp, [&] {
            return fmt::format("server {} was sent {} snapshots while it was down",
                               context_.name(e.peer), peer.sent_while_down);
        });
    const Setup& setup = context_.setup;
    const sim::SimTime steady =
        std::max(context_.majority.since(), context_.leadership.timing_since());
    // The leader may not have the peer's last acknowledgements yet, so only a long tail is judged.
    const std::uint64_t behind = std::max(e.index, peer.durable).value - peer.durable.value;
    // The steady period says nothing about removed servers. One of them may just have resumed.
    Majority& majority = context_.majority;
    const bool healthy = majority.complete() && majority.has(stamp.process) && majority.has(e.peer);
    // A new server needs a snapshot in any case.
    if (sound_ && peer.durable && healthy &&
        !hindrances.hiccuped_since(stamp.at - setup.live1_bound()) &&
        stamp.at > later(steady, setup.live1_bound()) && behind + 1'000 < setup.tail_entries)
        context_.ledger.violated(kinds::snapshot_to_healthy_server, stamp, [&] {
            return fmt::format(
                "server {} sent server {} a snapshot for {} missing entries, although nothing had "
                "disturbed the servers since {}",
                context_.name(stamp.process), context_.name(e.peer), behind, say(steady));
        });
}

void SnapshotCosts::on(const Stamp& stamp, const events::Compacted& e) {
    Server& server = servers_[stamp.process];
    if (server.unwritten) return;
    server.unwritten = e.index;
    server.writes_since = 0;
}

/// A few writes may come before the newest snapshot, but no queue that grows.
void SnapshotCosts::on(const Stamp& stamp, const events::WouldRecover& e) {
    Server& server = servers_[stamp.process];
    if (e.last_index >= server.unwritten) server.unwritten = {};
    if (!server.unwritten || !sound_ || ++server.writes_since <= 6) return;
    context_.ledger.violated(kinds::rewrites_queue_up, stamp, [&] {
        return fmt::format(
            "server {} has written its log {} times since its snapshot of index {}, but its disk "
            "has only reached index {}",
            context_.name(stamp.process), server.writes_since, cite(server.unwritten),
            cite(e.last_index));
    });
}

}  // namespace lockstep::properties
