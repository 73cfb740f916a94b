#include "tools/lease/model/tolerance.hpp"

#include "tools/lease/model/figures.hpp"
#include "tools/lease/model/statistics.hpp"

#include <algorithm>

namespace lockstep::lease {

Tolerance::Tolerance(const Setting& setting, Harm::Kind kind, Ppm drift, Duration answer) {
    const double clock_rate = std::max(1 - static_cast<double>(drift.value) / 1e6, 1e-6);
    longest_gap_ = in_seconds(setting.renew_every) / clock_rate;
    shortest_gap_ = longest_gap_ * static_cast<double>(100 - setting.jitter_percent) / 100;
    // A waiter that counts the lease itself sees the last renewal half a poll late, on average.
    const Duration seen_late = setting.waiters_count_lease ? setting.poll_every / 2 : Duration{};
    const double deadline = std::min(in_seconds(setting.believes_for()) / clock_rate,
                                     in_seconds(setting.lease + setting.expires_late + seen_late)) -
                            in_seconds(answer);
    if (kind == Harm::Kind::Pause) {
        limits_ = {deadline};
        return;
    }
    const double earliest =
        std::min(in_seconds(setting.renew_every + outage_borne(setting)) / clock_rate, deadline);
    if (setting.jitter_percent == 0) {
        limits_ = {earliest};
        return;
    }
    // The jitter of all attempts spreads the last one over this time.
    const double spread =
        std::min(deadline - earliest, deadline * static_cast<double>(setting.jitter_percent) / 100);
    limits_.reserve(4);
    for (const double share : {0.0, 0.25, 0.5, 0.75}) limits_.push_back(earliest + spread * share);
}

double Tolerance::renewal_older_than(double age) const {
    constexpr double rounding = 1e-9;
    if (age >= longest_gap_ - rounding) return 0;
    if (age <= 0) return 1;
    const double mean_gap = (shortest_gap_ + longest_gap_) / 2;
    if (age <= shortest_gap_) return 1 - age / mean_gap;
    const double rest = longest_gap_ - age;
    return rest * rest / (2 * (longest_gap_ - shortest_gap_) * mean_gap);
}

double Tolerance::chance(double length) const {
    double sum = 0;
    for (const double limit : limits_) sum += renewal_older_than(limit - length);
    return sum / static_cast<double>(limits_.size());
}

double Tolerance::chance(double shortest, double longest) const {
    if (longest <= shortest) return chance(shortest);
    // Stops below `from` never cost the lease, and stops above `to` always do.
    const double from = std::clamp(limits_.front() - longest_gap_, shortest, longest);
    const double to = std::clamp(limits_.back(), shortest, longest);
    constexpr int steps = 32;
    double sum = 0;
    for (int i = 0; i < steps; ++i) sum += chance(from + (to - from) * (i + 0.5) / steps);
    return (sum / steps * (to - from) + (longest - to)) / (longest - shortest);
}

double Tolerance::survived() const {
    return std::max(limits_.front() - longest_gap_, 0.0);
}

std::vector<double> Tolerance::fatal_lengths() const {
    constexpr int phases = 8;
    constexpr double shortest = 1e-6;
    const double mean_gap = (shortest_gap_ + longest_gap_) / 2;
    std::vector<double> lengths;
    lengths.reserve(limits_.size() * phases);
    for (const double limit : limits_)
        for (int i = 0; i < phases; ++i)
            lengths.push_back(std::max(limit - mean_gap * (i + 0.5) / phases, shortest));
    return lengths;
}

}  // namespace lockstep::lease
