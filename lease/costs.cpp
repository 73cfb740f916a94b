#include "lease/costs.hpp"

#include "lease/account.hpp"
#include "lease/rate.hpp"
#include "lease/system_rules.hpp"

#include <algorithm>

namespace lockstep::lease {

Prices prices_for(const Sweep& sweep, const std::vector<Want>& wants,
                  std::optional<double> loss_cost_s) {
    return {sweep.crashes_a_month, loss_cost_s.value_or(0),
            wants.empty() ? sweep.deploys_a_month : 0, loss_cost_s.has_value()};
}

double deploy_wait(const SettingResult& result) {
    // Without a release, a deploy is like a crash, and the simulation measures far more crashes.
    const systems::System* system = systems::find(result.setting.system);
    return system != nullptr && !system->releases_at_exit ? result.figures.crash_mean.value
                                                          : result.figures.release_p50.value;
}

double lost_time(const SettingResult& result, const Prices& prices) {
    return cost_of(result.figures, prices) + prices.deploys_a_month * deploy_wait(result);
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

std::vector<const SettingResult*> contenders(const Sweep& sweep, const std::vector<Want>& wants) {
    std::vector<const SettingResult*> all;
    for (const SettingResult& result : sweep.results)
        if (qualifies(result, sweep, wants)) all.push_back(&result);
    if (sweep.now && why_now_is_unsafe(sweep).empty() && qualifies(*sweep.now, sweep, wants))
        all.push_back(&*sweep.now);
    return all;
}

bool advice_is_barred(const Sweep& sweep, const Conclusions& conclusions) {
    return sweep.shards > 1 || !says_something(sweep) || withholds_advice(sweep) ||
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
    Prices waits_only = conclusions.answer.prices;
    waits_only.loss_cost_s = 0;
    WinningRange range;
    for (const SettingResult* rival : contenders(sweep, conclusions.wants)) {
        const double more_losses = rival->figures.losses.value - winner.figures.losses.value;
        const double less_waiting = lost_time(winner, waits_only) - lost_time(*rival, waits_only);
        if (more_losses == 0 || (more_losses > 0 && less_waiting < equal_within_s)) continue;
        const BreakEven even{std::max(0.0, less_waiting / more_losses), rival};
        if (more_losses > 0 && (!range.from || even.loss_cost_s > range.from->loss_cost_s))
            range.from = even;
        if (more_losses < 0 && (!range.to || even.loss_cost_s < range.to->loss_cost_s))
            range.to = even;
    }
    return range;
}

double cautious_losses(const SettingResult& result, const Sweep& sweep) {
    const bool survives_all = std::ranges::all_of(sweep.inputs, [&](const Input& input) {
        if (!costs_leases(input)) return true;
        if (input.measured) return input.longest <= result.figures.outage_borne;
        const auto assumed = assumed_source(input);
        return assumed && assumed->longest <= result.figures.outage_borne;
    });
    const Figure& losses = result.figures.losses;
    return survives_all ? losses.value : losses.simulation.high;
}

const SettingResult* better_unlisted(const Sweep& sweep, const Conclusions& conclusions) {
    constexpr double largest_share = 0.8;
    constexpr double least_saving_s = 15;
    if (advice_is_barred(sweep, conclusions) || conclusions.answer.ended_too_early) return nullptr;
    const Prices& prices = conclusions.answer.prices;
    const SettingResult* listed = recommended_setting(sweep, conclusions);
    const auto beats_listed = [&](const SettingResult& other) {
        const double to_beat = lost_time(*listed, prices);
        const double cost = lost_time(other, prices);
        if (cost > to_beat * largest_share || to_beat - cost < least_saving_s) return false;
        const double hidden = cautious_losses(other, sweep) - other.figures.losses.value;
        return other.setting.lease >= listed->setting.lease ||
               cost + hidden * prices.loss_cost_s < to_beat;
    };
    const SettingResult* best = nullptr;
    for (const SettingResult& other : sweep.unlisted) {
        if (was_cut_short(other, sweep) || !qualifies(other, sweep, conclusions.wants)) continue;
        if (listed != nullptr && !beats_listed(other)) continue;
        if (best == nullptr || lost_time(other, prices) < lost_time(*best, prices) - equal_within_s)
            best = &other;
    }
    return best;
}

}  // namespace lockstep::lease
