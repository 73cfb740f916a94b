#include "extras/advisor/advice/wants.hpp"

#include "core/base/format.hpp"
#include "extras/advisor/advice/answer_parts.hpp"
#include "extras/advisor/advice/choice.hpp"
#include "extras/advisor/advice/costs.hpp"
#include "extras/advisor/advice/report.hpp"
#include "scenarios/format/scenario_values.hpp"
#include "support/input/words.hpp"
#include "support/text/text.hpp"
#include "tools/lease/settings/decimal.hpp"
#include "tools/lease/settings/statistics.hpp"

#include <algorithm>
#include <cmath>
#include <limits>
#include <utility>

namespace lockstep::lease {
namespace {

constexpr double month_s = 30.0 * 86'400;
constexpr double year_s = 365.0 * 86'400;

constexpr Metric survived_outage{"outage survived", "s", nullptr};
constexpr Metric survived_pause{"pause survived", "s", nullptr};

/// Tables and the manual have other names for some figures than JSON and Metric::name.
struct ShortName {
    std::string_view in_tables;
    std::string_view name;
    bool is_suggested = false;  ///< by the error for an unknown figure
};
constexpr ShortName short_names[] = {{"no holder", "without holder"},
                                     {"stopped working", "stood down", true},
                                     {"graceful", "release takeover", true},
                                     {"crash", "crash takeover"},
                                     {"release", "release takeover"}};

/// Leaves one space between words, and turns hyphens into spaces.
std::string squeezed(std::string_view text) {
    std::string out;
    for (const char c : data::trimmed(text))
        if (c != ' ' || (!out.empty() && out.back() != ' ')) out += c == '-' ? ' ' : c;
    return out;
}

double seconds_of(std::string_view unit) {
    if (unit == "hour") return 3'600;
    if (unit == "day") return 86'400;
    if (unit == "week") return 7 * 86'400.0;
    if (unit == "month") return month_s;
    if (unit == "year") return year_s;
    return 0;
}

/// A worst case has no upper limit, so it cannot be a target.
bool is_worst_case(const Metric& metric) {
    return metric.name.ends_with(" worst");
}

std::string names() {
    std::string all;
    for (const Metric& metric : metrics()) {
        std::string name(metric.name);
        for (const ShortName& known : short_names)
            if (known.is_suggested && name.starts_with(known.name))
                name.replace(0, known.name.size(), known.in_tables);
        if (!is_worst_case(metric)) all += name + ", ";
    }
    return all + "pause survived, outage survived";
}

Error refused(std::string_view text, const std::string& why) {
    return {fmt::format("--want '{}': {}", harness::printable(text), why), "", 0, 0};
}

/// Returns the bound in the unit of the figure, or std::nullopt if the text has another unit.
std::optional<double> bound_of(std::string_view text, const Metric& metric) {
    text = data::trimmed(text);
    std::string_view rest = text;
    const auto number = take_decimal(rest);
    if (!number) return std::nullopt;
    rest = data::trimmed(rest);
    if (metric.unit == "a month") {
        if (!rest.starts_with('/')) return std::nullopt;
        const double period = seconds_of(rest.substr(1));
        return period > 0 ? std::optional(*number * month_s / period) : std::nullopt;
    }
    if (metric.unit == "share") {
        std::string tight(text);
        std::erase(tight, ' ');
        Ppm share;
        if (scenario::parse(tight, share)) return std::nullopt;
        return static_cast<double>(share.value) / 1e6;
    }
    if (metric.unit == "a second") return rest.empty() ? number : std::nullopt;
    const std::size_t slash = rest.find('/');
    const std::string_view span =
        text.substr(0, text.size() - rest.size() + std::min(slash, rest.size()));
    const auto length = parse_length("--want", span);
    if (!length) return std::nullopt;
    const double in_seconds = static_cast<double>(length.value().ns) / 1e9;
    if (metric.unit == "s") return slash == rest.npos ? std::optional(in_seconds) : std::nullopt;
    if (slash == rest.npos) return std::nullopt;
    const double period = seconds_of(rest.substr(slash + 1));
    return period > 0 ? std::optional(in_seconds * year_s / period) : std::nullopt;
}

std::string_view example_of(const Metric& metric) {
    if (metric.unit == "a month") return "1/month";
    if (metric.unit == "share") return "0.1%";
    if (metric.unit == "a second") return "500";
    return metric.unit == "s" ? "20s" : "10s/year";
}

/// How much more a missed target weighs than a target that may be met, but is not proven.
constexpr double surely_missed = 1e6;

/// Returns the factor by which the worst target is missed, or 0 if all targets are met.
double missed_by(const std::vector<Judged>& judged, const std::vector<Want>& wants) {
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

const std::vector<Metric>& metrics() {
    static const std::vector<Metric> all{
        {"losses", "a month", &Figures::losses, true},
        {"stood down", "a month", &Figures::stood_down, true},
        {"taken over", "a month", &Figures::taken_over, true},
        {"refused writes", "a month", &Figures::refused_writes, true},
        {"double belief", "s a year", &Figures::double_belief},
        {"crash takeover mean", "s", &Figures::crash_mean},
        {"crash takeover p50", "s", &Figures::crash_p50},
        {"crash takeover p99", "s", &Figures::crash_p99},
        {"crash takeover worst", "s", &Figures::crash_worst},
        {"release takeover p50", "s", &Figures::release_p50},
        {"release takeover p99", "s", &Figures::release_p99},
        {"release takeover worst", "s", &Figures::release_worst},
        {"without holder", "share", &Figures::without_holder},
        {"renewals", "a second", &Figures::renewals},
        {"failover adds", "s", &Figures::failover_adds},
    };
    return all;
}

namespace {

/// Expands the short names that tables use because they have less room.
std::string full_name(std::string name) {
    if (name == "expiries" || name == "expired") return "losses";
    for (const ShortName& known : short_names) {
        const bool already = name.starts_with(known.name);
        if (!already && name.starts_with(known.in_tables))
            return std::string(known.name) + name.substr(known.in_tables.size());
    }
    return name;
}

/// `sign` is the position of the '<' or '>'.
Result<Want> parse_survival(std::string_view text, std::size_t sign, const Metric& survived) {
    std::string_view bound = text.substr(sign + 1);
    const bool or_equal = bound.starts_with('=');
    if (or_equal) bound.remove_prefix(1);
    const double length = bound_of(bound, survived).value_or(0);
    if (text[sign] != '>' || length <= 0)
        return refused(text,
                       fmt::format("expected a least length; write '{} > 60s'", survived.name));
    return Want{std::string(data::trimmed(text)), &survived, unbounded, "", length, or_equal};
}

Duration longest_wanted(const std::vector<Want>& wants, const Metric& survived) {
    double longest = 0;
    for (const Want& want : wants)
        if (want.metric == &survived) longest = std::max(longest, want.at_least);
    return {std::llround(longest * 1e9)};
}

}  // namespace

Duration outage_to_survive(const std::vector<Want>& wants) {
    return longest_wanted(wants, survived_outage);
}

Duration pause_to_survive(const std::vector<Want>& wants) {
    return longest_wanted(wants, survived_pause);
}

bool limits_losses(const std::vector<Want>& wants) {
    return std::ranges::any_of(wants, [](const Want& want) {
        return want.metric->figure == &Figures::losses ||
               want.metric->figure == &Figures::stood_down;
    });
}

Result<Want> parse_want(std::string_view text) {
    if (const std::size_t sign = text.find_first_of("<>"); sign < text.size()) {
        const std::string name = squeezed(text.substr(0, sign));
        if (name == "outage survived" || name == "outages survived")
            return parse_survival(text, sign, survived_outage);
        if (name == "pause survived" || name == "pauses survived")
            return parse_survival(text, sign, survived_pause);
    }
    const std::size_t less = text.find('<');
    if (less == std::string_view::npos)
        return refused(text,
                       "found no '<'; write 'losses < 1/month', 'crash takeover p99 < 20s' or "
                       "'outage survived > 60s'");
    const std::string name = full_name(squeezed(text.substr(0, less)));
    const auto metric = std::ranges::find(metrics(), name, &Metric::name);
    if (metric == metrics().end())
        return refused(text, fmt::format("no figure is called '{}'; expected one of {}",
                                         harness::printable(name), names()));
    if (is_worst_case(*metric))
        return refused(text, fmt::format("the worst case has no upper limit; use '{} p99' instead",
                                         name.substr(0, name.size() - 6)));
    std::string_view bound = text.substr(less + 1);
    if (bound.starts_with('=')) bound.remove_prefix(1);
    const auto value = bound_of(bound, *metric);
    if (value && *value <= 0)
        return refused(
            text,
            "expected a limit above 0, because no log can prove that something never happens");
    if (!value)
        return refused(text, fmt::format("'{}' is not a limit for {}; write '{} < {}'",
                                         harness::printable(data::trimmed(bound)), metric->name,
                                         metric->name, example_of(*metric)));
    Want want{std::string(data::trimmed(text)), &*metric, *value, ""};
    if (const std::size_t slash = bound.rfind('/'); slash != std::string_view::npos)
        want.period = data::trimmed(bound.substr(slash + 1));
    return want;
}

std::string amount_text(const Want& want, double value) {
    const std::string_view unit = want.metric->unit;
    if (want.at_least > 0) return survived_text(value);
    if (unit == "s") return seconds_text(value);
    if (unit == "share") return fmt::format("{:.3g}%", value * 100);
    const double period = seconds_of(want.period);
    if (period > 0 && unit == "a month")
        return fmt::format("{} a {}", number_text(value * period / month_s), want.period);
    if (period > 0 && unit == "s a year")
        return fmt::format("{} s a {}", number_text(value * period / year_s), want.period);
    return fmt::format("{} {}", number_text(value), unit);
}

bool works(const Figures& figures) {
    return figures.renewals.value > 0;
}

bool cannot_be_kept(const SettingResult& result) {
    return !works(result.figures) && result.simulated > result.setting.renew_every * 2;
}

Judged judge(const Want& want, const Figures& figures, Duration observed) {
    if (want.at_least > 0) {
        const double survived = want.metric == &survived_pause ? figures.pause_borne_s
                                                               : in_seconds(figures.outage_borne);
        const bool met = survived > want.at_least || (want.or_equal && survived == want.at_least);
        return {met ? Met::Yes : Met::No, survived, survived};
    }
    const Figure& figure = figures.*(want.metric->figure);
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

Answer answer(const Sweep& sweep, const std::vector<Want>& wants, const Prices& prices) {
    Answer out;
    out.prices = prices;
    out.prices.loss_cost_stated = prices.loss_cost_stated || prices.loss_cost_s > 0;
    if (!out.prices.loss_cost_stated && !limits_losses(wants))
        out.prices.loss_cost_s = default_loss_cost_s;
    if (!prices.deploys_stated) out.prices.deploys_a_month = 0;
    const Chooser chooser(sweep, wants, out.prices);
    const SettingResult* best = chooser.best_listed();
    // If a short log proves no target, all settings miss it equally. Then the usual choice is
    // closest.
    Prices usual = out.prices;
    if (!usual.loss_cost_stated) usual.loss_cost_s = default_loss_cost_s;
    const Chooser priced = chooser.at(usual);
    std::pair nearest{unbounded, unbounded};
    const bool has_no_fit = none_fits(sweep);
    for (std::size_t i = 0; i < sweep.results.size(); ++i) {
        const SettingResult& result = sweep.results[i];
        out.costs.push_back(lost_time(result, sweep, out.prices));
        out.unseen.push_back(chooser.candidate(result).unseen);
        auto& judged = out.judged.emplace_back();
        for (const Want& want : wants)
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
            harness::printable(text)),
        "", 0, 0};
    std::string_view rest = data::trimmed(text);
    const auto number = take_decimal(rest);
    rest = data::trimmed(rest);
    if (!number || *number != std::floor(*number) || *number > 1e9) return no;
    for (const std::string_view word : {"losses", "loss", "expiries", "expiry"})
        if (rest.starts_with(word)) {
            rest = data::trimmed(rest.substr(word.size()));
            break;
        }
    if (!rest.starts_with("in ")) return no;
    const auto in = parse_length("--observed", data::trimmed(rest.substr(3)));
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
        (gamma_quantile(count + 1, 0.975) / count > high / value ? few : many) = count;
    }
    return value / many;
}

}  // namespace

Checked check_observed(const Observed& observed, const Figures& now) {
    const double months = static_cast<double>(observed.in.ns) / 1e9 / month_s;
    const Figure& losses = now.losses;
    Checked checked;
    checked.expected = losses.value * months;
    // Data and simulation leave the rate uncertain. In addition, a count varies by chance.
    const double open =
        doubt(losses.value, losses.data.high) + doubt(losses.value, losses.simulation.high);
    Interval counts = predicted_counts(open > 0 ? losses.value / open : 0, months * open);
    if (open <= 0) counts = predicted_counts(checked.expected * 1e6, 1e-6);
    checked.least = counts.low;
    checked.most = counts.high;
    const auto count = static_cast<double>(observed.losses);
    checked.consistent = count >= checked.least && count <= checked.most;
    return checked;
}

}  // namespace lockstep::lease
