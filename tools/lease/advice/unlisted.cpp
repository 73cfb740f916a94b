#include "tools/lease/advice/unlisted.hpp"

#include "tools/lease/advice/allowance.hpp"
#include "tools/lease/model/expectation.hpp"
#include "tools/lease/model/fast_forward.hpp"
#include "tools/lease/model/figures.hpp"
#include "tools/lease/model/occurrences.hpp"

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <optional>
#include <set>

namespace lockstep::lease {
namespace {

constexpr std::int64_t shortest_unlisted_s = 2;
constexpr std::int64_t longest_unlisted_s = 7'200;

/// Keeps only the two ends of each range, so that a lease adds few settings.
Choices with_ends_only(Choices choices) {
    // Unlike a list, a range may contain impossible values.
    for (Choice* choice : {&choices.renew, &choices.deadline, &choices.lock_delay})
        choice->listed.clear();
    choices.points = 2;
    choices.round_lease = false;
    choices.base.name.clear();
    return choices;
}

/// Returns nothing if the system, or another option, rules out this lease.
std::vector<Setting> settings_with_lease(Choices choices, std::int64_t lease_s) {
    choices.lease = {Choice::Kind::Fixed, seconds(lease_s), seconds(lease_s), {}, {}};
    auto settings = settings_of(choices);
    return settings ? std::move(settings).value() : std::vector<Setting>{};
}

/// Returns the shortest lease with two significant digits that survives an event of this length.
std::optional<std::int64_t> surviving_lease_s(const Choices& choices, Duration event) {
    std::int64_t step = 1;
    for (std::int64_t lease_s = shortest_unlisted_s; lease_s <= longest_unlisted_s;
         lease_s += step) {
        if (lease_s == step * 100) step *= 10;
        for (const Setting& setting : settings_with_lease(choices, lease_s))
            if (outage_borne(setting) >= event) return lease_s;
    }
    return std::nullopt;
}

/// The longest events that a lease should survive.
struct Troubles {
    std::vector<Duration> lengths;
    Duration reach;  ///< no longer lease is worth trying
};

Troubles troubles_of(const Conditions& world, Duration outage_wanted) {
    Troubles troubles;
    // With the usual renewals, a lease of 2.5 times an event loses nothing. The next event of a
    // log may be longer.
    const auto add = [&troubles](Duration length, bool logged) {
        length = std::min(length, seconds(longest_unlisted_s));
        troubles.lengths.push_back({std::llround(static_cast<double>(length.ns) * stop_margin)});
        troubles.reach = std::max(troubles.reach, logged ? length * 6 : length * 5 / 2);
    };
    for (const auto& [kind, source] : stop_sources(world))
        if (source->happens()) add(longest_of(*source), source->from_series());
    if (world.round_trip.any()) add(longest_of(world.round_trip), false);
    if (outage_wanted.ns > 0) add(outage_wanted + milliseconds(1), false);
    return troubles;
}

/// Returns the shortest lease that survives each trouble, and round leases.
std::set<std::int64_t> leases_worth_trying_s(const Choices& choices, const Troubles& troubles) {
    // The allowance for unseen stops speaks for about 15 s, even if all known events are short.
    const Duration reach = std::max(troubles.reach, usual_lease);
    std::set<std::int64_t> leases;
    for (const Duration length : troubles.lengths)
        if (const auto lease_s = surviving_lease_s(choices, length)) leases.insert(*lease_s);
    bool any_possible = false;
    for (std::int64_t decade = 1; decade <= longest_unlisted_s; decade *= 10)
        for (const std::int64_t tenths : {20, 30, 40, 50, 70, 100, 150}) {
            const std::int64_t lease_s = decade * tenths / 10;
            if (lease_s > longest_unlisted_s) return leases;
            leases.insert(lease_s);
            any_possible = any_possible || !settings_with_lease(choices, lease_s).empty();
            if (any_possible && seconds(lease_s) >= reach) return leases;
        }
    return leases;
}

/// The time for a simulation grows with its renewals. A setting is quick if it takes a fraction of
/// a second, or at most as long as the slowest listed setting.
bool is_quick_to_simulate(const Setting& setting, const SweepPlan& plan, const Conditions& world) {
    const bool computed = computes_renewals(plan) &&
                          FastForward(setting, world, plan.seed, seconds(3'600)).possible();
    const std::int64_t most_renewals = computed ? 12'000'000 : 1'000'000;
    const Duration most_often =
        std::ranges::min(plan.settings, {}, &Setting::renew_every).renew_every;
    return setting.renew_every >= std::min(most_often, plan.span / most_renewals);
}

bool is_close_to_listed(Duration lease, const SweepPlan& plan) {
    return std::ranges::any_of(plan.settings, [lease](const Setting& listed) {
        // A slightly shorter lease cannot save a fifth. A slightly longer one can, because it may
        // survive what the listed one does not.
        return lease <= listed.lease && lease >= listed.lease / 5 * 4;
    });
}

}  // namespace

std::vector<Setting> unlisted_settings(const Choices& choices, const SweepPlan& plan,
                                       Duration outage_wanted) {
    std::vector<Setting> all;
    if (plan.settings.empty()) return all;
    const Choices few = with_ends_only(choices);
    const Conditions world = simulated_world(plan);
    for (const std::int64_t lease_s : leases_worth_trying_s(few, troubles_of(world, outage_wanted)))
        for (const Setting& setting : settings_with_lease(few, lease_s))
            if (!is_close_to_listed(setting.lease, plan) &&
                is_quick_to_simulate(setting, plan, world))
                all.push_back(setting);
    return all;
}

}  // namespace lockstep::lease
