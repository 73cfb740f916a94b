#include "extras/advisor/model/figures.hpp"

#include "extras/advisor/model/expectation.hpp"
#include "extras/advisor/model/occurrences.hpp"
#include "extras/advisor/model/resampling.hpp"
#include "support/text/lists.hpp"
#include "tools/lease/settings/statistics.hpp"
#include "tools/lease/settings/system_rules.hpp"

#include <algorithm>
#include <map>
#include <utility>

namespace lockstep::advisor {
namespace {

constexpr double month = 30 * 86'400.0;  // seconds
constexpr double year = 365 * 86'400.0;

const Source* source_of(const Conditions& conditions, Harm::Kind kind) {
    for (const auto& [own, source] : stop_sources(conditions))
        if (own == kind) return source;
    return nullptr;
}

bool measured(const Source* source) {
    return source != nullptr && source->series.observed.ns > 0 && !source->rate_assumed;
}

/// What one loss adds to a figure.
using Effect = double (*)(const Loss&);

/// Computes data intervals from the weights of stops. fill_in() in the header explains the method.
class Weights {
public:
    Weights(const lease::Setting& setting, const RawResult& raw, const Conditions& conditions,
            double unseen)
        : setting_(setting), raw_(raw), conditions_(conditions), unseen_(unseen) {}

    /// Returns the data interval of a rate per second, or just the value if nothing was measured.
    /// `with_lucky`: see add_lucky(). `assumed_part` receives the part of the rate that comes from
    /// assumed sources.
    lease::Interval interval(Effect effect, double value, double* assumed_part = nullptr,
                             bool with_lucky = false) const {
        double assumed = 0;
        double sum = 0;
        double squares = 0;
        double unseen = 0;
        for (std::size_t k = 0; k < harm_kinds; ++k) {
            const auto kind = static_cast<Harm::Kind>(k);
            const Source* source = source_of(conditions_, kind);
            std::map<std::uint32_t, double> by_index;
            for (const Loss& loss : raw_.losses)
                if (loss.kind == kind) by_index[loss.index] += effect(loss);
            const auto first_assumed =
                by_index.lower_bound(measured(source) ? first_added_index(*source) : 0);
            for (auto it = first_assumed; it != by_index.end(); ++it)
                assumed += it->second / span();
            by_index.erase(first_assumed, by_index.end());
            if (!measured(source)) continue;
            const double observed = lease::in_seconds(source->series.observed);
            double largest = unseen_;
            if (with_lucky) add_lucky(kind, source->series, by_index);
            const auto [s, q] = sums(k, source->series, by_index, largest);
            sum += s / observed;
            squares += q / (observed * observed);
            unseen = std::max(unseen, largest / observed);
        }
        if (assumed_part != nullptr) *assumed_part = assumed;
        if (unseen <= 0) return {value, value};
        const lease::Interval weighted = lease::weighted_interval(sum, squares, unseen);
        return {std::min(value, assumed + weighted.low), std::max(value, assumed + weighted.high)};
    }

private:
    double span() const {
        return lease::in_seconds(raw_.bin) * static_cast<double>(raw_.bins.size());
    }

    /// Returns the sum of the weights in the observed time, and the sum of their squares.
    std::pair<double, double> sums(std::size_t kind, const logs::Series& series,
                                   const std::map<std::uint32_t, double>& effects,
                                   double& largest) const {
        constexpr std::int64_t hour = 3'600'000'000'000;
        const auto& happened = raw_.happened[kind];
        const bool counted = series.points.empty();
        std::map<std::int64_t, double> clusters;
        double sum = 0;
        double squares = 0;
        for (const auto& [index, effect] : effects) {
            const double weight = effect / std::max(1U, happened[index]);
            largest = std::max(largest, weight);
            const double times = counted ? static_cast<double>(series.buckets[index].count) : 1;
            sum += weight * times;
            if (series.timed && !counted)
                clusters[series.points[index].at.ns / hour] += weight;
            else
                squares += weight * weight * times;
        }
        for (const auto& [at, weight] : clusters) {
            squares += weight * weight;
            largest = std::max(largest, weight);
        }
        const double share = counted ? 1 : not_all(series, happened);
        return {sum * share, squares * share};
    }

