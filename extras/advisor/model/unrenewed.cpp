#include "extras/advisor/model/unrenewed.hpp"

#include "tools/lease/settings/statistics.hpp"

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <iterator>
#include <numbers>

namespace lockstep::advisor {
namespace {

constexpr int job_slices = 32;
/// The time that a job has to spare is cut into so many steps, and a half.
constexpr std::size_t pause_steps = 256;

double step_of(double spare_s) {
    return spare_s / (pause_steps + 0.5);
}

struct PauseRate {
    double length_s = 0;
    double a_second = 0;
};

void add_pause_rates(const Source& pauses, double stretch, std::vector<PauseRate>& all) {
    const auto add = [&](Duration from, Duration to, double a_second) {
        const int parts = from == to ? 1 : 128;
        for (int i = 0; i < parts; ++i)
            all.push_back(
                {(lease::in_seconds(from) + lease::in_seconds(to - from) * (i + 0.5) / parts) *
                     stretch,
                 a_second / parts});
    };
    const logs::Series& series = pauses.series;
    if (series.observed.ns <= 0) {
        if (pauses.per_day > 0) add(pauses.shortest, pauses.longest, pauses.per_day / 86'400);
        return;
    }
    const double once = 1 / lease::in_seconds(series.observed);
    for (const logs::Point& point : series.points) add(point.length, point.length, once);
    for (const logs::Bucket& bucket : series.buckets)
        if (bucket.count > 0)
            add(bucket.above, bucket.up_to == Duration::max() ? bucket.above : bucket.up_to,
                static_cast<double>(bucket.count) * once);
}

/// Returns the chance that a normal variable with this deviation stays below a limit, which is
/// evenly spread from `low` to `high` above its mean.
double chance_below(double low, double high, double deviation) {
    if (low >= 8 * deviation) return 1;
    if (high <= -8 * deviation) return 0;
    if (deviation == 0) return high / (high - low);
    const auto below = [](double z) { return std::erfc(-z / std::numbers::sqrt2) / 2; };
    if (high - low < deviation / 1'000) return below(low / deviation);
    const auto integral = [&below](double z) {
        return z * below(z) + std::exp(-z * z / 2) / std::sqrt(2 * std::numbers::pi);
    };
    return (integral(high / deviation) - integral(low / deviation)) * deviation / (high - low);
}

}  // namespace

JobTimes::JobTimes(const Jobs& jobs, const Source& pauses, double stretch)
    : shortest_s_(lease::in_seconds(jobs.shortest) * stretch),
      longest_s_(lease::in_seconds(jobs.longest) * stretch),
      sums_(1) {
    std::vector<PauseRate> all;
    for (const Source* part : parts_of(pauses)) add_pause_rates(*part, stretch, all);
    std::ranges::stable_sort(all, {}, &PauseRate::length_s);
    for (const auto& [length_s, a_second] : all) {
        const Sums last = sums_.back();
        sums_.push_back({length_s, last.count + a_second, last.lengths + a_second * length_s,
                         last.squares + a_second * length_s * length_s});
    }
}

const JobTimes::Sums& JobTimes::up_to(double length_s) const {
    return *std::prev(std::ranges::upper_bound(sums_, length_s, {}, &Sums::length_s));
}

/// Returns the chances that the pauses of more than one step add up to 0, 1, 2, ... steps. In all
/// other cases, they outlast `spare_s`.
std::vector<double> JobTimes::sum_of_pauses(double work_s, double spare_s) const {
    const double step_s = step_of(spare_s);
    std::vector<double> rates(pause_steps + 1);  // of pauses of k steps
    std::size_t longest = 0;
    for (std::size_t k = 1; k <= pause_steps; ++k) {
        const Sums& from = up_to(static_cast<double>(k) * step_s);
        const Sums& to = up_to(std::min(static_cast<double>(k + 1) * step_s, spare_s));
        if (&from == &to) continue;
        // A pause counts in part for the step below and for the step above, which keeps the mean.
        const double count = to.count - from.count;
        const double above = (to.lengths - from.lengths) / step_s - static_cast<double>(k) * count;
        longest = std::min(k + 1, pause_steps);
        rates[k] += count - above;
        rates[longest] += above;
    }
    std::vector<double> chances(pause_steps + 1);
    chances[0] = std::exp((up_to(step_s).count - sums_.back().count) * work_s);
    for (std::size_t n = 1; n <= pause_steps; ++n) {
        for (std::size_t k = 1; k <= std::min(n, longest); ++k)
            chances[n] += static_cast<double>(k) * rates[k] * chances[n - k];
        chances[n] *= work_s / static_cast<double>(n);
    }
    return chances;
}

/// Returns the chance that a job ends in time, for work from `from_s` to `to_s`, at most the TTL.
double JobTimes::chance_within(double from_s, double to_s, double ttl_s) const {
    const double work_s = (from_s + to_s) / 2;
    const double step_s = step_of(ttl_s - from_s);
    const std::vector<double> paused = sum_of_pauses(work_s, ttl_s - from_s);
    // Pauses below one step matter only if they are many, and then their sum is nearly normal.
    const Sums& brief = up_to(step_s);
    double chance = 0;
    for (std::size_t n = 0; n < paused.size(); ++n) {
        const double left_s = ttl_s - static_cast<double>(n) * step_s;
        chance += paused[n] * chance_below(left_s - to_s * (1 + brief.lengths),
                                           left_s - from_s * (1 + brief.lengths),
                                           std::sqrt(brief.squares * work_s));
    }
    return std::min(chance, 1.0);
}

double JobTimes::chance_beyond(double ttl_s) const {
    if (ttl_s < shortest_s_) return 1;
    if (shortest_s_ == longest_s_) return 1 - chance_within(longest_s_, longest_s_, ttl_s);
    const double last_s = std::min(longest_s_, ttl_s);
    const double width_s = (last_s - shortest_s_) / job_slices;
    double lost_s = longest_s_ - last_s;
    for (int i = 0; i < job_slices; ++i)
        lost_s +=
            width_s * (1 - chance_within(last_s - width_s * (i + 1), last_s - width_s * i, ttl_s));
    return std::min(lost_s / (longest_s_ - shortest_s_), 1.0);
}

double JobTimes::longest_s() const {
    const Sums& all = sums_.back();
    // Start with the longest job, and add the time that it may spend in pauses: the mean plus six
    // standard deviations. Rare long pauses are not normally distributed, so also add four times
    // the longest pause.
    return longest_s_ * (1 + all.lengths) + 6 * std::sqrt(all.squares * longest_s_) +
           4 * all.length_s;
}

std::vector<double> JobTimes::fatal_lengths(double ttl_s) const {
    std::vector<double> lengths;
    for (int i = 0; i < job_slices; ++i) {
        // A pause hits a long job more often than a short one.
        const double work_s = std::sqrt(
            std::lerp(shortest_s_ * shortest_s_, longest_s_ * longest_s_, (i + 0.5) / job_slices));
        lengths.push_back(std::max(ttl_s - work_s * (1 + sums_.back().lengths), 1e-6));
    }
    return lengths;
}

double wait_after_crash_s(const Jobs& jobs, double ttl_s) {
    double waits = 0;
    double work = 0;
    for (int i = 0; i < job_slices; ++i) {
        const double work_s =
            lease::in_seconds(jobs.shortest) +
            lease::in_seconds(jobs.longest - jobs.shortest) * (i + 0.5) / job_slices;
        const double held_s = std::min(work_s, ttl_s);
        waits += held_s * (ttl_s - held_s / 2);
        work += work_s;
    }
    return waits / work;
}

}  // namespace lockstep::advisor
