#pragma once

#include "extras/real/verify/model/observed.hpp"
#include "extras/real/verify/run/request.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

namespace lockstep::real::verify {

/// Collects evidence that a jump of simulated time (a "skip") has hidden a hang.
///
/// Example: a stuck worker renews its lease for ever, which blocks the other workers. It cannot
/// renew during a skip, so the lease expires and the run passes by accident. This class records
/// which requests repeat before a skip, and which get a different reply after it.
class Loops {
public:
    void add(const Request& request);
    /// Discards everything recorded so far. Call this when a fault begins or ends.
    void forget() { *this = {}; }
    void on_skip(Duration now, Duration last_news);

    const std::optional<Skip>& skip() const { return skip_; }
    /// Returns the recorded requests that may write data and were last sent at or after `time`.
    /// Confirmed writes come first in the result.
    std::vector<const Request*> since(Duration time) const;

private:
    std::map<std::uint64_t, Request> last_rounds_;        ///< the key is Request::question
    std::map<std::uint64_t, std::uint64_t> times_asked_;  ///< the key is Request::question
    std::optional<Skip> skip_;
    Duration skipped_at_;
};

inline Touch touch_of(const Request& request) {
    return {request.question, request.names, request.is_stored};
}

/// Limits for a run in which simulated time may not jump ahead. The run ends at whichever limit it
/// reaches first.
inline constexpr Duration longest_unskipped = seconds(3'600);
inline constexpr std::uint64_t most_unskipped_requests = 10'000;

/// True if the run `passed` seems to have finished only because simulated time jumped ahead.
/// `loops` and `until` describe the same run without jumps, as measured or estimated: it is still
/// repeating the requests `loops` at the time `until`.
bool is_cured_by_skip(const Observed& passed, const std::vector<Touch>& loops, Duration until);
/// True if the jump of simulated time may have expired a lease. The sign is that a program wrote a
/// key repeatedly before the jump, and a request for that key got a different reply afterwards.
/// Also true if a repeated request could not be decoded, because it may be a lease renewal.
bool may_have_ended_lease(const Skip& skip);

}  // namespace lockstep::real::verify