    /// A stop that is long enough to cost a lease, but did not in n tries, may have been lucky.
    /// Laplace's rule of succession gives it a chance of 1 / (n + 2).
    void add_lucky(Harm::Kind kind, const logs::Series& series,
                   std::map<std::uint32_t, double>& effects) const {
        const Duration borne = kind == Harm::Kind::Pause
                                   ? setting_.stops_working_after() - setting_.renew_every
                                   : outage_borne(setting_);
        const auto& happened = raw_.happened[static_cast<std::size_t>(kind)];
        for (std::size_t i = 0; i < series.points.size() && i < happened.size(); ++i) {
            const auto index = static_cast<std::uint32_t>(i);
            if (series.points[i].length <= borne || effects.contains(index)) continue;
            effects[index] = happened[i] == 0 ? 0.5 : happened[i] / (happened[i] + 2.0);
        }
    }

    /// In a short span, some stops of the log do not happen. The result is the factor by which the
    /// others must count more.
    double not_all(const logs::Series& series, const std::vector<std::uint32_t>& happened) const {
        if (series.timed) return std::max(1.0, lease::in_seconds(series.observed) / span());
        const auto logged = std::min(std::ssize(happened), std::ssize(series.points));
        const auto some = std::count_if(happened.begin(), happened.begin() + logged,
                                        [](std::uint32_t n) { return n > 0; });
        return static_cast<double>(series.points.size()) /
               static_cast<double>(std::max<std::ptrdiff_t>(some, 1));
    }

