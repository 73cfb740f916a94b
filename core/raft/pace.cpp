#include "core/raft/pace.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::raft {
namespace {

/// In a smaller message, the heading would take much of the link.
constexpr std::size_t smallest_burst = 256;
constexpr std::size_t largest_burst = std::size_t{1} << 30;

}  // namespace

void Pace::sent(std::size_t bytes, LogIndex last, std::uint64_t round, LocalTime now) {
    sent_ += bytes;
    last_ = last;
    round_ = round;
    sent_at_ = now;
}

void Pace::end_burst(LocalTime now, Duration election_timeout) {
    const std::size_t bytes = std::min(std::exchange(sent_, 0), limit_);
    if (!std::exchange(holds_back_, false)) return;
    const Duration took = now - sent_at_;
    fastest_ = std::min(fastest_, took);
    // Smaller bursts would not shorten the round trip, so only the time beyond it counts.
    const Duration delay = took - fastest_;
    const Duration allowed = std::max((election_timeout - fastest_) / 4, election_timeout / 16);
    if (took <= allowed / 4)
        limit_ = bytes * 4;
    else if (delay <= allowed / 2)
        limit_ = bytes * 2;
    else if (delay > allowed)
        limit_ = bytes / 2;
    limit_ = std::clamp(limit_, smallest_burst, largest_burst);
}

}  // namespace lockstep::raft
