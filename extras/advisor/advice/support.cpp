#include "extras/advisor/advice/support.hpp"

#include "extras/advisor/advice/allowance.hpp"
#include "extras/advisor/advice/choice.hpp"
#include "extras/advisor/advice/costs.hpp"

#include <algorithm>

namespace lockstep::advisor {

bool knows_outages(const Sweep& sweep, const std::vector<lease::Want>& wants) {
    return lease::outage_to_survive(wants).ns > 0 ||
           std::ranges::any_of(sweep.inputs, [](const Input& input) {
               return input.kind() == Input::Kind::Outages ||
                      input.kind() == Input::Kind::Partitions;
           });
}

const Input* open_ended_input(const Sweep& sweep) {
    const auto found = std::ranges::find_if(sweep.inputs, [](const Input& input) {
        return costs_leases(input) && open_ended(input) > 0;
    });
    return found == sweep.inputs.end() ? nullptr : &*found;
}

std::vector<StatedStop> given_up_by(const SettingResult& result, const Sweep& sweep) {
    const Candidate one = candidate_of(result, sweep, false);
    std::vector<StatedStop> longest{{true, 0}, {false, 0}};
    for (const StatedStop& stop : stated_stops(sweep, {})) {
        double& length_s = longest[stop.is_pause ? 0 : 1].length_s;
        length_s = std::max(length_s, stop.length_s);
    }
    std::erase_if(
        longest, [&one](const StatedStop& stop) { return stop.survived_by(one) >= stop.length_s; });
    return longest;
}

Support support_of(const Sweep& sweep, const Conclusions& conclusions) {
    const Prices& prices = conclusions.answer.prices;
    // The intervals of such a target already allow for the length of the logs.
    const bool has_limit = lease::limits_losses(conclusions.wants);
    const auto is_short = [has_limit](const Input& input) {
        return !has_limit && input.observed.ns > 0 && input.observed < telling_log;
    };
    const auto says_enough = [&](Input::Kind kind) {
        return std::ranges::any_of(sweep.inputs, [&](const Input& input) {
            return input.kind() == kind && !is_short(input);
        });
    };
    Support support;
    support.open_ended = open_ended_input(sweep);
    support.short_log = !has_limit && sweep.observed.ns > 0 && sweep.observed < telling_log;
    support.without_rate = input_without_rate(sweep, conclusions.wants, prices);
    support.hangs_on_pauses =
        !says_enough(Input::Kind::Pauses) && lease::pause_to_survive(conclusions.wants).ns == 0;
    support.hangs_on_outages = !says_enough(Input::Kind::Outages) &&
                               !says_enough(Input::Kind::Partitions) &&
                               lease::outage_to_survive(conclusions.wants).ns == 0;
    return support;
}

std::string why_not_emitted(const SettingResult& recommended, const Sweep& sweep,
                            const Conclusions& conclusions) {
    if (is_only_described(sweep)) return "";
    const Support support = support_of(sweep, conclusions);
    if (support.open_ended != nullptr)
        return "the length of the longest pauses or outages is unknown";
    if (support.without_rate != nullptr) return "the log is too short to give a rate";
    // Such a long lease was chosen for a reason.
    if (sweep.now && sweep.now->setting.lease > usual_lease &&
        !knows_outages(sweep, conclusions.wants) &&
        (recommended.setting.lease < sweep.now->setting.lease ||
         outage_survived(recommended) < outage_survived(*sweep.now)))
        return "no input says which outages the lease has to survive (--outages, or --outages 0)";
    return "";
}

}  // namespace lockstep::advisor
