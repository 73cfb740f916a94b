#include "extras/advisor/model/loss_effects.hpp"

#include "extras/advisor/model/model.hpp"
#include "tools/lease/settings/statistics.hpp"
#include "tools/lease/settings/system_rules.hpp"

#include <algorithm>
#include <cmath>
#include <limits>

namespace lockstep::advisor {
namespace {

constexpr int settled_group = std::numeric_limits<int>::max();

/// Eight groups for each doubling of the length.
int group_of(double length_s) {
    int exponent = 0;
    const double fraction = std::frexp(length_s, &exponent);
    return exponent * 8 + static_cast<int>(fraction * 16);
}

Duration length_of(double in_s) {
    return {std::llround(in_s * 1e9)};
}

}  // namespace

void LossEffects::add(const Loss& loss, double times) {
    add(LossEffects{loss.taken_over ? 1.0 : 0.0, static_cast<double>(loss.refused_writes),
                    lease::in_seconds(loss.double_belief)},
        times);
}

void LossEffects::add(const LossEffects& other, double times) {
    taken_over += other.taken_over * times;
    refused_writes += other.refused_writes * times;
    double_belief_s += other.double_belief_s * times;
}

FatalStops::FatalStops(const lease::Setting& setting, Harm::Kind kind)
    : setting_(setting),
      kind_(kind),
      settled_s_(2 * lease::in_seconds(setting.lease + setting.expires_late +
                                       lease::wait_after_expiry(setting) + setting.poll_every * 3 +
                                       seconds(1))) {}

void FatalStops::add(double length_s, double losses) {
    if (losses <= 0) return;
    Group& group = groups_[length_s >= settled_s_ ? settled_group : group_of(length_s)];
    group.losses += losses;
    group.weighted_length_s += losses * length_s;
}

LossEffects FatalStops::effects(const Conditions& world, Duration answer) const {
    Conditions calm;
    calm.round_trip.shortest = calm.round_trip.longest = answer;
    calm.drift = world.drift;
    calm.work = world.work;
    const bool never_notices = kind_ == Harm::Kind::Partition && !lease::notices_late(setting_, {});
    LossEffects sum;
    for (const auto& [key, group] : groups_) {
        const int repeats =
            key == settled_group ? 32 : std::max(8, 96 / static_cast<int>(groups_.size()));
        const double length_s = group.weighted_length_s / group.losses;
        LossEffects one = effects_of_one(std::min(length_s, settled_s_), repeats, calm);
        const double rest_s = std::max(length_s - settled_s_, 0.0);
        if (kind_ == Harm::Kind::Pause || never_notices) one.double_belief_s += rest_s;
        if (never_notices) one.refused_writes += rest_s / lease::in_seconds(world.work);
        sum.add(one, group.losses);
    }
    return sum;
}

/// Simulates `repeats` stops of this length. Returns what one lost lease causes on average.
LossEffects FatalStops::effects_of_one(double length_s, int repeats, Conditions world) const {
    logs::Series& stops = (kind_ == Harm::Kind::Pause       ? world.pauses
                           : kind_ == Harm::Kind::Partition ? world.partitions
                                                            : world.outages)
                              .series;
    // Two years keep the sum of all gaps within the range of a Duration.
    constexpr double longest_gap_s = 2 * 365 * 86'400.0;
    const Duration gap = length_of(std::min(length_s + settled_s_, longest_gap_s));
    stops.timed = true;
    stops.points.reserve(static_cast<std::size_t>(repeats));
    for (int i = 0; i < repeats; ++i) {
        stops.points.push_back({stops.observed, std::min(length_of(length_s), gap), 0, 1});
        // A loss restarts the renewals, so each gap gives the next stop another phase.
        stops.observed += gap + setting_.renew_every / repeats * i;
    }
    const RawResult raw = simulate(setting_, world, 1, stops.observed, stops.observed);
    LossEffects sum;
    double count = 0;
    for (const Loss& loss : raw.losses) {
        if (loss.at + gap > sim::SimTime{} + stops.observed) break;  // it may not be over
        sum.add(loss, 1);
        count += 1;
    }
    // Such a stop is only just long enough to cost the lease.
    if (count == 0) return {.taken_over = 1};
    LossEffects mean;
    mean.add(sum, 1 / count);
    return mean;
}

}  // namespace lockstep::advisor
