#pragma once

#include "extras/advisor/advice/report.hpp"
#include "extras/advisor/model/unrenewed.hpp"

#include <optional>
#include <vector>

namespace lockstep::advisor {

/// Asks for the TTL of a lock that is never renewed.
struct UnrenewedQuestion {
    Jobs jobs;
    std::optional<double> jobs_a_day;  ///< absent: one job follows the other
    Source pauses;
    Sweep read;  ///< describes the pauses and crashes, and has no results
    Prices prices;
    std::vector<Duration> listed;  ///< the TTLs to compare; empty: search
    std::optional<Duration> now;
};

/// Returns the TTL that loses the least time, its price, and a table of other TTLs.
std::vector<AnswerLine> unrenewed_lines(const UnrenewedQuestion& question);

}  // namespace lockstep::advisor
