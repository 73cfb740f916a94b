#include "extras/compare/experiment.hpp"

#include "core/base/assert.hpp"
#include "extras/compare/costs.hpp"
#include "harness/catalogue.hpp"
#include "harness/meters/strength_meter.hpp"
#include "harness/services.hpp"
#include "scenarios/format/scenario_fields.hpp"
#include "scenarios/format/scenario_values.hpp"

#include <algorithm>
#include <array>
#include <iterator>
#include <string_view>
#include <utility>

namespace lockstep::compare {
namespace {

constexpr Duration longest_fault = seconds(3'600);
constexpr Strength largest_rate_error = 90'000;  ///< a simulated clock cannot run slower
/// Some clients repeat a request that came before the first election only after ten seconds.
constexpr Duration warm_up = seconds(12);

std::string key_of(const std::string& set) {
    const std::string key = set.substr(0, set.find('='));
    constexpr std::string_view draw = "draw.";
    return key.starts_with(draw) ? key.substr(draw.size()) : key;
}

/// Returns the longest duration that the setting names, or zero.
Duration longest_in(const std::string& set) {
    Duration longest;
    for (const std::string& value : scenario::split(set.substr(set.find('=') + 1)))
        if (scenario::DurationRange range; scenario::parse(value, range))
            longest = std::max(longest, range.max);
    return longest;
}

Scale scale_of(scenario::Scenario scenario) {
    scenario.lease.ttl.min = scenario.lease.ttl.max;
    const scenario::Resolved settings = harness::resolve(scenario, 1);
    Scale scale{settings.ttl, harness::takeover_time(settings), warm_up, warm_up + settings.ttl};
    scale.renews = scenario::value_of(scenario, "service_settings.renewal") != "none";
    return scale;
}

}  // namespace

Result<Experiment> Experiment::of(const Row& row, const std::string& scenario,
                                  const std::vector<std::string>& user_sets) {
    Experiment made;
    made.trouble_ = find_trouble(scenario);
    made.user_sets_ = user_sets;
    // The faults of a user's file were chosen for the lease in that file.
    made.row_sets_ =
        made.trouble_ == nullptr ? row.sets() : together(row.sets(), row.lease_sets(user_sets));
    auto as_written = harness::load_scenario(scenario, {});
    if (!as_written) return as_written.error();
    made.as_written_ = std::move(as_written).value();
    const auto service =
        made.trouble_ == nullptr
            ? harness::load_scenario(scenario, made.sets_at(0))
            : harness::load_scenario(calm_scenario,
                                     together(made.row_sets_, service_sets(user_sets)));
    if (!service) return service.error();
    made.scale_ = scale_of(service.value());
    if (made.trouble_ == nullptr) return made;
    made.fit_to_user();
    for (const Strength strength : {made.searches() ? weakest : made.strongest_, made.strongest_})
        if (const auto loaded = harness::load_scenario(scenario, made.sets_at(strength)); !loaded)
            return loaded.error();
    return made;
}

void Experiment::fit_to_user() {
    dial_ = trouble_->dial;
    std::optional<Duration> fixed;
    for (const std::string& set : user_sets_) {
        const std::string key = key_of(set);
        const Duration span = longest_in(set);
        if (key == dial_.key) {
            fixed = span;
        } else if (key == "run.faults_for" && span > Duration{}) {
            scale_.earliest = std::min(scale_.earliest, span / 6);
            scale_.latest = std::min(scale_.latest, span / 3);
            scale_.room = span - scale_.latest;
        } else if (key.starts_with("fault[") && (key.ends_with(".at") || key.ends_with(".for"))) {
            longer_ += span;
        }
    }
    Duration longest = fixed.value_or(std::max(longest_fault, scale_.takeover * 3));
    if (dial_.key.ends_with(".for")) longest = std::min(longest, scale_.room);
    strongest_ =
        dial_.unit == Unit::Percent ? largest_rate_error : std::max(weakest, strength_of(longest));
    if (fixed) dial_ = {};
}

std::optional<Experiment> Experiment::with(const std::vector<std::string>& sets,
                                           std::optional<Strength> limit) const {
    const scenario::Scenario before = at(strongest_);
    scenario::Scenario after = before;
    if (!scenario::apply_sets(after, sets) || !harness::check_service(after) || after == before)
        return std::nullopt;
    Experiment changed = *this;
    changed.user_sets_ = together(user_sets_, sets);
    if (searches() && limit) changed.strongest_ = std::min(strongest_, *limit);
    return changed;
}

Strength Experiment::strength_of_run(std::uint64_t number) const {
    constexpr std::uint64_t long_run_every = 100;  // one such run costs as much as twenty others
    if (!searches() || number % long_run_every == 1) return strongest_;
    if (number % long_run_every == 11) return std::max(weakest, strongest_ / 6);
    const Strength lease = strength_of(scale_.lease);
    const Strength takeover = strength_of(scale_.takeover);
    using Ladder = std::array<Strength, 10>;
    const Ladder spans{takeover * 3 / 2, takeover * 2, 1'000, takeover * 3, lease / 2,
                       takeover * 5 / 4, 100,          lease, 5'000,        lease * 3 / 4};
    const Ladder rates{50'000, 70'000, 1'000, 10'000, 30'000, 5'000, 100, 20'000, 2'000, 40'000};
    const Ladder& ladder = dial_.unit == Unit::Percent ? rates : spans;
    return std::clamp(ladder[number % ladder.size()], weakest, strongest_);
}

std::vector<std::string> Experiment::sets_at(Strength strength) const {
    std::vector<std::string> sets = row_sets_;
    if (trouble_ != nullptr) {
        const Fitted fitted = trouble_->fit(scale_, strength);
        sets = together(std::move(sets), fitted.sets);
        sets.push_back("run.faults_for=" + scenario::text_of(std::max(fitted.faults_for + longer_,
                                                                      as_written_.run.faults_for)));
    }
    for (const std::string& users : user_sets_)
        std::erase_if(sets, [&](const std::string& set) {
            return set.starts_with(users.substr(0, users.find('=')) + "=");
        });
    return together(std::move(sets), user_sets_);
}

scenario::Scenario Experiment::at(Strength strength) const {
    scenario::Scenario scenario = as_written_;
    const auto applied = scenario::apply_sets(scenario, sets_at(strength));
    LOCKSTEP_ASSERT(applied.has_value(), "{}", applied.error().message);
    return scenario;
}

std::vector<std::string> service_sets(const std::vector<std::string>& sets) {
    constexpr std::array<std::string_view, 7> kept{
        "cluster.servers=", "lease.", "raft.", "limits.", "network.", "disk.", "service_settings."};
    std::vector<std::string> found;
    std::copy_if(sets.begin(), sets.end(), std::back_inserter(found), [&](const std::string& set) {
        return std::ranges::any_of(kept,
                                   [&](std::string_view key) { return set.starts_with(key); });
    });
    return found;
}

std::vector<std::string> together(std::vector<std::string> all,
                                  const std::vector<std::string>& more) {
    all.append_range(more);
    return all;
}

}  // namespace lockstep::compare
