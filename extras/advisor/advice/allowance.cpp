#include "extras/advisor/advice/allowance.hpp"

#include "extras/advisor/model/disk_stalls.hpp"
#include "extras/advisor/model/excerpts.hpp"
#include "extras/advisor/model/expectation.hpp"
#include "extras/advisor/model/tolerance.hpp"
#include "tools/lease/settings/statistics.hpp"

#include <algorithm>

namespace lockstep::advisor {
namespace {

/// Without a log, one stop a month is longer than this, and a tenth of them ten times as long.
constexpr double monthly_stop_s = 1.2;
/// A log of this length halves the rate of those stops.
constexpr Duration halving_log = seconds(std::int64_t{12} * 86'400);
/// However short a log is, a new longest pause is expected at most once in this time. Outages are
/// rarer. For them, the time is telling_log.
constexpr Duration fastest_record = seconds(std::int64_t{10} * 86'400);
/// Without a long log, nobody knows how often a machine stalls for a few seconds. So a shorter
/// lease than this gets so many times the allowance.
constexpr Duration shortest_usual_lease = seconds(10);
constexpr double daring_factor = 10;

/// The chance that a stop of at least `least_s` costs the lease. The share of stops that are x
/// times as long is 1 / x^power.
double chance_of_longer(const std::vector<double>& fatal, double least_s, int power) {
    double sum = 0;
    for (const double length : fatal) {
        double share = 1;
        for (int i = 0; i < power; ++i) share *= std::min(least_s / length, 1.0);
        sum += share;
    }
    return sum / static_cast<double>(fatal.size());
}

}  // namespace

double unseen_losses(const lease::Setting& setting, const Sweep& sweep) {
    // A renewal that is sent as an outage ends helps only if its answer arrives before the
    // holder's deadline. So the time for that answer shortens the outage that the holder survives.
    const Duration answer = std::max(sweep.round_trips.slow, usual_answer({}));
    return unseen_losses(
        Tolerance(setting, Harm::Kind::Pause, sweep.drift).fatal_lengths(),
        Tolerance(setting, Harm::Kind::Outage, sweep.drift, answer).fatal_lengths(),
        lease::in_seconds(setting.lease), sweep);
}

double unseen_by_margin(double losses, double losses_with_margin) {
    // Half of the stops count as longer. If all did, a setting that survives a stop narrowly would
    // be no better than one that never does.
    return (losses_with_margin - losses) / 2;
}

double unseen_losses(const std::vector<double>& of_pauses, const std::vector<double>& of_outages,
                     double lease_s, const Sweep& sweep) {
    double losses = chance_of_longer(of_pauses, monthly_stop_s, 1) * lease::in_months(halving_log) /
                    lease::in_months(sweep.observed + halving_log);
    for (const Input& input : sweep.inputs) {
        if (!input.measured || !has_stops(input)) continue;
        const Duration observed = input.observed.ns > 0 ? input.observed : assumed_disk_log;
        const Duration record = input.kind() == Input::Kind::Pauses ? fastest_record : telling_log;
        const double a_month =
            1 / lease::in_months(std::max(observed, record)) +
            static_cast<double>(open_ended(input)) /
                lease::in_months(may_be_one_incident(input) ? excerpt_recurs : observed);
        losses +=
            a_month * chance_of_longer(input.kind() == Input::Kind::Pauses ? of_pauses : of_outages,
                                       lease::in_seconds(input.longest), 3);
    }
    const bool is_daring =
        sweep.observed < telling_log && lease_s < lease::in_seconds(shortest_usual_lease);
    return is_daring ? losses * daring_factor : losses;
}

}  // namespace lockstep::advisor
