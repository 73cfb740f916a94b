#pragma once

#include "extras/advisor/advice/costs.hpp"
#include "extras/advisor/advice/margins.hpp"
#include "extras/advisor/logs/series/read.hpp"
#include "extras/advisor/model/expectation.hpp"
#include "extras/advisor/model/figures.hpp"
#include "extras/advisor/model/rate.hpp"
#include "tests/extras/advisor/drawn_question.hpp"
#include "tests/extras/advisor/logs/read_text.hpp"
#include "tools/lease/settings/grid.hpp"
#include "tools/lease/settings/own_clients.hpp"
#include "tools/lease/settings/statistics.hpp"
#include "tools/lease/settings/system_rules.hpp"

#include <algorithm>
#include <functional>
#include <optional>
#include <set>

/// Judges advice by trying every setting of a grid. It shares the cost and the model with the
/// program, but nothing of its search.
namespace lockstep::test::plain_grid {

using drawn_question::Question;
using drawn_question::Stops;

inline Duration length_of(double seconds) {
    return milliseconds(std::llround(seconds * 1'000));
}

/// Returns values from `low` to `high` at this ratio, in tenths below `whole_from` and whole above.
inline std::set<double> typed_values(double low, double high, double ratio, double whole_from) {
    std::set<double> values;
    for (int step = 0; low * std::pow(ratio, step) <= high; ++step) {
        const double value = low * std::pow(ratio, step);
        values.insert(value < whole_from ? std::ceil(value * 10 - 1e-6) / 10
                                         : std::ceil(value - 1e-6));
    }
    return values;
}

class Grid {
public:
    explicit Grid(const Question& question) {
        base_ = lease::preset(question.preset.empty() ? "lockstep" : question.preset)->setting;
        base_.release_on_cancel = base_.release_on_cancel || question.releases;
        if (base_.system == "kubernetes") least_room_s_ = 3;  // as with 15/10/2 s
        for (const Stops& stops : question.stops) add(stops);
        if (plan_.world.partitions.happens()) base_ = lease::in_partitions(base_);
        for (const std::string& want : question.wants)
            wants_.push_back(lease::parse_want(want).value());
        plan_.span = seconds(std::int64_t{8} * 86'400);
        plan_.searched = true;  // only for speed
        inputs_ = advisor::sweep_without_results(plan_).value();
        inputs_.searched = false;
        prices_ = {question.crashes_a_month.value_or(30.0 / 7),
                   question.loss_cost_s.value_or(lease::limits_losses(wants_) ? 0 : 600),
                   question.deploys_a_month.value_or(0), question.loss_cost_s.has_value()};
    }

    /// Leaves out settings with less time for a reply than today's has.
    Grid& keeping_room_of(const std::optional<advisor::SettingResult>& today) {
        if (today && base_.system == "kubernetes")
            least_room_s_ = std::max(least_room_s_, room_s(today->setting));
        return *this;
    }

    const advisor::Sweep& inputs() const { return inputs_; }
    const std::vector<lease::Want>& wants() const { return wants_; }
    double cost(const advisor::Candidate& one) const { return advisor::choice_cost(one, prices_); }

    advisor::SettingResult simulated(const lease::Setting& setting) const {
        advisor::SweepPlan plan = plan_;
        plan.settings = {setting};
        return advisor::sweep(plan).value().results.front();
    }

    /// Returns a valid setting that renews no more often, and no more rarely than usual, pleases
    /// `is_wanted` and meets all targets, or an empty text.
    std::string find(double renewal_s,
                     const std::function<bool(const advisor::Candidate&)>& is_wanted) const {
        const advisor::Expectation expectation(plan_.world, base_.retry_every);
        std::vector<std::pair<double, lease::Setting>> hopeful;
        for (const lease::Setting& setting : settings(renewal_s)) {
            advisor::SettingResult result;
            result.setting = setting;
            result.expected = expectation.of(setting);
            result.figures.outage_borne = advisor::outage_borne(setting);
            const advisor::Candidate one = advisor::candidate_of(result, inputs_, true);
            if (may_meet_targets(one) && is_wanted(one))
                hopeful.emplace_back(one.crash_wait + lease::in_seconds(setting.renew_every),
                                     setting);
        }
        // The quickest have the best chance with a limit for takeovers.
        constexpr std::size_t most_simulated = 25;
        std::ranges::stable_sort(hopeful, {}, [](const auto& one) { return one.first; });
        hopeful.resize(std::min(hopeful.size(), most_simulated));
        for (const auto& [slow_takeover, setting] : hopeful) {
            const advisor::SettingResult result = simulated(setting);
            if (clearly_meets_targets(result) &&
                is_wanted(advisor::candidate_of(result, inputs_, true)))
                return advisor::setting_text(setting);
        }
        return "";
    }

private:
    static double room_s(const lease::Setting& setting) {
        const int deadlines = setting.release_on_cancel ? 2 : 1;
        return lease::in_seconds(setting.lease - setting.renew_every -
                                 setting.deadline * deadlines);
    }

    void add(const Stops& stops) {
        advisor::Conditions& world = plan_.world;
        advisor::Source& source = stops.option == "pauses"       ? world.pauses
                                  : stops.option == "outages"    ? world.outages
                                  : stops.option == "partitions" ? world.partitions
                                                                 : world.failovers;
        if (stops.log_days > 0)
            source.series =
                lockstep::logs::read_text(stops.file(), stops.log(), {}).value().front();
        else
            source = advisor::parse_rate("", stops.rate(), {}).value();
        source.said = stops.log_days > 0 ? stops.file() : stops.rate();
    }

    std::vector<lease::Setting> settings(double renewal_s) const {
        const systems::System* system = lease::system_named(base_.system);
        const bool has_deadline = system == nullptr || base_.deadline.ns > 0;
        std::vector<lease::Setting> all;
        for (const double lease_s :
             typed_values(1, 5'000, 1.03, system && system->whole_seconds ? 0 : 20)) {
            std::set<double> renewals = typed_values(
                renewal_s,
                std::max(renewal_s,
                         lease::in_seconds(lease::usual_renewal(base_, length_of(lease_s)))),
                1.3, 3);
            if (lease::is_of_own_clients(base_))
                std::erase_if(renewals,
                              [lease_s](double every_s) { return every_s * 3 > lease_s; });
            if (system != nullptr && !system->renewal_is_setting)
                renewals = {lease::in_seconds(system->renew_every.of(length_of(lease_s)))};
            for (const double every_s : renewals) {
                // Only the longest valid deadline counts. A shorter one is worse in every figure,
                // but would evade the demand for a margin by giving up on a stop.
                std::optional<lease::Setting> longest;
                for (const double deadline_s :
                     has_deadline ? deadlines(lease_s, every_s) : std::set<double>{0}) {
                    lease::Setting setting = lease::with_times(
                        base_, length_of(lease_s), length_of(deadline_s), length_of(every_s));
                    if (lease::why_not(setting).empty() && lease::why_unsafe(setting).empty() &&
                        (least_room_s_ <= 0 || room_s(setting) >= least_room_s_))
                        longest = std::move(setting);
                }
                if (longest) all.push_back(std::move(*longest));
            }
        }
        return all;
    }

    std::set<double> deadlines(double lease_s, double every_s) const {
        if (base_.system.empty()) return {lease_s * 0.999 - 0.1, lease_s * 0.8};
        std::set<double> all;
        const double usable_s = lease_s - every_s - std::max(least_room_s_, 0.0);
        for (const double room : {usable_s, usable_s / 2})
            for (const double less : {0.0, 0.1, 0.6, 1.0, 2.0})
                if (const double deadline = room - less; deadline > 0.1)
                    all.insert(deadline < 3 ? std::floor(deadline * 10) / 10
                                            : std::floor(deadline));
        return all;
    }

    bool may_meet_targets(const advisor::Candidate& one) const {
        return std::ranges::all_of(wants_, [&one](const lease::Want& want) {
            if (want.at_least > 0) return one.outage_survived > want.at_least;
            return (want.metric->unit == "s" ? one.crash_wait : one.result->expected->losses) <=
                   want.at_most;
        });
    }

    bool clearly_meets_targets(const advisor::SettingResult& result) const {
        std::vector<lease::Want> strict = wants_;
        for (lease::Want& want : strict)
            if (want.metric->unit == "s") want.at_most *= drawn_question::clear_share_of_limit;
        return advisor::qualifies(result, inputs_, strict);
    }

    lease::Setting base_;
    double least_room_s_ = 0;
    advisor::SweepPlan plan_;
    advisor::Sweep inputs_;
    std::vector<lease::Want> wants_;
    advisor::Prices prices_;
};

}  // namespace lockstep::test::plain_grid
