#include "tools/lease/advice/choice.hpp"

#include "tools/lease/advice/costs.hpp"
#include "tools/lease/model/excerpts.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::lease {
namespace {

std::vector<Candidate> qualified(const Sweep& sweep, const std::vector<Want>& wants,
                                 bool allowance) {
    std::vector<Candidate> all;
    for (const SettingResult& result : sweep.results)
        if (qualifies(result, sweep, wants)) all.push_back(candidate_of(result, sweep, allowance));
    return all;
}

/// Returns the longest stop that the advice weighs without any excerpt.
Duration longest_with_rate(const Sweep& sweep, const std::vector<Want>& wants) {
    Duration longest = outage_to_survive(wants);
    for (const Input& input : sweep.inputs)
        if (costs_leases(input) && !may_be_one_incident(input) && longest_event(input).ns > 0 &&
            input.name != "round trips")
            longest = std::max({longest, longest_event(input), election_outage});
    return longest;
}

}  // namespace

Chooser::Chooser(const Sweep& sweep, const std::vector<Want>& wants, const Prices& prices)
    : sweep_(&sweep),
      wants_(&wants),
      prices_(prices),
      listed_(qualified(sweep, wants, prices.allowance)),
      margins_(sweep, wants, listed_) {
    if (sweep.now && why_now_is_unsafe(sweep).empty() && allows(*sweep.now))
        now_ = candidate(*sweep.now);
}

Chooser Chooser::at(const Prices& prices) const {
    Chooser other = *this;
    other.prices_ = prices;
    return other;
}

Candidate Chooser::candidate(const SettingResult& result) const {
    return candidate_of(result, *sweep_, prices_.allowance);
}

double Chooser::cost(const SettingResult& result) const {
    return choice_cost(candidate(result), prices_);
}

bool Chooser::allows(const SettingResult& result) const {
    return qualifies(result, *sweep_, *wants_) && margins_.admit(candidate(result));
}

const SettingResult* Chooser::best_listed() const {
    const auto best = std::ranges::min_element(listed_, {}, [this](const Candidate& one) {
        return std::pair{choice_cost(one, prices_) * one.surcharge, one.losses};
    });
    return best == listed_.end() ? nullptr : best->result;
}

const SettingResult* Chooser::winner() const {
    if (!now_) return best_listed();
    const double to_beat = (1 - least_saving) * choice_cost(*now_, prices_);
    const bool is_beaten = std::ranges::any_of(
        listed_, [&](const Candidate& one) { return choice_cost(one, prices_) < to_beat; });
    return is_beaten ? best_listed() : now_->result;
}

const Input* input_without_rate(const Sweep& sweep, const std::vector<Want>& wants,
                                const Prices& prices) {
    if (!prices.allowance || is_only_described(sweep)) return nullptr;
    const Input* found = nullptr;
    for (const Input& input : sweep.inputs) {
        const bool adds_nothing =
            costs_leases(input) && input.longest <= longest_with_rate(sweep, wants);
        if (may_be_one_incident(input) && !adds_nothing &&
            (found == nullptr || found->name == "pauses"))
            found = &input;
    }
    return found;
}

bool lacks_rate(const Sweep& sweep, const std::vector<Want>& wants, const Prices& prices) {
    const Input* input = input_without_rate(sweep, wants, prices);
    return input != nullptr && input->name != "pauses";
}

}  // namespace lockstep::lease
