#include "core/node/send_queue.hpp"

#include "core/node/ask.hpp"

#include <algorithm>
#include <utility>
#include <variant>

namespace lockstep::node {

void SendQueue::push(Blob frame) {
    const bool small = frame.size() <= limits_.small;
    if (lanes_.empty() && (small || ready_bytes_ + unsent_ < limits_.window))
        return make_ready(std::move(frame));
    Parcel parcel = describe(std::move(frame));
    // Entries stay behind earlier ones of their group, or the follower would refuse them.
    const bool passes = parcel.kind == Parcel::Kind::Call || !lanes_.contains(parcel.lane);
    if (parcel.kind == Parcel::Kind::Control || (small && passes))
        return make_ready(std::move(parcel.frame));
    Lane& lane = lanes_[parcel.lane];
    if (!supersede(lane, parcel)) return;
    lane.bytes += parcel.frame.size();
    lane_bytes_ += parcel.frame.size();
    lane.parcels.push_back(std::move(parcel));
    trim();
}

SendQueue::Parcel SendQueue::describe(Blob frame) const {
    const auto letter =
        open_letter(frame.bytes(), {receiver_.cluster, receiver_.member, receiver_.groups});
    const auto* message = letter ? std::get_if<raft::Message>(&letter.value().content) : nullptr;
    if (message == nullptr) return {std::move(frame)};
    const std::uint32_t group = letter.value().group;
    if (const auto* piece = std::get_if<raft::SnapshotRequest>(message))
        return {std::move(frame), Parcel::Kind::Piece,   group,
                piece->term,      piece->snapshot.index, piece->offset};
    const auto* append = std::get_if<raft::AppendRequest>(message);
    if (append == nullptr || append->entries.empty())
        return {std::move(frame), Parcel::Kind::Control};
    return {std::move(frame), Parcel::Kind::Entries, group, append->term, append->prev_index};
}

void SendQueue::make_ready(Blob frame) {
    if (ready_bytes_ + unsent_ > limits_.bytes) return;
    ready_bytes_ += frame.size();
    ready_.push_back(std::move(frame));
}

/// A leader takes frames that wait for long to be lost, and repeats them. This drops the frames
/// that `next` repeats or makes useless. Returns false if `next` itself is of no use.
bool SendQueue::supersede(Lane& lane, const Parcel& next) {
    if (next.kind == Parcel::Kind::Call) return true;
    while (!lane.parcels.empty()) {
        const Parcel& last = lane.parcels.back();
        const bool alike = last.kind == next.kind && last.term == next.term;
        if (alike && next.kind == Parcel::Kind::Entries && last.index < next.index) break;
        // The leader repeats a snapshot from its first piece. Only the later piece is progress.
        if (alike && last.index == next.index && last.offset > next.offset) return false;
        drop_last(lane);
    }
    return true;
}

void SendQueue::drop_last(Lane& lane) {
    lane.bytes -= lane.parcels.back().frame.size();
    lane_bytes_ -= lane.parcels.back().frame.size();
    lane.parcels.pop_back();
}

/// The lane with the most bytes behind its first frame pays for an overflow.
void SendQueue::trim() {
    const auto behind_first = [](const auto& entry) {
        return entry.second.bytes - entry.second.parcels.front().frame.size();
    };
    while (lane_bytes_ > limits_.bytes) {
        Lane& longest = std::ranges::max_element(lanes_, {}, behind_first)->second;
        if (longest.parcels.size() == 1) return;
        drop_last(longest);
    }
}

void SendQueue::take(std::vector<Blob>& out) {
    for (Blob& frame : ready_) out.push_back(std::move(frame));
    ready_.clear();
    unsent_ += std::exchange(ready_bytes_, 0);
    while (lane_may_send()) {
        auto turn = lanes_.upper_bound(last_lane_);
        if (turn == lanes_.end()) turn = lanes_.begin();
        last_lane_ = turn->first;
        Lane& lane = turn->second;
        const std::size_t size = lane.parcels.front().frame.size();
        out.push_back(std::move(lane.parcels.front().frame));
        lane.parcels.pop_front();
        lane.bytes -= size;
        lane_bytes_ -= size;
        unsent_ += size;
        before_turn_ = unsent_;
        if (lane.parcels.empty()) lanes_.erase(turn);
    }
}

void SendQueue::on_unsent(std::size_t bytes) {
    const std::size_t sent = unsent_ - std::min(unsent_, bytes);
    before_turn_ -= std::min(before_turn_, sent);
    unsent_ = bytes;
}

}  // namespace lockstep::node
