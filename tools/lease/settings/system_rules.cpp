#include "tools/lease/settings/system_rules.hpp"

#include "core/base/format.hpp"
#include "core/server/config.hpp"
#include "support/text/text.hpp"
#include "tools/lease/settings/own_clients.hpp"
#include "tools/lease/settings/statistics.hpp"

#include <algorithm>
#include <cstdint>
#include <limits>

namespace lockstep::lease {
namespace {

using systems::Deadline;
using systems::System;
using text::span_text;

/// Returns the shortest time from a renewal until another client may take the lock.
Duration protected_for(const Setting& setting) {
    const Duration kept = setting.lease + setting.expires_late;
    const System* system = system_named(setting.system);
    if (system == nullptr || system->renewal_resolution.ns == 0 || setting.renew_every.ns <= 0)
        return kept;
    const std::int64_t unseen = (system->renewal_resolution.ns - 1) / setting.renew_every.ns;
    return kept - setting.renew_every * unseen;
}

bool counts_from_answer(const Setting& setting) {
    const System* system = system_named(setting.system);
    return system != nullptr && system->deadline == Deadline::FromNextRenewal;
}

/// Patroni's own rule leaves room for any answer that it waits for.
bool needs_room(const Setting& setting) {
    return counts_from_answer(setting) && setting.system != patroni.name;
}

/// client-go tries to release for another renewDeadline, before it stops the leader's work.
std::int64_t deadlines_of(const Setting& setting) {
    return setting.release_on_cancel ? 2 : 1;
}

/// A refused renewal is repeated after the renewal interval, and one that vanishes after `hang`.
/// Returns an interval whose last attempt before the deadline is no later than either's.
Duration retry_after_hang(const Setting& setting, Duration hang) {
    const Duration room = setting.believes_for() - setting.renew_every - milliseconds(20);
    const Duration longer = std::max(hang, setting.renew_every);
    const Duration shorter = std::min(hang, setting.renew_every);
    if (shorter.ns <= 0 || room < longer) return longer;
    const std::int64_t attempts = room.ns / longer.ns;
    return std::min(longer, shorter * (room.ns / shorter.ns) / attempts);
}

std::string why_lease_refused(const System& system, Duration lease) {
    if (system.granted(lease) == lease) return "";
    const std::string found =
        fmt::format("{} does not grant a lease of {}", system.title, span_text(lease));
    if (lease >= system.shortest_lease && lease <= system.longest_lease)
        return found + "; expected whole seconds";
    return fmt::format("{}{}{}; expected at {} {}", found,
                       system.server_defaults.empty() ? "" : " with ", system.server_defaults,
                       lease < system.shortest_lease ? "least" : "most",
                       span_text(system.granted(lease)));
}

std::string why_patroni_refuses(const Setting& setting) {
    const std::int64_t second = seconds(1).ns;
    if (setting.deadline.ns % second == 0 && setting.renew_every.ns % second == 0 &&
        setting.deadline >= seconds(3) &&
        setting.renew_every + setting.deadline * 2 <= setting.lease)
        return "";
    return fmt::format(
        "Patroni does not keep a ttl of {} with a retry_timeout of {} and a loop_wait of {}; "
        "expected whole seconds, retry_timeout >= 3 and loop_wait + 2 x retry_timeout <= ttl",
        span_text(setting.lease), span_text(setting.deadline), span_text(setting.renew_every));
}

}  // namespace

const System* system_named(std::string_view name) {
    static constexpr System configured_zookeeper = [] {
        System system = systems::zookeeper;
        system.longest_lease = milliseconds(std::numeric_limits<std::int32_t>::max());
        return system;
    }();
    if (name == systems::zookeeper.name) return &configured_zookeeper;
    if (name == own_clients.name) return &own_clients;
    return name == patroni.name ? &patroni : systems::find(name);
}

std::string server_change_for(const Setting& setting) {
    if (is_of_own_clients(setting)) return own_server_change_for(setting);
    if (setting.system.empty() && setting.lease > server::Config().ttl_max)
        return fmt::format("Raise ttl_max to {:.10g} s or more on all servers.",
                           in_seconds(setting.lease));
    const System& system = systems::zookeeper;
    if (setting.system != system.name || setting.lease <= system.longest_lease) return "";
    return fmt::format(
        "Raise maxSessionTimeout to {} or more on all servers. With {}, {} silently cuts a session "
        "to {}.",
        setting.lease.ns / milliseconds(1).ns, system.server_defaults, system.title,
        span_text(system.longest_lease));
}

bool releases_at_exit(const Setting& setting) {
    const System* system = system_named(setting.system);
    return system == nullptr || system->releases_at_exit || setting.release_on_cancel;
}

Duration rounded_down(Duration length, Duration whole_from) {
    const Duration step = length >= whole_from ? seconds(1) : milliseconds(100);
    return step * (length.ns / step.ns);
}

Duration whole_deadlines_from(const Setting& setting) {
    return seconds(setting.release_on_cancel ? 10 : 3);
}

Setting defaults_of(const System& system, Duration lease) {
    Setting setting;
    setting.system = system.name;
    setting.renew_every = system.renew_every.of(lease);
    setting.retry_every = system.retry_every;
    setting.lock_delay = system.lock_delay;
    setting.drift_bound = {};
    setting.margin = {};
    // Real timers drift apart. Without a little jitter, renewals would stay in step with the ticks
    // of the servers and with the polls of the waiters.
    setting.jitter_percent = system.expiry_tick.ns > 0 ? 1 : 0;
    if (system.waiters_count_lease)
        setting.poll_jitter_percent = std::max<std::int64_t>(system.poll_jitter_percent, 1);
    setting.poll_every = system.poll_every;
    setting.waiters_count_lease = system.waiters_count_lease;
    setting.renewals_write = system.renewals_write;
    setting.failover_extends = system.failover_extends;
    return with_times(setting, lease, system.renew_deadline.of(lease), setting.renew_every);
}

Setting with_times(const Setting& base, Duration lease, Duration deadline, Duration renew_every) {
    Setting setting = base;
    setting.lease = lease;
    setting.deadline = deadline;
    setting.renew_every = renew_every;
    const System* system = system_named(base.system);
    if (system == nullptr) {
        if (base.retry_every == base.renew_every) setting.retry_every = renew_every;
        if (base.poll_every == base.renew_every) setting.poll_every = renew_every;
        return setting;
    }
    if (system == &own_clients) {
        follow_own_clients(setting);
        return setting;
    }
    if (system->retry_every.ns == 0) setting.retry_every = renew_every;
    if (system->waiters_count_lease && system->poll_every.ns == 0) setting.poll_every = renew_every;
    setting.expires_late = lease * (system->keeps_leases - 1);
    if (system->deadline == Deadline::FromNextRenewal)
        setting.deadline_grace = renew_every;
    else if (deadline == lease)  // how --now says that the program has no deadline of its own
        setting.deadline = {};
    return base.requests_hang ? in_partitions(setting) : setting;
}

Setting in_partitions(Setting setting) {
    setting.requests_hang = true;
    if (setting.system == systems::kubernetes.name) {
        // Without a timeout, only the health check ends a request on a dead connection.
        const bool is_repeated = setting.deadline > systems::kubernetes_health_check;
        setting.retry_every =
            retry_after_hang(setting, is_repeated ? request_timeout(setting) : setting.deadline);
    }
    if (setting.system == systems::dynamodb.name)
        setting.retry_every = retry_after_hang(setting, systems::dynamodb_timeout);
    if (setting.system != systems::zookeeper.name) return setting;
    const Duration read_timeout = systems::zookeeper_read_timeout.of(setting.lease);
    const Duration wait = read_timeout - setting.renew_every;
    // The model's jitter makes retries early, which must not let a second one fit into the lease.
    const Duration for_jitter = wait * 3 * setting.jitter_percent / 200;
    // A holder that stops before it reconnects depends only on how TCP repeats the lost ping.
    const bool reconnects = setting.believes_for() > read_timeout + for_jitter + milliseconds(20);
    setting.retry_every =
        std::max(reconnects ? wait + for_jitter : Duration{}, systems::zookeeper.retry_every);
    return setting;
}

bool waits_for_timeout(const Setting& setting) {
    if (setting.system == systems::kubernetes.name || setting.system == systems::dynamodb.name)
        return setting.retry_every != setting.renew_every;
    return setting.system == systems::zookeeper.name &&
           setting.retry_every > systems::zookeeper.retry_every;
}

Setting waiting_for_answers(Setting setting, Duration answer) {
    if (!setting.system.empty() && !is_of_own_clients(setting))
        setting.retry_every = std::max(setting.retry_every, answer + answer / 8);
    return setting;
}

std::string why_refused(const System& system, const Setting& setting) {
    if (std::string why = why_lease_refused(system, setting.lease); !why.empty()) return why;
    if (setting.lock_delay > system.longest_lock_delay)
        return system.longest_lock_delay.ns == 0
                   ? fmt::format("{} has no lock delay; leave out --lock-delay", system.title)
                   : fmt::format("{} does not keep a lock delay of {}; expected at most {}",
                                 system.title, span_text(setting.lock_delay),
                                 span_text(system.longest_lock_delay));
    const Duration rarest = system.rarest_renewal.of(setting.lease);
    if (setting.renew_every.ns <= 0 || setting.renew_every > rarest)
        return fmt::format("{} cannot renew a lease of {} every {}; expected above 0, up to {}",
                           system.client, span_text(setting.lease), span_text(setting.renew_every),
                           span_text(rarest));
    if (&system == &patroni) return why_patroni_refuses(setting);
    if (system.deadline != Deadline::FromNextRenewal) return "";
    // Divides first, because the product of a long time could overflow.
    const Duration jittered = setting.renew_every / 100 * system.poll_jitter_percent;
    if (setting.deadline < setting.lease && setting.deadline > jittered) return "";
    return fmt::format(
        "{} refuses a deadline of {} with a lease of {} and renewals every {}; expected "
        "leaseDuration > renewDeadline > 1.2 x retryPeriod",
        system.client, span_text(setting.deadline), span_text(setting.lease),
        span_text(setting.renew_every));
}

/// Leaves as much room for clocks and answers as Lockstep's own client does.
Duration longest_safe_deadline(const Setting& setting, Duration round_trip, Ppm drift) {
    const Setting own;
    const Duration safe = std::max(protected_for(setting), Duration{});
    const Duration room = shrink(safe, {std::max(drift.value, own.drift_bound.value)}) -
                          own.margin - setting.deadline_grace;
    if (!counts_from_answer(setting)) return room;
    const std::int64_t deadlines = deadlines_of(setting);
    // `room` must cover all deadlines plus the wait for one answer. That wait is `round_trip`, but
    // at most one deadline, because the client then gives up. So the wait is at most room /
    // (deadlines + 1).
    return (room - std::min(round_trip, std::max(room, Duration{}) / (deadlines + 1))) / deadlines;
}

Duration room_for_answer(const Setting& setting, Ppm drift) {
    if (!needs_room(setting)) return {};
    const Duration on_its_clock = setting.deadline_grace + setting.deadline * deadlines_of(setting);
    const std::int64_t rate = std::max<std::int64_t>(million - drift.value, 1);
    const __int128 works = (static_cast<__int128>(on_its_clock.ns) * million + rate - 1) / rate;
    return protected_for(setting) -
           Duration{static_cast<std::int64_t>(std::min<__int128>(works, Duration::max().ns / 2))};
}

Duration usual_room() {
    static const Duration room =
        room_for_answer(defaults_of(systems::kubernetes, systems::kubernetes.lease));
    return room;
}

bool is_short_of_room(const Setting& setting, Ppm drift) {
    return needs_room(setting) &&
           (room_for_answer(setting) < usual_room() ||
            room_for_answer(setting, drift) < usual_room() - milliseconds(50));
}

Duration deadline_with_room(const Setting& setting, Duration room, Ppm drift) {
    if (!needs_room(setting)) return Duration::max();
    const Duration works = shrink(std::max(protected_for(setting) - room, Duration{}), drift);
    return (works - setting.deadline_grace) / deadlines_of(setting);
}

/// Patroni uses retry_timeout, which is our `deadline`. client-go uses half of the deadline, but at
/// least 1 s (see resourcelock.NewFromKubeconfig).
Duration request_timeout(const Setting& setting) {
    if (!counts_from_answer(setting)) return Duration::max();
    return setting.system == patroni.name ? setting.deadline
                                          : std::max(setting.deadline / 2, seconds(1));
}

std::string why_unfit(const Setting& setting, const RoundTrips& round_trips) {
    const System* system = system_named(setting.system);
    if (system == nullptr || system->deadline != Deadline::FromNextRenewal) return "";
    if (round_trips.slowest.ns > 0 &&
        setting.deadline > longest_safe_deadline(setting, round_trips.slowest)) {
        const Duration answer = std::min(round_trips.slowest, setting.deadline);
        return fmt::format(
            "{} starts to count when the last answer arrives. If that answer takes {}, a cut-off "
            "leader works for {}, and a second leader can start after {}",
            system->client, span_text(answer),
            span_text(answer + setting.believes_for() +
                      (setting.release_on_cancel ? setting.deadline : Duration{})),
            span_text(std::max(protected_for(setting), Duration{})));
    }
    const Duration timeout = request_timeout(setting);
    if (timeout > round_trips.slow + round_trips.slow / 10) return "";
    return fmt::format(
        "{} gives up on a request after {}, which leaves no margin for a round trip of {}",
        system->client, span_text(timeout), span_text(round_trips.slow));
}

std::string why_unsafe(const Setting& setting) {
    const System* system = system_named(setting.system);
    if (system == nullptr || system->deadline != Deadline::FromNextRenewal) return "";
    const Duration longest = longest_safe_deadline(setting);
    if (setting.deadline <= longest) return "";
    const Duration tenths = milliseconds(longest.ns / milliseconds(100).ns * 100);
    const bool releases = setting.release_on_cancel;
    return fmt::format(
        "{} starts the deadline one retry period after the last renewal{}, so a cut-off leader "
        "works for {}, and a second leader can start after {}; expected {}",
        system->client, releases ? ", and then tries to release for as long" : "",
        span_text(setting.believes_for() + (releases ? setting.deadline : Duration{})),
        span_text(std::max(protected_for(setting), Duration{})),
        tenths > setting.renew_every / 100 * system->poll_jitter_percent
            ? "a longer lease, or a deadline of at most " + span_text(tenths)
            : "a longer lease");
}

std::optional<Ppm> drift_borne(const Setting& setting, Duration round_trip) {
    // client-go and Patroni wait at most one deadline for an answer.
    const auto late = notices_late(
        setting, counts_from_answer(setting) ? std::min(round_trip, setting.deadline) : round_trip);
    if (!late) return std::nullopt;
    const Duration next_starts = protected_for(setting) + setting.lock_delay;
    const Duration spare = next_starts - setting.believes_for() - *late;
    if (spare.ns < 0 || next_starts.ns <= 0) return std::nullopt;
    return Ppm{
        static_cast<std::int64_t>(static_cast<__int128>(spare.ns) * million / next_starts.ns)};
}

bool can_overlap(const Setting& setting, Ppm drift, Duration round_trip) {
    const std::optional<Ppm> borne = drift_borne(setting, round_trip);
    return !borne || borne->value < drift.value;
}

bool has_fixed_deadline(const Setting& setting) {
    return system_named(setting.system) != nullptr && setting.deadline.ns == 0;
}

bool overlaps_avoidably(const Setting& setting, Ppm drift, Duration round_trip) {
    if (!can_overlap(setting, drift, round_trip)) return false;
    // Lockstep's clients bear the most drift with short leases, such as their default.
    return !has_fixed_deadline(setting) ||
           (is_of_own_clients(setting) && !can_overlap(own_client_defaults(), drift, round_trip));
}

bool overlaps_after_cut(const System& system) {
    return system.deadline == Deadline::None || system.deadline == Deadline::FromAnswer;
}

bool has_own_deadline(const Setting& setting) {
    const System* system = system_named(setting.system);
    return system != nullptr && system->renew_deadline.times == 0 && setting.deadline.ns > 0;
}

std::optional<Duration> notices_late(const Setting& setting, Duration round_trip) {
    const System* system = system_named(setting.system);
    if (system == nullptr || has_own_deadline(setting) || system->deadline == Deadline::FromSending)
        return Duration{};
    if (system->deadline == Deadline::None) return std::nullopt;
    return round_trip + system->checks_deadline_every +
           (setting.release_on_cancel ? setting.deadline : Duration{});
}

Duration wait_after_expiry(const Setting& setting) {
    const System* system = system_named(setting.system);
    if (system == nullptr || system->lock_delay_retry.ns == 0) return setting.lock_delay;
    const Duration retry = system->lock_delay_retry;
    return retry * ((setting.lock_delay.ns + retry.ns - 1) / retry.ns);
}

Skew skew_survived(const Setting& setting, Duration round_trip) {
    const auto late = notices_late(setting, round_trip);
    if (!late) return {};
    const bool plain = setting.system.empty();
    const Duration safe = plain ? setting.lease : protected_for(setting);
    const Duration works = plain ? setting.stops_working_after() : setting.believes_for() + *late;
    return {in_seconds(safe) / in_seconds(works), std::max(safe - works, Duration{})};
}

}  // namespace lockstep::lease
