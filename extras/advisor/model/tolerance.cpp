#include "extras/advisor/model/tolerance.hpp"

#include "tools/lease/settings/statistics.hpp"

#include <algorithm>
#include <cmath>

namespace lockstep::advisor {

namespace {

/// Returns the time from the first attempt to the last one that is sent within `room`. Each wait is
/// evenly spread from `shortest` to `longest`. `share` says which quantile of their sum to take.
double last_attempt(double room, double shortest, double longest, double share) {
    // A triangle with the variance of the sum is close enough to its true distribution.
    const double side = share < 0.5 ? std::sqrt(2 * share) - 1 : 1 - std::sqrt(2 - 2 * share);
    const auto sum_of = [&](double waits) {
        return waits * (shortest + longest) / 2 +
               side * (longest - shortest) * std::min(std::sqrt(waits / 2), waits / 2);
    };
    double waits = std::floor(room / ((shortest + longest) / 2));
    while (sum_of(waits + 1) < room) ++waits;
    while (waits > 0 && sum_of(waits) >= room) --waits;
    return sum_of(waits);
}

}  // namespace

Tolerance::Tolerance(const lease::Setting& setting, Harm::Kind kind, Ppm drift, Duration answer) {
    const double clock_rate = std::max(1 - static_cast<double>(drift.value) / 1e6, 1e-6);
    const double jitter = static_cast<double>(setting.jitter_percent) / 100;
    const double renewal = lease::in_seconds(setting.renew_every) / clock_rate;
    const double retry = lease::in_seconds(setting.retry_every) / clock_rate;
    // A waiter that counts the lease itself sees the last renewal half a poll late, on average.
    const Duration seen_late = setting.waiters_count_lease ? setting.poll_every / 2 : Duration{};
    const double deadline =
        std::min(lease::in_seconds(setting.believes_for()) / clock_rate,
                 lease::in_seconds(setting.lease + setting.expires_late + seen_late)) -
        lease::in_seconds(answer);
    const bool is_pause = kind == Harm::Kind::Pause;
    const int count = setting.jitter_percent == 0 ? 1 : is_pause ? 16 : 64;
    constexpr int stride = 27;  // pairs each quantile of the gap with an unrelated one of the waits
    constexpr double rounding = 1e-7;
    for (int i = 0; i < count; ++i) {
        const double length = renewal * (1 - jitter * (i + 0.5) / count);
        const double room = deadline - length;
        const double share = (i * stride % count + 0.5) / count;
        gaps_.push_back(
            {length, is_pause || room <= rounding
                         ? room
                         : last_attempt(room - rounding, retry * (1 - jitter), retry, share)});
        all_gaps_ += length;
    }
    std::ranges::stable_sort(gaps_, {}, &Gap::borne);
    survived_ = std::max(is_pause ? deadline - renewal : gaps_.front().borne, 0.0);
}

double Tolerance::chance(double length) const {
    constexpr double rounding = 1e-9;
    double fatal = 0;  // the part of all gaps in which such a stop must not begin
    for (const Gap& gap : gaps_) {
        if (length <= gap.borne + rounding) break;
        fatal += std::min(length - gap.borne, gap.length);
    }
    return std::min(fatal / all_gaps_, 1.0);
}

double Tolerance::chance(double shortest, double longest) const {
    if (longest <= shortest) return chance(shortest);
    double fatal = 0;
    for (const Gap& gap : gaps_) {
        // Between `from` and `to`, the chance grows evenly. Longer stops always cost the lease.
        const double from = std::clamp(gap.borne, shortest, longest);
        const double to = std::clamp(gap.borne + gap.length, shortest, longest);
        fatal += (to - from) * ((from + to) / 2 - gap.borne) + (longest - to) * gap.length;
    }
    return std::clamp(fatal / all_gaps_ / (longest - shortest), 0.0, 1.0);
}

double Tolerance::survived() const {
    return survived_;
}

std::vector<double> Tolerance::fatal_lengths() const {
    constexpr int phases = 8;
    constexpr double shortest = 1e-6;
    const std::size_t step = (gaps_.size() + 3) / 4;
    std::vector<double> lengths;
    for (std::size_t i = step / 2; i < gaps_.size(); i += step)
        for (int phase = 0; phase < phases; ++phase)
            lengths.push_back(
                std::max(gaps_[i].borne + gaps_[i].length * (phase + 0.5) / phases, shortest));
    return lengths;
}

}  // namespace lockstep::advisor
