#include "extras/advisor/advice/wants.hpp"

#include "core/base/format.hpp"
#include "extras/advisor/advice/answer_parts.hpp"
#include "extras/advisor/advice/choice.hpp"
#include "extras/advisor/advice/costs.hpp"
#include "extras/advisor/advice/report.hpp"
#include "support/input/words.hpp"
#include "support/text/text.hpp"
#include "tools/lease/settings/decimal.hpp"
#include "tools/lease/settings/statistics.hpp"

#include <algorithm>
#include <cmath>
#include <limits>
#include <map>
#include <utility>

namespace lockstep::advisor {
namespace {

/// How much more a missed target weighs than a target that may be met, but is not proven.
constexpr double surely_missed = 1e6;

/// Returns the factor by which the worst target is missed, or 0 if all targets are met.
double missed_by(const std::vector<Judged>& judged, const std::vector<lease::Want>& wants) {
    double worst = 0;
    for (std::size_t i = 0; i < judged.size(); ++i) {
        if (judged[i].met == Met::Yes) continue;
        if (wants[i].at_least > 0) {
            worst = std::max(worst,
                             surely_missed * wants[i].at_least / std::max(judged[i].value, 1e-9));
            continue;
        }
        const double bound = std::max(wants[i].at_most, 1e-9);
        worst = std::max(worst, judged[i].met == Met::No ? surely_missed * judged[i].value / bound
                                                         : judged[i].most / bound);
    }
    return worst;
}

/// True if the budget ended the simulation so early that the cost may be more than twice as high.
bool only_seems_cheap(const SettingResult& result, const Sweep& sweep, const Prices& prices) {
    const Figure& losses = result.figures.losses;
    const double hidden = (losses.simulation.high - losses.value) * prices.loss_cost_s;
    return was_cut_short(result, sweep) &&
           (result.simulated < seconds(86'400) || hidden > lost_time(result, sweep, prices));
}

/// Finds the next cheaper setting that a target rules out, and that target.
void find_deciding_target(const Sweep& sweep, std::size_t chosen, Answer& out) {
    std::optional<std::size_t>& cheaper = out.cheaper;
    for (std::size_t i = 0; i < out.costs.size(); ++i)
        if (is_option(sweep.results[i], sweep) && out.costs[i] < out.costs[chosen] &&
            std::ranges::count(out.judged[i], Met::Yes, &Judged::met) < std::ssize(out.judged[i]) &&
            (!cheaper || out.costs[i] > out.costs[*cheaper]))
            cheaper = i;
    if (!cheaper) return;
    const std::vector<Judged>& judged = out.judged[*cheaper];
    for (std::size_t w = 0; w < judged.size() && !out.binds; ++w)
        if (judged[w].met != Met::Yes) out.binds = w;
}

}  // namespace

Figure Figures::* figure_of(const lease::Metric& metric) {
    static const std::map<std::string_view, Figure Figures::*> all{
        {"losses", &Figures::losses},
        {"stood down", &Figures::stood_down},
        {"taken over", &Figures::taken_over},
        {"refused writes", &Figures::refused_writes},
        {"double belief", &Figures::double_belief},
        {"crash takeover mean", &Figures::crash_mean},
        {"crash takeover p50", &Figures::crash_p50},
        {"crash takeover p99", &Figures::crash_p99},
        {"crash takeover worst", &Figures::crash_worst},
        {"release takeover p50", &Figures::release_p50},
        {"release takeover p99", &Figures::release_p99},
        {"release takeover worst", &Figures::release_worst},
        {"without holder", &Figures::without_holder},
        {"renewals", &Figures::renewals},
        {"failover adds", &Figures::failover_adds}};
    const auto found = all.find(metric.name);
    return found != all.end() ? found->second : nullptr;
}

std::string amount_text(const lease::Want& want, double value) {
    const std::string_view unit = want.metric->unit;
    if (want.at_least > 0) return lease::survived_text(value);
    if (unit == "s") return seconds_text(value);
    if (unit == "share") return fmt::format("{:.3g}%", value * 100);
    const double period = lease::seconds_of(want.period);
    if (period > 0 && unit == "a month")
        return fmt::format("{} a {}", lease::number_text(value * period / lease::month_s),
                           want.period);
    if (period > 0 && unit == "s a year")
        return fmt::format("{} s a {}", lease::number_text(value * period / lease::year_s),
                           want.period);
    return fmt::format("{} {}", lease::number_text(value), unit);
}

bool works(const Figures& figures) {
    return figures.renewals.value > 0;
}

bool cannot_be_kept(const SettingResult& result) {
    return !works(result.figures) && result.simulated > result.setting.renew_every * 2;
}

Judged judge(const lease::Want& want, const Figures& figures, Duration observed) {
    if (want.at_least > 0) {
        const double survived = want.metric->name == "pause survived"
                                    ? figures.pause_borne_s
                                    : lease::in_seconds(figures.outage_borne);
        return {want.is_met_by_surviving(survived) ? Met::Yes : Met::No, survived, survived};
    }
    const Figure& figure = figures.*figure_of(*want.metric);
    Judged judged;
    judged.value = figure.value;
    judged.most = std::max(figure.simulation.high, figure.data.high);
    if (figure.value > want.at_most || figure.simulation.low > want.at_most) return judged;
    if (figure.data.high > want.at_most) {
        judged.met = Met::NotInTheData;
        // If no more events come, the interval of the rate shrinks as the observed time grows. The
        // assumed part stays the same.
        const double days = static_cast<double>(observed.ns) / 86'400e9;
        const double room = want.at_most - figure.assumed;
        if (want.metric->rare && room > 0)
            judged.days = days * (figure.data.high - figure.assumed) / room;
        return judged;
    }
    judged.met = figure.simulation.high > want.at_most ? Met::NotSeen : Met::Yes;
    return judged;
}

Answer answer(const Sweep& sweep, const std::vector<lease::Want>& wants, const Prices& prices) {
    Answer out;
    out.prices = prices;
    out.prices.loss_cost_stated = prices.loss_cost_stated || prices.loss_cost_s > 0;
    if (!out.prices.loss_cost_stated)
        out.prices.loss_cost_s = lease::loss_cost_of(std::nullopt, wants);
    if (!prices.deploys_stated) out.prices.deploys_a_month = 0;
    const Chooser chooser(sweep, wants, out.prices);
    const SettingResult* best = chooser.best_listed();
    // If a short log proves no target, all settings miss it equally. Then the usual choice is
    // closest.
    Prices usual = out.prices;
    if (!usual.loss_cost_stated) usual.loss_cost_s = lease::default_loss_cost_s;
    const Chooser priced = chooser.at(usual);
    std::pair nearest{lease::unbounded, lease::unbounded};
    const bool has_no_fit = none_fits(sweep);
    for (std::size_t i = 0; i < sweep.results.size(); ++i) {
        const SettingResult& result = sweep.results[i];
        out.costs.push_back(lost_time(result, sweep, out.prices));
        out.unseen.push_back(chooser.candidate(result).unseen);
        auto& judged = out.judged.emplace_back();
        for (const lease::Want& want : wants)
            judged.push_back(judge(want, result.figures, sweep.observed));
        if (&result == best) out.chosen = i;
        const std::pair distance{missed_by(judged, wants), priced.cost(result)};
        if (works(result.figures) && (has_no_fit || fits_inputs(result.setting, sweep)) &&
            distance < nearest) {
            nearest = distance;
            out.nearest = i;
        }
    }
    if (lacks_rate(sweep, wants, out.prices)) {
        out.chosen.reset();
        return out;
    }
    const SettingResult* winner = chooser.winner();
    out.keep_now = sweep.now && winner == &*sweep.now;
    if (winner != nullptr && !out.keep_now)
        out.chosen = static_cast<std::size_t>(winner - sweep.results.data());
    // Targets are judged by their intervals, so only a choice by cost needs this check.
    if (wants.empty() && winner != nullptr && only_seems_cheap(*winner, sweep, out.prices)) {
        out.chosen.reset();
        out.keep_now = false;
        out.ended_too_early = true;
    }
    if (!out.chosen) return out;
    out.nearest = *out.chosen;
    if (!wants.empty()) find_deciding_target(sweep, out.nearest, out);
    return out;
}

std::vector<std::size_t> front(const Sweep& sweep) {
    std::vector<std::size_t> all;
    for (std::size_t i = 0; i < sweep.results.size(); ++i) {
        const Figures& mine = sweep.results[i].figures;
        if (!is_option(sweep.results[i], sweep)) continue;
        const bool beaten = std::ranges::any_of(sweep.results, [&](const SettingResult& other) {
            const Figures& f = other.figures;
            return f.losses.value <= mine.losses.value &&
                   f.crash_p99.value <= mine.crash_p99.value &&
                   (f.losses.value < mine.losses.value ||
                    f.crash_p99.value < mine.crash_p99.value) &&
                   is_option(other, sweep);
        });
        if (!beaten) all.push_back(i);
    }
    std::sort(all.begin(), all.end(), [&](std::size_t a, std::size_t b) {
        const Figures& x = sweep.results[a].figures;
        const Figures& y = sweep.results[b].figures;
        if (x.losses.value != y.losses.value) return x.losses.value < y.losses.value;
        return a < b;
    });
    return all;
}

std::optional<std::size_t> knee(const Sweep& sweep, const std::vector<std::size_t>& front) {
    if (front.size() < 2) return std::nullopt;
    double losses = 0;
    double quickest = std::numeric_limits<double>::infinity();
    double slowest = 0;
    for (const SettingResult& result : sweep.results) {
        if (!works(result.figures)) continue;
        losses = std::max(losses, result.figures.losses.value);
        quickest = std::min(quickest, result.figures.crash_p99.value);
        slowest = std::max(slowest, result.figures.crash_p99.value);
    }
    if (!(losses > 0) || !(slowest > quickest)) return std::nullopt;
    std::optional<std::size_t> best;
    double farthest = -1;
    for (const std::size_t i : front) {
        const Figures& f = sweep.results[i].figures;
        const double x = f.losses.value / losses;
        const double y = (f.crash_p99.value - quickest) / (slowest - quickest);
        // The distance below the line from (0, 1) to (1, 0).
        const double distance = 1 - x - y;
        if (distance > farthest) {
            farthest = distance;
            best = i;
        }
    }
    return best;
}

Result<Observed> parse_observed(std::string_view text) {
    const Error no{
        fmt::format(
            "--observed '{}': expected a number of losses and a time; write '3 losses in 90d'",
            text::printable(text)),
        "", 0, 0};
    std::string_view rest = input::trimmed(text);
    const auto number = lease::take_decimal(rest);
    rest = input::trimmed(rest);
    if (!number || *number != std::floor(*number) || *number > 1e9) return no;
    for (const std::string_view word : {"losses", "loss", "expiries", "expiry"})
        if (rest.starts_with(word)) {
            rest = input::trimmed(rest.substr(word.size()));
            break;
        }
    if (!rest.starts_with("in ")) return no;
    const auto in = lease::parse_length("--observed", input::trimmed(rest.substr(3)));
    if (!in || in.value().ns <= 0) return no;
    return Observed{static_cast<std::uint64_t>(*number), in.value()};
}

namespace {

/// Returns the uncertainty of a monthly rate as 1 / m. An observation of m months that saw the rate
/// `value` would give the upper bound `high`. Returns 0 if the rate is exactly known.
double doubt(double value, double high) {
    if (high <= value) return 0;
    if (std::isinf(high)) return high;
    constexpr double rule_of_three = 2.995732273553991;
    if (value <= 0) return high / rule_of_three;
    // Find the number of events n so that (upper bound for n events) / n equals high / value.
    double few = 0;
    double many = 1e9;
    for (int i = 0; i < 200; ++i) {
        const double count = std::sqrt((few + 1e-9) * many);
        (lease::gamma_quantile(count + 1, 0.975) / count > high / value ? few : many) = count;
    }
    return value / many;
}

}  // namespace

Checked check_observed(const Observed& observed, const Figures& now) {
    const double months = static_cast<double>(observed.in.ns) / 1e9 / lease::month_s;
    const Figure& losses = now.losses;
    Checked checked;
    checked.expected = losses.value * months;
    // Data and simulation leave the rate uncertain. In addition, a count varies by chance.
    const double open =
        doubt(losses.value, losses.data.high) + doubt(losses.value, losses.simulation.high);
    lease::Interval counts =
        lease::predicted_counts(open > 0 ? losses.value / open : 0, months * open);
    if (open <= 0) counts = lease::predicted_counts(checked.expected * 1e6, 1e-6);
    checked.least = counts.low;
    checked.most = counts.high;
    const auto count = static_cast<double>(observed.losses);
    checked.consistent = count >= checked.least && count <= checked.most;
    return checked;
}

}  // namespace lockstep::advisor
