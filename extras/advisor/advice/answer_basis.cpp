// The part of the answer that says what it rests on.
#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "extras/advisor/advice/answer_parts.hpp"
#include "extras/advisor/advice/costs.hpp"
#include "extras/advisor/advice/plot_text.hpp"
#include "extras/advisor/model/account.hpp"
#include "extras/advisor/model/excerpts.hpp"
#include "extras/advisor/model/rate.hpp"
#include "scenarios/format/scenario_fields.hpp"
#include "tools/lease/settings/statistics.hpp"

#include <algorithm>
#include <cmath>

namespace lockstep::advisor {
namespace {

AnswerLine basis_line(std::string label, std::string text, AnswerLine::Rank rank) {
    return {AnswerLine::Kind::Basis, std::move(text), {}, false, rank, std::move(label)};
}

/// These inputs seldom change the choice, so their lines give way to others on a full screen.
bool is_minor_input(Input::Kind kind) {
    using enum Input::Kind;
    return kind == Disk || kind == RoundTrips || kind == LostLeases;
}

AnswerLine reader_line(const AccountLine& said) {
    const bool unreadable = said.kind == "unreadable";
    // A note on round trips may say that unanswered pings count as outages, and one on lost leases
    // that they check nothing.
    const bool minor = !unreadable && is_minor_input(said.of) &&
                       !(said.kind == "note" && said.of != Input::Kind::Disk);
    return {AnswerLine::Kind::Warning,
            said.source + ": " + said.text,
            unreadable ? text::Tone::Bad : text::Tone::Plain,
            false,
            unreadable ? AnswerLine::Rank::Caveat
            : minor    ? AnswerLine::Rank::Detail
                       : AnswerLine::Rank::Warning,
            said.kind};
}

std::string rates_text(const Prices& prices) {
    const auto rate = [](double a_month) { return std::round(a_month * 100) / 100; };
    const std::string crashes =
        prices.crashes_stated ? fmt::format("{:.6g} times a month", rate(prices.crashes_a_month))
                              : "once a week (--crashes)";
    return fmt::format("the holder crashes {}, and {}", crashes,
                       prices.deploys_stated ? fmt::format("is deployed {:.6g} times a month",
                                                           rate(prices.deploys_a_month))
                                             : "deploys do not count (--deploys)");
}

std::string loss_cost_text(const Prices& prices) {
    if (prices.loss_cost_stated) return "an expiry costs " + lease::cost_text(prices.loss_cost_s);
    if (prices.loss_cost_s == 0) return "expiries within your target cost nothing (--loss-cost)";
    return fmt::format("an expiry costs {} (--loss-cost)", lease::cost_text(prices.loss_cost_s));
}

/// Lists the inputs that do not come from files. The line with the prices has the other two.
std::string assumed_inputs_text(const Sweep& sweep, bool priced) {
    std::vector<std::string> parts;
    for (const Input& input : sweep.inputs) {
        const bool has_price =
            input.kind() == Input::Kind::Crashes || input.kind() == Input::Kind::Deploys;
        const bool counts = input.kind() != Input::Kind::Deploys || !sweep.deploys_by_default;
        if (!input.measured && input.kind() != Input::Kind::LostLeases && !(priced && has_price) &&
            counts)
            parts.push_back(input.name + " " + text::printable(input.said));
    }
    if (sweep.drift.value != 0) parts.push_back("drift " + scenario::text_of(sweep.drift));
    return joined(parts, "; ");
}

/// True if the answer rests on events as the simulation happened to count them.
bool rests_on_counts(const Sweep& sweep, const std::vector<lease::Want>& wants) {
    const auto is_counted = [](const lease::Want& want) {
        return figure_of(*want.metric) == &Figures::without_holder;
    };
    return std::ranges::any_of(wants, is_counted) ||
           std::ranges::any_of(sweep.results,
                               [](const SettingResult& one) { return !one.counted_losses; });
}

/// Warns if the simulated time contains too little of this input.
std::string why_span_is_short(const Input& input, Duration span) {
    if (input.measured)
        return input.observed <= span
                   ? ""
                   : fmt::format(
                         "The simulated {} cover only a part of the {} of {}. The longest "
                         "may be missing: leave out --span.",
                         rough_span(span), rough_span(input.observed), input.name);
    const auto source = assumed_source(input);
    if (!source || source->per_day <= 0) return "";
    const double expected = source->per_day * lease::in_seconds(span) / 86'400;
    constexpr double too_few = 5;
    constexpr double enough = 20;
    constexpr double longest_span_days = 4'000;
    if (expected >= too_few) return "";
    return fmt::format(
        "Only about {:.2g} {} fall into the simulated {}, so chance decides. Add --span {:.0f}d.",
        expected, input.name, rough_span(span),
        std::min(std::ceil(enough / source->per_day - 1e-9), longest_span_days));
}

}  // namespace

std::string rough_span(Duration span) {
    const double days = lease::in_seconds(span) / 86'400;
    if (span < seconds(120)) return seconds_text(lease::in_seconds(span));
    if (span < seconds(3'600)) return fmt::format("{:.0f} min", lease::in_seconds(span) / 60);
    return days < 2 ? long_span(span) : fmt::format("{:.0f} days", days);
}

AnswerLine warning_line(std::string text, AnswerLine::Rank rank) {
    return {AnswerLine::Kind::Warning, std::move(text), text::Tone::Warn, false, rank, "warning"};
}

std::vector<AnswerLine> basis_lines(const Sweep& sweep, const Conclusions& conclusions,
                                    bool priced) {
    using Rank = AnswerLine::Rank;
    std::vector<AnswerLine> lines;
    if (priced) {
        const Prices& prices = conclusions.answer.prices;
        const auto add_price = [&lines](std::string text, bool is_stated) {
            lines.push_back(basis_line("assumed", std::move(text),
                                       is_stated ? Rank::Comparison : Rank::Default));
            lines.back().kind = AnswerLine::Kind::Prices;
        };
        add_price(rates_text(prices), prices.crashes_stated && prices.deploys_stated);
        add_price(loss_cost_text(prices), prices.loss_cost_stated);
        lines.push_back(basis_line(
            "assumed", "one holder and no queue; for a fleet, use lockstep lease SCENARIO",
            Rank::Comparison));
    }
    if (sweep.now && sweep.now_is_scaled)
        lines.push_back(basis_line(
            "assumed", fmt::format("today you have {} (--now)", setting_words(sweep.now->setting)),
            Rank::Caveat));
    if (std::string text = assumed_inputs_text(sweep, priced); !text.empty())
        lines.push_back(basis_line("assumed", std::move(text), Rank::Basis));
    if (priced && conclusions.answer.prices.allowance)
        lines.push_back(
            basis_line("assumed",
                       "unseen expiries: half of the pauses and outages are 25% longer, "
                       "and rare ones far longer",
                       Rank::Comparison));
    // Reports up to release 0.4.0 took such a log for a rate.
    const bool is_spread = std::ranges::any_of(
        sweep.results, [](const SettingResult& one) { return one.expected.has_value(); });
    for (const Input& input : sweep.inputs)
        if (may_be_one_incident(input) && is_spread)
            lines.push_back(basis_line(
                "assumed",
                fmt::format("{}: a log of {} gives no rate, so the figures count it once a month",
                            input.name, rough_span(input.observed)),
                Rank::Caveat));
    for (const Input& input : sweep.inputs)
        if (input.measured)
            lines.push_back(basis_line("read", fmt::format("{}: {}", input.name, input.about),
                                       is_minor_input(input.kind()) ? Rank::Detail : Rank::Basis));
    // A full screen loses its last warnings, so the order is by importance.
    const std::vector<AccountLine> account = account_lines(sweep);
    for (const std::string_view kind : {"unreadable", "note", "skipped"})
        for (const AccountLine& said : account)
            if (said.kind == kind) lines.push_back(reader_line(said));
    return lines;
}

std::vector<AnswerLine> doubt_lines(const Sweep& sweep, const std::vector<lease::Want>& wants) {
    std::vector<AnswerLine> lines;
    if (!sweep.whole)
        lines.push_back(warning_line(
            "--budget ended the simulation of some settings early. Their intervals are wider."));
    for (const Input& input : sweep.inputs) {
        if (!has_stops(input)) continue;
        if (std::string why = why_span_is_short(input, sweep.span);
            !why.empty() && rests_on_counts(sweep, wants))
            lines.push_back(warning_line(std::move(why)));
    }
    if (!knows_outages(sweep, wants)) {
        lines.push_back(warning_line("No outages are given. Add --outages (0 means none)."));
        lines.back().label = "next";
    }
    return lines;
}

}  // namespace lockstep::advisor
