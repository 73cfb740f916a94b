#pragma once

#include "core/base/assert.hpp"
#include "core/base/state_reader.hpp"
#include "core/raft/pace.hpp"
#include "core/raft/types.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <vector>

namespace lockstep::raft {

/// The appends in flight to a peer, oldest first. Each is stored as its last index.
class InflightWindow {
public:
    explicit InflightWindow(std::size_t capacity) : ring_(capacity) {}

    bool empty() const { return size_ == 0; }
    bool full() const { return size_ == ring_.size(); }
    void push(LogIndex last) {
        LOCKSTEP_ASSERT(!full(), "capacity={}", ring_.size());
        ring_[(head_ + size_++) % ring_.size()] = last;
    }
    /// Removes the appends that end at or before `index`, because they have arrived.
    void acknowledge(LogIndex index) {
        for (; size_ > 0 && ring_[head_] <= index; --size_) head_ = (head_ + 1) % ring_.size();
    }
    void clear() { size_ = 0; }

private:
    friend StateReader;

    std::vector<LogIndex> ring_;
    std::size_t head_ = 0;
    std::size_t size_ = 0;
};

/// What a leader knows about another member, and how it sends its log to that member:
///
///   Probe      the leader does not know where the logs agree: it sends one append at a time
///   Replicate  the leader knows where the logs agree: it sends several appends without waiting for
///              the answers
///   Snapshot   the log no longer holds what the peer needs: the leader sends its snapshot, and
///              no entries until the snapshot has arrived
class Peer {
public:
    enum class Mode : std::uint8_t { Probe, Replicate, Snapshot };

    Peer(NodeId peer, LogIndex next_index, LocalTime now, std::size_t window_size)
        : id_(peer), next_(next_index), heard_at_(now), moved_at_(now), window_(window_size) {}

    NodeId id() const { return id_; }
    Mode mode() const { return mode_; }
    /// The peer's log agrees with the leader's and is durable up to here.
    LogIndex match() const { return match_; }
    /// The first entry to send. Always above match().
    LogIndex next() const { return next_; }
    std::uint64_t round_acked() const { return round_acked_; }
    LocalTime heard_at() const { return heard_at_; }
    /// True if the peer has answered since its last snapshot and since the last reset of its link.
    bool listens() const { return listens_; }
    Pace& pace() { return pace_; }

    /// match() rose while `round` was the newest round.
    void matched_in(std::uint64_t round) { matched_in_ = round; }
    /// The peer said in `round` that its log ends at `hint`. If it had acknowledged more before
    /// that round began, its disk has lost entries, and nothing is known about its log any more.
    void lacks_entries_after(LogIndex hint, std::uint64_t round) {
        if (hint >= match_ || round <= matched_in_) return;
        match_ = LogIndex();
        lost_in_ = round;
    }
    /// True if an answer of this round may acknowledge entries that the peer has lost since.
    bool before_loss(std::uint64_t round) const { return round < lost_in_; }

    bool may_send() const {
        return mode_ == Mode::Probe ? !probing_ : mode_ == Mode::Replicate && !window_.full();
    }

    bool has_entries_in_flight() const { return !window_.empty(); }

    /// The peer answered a message of `round`. Only the first answer to a round is a sign of life:
    /// a copy of an old answer may come seconds late. `newest` is the last round that was sent.
    void answered(std::uint64_t round, std::uint64_t newest, LocalTime now) {
        if (round > round_acked_ && round <= newest) {
            round_acked_ = round;
            listens_ = true;
            heard_at_ = now;
        }
    }

    /// The peer's log agrees up to `index`, and is durable up to there. `base` is where the
    /// leader's log begins. Returns whether the peer made progress.
    bool agreed(LogIndex index, LogIndex base, LocalTime now) {
        const bool moved = index > match_;
        if (moved) {
            match_ = index;
            moved_at_ = now;
            window_.acknowledge(index);
        }
        switch (mode_) {
            case Mode::Probe:
                // A lower index means that the reply answers an older message, or that the peer's
                // disk is behind.
                if (index.next() >= next_) replicate();
                break;
            case Mode::Replicate:
                next_ = std::max(next_, match_.next());
                break;
            case Mode::Snapshot:
                // The leader may have taken a later snapshot before the one that it sent arrived.
                if (match_ >= base)
                    replicate();
                else if (match_ >= snapshot_)
                    probe_from(match_.next());
                break;
        }
        return moved;
    }

