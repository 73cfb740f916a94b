#include "tools/lease/model/unrenewed.hpp"

#include "tools/lease/model/statistics.hpp"

#include <algorithm>
#include <cmath>
#include <cstddef>

namespace lockstep::lease {
namespace {

constexpr int job_slices = 32;
/// With more, the chance of a job without a pause could underflow.
constexpr std::size_t pause_steps = 640;

struct PauseRate {
    double length_s = 0;
    double a_second = 0;
};

std::vector<PauseRate> pause_rates(const Source& pauses, double stretch) {
    std::vector<PauseRate> all;
    const auto add = [&](Duration from, Duration to, double a_second) {
        const int parts = from == to ? 1 : 128;
        for (int i = 0; i < parts; ++i)
            all.push_back({(in_seconds(from) + in_seconds(to - from) * (i + 0.5) / parts) * stretch,
                           a_second / parts});
    };
    const data::Series& series = pauses.series;
    if (series.observed.ns <= 0) {
        if (pauses.per_day > 0) add(pauses.shortest, pauses.longest, pauses.per_day / 86'400);
        return all;
    }
    const double once = 1 / in_seconds(series.observed);
    for (const data::Point& point : series.points) add(point.length, point.length, once);
    for (const data::Bucket& bucket : series.buckets)
        if (bucket.count > 0)
            add(bucket.above, bucket.up_to == Duration::max() ? bucket.above : bucket.up_to,
                static_cast<double>(bucket.count) * once);
    return all;
}

/// Returns a sum of pauses that a job of this length practically never exceeds.
double most_paused_s(const std::vector<PauseRate>& pauses, double work_s) {
    double mean = 0;
    double variance = 0;
    double longest = 0;
    for (const PauseRate& pause : pauses) {
        mean += pause.a_second * work_s * pause.length_s;
        variance += pause.a_second * work_s * pause.length_s * pause.length_s;
        longest = std::max(longest, pause.length_s);
    }
    return mean + 6 * std::sqrt(variance) + 4 * longest;
}

/// `rates[k]` is how often in a second a pause of k steps comes.
std::vector<double> sum_of_pauses(const std::vector<double>& rates, double work_s) {
    std::vector<double> chances(pause_steps + 1);
    double expected = 0;
    for (std::size_t k = 1; k < rates.size(); ++k) expected += rates[k] * work_s;
    chances[0] = std::exp(-expected);
    for (std::size_t n = 1; n <= pause_steps; ++n) {
        for (std::size_t k = 1; k <= n && k < rates.size(); ++k)
            chances[n] += static_cast<double>(k) * rates[k] * chances[n - k];
        chances[n] *= work_s / static_cast<double>(n);
    }
    return chances;
}

}  // namespace

JobTimes::JobTimes(const Jobs& jobs, const Source& pauses, double stretch) {
    const double shortest_s = in_seconds(jobs.shortest) * stretch;
    const double longest_s = in_seconds(jobs.longest) * stretch;
    const std::vector<PauseRate> all = pause_rates(pauses, stretch);
    step_s_ = most_paused_s(all, longest_s) / pause_steps;
    // A pause counts in part for the step below and for the step above, which keeps the mean.
    std::vector<double> rates;
    for (const PauseRate& pause : all) {
        if (pause.length_s <= 0) continue;
        const double steps = pause.length_s / step_s_;
        const auto below = static_cast<std::size_t>(steps);
        rates.resize(std::max(rates.size(), below + 2));
        rates[below + 1] += pause.a_second * (steps - std::floor(steps));
        rates[below] += pause.a_second * (1 - (steps - std::floor(steps)));
    }
    const int count = jobs.shortest == jobs.longest ? 1 : job_slices;
    const double width_s = (longest_s - shortest_s) / count;
    for (int i = 0; i < count; ++i) {
        const double from_s = shortest_s + width_s * i;
        const double to_s = i + 1 == count ? longest_s : from_s + width_s;
        slices_.push_back({from_s, to_s, sum_of_pauses(rates, (from_s + to_s) / 2)});
    }
}

double JobTimes::chance_beyond(double ttl_s) const {
    double sum = 0;
    for (const Slice& slice : slices_)
        for (std::size_t n = 0; n < slice.paused.size(); ++n) {
            const double excess_s = slice.to_s + static_cast<double>(n) * step_s_ - ttl_s;
            if (excess_s > 0)
                sum += slice.paused[n] * excess_s / std::max(excess_s, slice.to_s - slice.from_s);
        }
    return std::min(sum / static_cast<double>(slices_.size()), 1.0);
}

double JobTimes::longest_s() const {
    return slices_.back().to_s + step_s_ * pause_steps;
}

double wait_after_crash_s(const Jobs& jobs, double ttl_s) {
    double waits = 0;
    double work = 0;
    for (int i = 0; i < job_slices; ++i) {
        const double work_s = in_seconds(jobs.shortest) +
                              in_seconds(jobs.longest - jobs.shortest) * (i + 0.5) / job_slices;
        const double held_s = std::min(work_s, ttl_s);
        waits += held_s * (ttl_s - held_s / 2);
        work += work_s;
    }
    return waits / work;
}

}  // namespace lockstep::lease
