#include "extras/advisor/advice/upper_bounds.hpp"

#include "core/base/format.hpp"
#include "extras/advisor/model/rate.hpp"
#include "tools/lease/settings/statistics.hpp"
#include "tools/lease/settings/system_rules.hpp"

#include <algorithm>
#include <cmath>

namespace lockstep::advisor {
namespace {

/// The model gives ZooKeeper's client the longest time to reconnect. With partitions, it also lets
/// requests hang that a server would refuse, or TCP would repeat.
bool reconnects_sooner(const lease::Setting& setting) {
    return setting.system == systems::zookeeper.name &&
           (lease::waits_for_timeout(setting) || !lease::has_own_deadline(setting));
}

/// The model ends the hold at the holder's deadline. client-go and Patroni start their deadline
/// only with the next renewal (leaderelection.go, `renew`). Consul's client has none, and its
/// servers keep a session for two leases.
bool outlives_pauses(const lease::Setting& setting) {
    return !lease::has_own_deadline(setting) &&
           (setting.deadline_grace.ns > 0 || setting.expires_late.ns > 0 ||
            reconnects_sooner(setting));
}

/// The model tries once in each interval. Redisson's LockTask renews through `syncedEval`, which
/// makes up to four more attempts, 1 to 2 s apart (BaseConfig: retryAttempts, retryDelay).
bool outlives_outages(const lease::Setting& setting) {
    return setting.system == systems::redis.name || reconnects_sooner(setting) ||
           lease::waits_for_timeout(setting);
}

bool has_losses_by(const SettingResult& result, bool pauses) {
    return result.figures.losses.value > 0 &&
           std::ranges::any_of(result.causes, [pauses](const Cause& cause) {
               return cause.losses > 0 && (cause.kind == Harm::Kind::Pause) == pauses;
           });
}

/// Returns how many of the input's stops in a month are longer than `limit`.
double stops_beyond(const Input& input, Duration limit) {
    if (const auto source = assumed_source(input)) {
        if (source->longest <= limit) return 0;
        return source->per_day * 30 *
               (source->shortest >= limit
                    ? 1
                    : lease::in_seconds(source->longest - limit) /
                          lease::in_seconds(source->longest - source->shortest));
    }
    double count = 0;
    for (const logs::Bucket& bucket : input.lengths)
        if (bucket.above >= limit) count += static_cast<double>(bucket.count);
    return input.observed.ns > 0 ? count / std::max(lease::in_months(input.observed), 1.0 / 30) : 0;
}

bool outlives(const lease::Setting& setting, bool pauses) {
    return pauses ? outlives_pauses(setting) : outlives_outages(setting);
}

bool outlives(const lease::Setting& setting, const Input& input) {
    return outlives(setting, input.kind() == Input::Kind::Pauses);
}

/// True if some losses come from events of a kind that the real client survives better.
bool overstates(const SettingResult& result) {
    return (outlives_pauses(result.setting) && has_losses_by(result, true)) ||
           (outlives_outages(result.setting) && has_losses_by(result, false));
}

/// Returns the monthly losses by the kinds of events that the real client survives no better.
double certain_losses(const SettingResult& result) {
    double all = 0;
    double certain = 0;
    for (const Cause& cause : result.causes) {
        all += static_cast<double>(cause.losses);
        if (!outlives(result.setting, cause.kind == Harm::Kind::Pause))
            certain += static_cast<double>(cause.losses);
    }
    return all > 0 ? result.figures.losses.value * certain / all : 0;
}

}  // namespace

bool is_upper_bound(const SettingResult& result, const Sweep& sweep) {
    // With the other kinds of events, the real client may also do worse than the model.
    return overstates(result) && std::ranges::all_of(sweep.inputs, [&](const Input& input) {
               return !costs_leases(input) || outlives(result.setting, input) ||
                      stops_beyond(input, {}) == 0;
           });
}

std::string upper_bound_text(const Sweep& sweep) {
    const auto found = std::ranges::find_if(sweep.results, overstates);
    const SettingResult* result = found != sweep.results.end() ? &*found : nullptr;
    if (sweep.now && overstates(*sweep.now)) result = &*sweep.now;
    if (result == nullptr) return "";
    if (lease::waits_for_timeout(result->setting))
        return fmt::format(
            "Expiries are an upper bound: with --partitions, each failed renewal hangs until {}'s "
            "client times out, also in --outages.",
            lease::system_named(result->setting.system)->title);
    if (reconnects_sooner(result->setting))
        return "Expiries are an upper bound: ZooKeeper's client often reconnects sooner than the "
               "model's.";
    if (outlives_outages(result->setting))
        return "Expiries by outages are an upper bound: the real client repeats a failed renewal "
               "four times, and survives longer outages if Redis keeps its keys.";
    return fmt::format(
        "Expiries by pauses are an upper bound: the real client survives a pause until {}.",
        result->setting.expires_late.ns > 0 ? "twice its TTL is over"
                                            : "another can take its lease");
}

bool may_lose_only(const Sweep& sweep, double losses, Duration in) {
    if (!sweep.now || !overstates(*sweep.now)) return false;
    const lease::Setting& now = sweep.now->setting;
    // A waiter that polls sees the last renewal late, and the end of the lease, too.
    const Duration certain = now.lease + now.expires_late + now.poll_every * 2;
    double expected = certain_losses(*sweep.now) * lease::in_months(in);
    for (const Input& input : sweep.inputs)
        if (costs_leases(input) && outlives(now, input))
            expected += stops_beyond(input, certain) * lease::in_months(in);
    return losses >= expected - 2 * std::sqrt(expected);
}

}  // namespace lockstep::advisor
