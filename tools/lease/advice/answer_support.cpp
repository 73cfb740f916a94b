// The part of the answer that says how firm the advice is, and what would change it.
#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "tools/lease/advice/allowance.hpp"
#include "tools/lease/advice/answer_parts.hpp"
#include "tools/lease/advice/choice.hpp"
#include "tools/lease/advice/costs.hpp"
#include "tools/lease/advice/plot_text.hpp"
#include "tools/lease/advice/support.hpp"
#include "tools/lease/model/statistics.hpp"
#include "tools/lease/model/system_rules.hpp"

#include <algorithm>
#include <cmath>

namespace lockstep::lease {
namespace {

std::string open_ended_text(const Input& input) {
    const std::uint64_t count = open_ended(input);
    return fmt::format(
        "The losses are unknown: {} of the {} took over {}, and the histogram does not say how "
        "long. Give a log with their lengths.",
        harness::grouped(count), input.name == "disk" ? "syncs" : input.name,
        seconds_text(in_seconds(input.longest)));
}

/// Names the step for which the data is too little.
std::string_view step_in_doubt(const Sweep& sweep, const Conclusions& conclusions) {
    if (!conclusions.answer.keep_now || !sweep.now) return "be sure";
    return Chooser(sweep, conclusions.wants, conclusions.answer.prices)
                   .leans_above(sweep.now->setting.lease)
               ? "lengthen the lease"
               : "shorten the lease";
}

std::string little_data_text(const Support& support, const Sweep& sweep,
                             const Conclusions& conclusions) {
    std::string text = "No log is given, so the allowance for unseen stops decides.";
    if (support.short_log)
        text = fmt::format("Too little data to {}: a log covers only {}.",
                           step_in_doubt(sweep, conclusions), rough_span(sweep.observed));
    else if (sweep.observed.ns > 0)
        text = fmt::format("With {} of log, the allowance for unseen stops decides.",
                           rough_span(sweep.observed));
    if (support.log_needed.ns == 0) return text;
    return text + fmt::format(" A log of {} without a longer stop would settle it.",
                              rough_span(support.log_needed));
}

std::string defaults_text(const FavouredByDefaults& favoured, const Prices& prices) {
    std::vector<std::string> defaults;
    std::vector<std::string> options;
    if (favoured.deploys) {
        defaults.push_back(fmt::format("{:.3g} deploys a month", prices.deploys_a_month));
        options.push_back(fmt::format("--deploys {:.3g}/day", prices.deploys_a_month / 30));
    }
    if (favoured.crashes) {
        defaults.push_back(fmt::format("{:.3g} crashes a month", prices.crashes_a_month));
        options.push_back(fmt::format("--crashes {:.3g}/week", prices.crashes_a_month * 7 / 30));
    }
    if (favoured.loss_cost) {
        defaults.push_back(cost_text(prices.loss_cost_s) + " for a loss");
        options.push_back(fmt::format("--loss-cost {:.3g}m", prices.loss_cost_s / 60));
    }
    return fmt::format(
        "Only defaults speak for a lease of {} s, which has {}: {}. If that is true for you, add "
        "{}.",
        length_text(favoured.result->setting.lease), monthly_losses_text(favoured.result->figures),
        joined(defaults, " and "), joined(options, " "));
}

/// Says what to use until a log gives a rate. Empty if other inputs may need a longer lease.
std::string meanwhile_text(const Sweep& sweep) {
    const Duration survived = sweep.now ? sweep.now->figures.outage_borne : harmless_stop;
    if (!why_now_is_unsafe(sweep).empty() ||
        std::ranges::any_of(sweep.inputs, [survived](const Input& input) {
            const bool is_open = may_be_one_incident(input) && input.name != "pauses";
            return costs_leases(input) && !is_open && longest_event(input) > survived;
        }))
        return "";
    return sweep.now ? fmt::format(" Keep {}.", setting_words(sweep.now->setting))
                     : " Start from the usual lease of 10 to 15 s.";
}

/// Says so if the rule about elections has ruled out a cheaper lease, or could not be kept.
std::vector<AnswerLine> election_lines(const SettingResult& recommended, const Sweep& sweep,
                                       const Conclusions& conclusions) {
    const std::string election = seconds_text(in_seconds(election_outage));
    const Chooser chooser(sweep, conclusions.wants, conclusions.answer.prices);
    if (recommended.figures.outage_borne <= election_outage)
        return {warning_line(fmt::format(
            "This setting may not survive an election of the service, an outage of about {}.",
            election))};
    const double cost = chooser.cost(chooser.candidate(recommended));
    const bool decides =
        std::ranges::any_of(contenders(sweep, conclusions.wants), [&](const SettingResult* other) {
            const bool is_now = sweep.now && other == &*sweep.now;
            return !chooser.allows(*other) &&
                   (is_now || chooser.cost(chooser.candidate(*other)) < cost);
        });
    if (!decides) return {};
    return {{AnswerLine::Kind::Plain,
             fmt::format("A shorter lease may not survive an election of the service ({}). To "
                         "weigh that, give --failovers.",
                         election),
             {},
             false,
             AnswerLine::Rank::Comparison}};
}

}  // namespace

std::vector<AnswerLine> incident_lines(const Input& input, const Sweep& sweep) {
    const bool is_disk = input.name == "disk";
    std::vector<AnswerLine> lines{
        {AnswerLine::Kind::Headline, "Too little data to choose." + meanwhile_text(sweep),
         harness::Tone::Warn},
        {AnswerLine::Kind::Doubt,
         fmt::format("The log of {} covers only {}. It may show one incident, so it gives no rate. "
                     "A log of {} would settle it.",
                     is_disk ? "syncs" : input.name, rough_span(input.observed),
                     rough_span(telling_log)),
         harness::Tone::Warn}};
    lines.push_back(
        {AnswerLine::Kind::Plain,
         costs_leases(input)
             ? fmt::format(
                   "To survive such an incident, add --want 'outage survived > {1:.0f}s'. Or "
                   "state a rate in place of the log, such as --{0} '1/month x {1:.0f}s'.",
                   is_disk ? "outages" : input.name, std::ceil(in_seconds(input.longest)))
             : fmt::format("Or state a rate in place of the log, such as --{} 1/week.",
                           input.name)});
    if (const std::string why = why_now_is_unsafe(sweep); !why.empty())
        lines.push_back(warning_line(fmt::format("Your current setting is not safe: {}.", why)));
    return lines;
}

std::vector<AnswerLine> support_lines(const Support& support, const Sweep& sweep,
                                      const Conclusions& conclusions) {
    std::vector<AnswerLine> lines;
    const auto add = [&lines](AnswerLine::Kind kind, std::string text) {
        lines.push_back({kind, std::move(text), harness::Tone::Warn});
    };
    if (support.open_ended != nullptr)
        add(AnswerLine::Kind::Doubt, open_ended_text(*support.open_ended));
    else if (support.short_log || support.allowance_decides)
        add(support.short_log ? AnswerLine::Kind::Doubt : AnswerLine::Kind::Plain,
            little_data_text(support, sweep, conclusions));
    if (support.without_rate != nullptr)
        add(AnswerLine::Kind::Plain,
            "Its long pauses may be one incident. The figures assume that they go on at this "
            "rate.");
    if (support.ignores_outages && sweep.now)
        add(AnswerLine::Kind::Plain,
            fmt::format(
                "Your lease survives outages of {} today, and no input says whether it has to. "
                "Before you shorten it, give --outages, or --outages 0.",
                seconds_text(in_seconds(sweep.now->figures.outage_borne))));
    if (support.defaults)
        add(AnswerLine::Kind::Plain, defaults_text(*support.defaults, conclusions.answer.prices));
    return lines;
}

std::vector<AnswerLine> remedy_lines(const SettingResult& recommended, const Support& support,
                                     const Sweep& sweep, const Conclusions& conclusions) {
    std::vector<AnswerLine> lines = election_lines(recommended, sweep, conclusions);
    const Prices& prices = conclusions.answer.prices;
    const double deploys_s = prices.deploys_a_month * deploy_wait(recommended);
    if (releases_at_exit(recommended.setting) || 2 * deploys_s <= lost_time(recommended, prices))
        return lines;
    const bool matters = prices.deploys_stated || (support.defaults && support.defaults->deploys);
    lines.push_back(
        {AnswerLine::Kind::Plain,
         "A leader that releases makes deploys quick with a long lease: try --release-on-cancel.",
         {},
         false,
         matters ? AnswerLine::Rank::Essential : AnswerLine::Rank::Detail});
    return lines;
}

}  // namespace lockstep::lease
