#include "tools/lease/advice/costs.hpp"

#include "tools/lease/advice/choice.hpp"
#include "tools/lease/model/account.hpp"
#include "tools/lease/model/statistics.hpp"
#include "tools/lease/model/system_rules.hpp"

#include <algorithm>

namespace lockstep::lease {
namespace {

/// The range in which break-evens are searched.
constexpr double least_loss_cost_s = 0.01;
constexpr double most_loss_cost_s = 1e7;

}  // namespace

Prices prices_for(const Sweep& sweep, std::optional<double> loss_cost_s) {
    return {sweep.crashes_a_month,   loss_cost_s.value_or(0),   sweep.deploys_a_month,
            loss_cost_s.has_value(), !sweep.crashes_by_default, !sweep.deploys_by_default};
}

double lost_time(const SettingResult& result, const Prices& prices) {
    return std::min(prices.crashes_a_month * crash_wait(result) +
                        prices.deploys_a_month * deploy_wait(result) +
                        result.figures.losses.value * prices.loss_cost_s,
                    whole_month_s);
}

bool qualifies(const SettingResult& result, const Sweep& sweep, const std::vector<Want>& wants) {
    return works(result.figures) && std::ranges::all_of(wants, [&](const Want& want) {
               return judge(want, result.figures, sweep.observed).met == Met::Yes;
           });
}

std::string why_now_is_unsafe(const Sweep& sweep) {
    if (!sweep.now) return "";
    if (std::string why = why_unsafe(sweep.now->setting); !why.empty()) return why;
    return unsafe_with_drift(sweep.now->setting, sweep.drift)
               ? "with this --drift, a cut-off leader works beside the next one"
               : "";
}

bool is_only_described(const Sweep& sweep) {
    return sweep.results.size() == 1 && !sweep.now;
}

bool has_trouble(const Sweep& sweep, const std::vector<Want>& wants) {
    if (says_something(sweep) || outage_to_survive(wants).ns > 0) return true;
    // Without any stop, each setting would meet a target for losses or their effects.
    const auto is_about_losses = [](const Want& want) {
        return want.metric->rare || want.metric->figure == &Figures::double_belief;
    };
    if (std::ranges::any_of(wants, is_about_losses)) return false;
    return !wants.empty() ||
           (sweep.now && (!sweep.crashes_by_default || !sweep.deploys_by_default));
}

bool advice_is_barred(const Sweep& sweep, const Conclusions& conclusions) {
    return sweep.shards > 1 || !has_trouble(sweep, conclusions.wants) || withholds_advice(sweep) ||
           lacks_rate(sweep, conclusions.wants, conclusions.answer.prices) ||
           (conclusions.checked && !conclusions.checked->consistent);
}

const SettingResult* recommended_setting(const Sweep& sweep, const Conclusions& conclusions) {
    if (advice_is_barred(sweep, conclusions)) return nullptr;
    const Answer& answer = conclusions.answer;
    if (answer.keep_now && sweep.now) return &*sweep.now;
    return answer.chosen ? &sweep.results.at(*answer.chosen) : nullptr;
}

WinningRange winning_range(const SettingResult& winner, const Sweep& sweep,
                           const Conclusions& conclusions) {
    const Prices& prices = conclusions.answer.prices;
    const Chooser chooser(sweep, conclusions.wants, prices);
    const auto winner_at = [&](double loss_cost_s) {
        Prices stated = prices;
        stated.loss_cost_s = loss_cost_s;
        stated.loss_cost_stated = true;
        return chooser.at(stated).winner();
    };
    // Finds where the winner changes, by steps of this factor and then by bisection.
    const auto edge = [&](double inside, double step) -> std::optional<BreakEven> {
        double outside = inside;
        while (winner_at(outside) == &winner) {
            inside = outside;
            if (step < 1 ? inside < least_loss_cost_s : inside > most_loss_cost_s)
                return std::nullopt;
            outside = std::max(inside, least_loss_cost_s) * step;
        }
        for (int i = 0; i < 24; ++i) {
            const double middle = (inside + outside) / 2;
            (winner_at(middle) == &winner ? inside : outside) = middle;
        }
        return BreakEven{inside, winner_at(outside)};
    };
    // A default cost weighs more than the same cost when it is stated.
    double start = prices.loss_cost_s;
    while (winner_at(start) != &winner) {
        if (start > most_loss_cost_s) return {.exists = false};
        start = std::max(start, least_loss_cost_s) * 1.25;
    }
    return {edge(start, 0.8), edge(start, 1.25)};
}

const SettingResult* better_unlisted(const Sweep& sweep, const Conclusions& conclusions) {
    constexpr double largest_share = 0.8;
    constexpr double least_saving_s = 15;
    if (sweep.unlisted.empty() || advice_is_barred(sweep, conclusions) ||
        conclusions.answer.ended_too_early)
        return nullptr;
    const Chooser chooser(sweep, conclusions.wants, conclusions.answer.prices);
    const SettingResult* listed = recommended_setting(sweep, conclusions);
    double to_beat = unbounded;
    if (listed != nullptr) {
        const double cost = chooser.cost(*listed);
        to_beat = std::min(cost * largest_share, cost - least_saving_s);
    }
    const SettingResult* best = nullptr;
    for (const SettingResult& result : sweep.unlisted) {
        if (was_cut_short(result, sweep) || !chooser.allows(result) ||
            chooser.cost(result) >= to_beat)
            continue;
        best = &result;
        to_beat = chooser.cost(result);
    }
    return best;
}

}  // namespace lockstep::lease
