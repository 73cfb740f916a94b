// The part of the answer that says how firm the advice is, and what would change it.
#include "core/base/joined.hpp"

#include "lease/answer_parts.hpp"
#include "lease/choice.hpp"
#include "lease/costs.hpp"
#include "lease/plot_text.hpp"
#include "lease/statistics.hpp"
#include "lease/support.hpp"
#include "lease/system_rules.hpp"
#include <fmt/core.h>

#include <algorithm>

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

std::string little_data_text(const Support& support, const Sweep& sweep, bool keeps) {
    std::string text = "No log is given, so the allowance for unseen stops decides.";
    if (support.short_log)
        text = fmt::format("Too little data to {}: a log covers only {}.",
                           keeps ? "shorten the lease" : "be sure", rough_span(sweep.observed));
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
            little_data_text(support, sweep, conclusions.answer.keep_now));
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
