#pragma once

#include "extras/advisor/model/raw_result.hpp"

#include <cstdint>
#include <vector>

namespace lockstep::advisor {

/// Estimates how much figures depend on what the logs happened to see. figures.hpp explains the
/// method.
class Resampling {
public:
    Resampling(const RawResult& raw, const logs::Series& pauses, std::uint64_t seed);

    /// The interval of a mean over the bins of simulated time. `by_bin` has one value for each bin.
    lease::Interval of_mean(const std::vector<double>& by_bin) const;
    /// The interval of the quantile p of the samples, in seconds. The samples must be sorted by
    /// length.
    lease::Interval of_quantile(const std::vector<Takeover>& samples, double p) const;
    /// True if pauses were measured.
    bool measured() const { return kind_ != Kind::Assumed; }

private:
    enum class Kind : std::uint8_t { Assumed, Trace, Samples };

    std::size_t block_of(sim::SimTime at) const;

    Kind kind_ = Kind::Assumed;
    std::size_t blocks_ = 0;
    std::vector<std::size_t> block_of_bin_;
    Duration bin_;
    /// For each resampling, how often each block was drawn.
    std::vector<std::vector<std::uint32_t>> drawn_;
};

}  // namespace lockstep::advisor
