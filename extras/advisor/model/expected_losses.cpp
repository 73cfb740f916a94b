#include "extras/advisor/model/expected_losses.hpp"

#include "extras/advisor/model/expectation.hpp"
#include "extras/advisor/model/loss_effects.hpp"
#include "extras/advisor/model/occurrences.hpp"
#include "extras/advisor/model/tolerance.hpp"
#include "tools/lease/settings/statistics.hpp"

#include <algorithm>
#include <cmath>
#include <utility>

namespace lockstep::advisor {
namespace {

/// The losses of the events in one log.
struct LoggedLosses {
    double sum = 0;
    double squares = 0;  ///< of the losses of independent groups of events
    double largest = 1;  ///< of one group; an event that was not seen costs one lease
    /// Expiries that may be missing from `sum`, because a histogram does not say how long the
    /// events in its last bucket were.
    double open = 0;

    void add(double losses, double times = 1) {
        sum += losses * times;
        squares += losses * losses * times;
        largest = std::max(largest, losses);
    }
};

/// Stops that are at most `bridged` apart count as one, because no renewal fits between them.
LoggedLosses losses_in_order(const std::vector<logs::Point>& points, const Tolerance& tolerance,
                             Duration bridged, FatalStops& fatal) {
    constexpr std::int64_t hour_ns = seconds(3'600).ns;
    LoggedLosses losses;
    double in_hour = 0;  // the stops of one hour may have one cause
    for (std::size_t i = 0; i < points.size();) {
        const Duration from = points[i].at;
        Duration until = from;
        for (; i < points.size() && points[i].at <= until + bridged; ++i)
            until = std::max(until, points[i].at + points[i].length);
        const double chance = tolerance.chance(lease::in_seconds(until - from));
        fatal.add(lease::in_seconds(until - from), chance);
        in_hour += chance;
        if (i == points.size() || points[i].at.ns / hour_ns != from.ns / hour_ns)
            losses.add(std::exchange(in_hour, 0));
    }
    return losses;
}

/// Adds `count` stops whose lengths are evenly spread over a range.
void add_range(FatalStops& fatal, const Tolerance& tolerance, double shortest, double longest,
               double count) {
    const int slices = longest > shortest ? 64 : 1;
    const double width = (longest - shortest) / slices;
    for (int i = 0; i < slices; ++i) {
        const double from = shortest + width * i;
        fatal.add(from + width / 2, tolerance.chance(from, from + width) * count / slices);
    }
}

LoggedLosses losses_in(const logs::Series& series, const Tolerance& tolerance, Duration bridged,
                       FatalStops& fatal) {
    if (series.timed && !series.points.empty())
        return losses_in_order(series.points, tolerance, bridged, fatal);
    LoggedLosses losses;
    for (const logs::Point& point : series.points) {
        const double chance = tolerance.chance(lease::in_seconds(point.length));
        fatal.add(lease::in_seconds(point.length), chance);
        losses.add(chance);
    }
    for (const logs::Bucket& bucket : series.buckets) {
        if (bucket.count == 0) continue;
        const bool open = bucket.up_to == Duration::max();
        const double longest = lease::in_seconds(open ? bucket.above : bucket.up_to);
        const double chance = tolerance.chance(lease::in_seconds(bucket.above), longest);
        add_range(fatal, tolerance, lease::in_seconds(bucket.above), longest,
                  static_cast<double>(bucket.count));
        losses.add(chance, static_cast<double>(bucket.count));
        if (open) losses.open += (1 - chance) * static_cast<double>(bucket.count);
    }
    return losses;
}

/// Takeovers, refused writes and double belief in a month, from assumed and from logged stops.
struct MonthlyEffects {
    LossEffects assumed;
    LossEffects logged;
};

/// Returns the expected number of lease expiries per month from all pauses and outages. Leaves the
/// confidence interval `simulation` of the result empty, for the caller to fill in.
Figure losses_by_stops(const lease::Setting& setting, const Conditions& world,
                       MonthlyEffects& effects) {
    const Duration answer = usual_answer(world);
    double assumed = 0;
    LoggedLosses logged{.largest = 0};
    for (const auto& [kind, source] : stop_parts(world)) {
        const Tolerance tolerance(setting, kind, world.drift, answer);
        const logs::Series& series = source->series;
        FatalStops fatal(setting, kind);
        if (series.observed.ns <= 0) {
            add_range(fatal, tolerance, lease::in_seconds(source->shortest),
                      lease::in_seconds(source->longest), assumed_stops_a_month(*source));
            effects.assumed.add(fatal.effects(world, answer), 1);
            assumed += assumed_stops_a_month(*source) *
                       tolerance.chance(lease::in_seconds(source->shortest),
                                        lease::in_seconds(source->longest));
            continue;
        }
        const LoggedLosses losses = losses_in(
            series, tolerance, kind == Harm::Kind::Pause ? answer : setting.retry_every / 2, fatal);
        const double months = lease::in_months(series.observed);
        (source->rate_assumed ? effects.assumed : effects.logged)
            .add(fatal.effects(world, answer), 1 / months);
        logged.open += losses.open / months;
        if (source->rate_assumed) {
            assumed += losses.sum / months;
            continue;
        }
        logged.sum += losses.sum / months;
        logged.squares += losses.squares / (months * months);
        logged.largest = std::max(logged.largest, losses.largest / months);
    }
    const lease::Interval data =
        logged.largest > 0 ? lease::weighted_interval(logged.sum, logged.squares, logged.largest)
                           : lease::Interval{};
    return {
        assumed + logged.sum, {}, {assumed + data.low, assumed + data.high + logged.open}, assumed};
}

/// The simulation repeats a log many times. If the log begins and ends with an outage, the last one
/// runs into the first, and makes a long outage that never happened. Returns the most losses a
/// month that this can add.
double losses_at_seams(const lease::Setting& setting, const Conditions& world) {
    double losses = 0;
    for (const auto& [kind, source] : stop_sources(world)) {
        const logs::Series& series = source->series;
        if (!series.timed || series.points.size() < 2) continue;
        const logs::Point& first = series.points.front();
        const logs::Point& last = series.points.back();
        const Duration joined = series.observed - last.at + first.at + first.length;
        const Duration between = joined - last.length - first.length;
        if (between < setting.renew_every &&
            Tolerance(setting, kind, world.drift).chance(lease::in_seconds(joined)) > 0)
            losses += 1 / lease::in_months(series.observed);
    }
    return losses;
}

/// A log with times is replayed in rounds, and its worst stops may all be missing from the last
/// one.
double share_in_whole_rounds(const Conditions& world, Duration simulated) {
    double share = 1;
    for (const auto& [kind, source] : stop_sources(world)) {
        if (!source->series.timed || source->series.observed.ns <= 0) continue;
        const double rounds =
            lease::in_seconds(simulated) / lease::in_seconds(source->series.observed);
        share = std::min(share, std::floor(rounds) / rounds);
    }
    return share;
}

bool is_same_figure(const Figure& a, const Figure& b) {
    return a.value == b.value && a.simulation == b.simulation && a.data == b.data;
}

/// Most losses are also a holder that stopped working, so that figure follows.
void replace_losses(Figures& figures, const Figure& losses) {
    if (is_same_figure(figures.stood_down, figures.losses)) figures.stood_down = losses;
    figures.losses = losses;
}

/// Returns the figure of one effect. Its intervals follow those of the losses. A loss that was not
/// seen has the effect `unseen`, or the mean one if that is more.
Figure effect_figure(const Figure& losses, double assumed, double logged, double unseen) {
    const double value = assumed + logged;
    const double logged_losses = losses.value - losses.assumed;
    const double per_loss = logged > 0 && logged_losses > 0 ? logged / logged_losses : 0;
    const auto widened = [&](const lease::Interval& of_losses) {
        return lease::Interval{
            std::max(value - (losses.value - of_losses.low) * per_loss, 0.0),
            value + (of_losses.high - losses.value) * std::max(per_loss, unseen)};
    };
    return {value, widened(losses.simulation), widened(losses.data), assumed};
}

void replace_effects(SettingResult& result, const MonthlyEffects& effects) {
    Figures& f = result.figures;
    const auto& [assumed, logged] = effects;
    f.taken_over = effect_figure(f.losses, assumed.taken_over, logged.taken_over, 1);
    f.refused_writes = effect_figure(f.losses, assumed.refused_writes, logged.refused_writes, 1);
    constexpr double months_a_year = 365.0 / 30;
    f.double_belief = effect_figure(f.losses, assumed.double_belief_s * months_a_year,
                                    logged.double_belief_s * months_a_year,
                                    lease::in_seconds(result.setting.lease) * months_a_year);
}

}  // namespace

void expect_losses(SettingResult& result, const RawResult& raw, const Conditions& conditions) {
    const lease::Setting& setting = result.setting;
    const double months = lease::in_months(result.simulated);
    const auto slow = static_cast<std::uint64_t>(
        std::ranges::count(raw.losses, Harm::Kind::RoundTrip, &Loss::kind));
    MonthlyEffects effects;
    Figure losses = losses_by_stops(setting, conditions, effects);
    result.counted_losses = result.figures.losses;
    // By chance, a count lies beyond these in less than one of 1,000 simulations.
    const double most = (losses.value + losses_at_seams(setting, conditions)) * months;
    const double least =
        losses.value * months * share_in_whole_rounds(conditions, result.simulated);
    const auto counted = static_cast<double>(raw.losses.size() - slow);
    if (counted > most + 4 * std::sqrt(most) + 1 || counted < least - 4 * std::sqrt(least) - 1)
        return;
    const Duration slowest = longest_of(conditions.round_trip) + longest_of(conditions.disk);
    const bool may_be_slow = slow > 0 || slowest + setting.renew_every >= setting.believes_for();
    const lease::Interval count = may_be_slow ? lease::poisson_interval(slow) : lease::Interval{};
    losses.simulation = {losses.value + count.low / months, losses.value + count.high / months};
    for (double* part : {&losses.value, &losses.data.low, &losses.data.high, &losses.assumed})
        *part += static_cast<double>(slow) / months;
    replace_losses(result.figures, losses);
    for (const Loss& loss : raw.losses)
        if (loss.kind == Harm::Kind::RoundTrip) effects.assumed.add(loss, 1 / months);
    replace_effects(result, effects);
}

void limit_to_possible(SettingResult& result) {
    const auto limit = [](Figure& figure, double most) {
        if (figure.value <= most) return;
        for (double* part : {&figure.value, &figure.assumed, &figure.simulation.low,
                             &figure.simulation.high, &figure.data.low, &figure.data.high})
            *part = std::min(*part, most);
    };
    Figures& f = result.figures;
    // Each loss comes after a whole deadline or lease without a renewal.
    const double most_losses =
        1 / lease::in_months(std::min(result.setting.believes_for(), result.setting.lease));
    for (Figure* figure : {&f.losses, &f.stood_down, &f.taken_over}) limit(*figure, most_losses);
    limit(f.double_belief, 365 * 86'400.0);
}

void use_counted_losses(SettingResult& result) {
    if (const auto counted = std::exchange(result.counted_losses, std::nullopt))
        replace_losses(result.figures, *counted);
}

}  // namespace lockstep::advisor
