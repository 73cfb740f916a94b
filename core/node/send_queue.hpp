#pragma once

#include "core/base/blob.hpp"
#include "core/raft/identity.hpp"
#include "core/raft/types.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <vector>

namespace lockstep::node {

struct QueueLimits {
    /// For the frames that are sent at once, and again for those that wait in lanes. The first
    /// frame of each lane comes on top, so that no limit can stop a group.
    std::size_t bytes = std::size_t{16} << 20;
    /// With so many bytes unsent, the link is busy.
    std::size_t window = std::size_t{256} << 10;
    /// A frame of up to so many bytes need not wait for a busy link.
    std::size_t small = std::size_t{4} << 10;
};

/// The frames for one member. They keep their order until the link is busy. Then large frames wait
/// in lanes, one for each group and one for calls, and the lanes take turns. Heartbeats, votes and
/// other small frames pass them.
///
/// A frame that does not fit is dropped, and its sender repeats it after a timeout. To reset the
/// link instead would make all groups repeat all their frames at once, which would not fit either.
class SendQueue {
public:
    SendQueue(const raft::Identity& receiver, QueueLimits limits)
        : receiver_(receiver), limits_(limits) {}

    void push(Blob frame);
    /// Appends the frames that the connection shall get now.
    void take(std::vector<Blob>& out);
    /// The connection still holds so many bytes.
    void on_unsent(std::size_t bytes);

    bool empty() const { return ready_.empty() && lanes_.empty(); }
    bool can_take() const { return !ready_.empty() || lane_may_send(); }
    bool has_waiting() const { return !lanes_.empty(); }

private:
    struct Parcel {
        enum class Kind : std::uint8_t { Control, Call, Entries, Piece };
        Blob frame;
        Kind kind = Kind::Call;
        std::uint32_t lane = UINT32_MAX;  ///< the group, except for calls
        Term term{};
        LogIndex index{};          ///< before the entries, or of the snapshot
        std::uint64_t offset = 0;  ///< of the piece
    };
    struct Lane {
        std::deque<Parcel> parcels;
        std::size_t bytes = 0;
    };

    Parcel describe(Blob frame) const;
    void make_ready(Blob frame);
    bool supersede(Lane& lane, const Parcel& next);
    void drop_last(Lane& lane);
    void trim();
    bool lane_may_send() const { return !lanes_.empty() && before_turn_ < limits_.window; }

    raft::Identity receiver_;
    QueueLimits limits_;
    std::vector<Blob> ready_;
    std::size_t ready_bytes_ = 0;
    std::map<std::uint32_t, Lane> lanes_;  ///< none is empty
    std::size_t lane_bytes_ = 0;
    std::uint32_t last_lane_ = UINT32_MAX;  ///< that had its turn
    std::size_t unsent_ = 0;
    /// The unsent bytes up to the end of the last lane's frame. Small frames behind it do not
    /// count, so that they cannot keep the lanes waiting for ever.
    std::size_t before_turn_ = 0;
};

}  // namespace lockstep::node