    /// Forgets what was sent and not acknowledged, and sends one append at a time from `first` on.
    void probe_from(LogIndex first) {
        LOCKSTEP_ASSERT(first > match_, "first={} match={}", first.value, match_.value);
        mode_ = Mode::Probe;
        probing_ = false;
        next_ = first;
        window_.clear();
    }

    void sent_probe() { probing_ = true; }
    /// Entries up to `last` were sent.
    void sent_entries(LogIndex last, LocalTime now) {
        if (window_.empty()) moved_at_ = now;
        window_.push(last);
        next_ = last.next();
    }
    /// The leader's snapshot, which covers the log up to `index`, was sent.
    void sent_snapshot(LogIndex index, LocalTime now) {
        mode_ = Mode::Snapshot;
        snapshot_ = index;
        listens_ = false;
        moved_at_ = now;
        window_.clear();
    }
    /// The same for the first of several pieces. The leader may take later snapshots meanwhile.
    void sent_snapshot(const Snapshot& snapshot, LocalTime now) {
        sent_snapshot(snapshot.index, now);
        sending_ = snapshot;
        bytes_taken_ = 0;
    }
    const Snapshot& sending() const { return sending_; }
    std::uint64_t bytes_taken() const { return bytes_taken_; }
    /// The peer has this many bytes of the snapshot up to `index`. Returns true if that is
    /// progress. If copies of old answers caused pieces, too, ever more pieces would be in flight.
    bool took_bytes(LogIndex index, std::uint64_t bytes, LocalTime now) {
        if (mode_ != Mode::Snapshot || index != snapshot_) return false;
        if (bytes <= bytes_taken_ || bytes >= sending_.state.size()) return false;
        bytes_taken_ = bytes;
        moved_at_ = now;
        return true;
    }

    /// Switches back to Probe if the messages in flight are probably lost. It assumes this for
    /// appends after `retransmit_after` without progress, and for a snapshot after
    /// `snapshot_after`.
    void repeat_lost(LocalTime now, Duration retransmit_after, Duration snapshot_after) {
        const Duration waited = now - moved_at_;
        if (mode_ == Mode::Replicate && !window_.empty() && waited >= retransmit_after)
            probe_from(match_.next());
        if (mode_ == Mode::Snapshot && waited >= snapshot_after) probe_from(match_.next());
    }
    /// The messages in flight may be lost. The next heartbeat probes the log. An immediate probe
    /// would cause an endless loop, because a peer that is down resets each connection.
    void link_was_reset() {
        listens_ = false;
        probe_from(mode_ == Mode::Probe ? next_ : match_.next());
        probing_ = true;
    }

private:
    friend StateReader;

    void replicate() {
        mode_ = Mode::Replicate;
        sending_ = Snapshot();
        next_ = match_.next();
        window_.clear();
    }

    NodeId id_;
    Mode mode_ = Mode::Probe;
    bool probing_ = false;  ///< in Probe: an append is in flight
    LogIndex match_;
    LogIndex next_;
    LogIndex snapshot_;  ///< in Snapshot: last index of the snapshot in flight
    std::uint64_t round_acked_ = 0;
    std::uint64_t matched_in_ = 0;
    std::uint64_t lost_in_ = 0;  ///< the round that last showed a loss of acknowledged entries
    bool listens_ = false;
    LocalTime heard_at_;
    LocalTime moved_at_;  ///< when match() last rose, or the first append in flight was sent
    InflightWindow window_;
    Snapshot sending_;               ///< in Snapshot: the whole snapshot
    std::uint64_t bytes_taken_ = 0;  ///< of its state
    Pace pace_;
};

}  // namespace lockstep::raft
