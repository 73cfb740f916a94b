#include "extras/advisor/advice/margins.hpp"

#include "extras/advisor/model/expectation.hpp"
#include "extras/advisor/model/figures.hpp"
#include "tools/lease/settings/statistics.hpp"
#include "tools/lease/settings/system_rules.hpp"

#include <algorithm>

namespace lockstep::advisor {
namespace {

bool knows_failovers(const Sweep& sweep) {
    return std::ranges::any_of(sweep.inputs, [](const Input& input) {
        return input.kind() == Input::Kind::Failovers &&
               (input.measured || input.said.contains('/'));
    });
}

double middle_losses(const Candidate& one) {
    return (one.losses + one.losses_with_margin) / 2;
}

/// Returns the outage that a setting has to survive, whatever the inputs show.
Duration least_outage(const Sweep& sweep, const lease::Setting& setting) {
    // OpenShift's times stand for outages of its API server, which the inputs need not show.
    if (const lease::Setting& openshift = lease::preset("openshift")->setting;
        setting.accepts_slow_release)
        return outage_borne(lease::waits_for_timeout(setting) ? lease::in_partitions(openshift)
                                                              : openshift);
    return knows_failovers(sweep) ? Duration{} : election_outage + milliseconds(1);
}

}  // namespace

std::vector<StatedStop> stated_stops(const Sweep& sweep, const std::vector<lease::Want>& wants) {
    constexpr Duration longest_simulated_election = milliseconds(1'900);
    std::vector<StatedStop> stops;
    for (const Input& input : sweep.inputs) {
        if (!has_stops(input)) continue;
        Duration longest = longest_event(input);
        if (input.kind() == Input::Kind::Failovers && !input.measured && !input.said.contains('x'))
            longest = std::min(longest, longest_simulated_election);
        if (longest.ns > 0)
            stops.push_back({input.kind() == Input::Kind::Pauses, lease::in_seconds(longest)});
    }
    if (const Duration wanted = lease::outage_to_survive(wants); wanted.ns > 0)
        stops.push_back({false, lease::in_seconds(wanted)});
    if (const Duration wanted = lease::pause_to_survive(wants); wanted.ns > 0)
        stops.push_back({true, lease::in_seconds(wanted)});
    return stops;
}

bool lacks_margin(const Candidate& one, const StatedStop& stop) {
    const double survived = stop.survived_by(one);
    return survived >= stop.length_s && survived < stop.length_s * lease::stop_margin;
}

Margins::Margins(const Sweep& sweep, const std::vector<lease::Want>& wants,
                 std::vector<Candidate>& candidates)
    : most_losses_(lease::unbounded), most_losses_with_margin_(lease::unbounded) {
    if (candidates.empty()) return;
    const auto remove_others = [&] {
        std::erase_if(candidates, [this](const Candidate& one) { return !admit(one); });
    };
    const auto demand = [&](const StatedStop& stop, double enough_s) {
        double most = 0;
        for (const Candidate& one : candidates) most = std::max(most, stop.survived_by(one));
        if (most < stop.length_s) {
            demands_.push_back({stop, enough_s});
            return;
        }
        full_ = full_ && most >= enough_s;
        demands_.push_back({stop, std::min(enough_s, most)});
        remove_others();
    };
    if (const Duration least = least_outage(sweep, candidates.front().result->setting);
        least.ns > 0)
        demand({}, lease::in_seconds(least));
    for (const StatedStop& stop : stated_stops(sweep, wants))
        demand(stop, stop.length_s * lease::stop_margin);
    double limit = lease::unbounded;
    for (const lease::Want& want : wants)
        if (lease::limits_losses({want})) limit = std::min(limit, want.at_most);
    if (std::ranges::any_of(candidates, [limit](const Candidate& one) {
            return one.losses_with_margin <= limit;
        })) {
        most_losses_with_margin_ = limit;
    } else {
        full_ = false;
        most_losses_ = middle_losses(std::ranges::min(candidates, {}, middle_losses));
    }
    remove_others();
}

std::string_view Margins::objection_to(const Candidate& one) const {
    constexpr std::string_view narrow = "too little margin";
    for (const Demand& demand : demands_) {
        const double survived = demand.stop.survived_by(one);
        if (survived < demand.stop.length_s || survived >= demand.enough_s) continue;
        if (demand.stop.length_s > 0) return narrow;
        return one.result->setting.accepts_slow_release ? "survives less than OpenShift's times"
                                                        : "does not survive an election";
    }
    const bool loses_more =
        middle_losses(one) > most_losses_ || one.losses_with_margin > most_losses_with_margin_;
    return loses_more ? narrow : "";
}

}  // namespace lockstep::advisor
