#pragma once

#include "core/base/state_reader.hpp"
#include "core/base/strong.hpp"
#include "core/base/time.hpp"

#include <cstddef>
#include <cstdint>

namespace lockstep::raft {

/// Limits the bytes that a leader sends at once to a peer that is behind. Heartbeats wait behind
/// these bytes, so no fixed limit suits both slow and fast links.
///
/// A burst is a piece of a snapshot, or the batches of entries that are on the link together. The
/// first burst is small. Later bursts grow until they delay a heartbeat by up to a quarter of the
/// election timeout. Groups that share a link see each other's delay, and so share that quarter.
class Pace {
public:
    static constexpr std::size_t first_burst = 1'024;

    /// The bytes that the present burst may still take.
    std::size_t room() const { return limit_ > sent_ ? limit_ - sent_ : 0; }
    LocalTime sent_at() const { return sent_at_; }
    std::uint64_t sent_in() const { return round_; }

    /// Adds a message of `round` to the burst. It brings the peer's log up to `last`.
    void sent(std::size_t bytes, LogIndex last, std::uint64_t round, LocalTime now);
    /// More bytes wait for this burst. Only such a burst shows how fast the link is.
    void hold_back() { holds_back_ = true; }
    /// An answer to a later round counts, too, so that a slow disk does not look like a slow link.
    bool has_arrived(LogIndex match, std::uint64_t round_acked) const {
        return match >= last_ || round_acked > round_;
    }
    /// The burst has arrived. Chooses the limit of the next burst.
    void end_burst(LocalTime now, Duration election_timeout);

private:
    friend StateReader;

    std::size_t limit_ = first_burst;
    std::size_t sent_ = 0;  ///< exceeds the limit by less than one entry
    LogIndex last_;         ///< of the burst's last message, like the next two
    std::uint64_t round_ = 0;
    LocalTime sent_at_;
    Duration fastest_ = Duration::max();  ///< of all bursts; estimates the link's round trip
    bool holds_back_ = false;
};

}  // namespace lockstep::raft
