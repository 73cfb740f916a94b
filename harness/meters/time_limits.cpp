#include "harness/meters/time_limits.hpp"

#include "harness/built_in.hpp"
#include "harness/effects.hpp"
#include "harness/services.hpp"
#include "harness/unused_settings.hpp"
#include "properties/facts/property_traits.hpp"
#include "properties/facts/setup.hpp"
#include "scenarios/services/lockstepd/rewrite_time.hpp"
#include "scenarios/services/lockstepd/settings.hpp"

#include <algorithm>
#include <optional>

namespace lockstep::harness {
namespace {

/// Returns how long a healthy, idle service needs to commit and answer a request, at these delays.
Duration plain_call(const scenario::Resolved& settings, Duration to_client, Duration to_server,
                    Duration sync) {
    // lockstepd forwards calls to its leader, which adds two hops.
    std::int64_t hops = is_lockstepd(settings.service) ? 4 : 2;
    if (is_own_service(settings.service) && settings.servers.size() == 1) hops = 0;
    return to_client * 2 + to_server * hops + sync * 2 + settings.timer_resolution;
}

Duration slowest_call(const scenario::Resolved& settings) {
    return plain_call(settings, settings.client_link.delay.max, settings.server_link.delay.max,
                      settings.disk.sync_max);
}

Duration average_call(const scenario::Resolved& settings) {
    const auto mean = [](const sim::DelayModel& delay) { return (delay.min + delay.max) / 2; };
    return plain_call(settings, mean(settings.client_link.delay), mean(settings.server_link.delay),
                      (settings.disk.sync_min + settings.disk.sync_max) / 2);
}

std::optional<Effect> obstacle_to_elections(const scenario::Resolved& settings,
                                            bool may_have_tied) {
    const Duration tick = settings.timer_resolution;
    const Duration round_trip = settings.server_link.delay.max * 2;
    const bool has_peers = settings.servers.size() > 1;
    if (may_have_tied && has_peers &&
        settings.election_max - settings.election_min < tick + round_trip + settings.disk.sync_max)
        return Effect::RunsWithTiedTimeouts;
    if (stretch(settings.heartbeat, settings.drift_bound) + tick + round_trip +
            settings.disk.sync_max >=
        shrink(settings.election_min, settings.drift_bound))
        return Effect::RunsWithLateHeartbeats;
    return std::nullopt;
}

/// True for the real clients of lockstepd. They refuse a grant whose answer has taken two fifths of
/// the lease (docs/server/client.md).
bool needs_quick_grants(const scenario::Resolved& settings) {
    using services::lockstepd::Style;
    if (!is_lockstepd(settings.service)) return false;
    const Style style = services::lockstepd::style.in(settings);
    return style == Style::Wrapper || style == Style::Library;
}

std::optional<Effect> obstacle_of(const scenario::Resolved& settings, bool may_have_tied) {
    const ServiceEntry& service = *find_service(settings.service);
    // We do not know how much time a user's own service needs.
    if (service.built_in_as.empty()) return std::nullopt;
    if (settings.client_link.connection_timeout <= settings.client_link.delay.max * 2 &&
        (settings.client_link.mode == sim::LinkMode::Ordered ||
         settings.server_link.mode == sim::LinkMode::Ordered))
        return Effect::RunsWithShortConnections;
    if (uses_key(service.face, "raft.election_timeout_min"))
        if (const auto obstacle = obstacle_to_elections(settings, may_have_tied)) return obstacle;
    if (!is_own_service(settings.service)) return std::nullopt;
    constexpr std::uint64_t name_of_one_client = 10;
    if (is_lockstepd(settings.service) &&
        services::lockstepd::name_bytes.in(settings) < name_of_one_client)
        return Effect::RunsWithoutRoomForNames;
    const Duration call = slowest_call(settings);
    // An acquire of lockstepd includes a renewal, and so counts as two calls.
    if (needs_quick_grants(settings) && average_call(settings) * 2 > settings.ttl * 2 / 5)
        return Effect::RunsWithShortLease;
    if (settings.usable_ttl() < settings.renew_every + call * 2 ||
        (settings.hold_max.ns > 0 &&
         shrink(settings.hold_max, settings.drift_bound) - settings.margin < call))
        return Effect::RunsWithShortLease;
    return std::nullopt;
}

/// True if a stalled service could be the cause of this violation. For example, clients that get no
/// answer keep retrying, and so exceed a limit on cost.
///
/// Returns false for LIVE-5, which checks time limits that the user set. The user wants to see
/// those violations whatever their cause.
bool needs_progress(const properties::Violation& violation) {
    if (violation.id == properties::PropertyId::Lock5)
        return violation.kind == "release-not-applied";
    const properties::Traits& traits = properties::traits_of(violation.id);
    return traits.setting != properties::Requires::ServedWithin &&
           (traits.concern == properties::Concern::Availability ||
            traits.concern == properties::Concern::Liveness ||
            traits.concern == properties::Concern::Cost);
}

bool expects_violation(const scenario::Resolved& settings, properties::PropertyId id) {
    return std::ranges::count(settings.expected_violations, properties::code_of(id)) > 0;
}

}  // namespace

/// The limit allows a request to wait for one log rewrite, and for the log appends of all other
/// workers. Returns zero (no known limit) if the scenario sets a delay per KiB or a CPU cost per
/// message. The time then depends on the snapshot size and the load.
Duration longest_request(const scenario::Resolved& settings) {
    if (!is_raft_or_lockstepd(settings.service)) return {};
    if (settings.server_link.per_kib.ns > 0 || settings.disk.per_kib.ns > 0) return {};
    if (settings.message_cost.ns > 0) return {};
    const std::uint64_t workers =
        settings.clients.size() * settings.sessions + settings.rude_clients.size() * 4;
    const auto appends = static_cast<std::int64_t>(1 + 2 * workers / settings.append_entries);
    const std::int64_t reordered = settings.server_link.reorder_ppm > 50'000 ? 5 : 1;
    const Duration at_leader =
        (settings.server_link.delay.max * 8 * reordered + settings.disk.sync_max * 6) * appends +
        settings.timer_resolution;
    if (!is_lockstepd(settings.service)) return at_leader;
    // Add the time to connect to a server, and for that server to forward the call to the leader.
    return at_leader + settings.client_link.delay.max * 4 +
           settings.server_link.delay.max * 2 * reordered + settings.timer_resolution;
}

Duration time_for_notice(const scenario::Resolved& settings) {
    if (!is_lockstepd(settings.service))
        return settings.client_link.delay.max + settings.longest_queue();
    // Allow three calls. The server renews the lease before it answers a waiter. The client may
    // repeat its acquire meanwhile, and after a long wait it renews once more before it uses the
    // lock. WAKE-2 tolerates a few late notices, so average delays are enough.
    // The checker adds `prompt` to this time, so subtract it here.
    return average_call(settings) * 3 + services::lockstepd::time_for_rewrites(settings) +
           settings.longest_queue() - properties::prompt;
}

/// An outage may last live1_bound() (ten election timeouts), plus extra time for clients to time
/// out and retry. The extra time doubles the bound, but never raises it above 20 s. For example,
/// 3 s becomes 6 s, 15 s becomes 20 s, and 30 s stays 30 s.
Duration longest_outage(const scenario::Resolved& settings) {
    if (!is_raft_or_lockstepd(settings.service)) return {};
    return std::clamp(seconds(20), settings.live1_bound(), settings.live1_bound() * 2);
}

Duration slack_of(const scenario::Resolved& settings) {
    if (settings.slack < scenario::RunSettings().slack) return settings.slack;
    // Allow time for three calls: an earlier call in the queue, the call itself, and one retry.
    if (!is_lockstepd(settings.service))
        return std::max(settings.slack, slowest_call(settings) * 3);
    // With `lockstepd`, allow two more, because an acquire may also open a session and renew it.
    // Opening the session and acquiring may each wait for snapshots.
    return std::max(settings.slack, slowest_call(settings) * 5 +
                                        services::lockstepd::time_for_rewrites(settings) * 2);
}

/// A follower forwards a call again if the leader's answer takes an election timeout. It cannot
/// pass on a refusal while another copy may still succeed, so it answers "outcome unknown" until
/// the client asks the leader (docs/server/service.md). With a shorter slack, the call is late
/// anyway.
bool may_hide_refusals(const scenario::Resolved& settings) {
    const Duration answer =
        plain_call(settings, {}, settings.server_link.delay.max, settings.disk.sync_max);
    return is_lockstepd(settings.service) && settings.servers.size() > 1 &&
           std::min(answer, slack_of(settings)) >= settings.election_min &&
           !expects_violation(settings, properties::PropertyId::Avail1);
}

void excuse_unworkable_settings(const scenario::Resolved& settings, bool may_have_tied,
                                Outcome& outcome) {
    const std::optional<Effect> obstacle = obstacle_of(settings, may_have_tied);
    for (const properties::Report& report : outcome.reports)
        if (report.id == properties::PropertyId::Avail1 && report.forgone)
            outcome.effects.add(Effect::RunsWithHiddenRefusals);
    if (!obstacle) return;
    bool has_hindered = outcome.exercise.no_grant;
    for (properties::Report& report : outcome.reports) {
        if (report.verdict != properties::Verdict::Violated || !report.first ||
            !needs_progress(*report.first) || expects_violation(settings, report.id))
            continue;
        report = {report.id, properties::Verdict::NotExercised, {}, 0, 0, report.needs, false};
        has_hindered = true;
    }
    if (!has_hindered) return;
    outcome.effects.add(*obstacle);
    // Nearly equal election timeouts can keep Raft from ever electing a leader. The user gets a
    // warning about the timeouts, so drop the redundant warning that the run tested too little.
    if (obstacle == Effect::RunsWithTiedTimeouts) outcome.exercise = {};
}

}  // namespace lockstep::harness
