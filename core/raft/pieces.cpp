#include "core/raft/replica.hpp"

#include <algorithm>
#include <utility>

/// Large snapshots travel in pieces (§5.1). The leader sends the next piece when the last one is
/// acknowledged, so heartbeats never wait behind more than one piece.
namespace lockstep::raft {

void Replica::send_piece(const Leader& leader, const Peer& peer, Step& s) {
    SnapshotRequest request{term(), leader.round, peer.sending()};
    const auto whole = peer.sending().state.bytes();
    if (whole.size() > config_.max_snapshot_piece) {
        request.offset = peer.bytes_taken();
        request.total = whole.size();
        const auto rest = whole.subspan(request.offset);
        request.snapshot.state =
            Blob::copy_of(rest.first(std::min(rest.size(), config_.max_snapshot_piece)));
    }
    s.out.send.push_back(Send{peer.id(), std::move(request)});
}

/// Returns true if the request now contains the whole snapshot. Otherwise tells the leader where to
/// continue. The pieces are only in memory.
bool Replica::take_piece(NodeId from, SnapshotRequest& request, Step& s) {
    const LogIndex index = request.snapshot.index;
    // Two leaders may encode one state differently. Copies of old pieces must not undo progress.
    const std::pair source(request.term, index);
    if (source < incoming_.source) return false;
    if (source > incoming_.source) incoming_ = {source, {}};
    Blob::Builder& bytes = incoming_.bytes;
    if (request.offset == bytes.size() && request.total <= UINT32_MAX) {
        const auto piece = request.snapshot.state.bytes();
        // The room depends on the piece too, so that one short message cannot take much memory.
        if (request.offset == 0)
            bytes = Blob::Builder(std::min<std::size_t>(request.total, 1'024 * piece.size()));
        bytes.append(piece);
        const bool readable = !config_.read_piece ||
                              config_.read_piece(request.snapshot, request.offset, request.total);
        if (bytes.size() == request.total) {
            request.snapshot.state = bytes.finish();
            return readable && (config_.is_state == nullptr || config_.is_state(request.snapshot));
        }
        s.out.events.emplace_back(events::SnapshotPieceTaken{index, bytes.size()});
    }
    send_when_durable(from, SnapshotReply{term(), LogIndex(), request.round, index, bytes.size()},
                      PersistId(), s);
    return false;
}

}  // namespace lockstep::raft
