#include "extras/advisor/model/resampling.hpp"

#include "core/base/hash.hpp"
#include "core/base/prng.hpp"
#include "tools/lease/settings/statistics.hpp"

#include <algorithm>
#include <cmath>

namespace lockstep::advisor {
namespace {

constexpr std::size_t redrawings = 200;
constexpr lease::Interval unbounded_interval{0, lease::unbounded};

}  // namespace

Resampling::Resampling(const RawResult& raw, const logs::Series& pauses, std::uint64_t seed)
    : bin_(raw.bin) {
    if (pauses.observed.ns == 0 || (pauses.points.empty() && pauses.buckets.empty())) return;
    kind_ = pauses.timed ? Kind::Trace : Kind::Samples;
    const std::int64_t observed = pauses.observed.ns;
    if (kind_ == Kind::Trace)
        blocks_ = static_cast<std::size_t>(std::clamp<std::int64_t>(observed / bin_.ns, 1, 24));
    for (std::size_t i = 0; i < raw.bins.size(); ++i) {
        const std::int64_t middle = static_cast<std::int64_t>(i) * bin_.ns + bin_.ns / 2;
        const std::int64_t round = middle / observed;
        if (kind_ == Kind::Samples) {
            block_of_bin_.push_back(static_cast<std::size_t>(round));
            blocks_ = static_cast<std::size_t>(round) + 1;
            continue;
        }
        const auto phase = static_cast<std::size_t>(round) < raw.phases.size()
                               ? raw.phases[static_cast<std::size_t>(round)].ns
                               : 0;
        const std::int64_t place = (middle % observed + phase) % observed;
        block_of_bin_.push_back(static_cast<std::size_t>(
            static_cast<__int128>(place) * static_cast<__int128>(blocks_) / observed));
    }
    if (kind_ == Kind::Samples) return;
    Prng prng(hash_words(seed, hash_name("bootstrap")));
    for (std::size_t i = 0; i < redrawings; ++i) {
        std::vector<std::uint32_t> times(blocks_);
        for (std::size_t k = 0; k < blocks_; ++k) ++times[prng.below(blocks_)];
        drawn_.push_back(std::move(times));
    }
}

std::size_t Resampling::block_of(sim::SimTime at) const {
    const auto bin = static_cast<std::size_t>(at.ns / bin_.ns);
    return block_of_bin_[std::min(bin, block_of_bin_.size() - 1)];
}

lease::Interval Resampling::of_mean(const std::vector<double>& by_bin) const {
    if (blocks_ < 2) return unbounded_interval;
    std::vector<double> sums(blocks_);
    std::vector<double> counts(blocks_);
    for (std::size_t i = 0; i < by_bin.size(); ++i) {
        sums[block_of_bin_[i]] += by_bin[i];
        counts[block_of_bin_[i]] += 1;
    }
    std::vector<double> results;
    if (kind_ == Kind::Samples) {  // a block is as long as the observation; the last may be shorter
        for (std::size_t k = 0; k + 1 < blocks_; ++k) results.push_back(sums[k] / counts[k]);
        return results.size() < 2 ? unbounded_interval : lease::middle(results);
    }
    for (const auto& times : drawn_) {
        double sum = 0;
        double count = 0;
        for (std::size_t k = 0; k < blocks_; ++k) {
            sum += times[k] * sums[k];
            count += times[k] * counts[k];
        }
        if (count > 0) results.push_back(sum / count);
    }
    return lease::middle(results);
}

lease::Interval Resampling::of_quantile(const std::vector<Takeover>& samples, double p) const {
    if (blocks_ < 2 || samples.empty()) return unbounded_interval;
    std::vector<double> results;
    if (kind_ == Kind::Samples) {
        std::vector<std::vector<double>> by_block(blocks_);
        for (const Takeover& sample : samples)
            by_block[block_of(sample.at)].push_back(lease::in_seconds(sample.takes));
        by_block.pop_back();
        for (const auto& block : by_block)
            if (!block.empty()) results.push_back(lease::quantile(block, p));
        return results.size() < 2 ? unbounded_interval : lease::middle(results);
    }
    std::vector<std::size_t> block;
    for (const Takeover& sample : samples) block.push_back(block_of(sample.at));
    std::vector<std::uint64_t> sizes(blocks_);
    for (const std::size_t b : block) ++sizes[b];
    for (const auto& times : drawn_) {
        std::uint64_t all = 0;
        for (std::size_t b = 0; b < blocks_; ++b) all += times[b] * sizes[b];
        const double rank = std::max(1.0, std::ceil(p * static_cast<double>(all) - 1e-9));
        std::uint64_t below = 0;
        for (std::size_t i = 0; i < samples.size(); ++i) {
            below += times[block[i]];
            if (static_cast<double>(below) < rank) continue;
            results.push_back(lease::in_seconds(samples[i].takes));
            break;
        }
    }
    return lease::middle(results);
}

}  // namespace lockstep::advisor
