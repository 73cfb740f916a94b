#include "core/base/format.hpp"
#include "core/base/prng.hpp"
#include "extras/advisor/model/failovers.hpp"
#include "extras/advisor/model/full.hpp"
#include "extras/advisor/model/model.hpp"
#include "tests/extras/advisor/known/support.hpp"
#include "tools/lease/settings/statistics.hpp"

#include <algorithm>
#include <cmath>
#include <vector>

namespace lockstep::advisor {
namespace {

/// A value and its standard error.
struct ValueWithError {
    double value = 0;
    double error = 0;
};

ValueWithError share(double hits, double all) {
    const double p = hits / all;
    // For a share of 0 or 1, use the error of a share with one more event that differs.
    const double q = std::clamp(p, 1 / (all + 1), all / (all + 1));
    return {p, std::sqrt(q * (1 - q) / all)};
}

ValueWithError mean_of(const std::vector<double>& values) {
    const lease::Interval interval = lease::mean_interval(values);
    const double m = lease::mean(values);
    return {m, (interval.high - m) / 1.96};
}

Compared row(std::string what, ValueWithError full, ValueWithError ours) {
    const double half = z999 * std::hypot(full.error, ours.error);
    return {std::move(what), full.value, ours.value, {ours.value - half, ours.value + half}};
}

struct Summary {
    ValueWithError losses;
    ValueWithError taken_over;
    ValueWithError takeover;
    ValueWithError double_belief;
    ValueWithError without_holder;
};

Summary summary(const RawResult& raw) {
    Counts sum;
    std::vector<double> belief;
    std::vector<double> dark;
    for (const Bin& bin : raw.bins) {
        sum.losses += bin.counts.losses;
        sum.taken_over += bin.counts.taken_over;
        belief.push_back(lease::in_seconds(bin.double_belief) / lease::in_seconds(raw.bin));
        dark.push_back(lease::in_seconds(bin.without_holder) / lease::in_seconds(raw.bin));
    }
    std::vector<double> takes;
    for (const Takeover& takeover : raw.crashes) takes.push_back(lease::in_seconds(takeover.takes));
    double stops = 0;
    for (const auto n : raw.happened[static_cast<std::size_t>(Harm::Kind::Pause)]) stops += n;
    Summary made;
    if (stops > 0) {
        made.losses = share(static_cast<double>(sum.losses), stops);
        made.taken_over = share(static_cast<double>(sum.taken_over), stops);
    }
    made.takeover = mean_of(takes);
    made.double_belief = mean_of(belief);
    made.without_holder = mean_of(dark);
    return made;
}

}  // namespace

Comparison compare_fidelities(std::uint64_t seed, Duration span) {
    Comparison made{"The whole cluster, and the service reduced to its leases",
                    "three servers that run Raft, two clients, a store, simulated in full",
                    "",
                    {}};
    const Duration hour = seconds(3'600);
    const auto go_on = [] { return true; };
    const logs::Series failovers = measure_failovers(seed, 100);
    for (const std::int64_t s : {9, 12}) {
        const lease::Setting setting = plain(seconds(s), 10);
        Conditions stops;
        stops.pauses = apart({seconds(10)}, seconds(60), seconds(180), span, seed);
        const Summary full = summary(simulate_full(setting, stops, seed, span, go_on));
        const Summary ours = summary(simulate(setting, stops, seed, span, hour));
        const auto add = [&](const char* what, ValueWithError Summary::* figure) {
            made.rows.push_back(
                row(fmt::format("lease {} s: {}", s, what), full.*figure, ours.*figure));
        };
        add("expiries by a stop of 10 s", &Summary::losses);
        add("takeovers by a stop of 10 s", &Summary::taken_over);
        add("share of time of double belief", &Summary::double_belief);
        add("share of time without a holder", &Summary::without_holder);

        Conditions crashes;
        crashes.crashes = apart({seconds(20)}, seconds(60), seconds(180), span, seed);
        const Summary full_crash = summary(simulate_full(setting, crashes, seed, span, go_on));
        const Summary our_crash = summary(simulate(setting, crashes, seed, span, hour));
        made.rows.push_back(row(fmt::format("lease {} s: s from a crash to the next holder", s),
                                full_crash.takeover, our_crash.takeover));

        // Leaders are killed so often that most takeovers meet a failover, which extends the lease.
        Conditions killed = crashes;
        killed.failovers = apart({seconds(5)}, seconds(20), seconds(40), span, seed + 1);
        Conditions down = crashes;
        down.failovers = killed.failovers;
        Prng prng(seed);
        for (logs::Point& point : down.failovers.series.points)
            point.length = failovers.points[prng.below(failovers.points.size())].length;
        made.rows.push_back(row(fmt::format("lease {} s: the same, while leaders are killed", s),
                                summary(simulate_full(setting, killed, seed, span, go_on)).takeover,
                                summary(simulate(setting, down, seed, span, hour)).takeover));
    }
    return made;
}

}  // namespace lockstep::advisor
