#include "extras/advisor/model/expectation.hpp"

#include "extras/advisor/model/occurrences.hpp"
#include "extras/advisor/model/tolerance.hpp"
#include "tools/lease/settings/statistics.hpp"
#include "tools/lease/settings/system_rules.hpp"

#include <algorithm>
#include <cmath>
#include <functional>

namespace lockstep::advisor {
namespace {

double poll_jitter(const lease::Setting& setting) {
    return static_cast<double>(setting.poll_jitter_percent) / 100;
}

/// Returns the mean time from a random moment to the next poll. A long gap is hit more often.
double until_next_poll_s(const lease::Setting& setting) {
    const double jitter = poll_jitter(setting);
    return lease::in_seconds(setting.poll_every) * (1 + jitter + jitter * jitter / 3) /
           (2 + jitter);
}

/// Returns the mean time from the end of a lease to the poll that takes the lock.
double until_taking_poll_s(const lease::Setting& setting) {
    const double gap = lease::in_seconds(setting.poll_every) * (1 + poll_jitter(setting) / 2);
    if (!setting.waiters_count_lease || gap == 0) return until_next_poll_s(setting);
    // The lease began at a poll. Polls with little jitter are still in step with it at its end.
    const double polls = lease::in_seconds(setting.lease) / gap;
    const bool in_step = poll_jitter(setting) * std::sqrt(polls) < 0.5;
    return in_step ? (std::ceil(polls) - polls) * gap : until_next_poll_s(setting);
}

double crash_wait_s(const lease::Setting& setting) {
    const systems::System* system = lease::system_named(setting.system);
    const Duration tick = system == nullptr ? Duration{} : system->expiry_tick;
    const double renewal_age = lease::in_seconds(setting.renew_every) *
                               (1 - static_cast<double>(setting.jitter_percent) / 200) / 2;
    return lease::in_seconds(setting.lease + setting.expires_late + tick / 2 +
                             lease::wait_after_expiry(setting)) -
           renewal_age + (setting.waiters_count_lease ? until_next_poll_s(setting) : 0) +
           until_taking_poll_s(setting);
}

}  // namespace

Duration usual_answer(const Conditions& world) {
    const Source& trips = world.round_trip;
    if (!trips.any()) return milliseconds(2);
    double sum = 0;
    double count = 0;
    for (const logs::Point& point : trips.series.points) {
        sum += lease::in_seconds(point.length);
        count += 1;
    }
    for (const logs::Bucket& bucket : trips.series.buckets) {
        sum += lease::in_seconds(bucket.above) * static_cast<double>(bucket.count);
        count += static_cast<double>(bucket.count);
    }
    return count > 0 ? Duration{std::llround(sum / count * 1e9)}
                     : (trips.shortest + trips.longest) / 2;
}

Duration recovery_from_pause(const Conditions& world) {
    return std::max(usual_answer(world), seldom_exceeded(world.round_trip) * 3);
}

double assumed_stops_a_month(const Source& source) {
    const double months = lease::in_months(source.shortest / 2 + source.longest / 2);
    return months > 0 ? std::min(source.per_day * 30, 1 / months) : source.per_day * 30;
}

double pause_borne_s(const lease::Setting& setting, Ppm drift, Duration answer) {
    // The clock may be that slow, but it need not be.
    return std::min(Tolerance(setting, Harm::Kind::Pause, drift, answer).survived(),
                    Tolerance(setting, Harm::Kind::Pause, {}, answer).survived());
}

Expectation::Expectation(const Conditions& world, Duration retry_every)
    : drift_(world.drift), answer_(usual_answer(world)), recovery_(recovery_from_pause(world)) {
    for (const auto& [kind, source] : stop_parts(world)) {
        const bool is_pause = kind == Harm::Kind::Pause;
        const std::vector<Stops> more = stops_of(*source, is_pause ? answer_ : retry_every / 2);
        std::vector<Stops>& all = is_pause ? pauses_ : outages_;
        all.append_range(more);
    }
    std::ranges::stable_sort(pauses_, std::greater<>(), &Stops::longest_s);
    std::ranges::stable_sort(outages_, std::greater<>(), &Stops::longest_s);
}

std::vector<Expectation::Stops> Expectation::stops_of(const Source& source, Duration bridged) {
    const logs::Series& series = source.series;
    if (series.observed.ns <= 0)
        return {{lease::in_seconds(source.shortest), lease::in_seconds(source.longest),
                 assumed_stops_a_month(source)}};
    const double once = 1 / lease::in_months(series.observed);
    std::vector<Stops> all;
    const std::vector<logs::Point>& points = series.points;
    for (std::size_t i = 0; i < points.size();) {
        const Duration from = points[i].at;
        Duration until = from + points[i].length;
        for (++i; series.timed && i < points.size() && points[i].at <= until + bridged; ++i)
            until = std::max(until, points[i].at + points[i].length);
        all.push_back({lease::in_seconds(until - from), lease::in_seconds(until - from), once});
    }
    for (const logs::Bucket& bucket : series.buckets)
        all.push_back(
            {lease::in_seconds(bucket.above),
             lease::in_seconds(bucket.up_to == Duration::max() ? bucket.above : bucket.up_to),
             static_cast<double>(bucket.count) * once});
    return all;
}

Expected Expectation::of(const lease::Setting& setting) const {
    Expected made;
    for (const Harm::Kind kind : {Harm::Kind::Pause, Harm::Kind::Outage}) {
        const Tolerance tolerance(setting, kind, drift_, answer_);
        for (const Stops& stops : kind == Harm::Kind::Pause ? pauses_ : outages_) {
            if (stops.longest_s * lease::stop_margin <= tolerance.survived()) break;
            made.losses += stops.a_month * tolerance.chance(stops.shortest_s, stops.longest_s);
            made.losses_with_margin +=
                stops.a_month * tolerance.chance(stops.shortest_s * lease::stop_margin,
                                                 stops.longest_s * lease::stop_margin);
        }
    }
    made.crash_wait_s = crash_wait_s(setting) + lease::in_seconds(answer_);
    made.deploy_wait_s = lease::releases_at_exit(setting)
                             ? until_next_poll_s(setting) + lease::in_seconds(answer_)
                             : made.crash_wait_s;
    made.pause_borne_s = pause_borne_s(setting, drift_, recovery_);
    return made;
}

}  // namespace lockstep::advisor
