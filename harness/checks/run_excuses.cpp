#include "harness/checks/run_excuses.hpp"

#include "harness/services.hpp"
#include "harness/services/built_in.hpp"
#include "harness/services/unused_settings.hpp"
#include "properties/facts/property_traits.hpp"
#include "properties/facts/setup.hpp"
#include "scenarios/format/call_times.hpp"

#include <algorithm>

namespace lockstep::harness {
namespace run_excuses {
namespace {

using properties::ExcuseId;
using properties::PropertyId;

std::optional<ExcuseId> why_not_judged(const scenario::Resolved& settings,
                                       const ServiceEntry& service, PropertyId id) {
    if (id == PropertyId::Lock3 && service.face.locks_by_connection) return ExcuseId::NoLease;
    if (!has_evidence(service, id)) return ExcuseId::NotReported;
    if (!settings.workload.worker.empty() && !is_checked_in(properties::CheckedIn::Worker, id))
        return ExcuseId::OwnWorker;
    return service.rules->why_not_judged(settings, id);
}

std::optional<ExcuseId> obstacle_to_elections(const scenario::Resolved& settings,
                                              bool may_have_tied) {
    const Duration round =
        settings.timer_resolution + settings.server_link.delay.max * 2 + settings.disk.sync_max;
    if (may_have_tied && settings.servers.size() > 1 &&
        settings.election_max - settings.election_min < round)
        return ExcuseId::AlikeTimeouts;
    if (stretch(settings.heartbeat, settings.drift_bound) + round >=
        shrink(settings.election_min, settings.drift_bound))
        return ExcuseId::LateHeartbeats;
    return std::nullopt;
}

std::vector<ExcuseId> tight_settings(const scenario::Resolved& settings, bool may_have_tied) {
    std::vector<ExcuseId> all = rules_of(settings.service).tight_settings(settings);
    if (const auto obstacle = obstacle_of(settings, may_have_tied))
        all.insert(all.begin(), *obstacle);
    return all;
}

/// The user wants to see an expected violation, and the miss of a limit that they have tightened.
bool is_users_demand(const scenario::Resolved& settings, PropertyId id) {
    using enum PropertyId;
    const bool has_slack = id == Avail1 || id == Live2 || id == Live3 || id == Live4 || id == Lock5;
    return (has_slack && settings.slack < scenario::RunSettings().slack) ||
           std::ranges::contains(settings.expected_violations, properties::code_of(id));
}

}  // namespace
}  // namespace run_excuses

bool restores(const scenario::Resolved& settings) {
    return rules_of(settings.service).lost_at(settings).ns > 0;
}

std::optional<properties::ExcuseId> obstacle_of(const scenario::Resolved& settings,
                                                bool may_have_tied) {
    using properties::ExcuseId;
    const ServiceEntry& service = *find_service(settings.service);
    // We do not know how much time a user's own service needs.
    if (service.built_in_as.empty()) return std::nullopt;
    if (settings.client_link.connection_timeout <= settings.client_link.delay.max * 2 &&
        (settings.client_link.mode == sim::LinkMode::Ordered ||
         settings.server_link.mode == sim::LinkMode::Ordered))
        return ExcuseId::ShortConnections;
    if (uses_key(service.face, "raft.election_timeout_min"))
        if (const auto obstacle = run_excuses::obstacle_to_elections(settings, may_have_tied))
            return obstacle;
    if (!is_own_service(settings.service)) return std::nullopt;
    if (const auto obstacle = service.rules->obstacle(settings)) return obstacle;
    const Duration call = scenario::CallTimes(settings).idle_call(service.rules->hops(settings));
    if (settings.usable_ttl() < settings.renew_every + call * 2 ||
        (settings.hold_max.ns > 0 &&
         shrink(settings.hold_max, settings.drift_bound) - settings.margin < call))
        return ExcuseId::ShortLease;
    return std::nullopt;
}

std::vector<properties::Excuse> excuses_of(const scenario::Resolved& settings, bool may_have_tied) {
    using properties::ExcuseId;
    const ServiceEntry& service = *find_service(settings.service);
    const std::vector<ExcuseId> tight = run_excuses::tight_settings(settings, may_have_tied);
    std::vector<properties::Excuse> all;
    for (const properties::PropertyId id : properties::all_properties()) {
        if (const auto why = run_excuses::why_not_judged(settings, service, id))
            all.push_back({*why, id});
        else if (!tight.empty() && !run_excuses::is_users_demand(settings, id))
            for (const ExcuseId setting : tight) all.push_back({setting, id});
    }
    if (restores(settings)) {
        const Duration lost = std::min(service.rules->lost_at(settings), settings.faults_for);
        all.push_back({ExcuseId::Restore, {}, {sim::SimTime() + lost, {}, 0}});
    }
    return all;
}

}  // namespace lockstep::harness
