#pragma once

#include "tools/real/verify/model/observed.hpp"
#include "tools/real/verify/run/request.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

namespace lockstep::verify {

/// During a skip of time, no program can renew its lease. So a skip may free a lock that a stuck
/// program would have kept for ever. To detect that, this class records the requests that programs
/// repeat before a skip, and the waiting requests that get a new reply after it.
class Loops {
public:
    void add(const Request& request);
    /// Call this when a fault begins or ends. Earlier requests then no longer count.
    void forget() { *this = {}; }
    void on_skip(Duration now, Duration last_news);

    const std::optional<Skip>& skip() const { return skip_; }
    /// Returns the repeated requests that may change data, if their last round came after `time`.
    /// Requests that are known to have changed data come first.
    std::vector<const Request*> since(Duration time) const;

private:
    std::map<std::uint64_t, Request> last_rounds_;        ///< by Request::question
    std::map<std::uint64_t, std::uint64_t> times_asked_;  ///< likewise
    std::optional<Skip> skip_;
    Duration skipped_at_;
};

inline Touch touch_of(const Request& request) {
    return {request.question, request.names, request.is_stored};
}

/// A run without skips ends at the first of these two limits.
inline constexpr Duration longest_unskipped = seconds(3'600);
inline constexpr std::uint64_t most_unskipped_requests = 10'000;

/// True if the run `passed` has ended only because of its skips. `loops` are the requests that the
/// programs still repeat at the time `until` of the same run without skips.
bool is_cured_by_skip(const Observed& passed, const std::vector<Touch>& loops, Duration until);
/// True if a program kept writing some data until a skip, and a request on that data got a new
/// reply after it. A request without decoded names may be a renewal, too.
bool may_have_ended_lease(const Skip& skip);

}  // namespace lockstep::verify