    const lease::Setting& setting_;
    const RawResult& raw_;
    const Conditions& conditions_;
    const double unseen_;
};

/// Averages the bins of each day. Keeps the bins if they cover less than four days.
std::vector<double> by_day(const RawResult& raw, const std::vector<double>& by_bin) {
    const auto per_day = static_cast<std::size_t>(86'400'000'000'000 / raw.bin.ns);
    const std::size_t block = by_bin.size() >= 4 * per_day ? per_day : 1;
    std::vector<double> days;
    for (std::size_t i = 0; i + block <= by_bin.size(); i += block) {
        double sum = 0;
        for (std::size_t k = i; k < i + block; ++k) sum += by_bin[k];
        days.push_back(sum / static_cast<double>(block));
    }
    return days;
}

template <class Of>
std::vector<double> each_bin(const RawResult& raw, Of of) {
    return mapped(raw.bins, [&](const Bin& bin) -> double { return of(bin); });
}

lease::Interval scaled(lease::Interval interval, double by) {
    return {interval.low * by, interval.high * by};
}

/// The figure of a counted event, per month.
Figure count_figure(const RawResult& raw, const Weights& weights, std::uint64_t Counts::* counted,
                    Effect effect) {
    const auto values = each_bin(
        raw, [counted](const Bin& bin) { return static_cast<double>(bin.counts.*counted); });
    const double span = lease::in_seconds(raw.bin) * static_cast<double>(values.size());
    std::uint64_t count = 0;
    for (const Bin& bin : raw.bins) count += bin.counts.*counted;
    const double rate = static_cast<double>(count) / span;
    // Batch means say nothing about small counts.
    const lease::Interval luck = count < 30 ? scaled(lease::poisson_interval(count), 1 / span)
                                            : scaled(lease::mean_interval(by_day(raw, values)),
                                                     1 / lease::in_seconds(raw.bin));
    double assumed = 0;
    // If a holder survived a stop, nobody knows whether another client would have taken over. So
    // only the holder's own losses include lucky stops.
    const bool of_holder = counted == &Counts::losses || counted == &Counts::stood_down;
    const lease::Interval data = weights.interval(effect, rate, &assumed, of_holder);
    return {rate * month, scaled(luck, month), scaled(data, month), assumed * month};
}

Figure belief_figure(const RawResult& raw, const Weights& weights) {
    const auto values =
        each_bin(raw, [](const Bin& bin) { return lease::in_seconds(bin.double_belief); });
    const double bin = lease::in_seconds(raw.bin);
    const double rate = lease::mean(values) / bin;
    lease::Interval luck = scaled(lease::mean_interval(by_day(raw, values)), 1 / bin);
    // If there was no double belief in the simulation, it is rare, but nobody knows how long it may
    // last.
    if (rate == 0) luck.high = lease::unbounded;
    const lease::Interval data = weights.interval(
        [](const Loss& loss) { return lease::in_seconds(loss.double_belief); }, rate);
    return {rate * year, scaled(luck, year), scaled(data, year)};
}

/// The figure of a mean over all bins.
Figure mean_figure(const RawResult& raw, const Resampling& resampling,
                   const std::vector<double>& values, double by) {
    const double m = lease::mean(values);
    const lease::Interval data =
        resampling.measured() ? resampling.of_mean(values) : lease::Interval{m, m};
    return {m * by, scaled(lease::mean_interval(by_day(raw, values)), by), scaled(data, by)};
}

struct Quantiles {
    Figure mean, p50, p99, worst;
};

Quantiles quantiles(std::vector<Takeover> samples, const Resampling& resampling) {
    std::ranges::stable_sort(samples, {}, &Takeover::takes);
    std::vector<double> sorted;
    for (const Takeover& sample : samples) sorted.push_back(lease::in_seconds(sample.takes));
    if (sorted.empty()) {
        const Figure nothing{0, {0, lease::unbounded}, {0, lease::unbounded}};
        return {nothing, nothing, nothing, nothing};
    }
    const auto at = [&](double p) {
        const double value = lease::quantile(sorted, p);
        const lease::Interval data = resampling.measured() ? resampling.of_quantile(samples, p)
                                                           : lease::Interval{value, value};
        return Figure{value, lease::quantile_interval(sorted, p), data};
    };
    const double m = lease::mean(sorted);
    Quantiles made{{m, lease::mean_interval(sorted), {m, m}}, at(0.5), at(0.99), {}};
    const double worst = sorted.back();
    made.worst = {worst, {worst, lease::unbounded}, {worst, lease::unbounded}};
    return made;
}

std::vector<Harm> harms_of(const RawResult& raw, const Conditions& conditions) {
    std::map<std::pair<Harm::Kind, std::uint32_t>, Harm> by_place;
    for (const Loss& loss : raw.losses) {
        const Source* source = source_of(conditions, loss.kind);
        const bool is_added = source != nullptr && loss.index >= first_added_index(*source);
        const bool known =
            source != nullptr && !is_added && source->from_series() && !source->rate_assumed;
        Harm& harm = by_place[{loss.kind, known || is_added ? loss.index : 0}];
        harm.kind = loss.kind;
        harm.length = harm.losses == 0 || loss.length < harm.length ? loss.length : harm.length;
        ++harm.losses;
        if (loss.kind != Harm::Kind::RoundTrip)
            harm.times = raw.happened[static_cast<std::size_t>(loss.kind)][loss.index];
        if (!known || source->series.points.empty()) continue;
        const logs::Point& point = source->series.points[loss.index];
        harm.where = place_of(source->series, point);
        harm.length = point.length;
    }
    std::vector<Harm> harms;
    for (const auto& [place, harm] : by_place) harms.push_back(harm);
    std::ranges::stable_sort(harms, [](const Harm& a, const Harm& b) {
        return a.losses != b.losses ? a.losses > b.losses : a.length > b.length;
    });
    constexpr std::size_t most = 10;
    if (harms.size() > most) harms.resize(most);
    return harms;
}

std::vector<Cause> causes_of(const RawResult& raw) {
    std::vector<Cause> causes;
    for (const Loss& loss : raw.losses) {
        auto it = std::ranges::find(causes, loss.kind, &Cause::kind);
        if (it == causes.end()) it = causes.insert(causes.end(), {loss.kind, loss.length, 0});
        it->shortest = std::min(it->shortest, loss.length);
        ++it->losses;
    }
    std::ranges::stable_sort(causes, std::greater<>(), &Cause::losses);
    return causes;
}

Counts total(const RawResult& raw) {
    Counts sum;
    for (const Bin& bin : raw.bins) {
        sum.losses += bin.counts.losses;
        sum.stood_down += bin.counts.stood_down;
        sum.taken_over += bin.counts.taken_over;
        sum.refused_writes += bin.counts.refused_writes;
        sum.crashes += bin.counts.crashes;
        sum.releases += bin.counts.releases;
        sum.renewals += bin.counts.renewals;
    }
    return sum;
}

}  // namespace

/// The client sends a renewal, and repeats it after every `retry_every`. The last attempt before
/// the deadline is the last that can save the lease. The worst outage begins just before the first
/// attempt. It must be over before the last attempt, which jitter may bring forward.
Duration outage_borne(const lease::Setting& setting) {
    return outage_borne(setting, {});
}

Duration outage_borne(const lease::Setting& setting, Duration round_trip) {
    // A known system's client goes on with its attempts during the grace.
    const Duration tries_for =
        setting.system.empty() ? setting.stops_working_after() : setting.believes_for();
    const Duration grace = setting.believes_for() - tries_for;
    // Subtract three round trips: one for the last renewal before the outage, one to reconnect
    // after the outage, and one to renew again.
    const std::int64_t room = (tries_for - setting.renew_every - round_trip * 3).ns;
    const std::int64_t retry = lease::waiting_for_answers(setting, round_trip).retry_every.ns;
    if (room <= 0) return {};
    // With slow round trips, the times of the retries are unpredictable. Assume the worst case: an
    // attempt fails just before the outage ends, which wastes one retry interval.
    if (round_trip > milliseconds(20)) return {std::max<std::int64_t>(room - retry, 0)};
    // Without grace, an attempt at the deadline itself is too late, because its answer takes time.
    constexpr Duration answer = milliseconds(20);
    const std::int64_t late = grace.ns > 0 ? grace.ns / 2 : -answer.ns;
    const std::int64_t attempts = std::max<std::int64_t>(room + late, 0) / retry;
    const std::int64_t earliest = attempts * retry * (100 - setting.jitter_percent) / 100;
    return {std::max(earliest, room - retry)};
}

void fill_in(SettingResult& result, const RawResult& raw, const Conditions& conditions,
             std::uint64_t seed) {
    const lease::Setting& setting = result.setting;
    result.counts = total(raw);
    result.simulated = raw.bin * static_cast<std::int64_t>(raw.bins.size());
    result.harms = harms_of(raw, conditions);
    result.causes = causes_of(raw);
    result.steps = raw.steps;
    result.digest = raw.digest;

    const Resampling resampling(raw, conditions.pauses.series, seed);
    const Weights weights(setting, raw, conditions, 1);
    Figures& f = result.figures;
    f.losses = count_figure(raw, weights, &Counts::losses, [](const Loss&) { return 1.0; });
    f.stood_down = count_figure(raw, weights, &Counts::stood_down,
                                [](const Loss& loss) { return loss.stood_down ? 1.0 : 0.0; });
    f.taken_over = count_figure(raw, weights, &Counts::taken_over,
                                [](const Loss& loss) { return loss.taken_over ? 1.0 : 0.0; });
    f.refused_writes = count_figure(raw, weights, &Counts::refused_writes, [](const Loss& loss) {
        return static_cast<double>(loss.refused_writes);
    });
    // A stop that was not seen is assumed to cause double belief for the length of one lease.
    f.double_belief =
        belief_figure(raw, Weights(setting, raw, conditions, lease::in_seconds(setting.lease)));
    const Quantiles crashes = quantiles(raw.crashes, resampling);
    f.crash_mean = crashes.mean;
    f.crash_p50 = crashes.p50;
    f.crash_p99 = crashes.p99;
    f.crash_worst = crashes.worst;
    const Quantiles releases = quantiles(raw.releases, resampling);
    f.release_p50 = releases.p50;
    f.release_p99 = releases.p99;
    f.release_worst = releases.worst;
    f.failover_adds = quantiles(raw.failovers, resampling).mean;
    const double bin = lease::in_seconds(raw.bin);
    f.without_holder = mean_figure(
        raw, resampling,
        each_bin(raw, [](const Bin& b) { return lease::in_seconds(b.without_holder); }), 1 / bin);
    f.renewals = mean_figure(
        raw, resampling,
        each_bin(raw, [](const Bin& b) { return static_cast<double>(b.counts.renewals); }),
        1'000 / bin);
    const lease::RoundTrips round_trips = round_trips_of(conditions);
    const lease::Skew skew = lease::skew_survived(setting, round_trips.slow);
    f.skew_ratio = skew.ratio;
    f.skew = skew.time;
    f.outage_borne = outage_borne(setting, round_trips.slow);
    f.pause_borne_s = pause_borne_s(setting, conditions.drift, recovery_from_pause(conditions));
}

}  // namespace lockstep::advisor
