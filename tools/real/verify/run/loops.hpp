#pragma once

#include "tools/real/verify/model/observed.hpp"
#include "tools/real/verify/run/request.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

namespace lockstep::verify {

/// Detects when a time skip may have hidden a hang. No program can renew its lease while simulated
/// time jumps ahead, so the jump may free a lock that a stuck program would have kept for ever.
/// This class records which requests repeat before a skip, and which get a new reply after it.
class Loops {
public:
    void add(const Request& request);
    /// Discards all recorded requests and skips. Call this when a fault begins or ends.
    void forget() { *this = {}; }
    void on_skip(Duration now, Duration last_news);

    const std::optional<Skip>& skip() const { return skip_; }
    /// Returns the requests that may write data and were still being repeated after `time`.
    /// Requests that are known to have written come first.
    std::vector<const Request*> since(Duration time) const;

private:
    std::map<std::uint64_t, Request> last_rounds_;        ///< by Request::question
    std::map<std::uint64_t, std::uint64_t> times_asked_;  ///< by Request::question
    std::optional<Skip> skip_;
    Duration skipped_at_;
};

inline Touch touch_of(const Request& request) {
    return {request.question, request.names, request.is_stored};
}

/// A run without time skips ends when it reaches either of these limits.
inline constexpr Duration longest_unskipped = seconds(3'600);
inline constexpr std::uint64_t most_unskipped_requests = 10'000;

/// True if the run `passed` would have hung without its time skips. The caller must first repeat
/// the run without skips. `until` is the time at which that second run ended, and `loops` are the
/// requests that its programs were still repeating.
bool is_cured_by_skip(const Observed& passed, const std::vector<Touch>& loops, Duration until);
/// True if the time skip may have let a lease expire: a program kept writing some data before the
/// skip, and a request on that data got a new reply after it. A request that could not be decoded
/// counts as a possible renewal.
bool may_have_ended_lease(const Skip& skip);

}  // namespace lockstep::verify
