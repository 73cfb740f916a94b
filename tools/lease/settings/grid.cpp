#include "tools/lease/settings/grid.hpp"

#include "tools/lease/settings/own_clients.hpp"
#include "tools/lease/settings/system_rules.hpp"

#include <algorithm>
#include <array>

namespace lockstep::lease {
namespace {

/// Like rounded_down(), but the shortest lengths keep their hundredths of a second.
Duration typeable(Duration length, Duration whole_from) {
    if (length < milliseconds(200)) return milliseconds(length.ns / milliseconds(10).ns * 10);
    return rounded_down(length, whole_from);
}

Duration step_after(Duration lease) {
    if (lease < seconds(1)) return milliseconds(20);
    if (lease < seconds(10)) return milliseconds(100);
    if (lease < seconds(20)) return milliseconds(500);
    if (lease < seconds(300)) return seconds(1);
    if (lease < seconds(900)) return seconds(5);
    if (lease < seconds(3'600)) return seconds(30);
    Duration step = seconds(60);
    while (step * 120 <= lease) step = step * 2;
    return step;
}

/// Returns null for Lockstep's own clients, whose default renewal grows with the lease.
const Setting* preset_of(const Setting& setting) {
    if (setting.system.empty() || is_of_own_clients(setting)) return nullptr;
    const auto found = std::ranges::find_if(presets(), [&setting](const Preset& one) {
        return one.setting.system == setting.system &&
               one.setting.accepts_slow_release == setting.accepts_slow_release;
    });
    return found == presets().end() ? nullptr : &found->setting;
}

}  // namespace

std::vector<Duration> grid_leases(Duration longest) {
    std::vector<Duration> leases;
    for (Duration lease = milliseconds(100); lease <= longest; lease += step_after(lease))
        leases.push_back(lease);
    return leases;
}

bool is_round(Duration lease) {
    constexpr std::array<std::int64_t, 14> more_s{5,   7,   150,   180,   240,   300,   450,
                                                  600, 900, 1'200, 1'800, 2'700, 3'600, 5'400};
    const auto is_it = [lease](std::int64_t lease_s) { return seconds(lease_s) == lease; };
    if (std::ranges::any_of(round_leases_s, is_it) || std::ranges::any_of(more_s, is_it))
        return true;
    // From 2 h on: 2, 3, 4, 6, 8, 12, 16, ... hours.
    for (Duration hours = seconds(7'200); hours <= lease; hours = hours * 2)
        if (lease == hours || lease == hours * 3 / 2) return true;
    return false;
}

bool can_set_renewal(const Setting& base) {
    const systems::System* system = system_named(base.system);
    return system == nullptr || system->renewal_is_setting;
}

Duration usual_renewal(const Setting& base, Duration lease) {
    if (const Setting* preset = preset_of(base)) return preset->renew_every;
    Duration renewal = seconds(2);
    for (const std::int64_t rarer_s : {5, 10, 30, 60, 600})
        if (seconds(rarer_s) * 120 <= lease) renewal = std::max(renewal, seconds(rarer_s));
    return renewal;
}

bool adds_no_load(const Setting& setting, const Setting& today) {
    const Setting* preset = preset_of(setting);
    const Duration usual =
        preset != nullptr ? preset->renew_every : own_client_renewal(setting.lease);
    return !can_set_renewal(setting) || setting.renew_every >= std::min(today.renew_every, usual);
}

Duration typeable_renewal(Duration renewal) {
    return renewal < milliseconds(10) ? renewal : typeable(renewal, seconds(3));
}

std::optional<Duration> longest_deadline(const Setting& base, Duration lease, Duration renewal,
                                         Ppm drift, Duration round_trip, Duration least_room) {
    const systems::System* system = system_named(base.system);
    const Setting setting = with_times(base, lease, {}, renewal);
    if (system == nullptr)
        return typeable(shrink(setting.stops_working_after(), drift), seconds(100));
    if (system->deadline != systems::Deadline::FromNextRenewal) return std::nullopt;
    // These libraries leave the room for slow clocks to the user. Keep at least 1% of the lease.
    const Duration room = lease - shrink(lease, {std::max<std::int64_t>(drift.value, 10'000)});
    const Duration safe = std::min(longest_safe_deadline(setting, round_trip) - room,
                                   deadline_with_room(setting, least_room, drift));
    return typeable(system == &patroni ? std::min(safe, (lease - renewal) / 2) : safe,
                    whole_deadlines_from(setting));
}

double surcharge_of(const Setting& setting) {
    return !setting.name.empty() || is_round(setting.lease) ? 1 : 1.03;
}

}  // namespace lockstep::lease
