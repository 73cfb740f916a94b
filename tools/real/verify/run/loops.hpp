#pragma once

#include "tools/real/verify/model/observed.hpp"
#include "tools/real/verify/run/request.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

namespace lockstep::verify {

/// A skip of time lets a lease expire although its holder would have renewed it for ever, and so
/// it may cure a hang. This notes what the programs repeat, and what a skip has set going.
class Loops {
public:
    void add(const Request& request);
    /// A fault has begun or ended, so what came before does not count.
    void forget() { *this = {}; }
    void on_skip(Duration now, Duration last_news);

    const std::optional<Skip>& skip() const { return skip_; }
    /// The requests that may change data, and that have come since then and since the last news.
    /// Those that are known to change some come first.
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

/// A run without skips goes on for so long, or for so many requests.
inline constexpr Duration longest_unskipped = seconds(3'600);
inline constexpr std::uint64_t most_unskipped_requests = 10'000;

/// True if the skips of the run that has passed, and not time itself, let it end. Without them,
/// the programs still repeat `loops` at `until`.
bool is_cured_by_skip(const Observed& passed, const std::vector<Touch>& loops, Duration until);

}  // namespace lockstep::verify
