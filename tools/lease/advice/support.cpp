#include "tools/lease/advice/support.hpp"

#include "tools/lease/advice/allowance.hpp"
#include "tools/lease/advice/choice.hpp"
#include "tools/lease/advice/costs.hpp"

#include <algorithm>

namespace lockstep::lease {
namespace {

Duration log_that_settles(const Sweep& sweep, const Conclusions& conclusions) {
    for (const std::int64_t days : {28, 60, 90, 180, 365, 730}) {
        const Duration length = seconds(days * 86'400);
        // A log that is a few hours short of 90 days needs more than 90 days.
        if (length >
                sweep.observed + (sweep.observed < telling_log ? Duration{} : sweep.observed / 4) &&
            !Chooser(sweep, conclusions.wants, conclusions.answer.prices, length)
                 .allowance_decides())
            return length;
    }
    return {};
}

/// Finds the fewest defaults that would have to be true for the winner at all defaults, or for a
/// setting with as many losses.
std::optional<FavouredByDefaults> favoured_by_defaults(const SettingResult& recommended,
                                                       const Chooser& chooser,
                                                       const Prices& prices) {
    const auto winner_with = [&](unsigned stated) {
        Prices told = prices;
        told.deploys_stated = told.deploys_stated || (stated & 1U) != 0;
        told.loss_cost_stated = told.loss_cost_stated || (stated & 2U) != 0;
        told.crashes_stated = told.crashes_stated || (stated & 4U) != 0;
        return chooser.at(told).winner();
    };
    const auto saves_much = [&](const SettingResult* other) {
        constexpr double largest_share = 0.8;
        return other != nullptr &&
               lost_time(*other, prices) < largest_share * lost_time(recommended, prices);
    };
    const SettingResult* with_all = winner_with(7);
    if (!saves_much(with_all)) return std::nullopt;
    for (const unsigned stated : {1U, 2U, 4U, 3U, 5U, 6U, 7U}) {
        const SettingResult* other = winner_with(stated);
        if (saves_much(other) &&
            other->figures.losses.value >= with_all->figures.losses.value * 0.9)
            return FavouredByDefaults{other, (stated & 1U) != 0, (stated & 2U) != 0,
                                      (stated & 4U) != 0};
    }
    return std::nullopt;
}

}  // namespace

bool knows_outages(const Sweep& sweep) {
    return std::ranges::any_of(sweep.inputs, [](const Input& input) {
        return input.name == "outages" || input.name == "partitions";
    });
}

const Input* open_ended_input(const Sweep& sweep) {
    const auto found = std::ranges::find_if(sweep.inputs, [](const Input& input) {
        return costs_leases(input) && open_ended(input) > 0;
    });
    return found == sweep.inputs.end() ? nullptr : &*found;
}

Support support_of(const SettingResult& recommended, const Sweep& sweep,
                   const Conclusions& conclusions) {
    Support support;
    support.open_ended = open_ended_input(sweep);
    support.ignores_outages = sweep.now && !knows_outages(sweep) &&
                              outage_to_survive(conclusions.wants).ns == 0 &&
                              recommended.setting.lease < sweep.now->setting.lease;
    // The intervals of such a target already allow for the length of the logs.
    if (limits_losses(conclusions.wants)) return support;
    const Prices& prices = conclusions.answer.prices;
    const Chooser chooser(sweep, conclusions.wants, prices);
    support.short_log = sweep.observed.ns > 0 && sweep.observed < telling_log;
    support.allowance_decides = chooser.allowance_decides();
    if (support.short_log || support.allowance_decides)
        support.log_needed = log_that_settles(sweep, conclusions);
    support.without_rate = input_without_rate(sweep, conclusions.wants, prices);
    if (support.open_ended == nullptr)
        support.defaults = favoured_by_defaults(recommended, chooser, prices);
    return support;
}

std::string why_not_emitted(const SettingResult& recommended, const Sweep& sweep,
                            const Conclusions& conclusions) {
    if (is_only_described(sweep)) return "";
    const Support support = support_of(recommended, sweep, conclusions);
    if (support.open_ended != nullptr) return "the length of the longest stops is unknown";
    if (support.without_rate != nullptr) return "the log is too short to give a rate";
    // Such a long lease was chosen for a reason.
    if (support.ignores_outages && sweep.now && sweep.now->setting.lease > usual_lease)
        return "no input says which outages the lease has to survive";
    return "";
}

const SettingResult* shortest_surviving(const Sweep& sweep, const Conclusions& conclusions) {
    if (open_ended_input(sweep) != nullptr) return nullptr;
    const Chooser chooser(sweep, conclusions.wants, conclusions.answer.prices);
    const SettingResult* shortest = nullptr;
    for (const SettingResult& result : sweep.results)
        if (result.figures.losses.value == 0 && chooser.allows(result) &&
            (shortest == nullptr || result.setting.lease < shortest->setting.lease))
            shortest = &result;
    return shortest;
}

}  // namespace lockstep::lease
