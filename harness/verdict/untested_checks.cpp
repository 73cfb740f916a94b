#include "harness/verdict/untested_checks.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "harness/effects.hpp"
#include "support/text/text.hpp"

#include <string_view>
#include <vector>

namespace lockstep::harness {

namespace {

std::vector<std::string> unworkable_settings(const Effects& effects) {
    std::vector<std::string> parts;
    const auto add = [&](Effect effect, std::string_view reason, std::string_view repair) {
        if (effects[effect] == 0) return;
        const std::string runs = effects[Effect::Runs] == 1
                                     ? ""
                                     : fmt::format(" in {} of {} runs", grouped(effects[effect]),
                                                   grouped(effects[Effect::Runs]));
        parts.push_back(fmt::format("progress was not tested{}{}, because {}. {}", runs,
                                    effects[Effect::Grants] == 0 ? ", and nobody got a lock" : "",
                                    reason, repair));
    };
    add(Effect::RunsWithTiedTimeouts,
        "the timers leave too few different election timeouts to break a tie",
        "Raise raft.election_timeout_max, or lower cluster.timer_resolution or network.delay");
    add(Effect::RunsWithLateHeartbeats,
        "the answer to a heartbeat can take longer than an election timeout",
        "Raise raft.election_timeout_min, or lower raft.heartbeat, cluster.timer_resolution, "
        "network.delay or disk.sync");
    add(Effect::RunsWithHiddenRefusals,
        "a call that a server forwards to the leader can take longer than an election timeout",
        "Raise raft.election_timeout_min, or lower cluster.timer_resolution, network.delay or "
        "disk.sync");
    add(Effect::RunsWithShortConnections, "connections time out before a message is acknowledged",
        "Raise network.connection_timeout");
    add(Effect::RunsWithoutRoomForNames, "the name of one client fills a shard",
        "Raise service_settings.name_bytes");
    add(Effect::RunsWithShortLease, "a lease or a hold can end before its requests are answered",
        "Raise lease.ttl or lease.hold_max, or lower lease.margin, network.delay or disk.sync");
    return parts;
}

}  // namespace

std::string with_untested_checks(const Effects& effects, const std::string& warning) {
    const auto in_all_runs = [&](Effect effect) {
        return effects[effect] > 0 && effects[effect] == effects[Effect::Runs];
    };
    std::vector<std::string> parts = unworkable_settings(effects);
    if (effects[Effect::WaitsCutShort] > 0)
        parts.emplace_back(
            "the run ended too soon to show an idle holder for workload.must_survive, or a wait "
            "beyond workload.served_within. Set run.quiet higher, or to auto");
    if (in_all_runs(Effect::WaitsGivenUp))
        parts.emplace_back(
            "workload.served_within could not fail, because the workers give up each wait before "
            "that limit. Lower it, or choose another workload.kind. With lockstepd, set "
            "service_settings.client = \"library\"");
    if (in_all_runs(Effect::WaitsUnopposed))
        parts.emplace_back(
            "workload.served_within was not tested, because no rival and no fault made a worker "
            "wait. Add a fault, or raise cluster.clients");
    if (in_all_runs(Effect::HoldsUnopposed))
        parts.emplace_back(
            "workload.must_survive was not tested, because no fault put a healthy holder at "
            "risk. A paused or crashed holder is not healthy. Aim a fault at the servers or at "
            "the links to them, and let workload.hold outlast it");
    if (in_all_runs(Effect::HoldsWithoutLock))
        parts.emplace_back(
            "workload.must_survive could not fail, because this service has no lock to lose");
    if (!warning.empty()) parts.push_back(warning);
    return joined(parts, "; ");
}

}  // namespace lockstep::harness
