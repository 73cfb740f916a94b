#pragma once

#include "extras/advisor/logs/formats/hdr_histogram.hpp"

#include <cstdint>
#include <vector>

namespace lockstep::logs {

/// Computes the stops behind the samples of one interval of jHiccup.
///
/// jHiccup wakes up every `resolution` (r), and records how late it was. A long wait L also stands
/// for the wake-ups that it prevented. So jHiccup adds samples of L - r, L - 2r, ... down to r
/// (HdrHistogram's recordValueWithExpectedInterval). The samples in a bucket therefore show how
/// many stops reached this bucket. The difference to the next bucket is the number of stops that
/// ended here.
///
/// `samples` must be in ascending order. The lengths are accurate to the width of a bucket or to 16
/// resolutions, whichever is larger.
std::vector<HdrCount> stops_behind(const std::vector<HdrCount>& samples, std::int64_t resolution);

}  // namespace lockstep::logs
