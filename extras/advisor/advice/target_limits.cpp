#include "extras/advisor/advice/target_limits.hpp"

#include "extras/advisor/advice/candidate.hpp"

#include <algorithm>

namespace lockstep::advisor {

bool limits_waits(const lease::Want& want) {
    return want.at_least == 0 && (want.metric->unit == "s" || want.metric->unit == "share");
}

namespace {

/// The sweep will draw other random numbers, and must come to the same verdict. So a wait must stay
/// below its limit by `room` times the width of its interval.
bool meets(const lease::Setting& setting, SweepPlan& trial, const std::vector<lease::Want>& wants,
           double room) {
    if (wants.empty()) return true;
    trial.settings = {setting};
    const auto made = sweep(trial);
    if (!made) return false;
    const Figures& figures = made.value().results.front().figures;
    // Such a lease is shorter than an answer takes.
    if (!works(figures)) return limits_waits(wants.front());
    return std::ranges::all_of(wants, [&](const lease::Want& want) {
        const Judged judged = judge(want, figures, made.value().observed);
        if (judged.met != Met::Yes || !limits_waits(want)) return judged.met == Met::Yes;
        const lease::Interval& chance = (figures.*figure_of(*want.metric)).simulation;
        return judged.most + room * (chance.high - chance.low) <= want.at_most;
    });
}

}  // namespace

TargetLimits::TargetLimits(const SweepPlan& plan, const std::vector<lease::Want>& wants)
    : trial_(plan) {
    trial_.marked.clear();
    trial_.now.reset();
    trial_.every_renewal = false;
    trial_.budget = {};
    for (const lease::Want& want : wants)
        (limits_waits(want) ? of_waits_ : others_).push_back(want);
    const auto asks_about = [&wants](std::string_view name) {
        return std::ranges::any_of(
            wants, [name](const lease::Want& want) { return want.metric->name.starts_with(name); });
    };
    // The page lets its reader change these rates, so their random numbers must not move a limit.
    if (!asks_about("without holder")) trial_.world.crashes = {};
    if (!asks_about("without holder") && !asks_about("release")) trial_.world.deploys = {};
    calm_trial_ = trial_;
    Conditions& calm = calm_trial_.world;
    calm.pauses = calm.outages = calm.partitions = {};
    if (!asks_about("failover")) calm.failovers = {};
}

bool TargetLimits::is_long_enough(const SettingResult& one) {
    return meets(one.setting, trial_, others_, 0);
}

std::size_t TargetLimits::count_too_short(Chain chain) {
    const auto first = std::ranges::partition_point(
        chain, [this](const SettingResult& one) { return !is_long_enough(one); });
    return static_cast<std::size_t>(first - chain.begin());
}

std::size_t TargetLimits::count_quick(Chain chain) {
    // Nobody can tell a crash from a pause, so a takeover outlasts each pause that is survived.
    // This rules out most leases without a simulation.
    for (const lease::Want& want : of_waits_)
        if (want.metric->name.starts_with("crash"))
            chain = {chain.begin(),
                     std::ranges::partition_point(chain, [&want](const SettingResult& one) {
                         return pause_survived(one) <= want.at_most;
                     })};
    // Stops seldom change a takeover. Without them, chance cannot move the limit with their rate.
    auto end = std::ranges::partition_point(chain, [this](const SettingResult& one) {
        return meets(one.setting, calm_trial_, of_waits_, 0.75);
    });
    if (end != chain.begin() && !meets(end[-1].setting, trial_, of_waits_, 0))
        end = std::partition_point(chain.begin(), end - 1, [this](const SettingResult& one) {
            return meets(one.setting, trial_, of_waits_, 0.25);
        });
    return static_cast<std::size_t>(end - chain.begin());
}

}  // namespace lockstep::advisor
