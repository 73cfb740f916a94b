#pragma once

#include "scenarios/plan/known_systems.hpp"
#include "tools/lease/settings/setting.hpp"

#include <optional>
#include <string>
#include <string_view>

/// Applies the facts about a known system to a setting (Setting::system).
namespace lockstep::lease {

/// Patroni 4.1.4: patroni/config.py (limits), __main__.py (the loop), ha.py (it demotes after one
/// call has failed for retry_timeout, and deletes its key at a shutdown) and dcs/etcd.py (retries).
/// The lease is ttl, the deadline is retry_timeout, and the renewal interval is loop_wait. It has
/// no model in `compare`, so systems::all() lacks it.
inline constexpr systems::System patroni{
    .name = "patroni",
    .title = "Patroni",
    .client = "Patroni",
    .version = "4.1.4",
    .lease = seconds(30),
    .renew_every = {1, 3},
    .renew_deadline = {1, 3},
    .shortest_lease = seconds(20),
    .whole_seconds = true,
    .renewal_is_setting = true,
    .deadline = systems::Deadline::FromNextRenewal,
    .retry_every = seconds(1),
    .renewals_write = true,
    .warning =
        "PostgreSQL goes on as a primary while Patroni is paused, unless a watchdog stops it. The "
        "figures are without failsafe_mode.",
};

/// Returns the system with this name, or null. ZooKeeper has the longest lease that its servers can
/// be configured to grant: maxSessionTimeout in ZooKeeperServer.java, an int of milliseconds.
const systems::System* system_named(std::string_view name);
/// Returns what to change on the servers before they grant this lease, or an empty text.
std::string server_change_for(const Setting& setting);
/// False if the next holder has to wait for the lease after a deploy.
bool releases_at_exit(const Setting& setting);
/// With round trips slower than this, we advise against Kubernetes' ReleaseOnCancel, because two
/// leaders could overlap. The new leader may start as soon as the release is stored, while the old
/// leader works until the answer to its release arrives.
inline constexpr Duration slowest_harmless_release = milliseconds(100);
/// Rounds down to whole seconds from `whole_from`, and otherwise to tenths of a second.
Duration rounded_down(Duration length, Duration whole_from = seconds(3));
/// Returns the length from which an advised deadline is rounded down to whole seconds. If the
/// deadline must fit into the lease twice, rounding wastes twice as much, and so starts later.
Duration whole_deadlines_from(const Setting& setting);

/// Returns what a user of the system gets who chooses nothing but the lease.
Setting defaults_of(const systems::System& system, Duration lease);
/// Returns `base` with these three times, and with all values that follow from them.
Setting with_times(const Setting& base, Duration lease, Duration deadline, Duration renew_every);

/// Returns `setting` with a retry interval that is longer than the round-trip time `answer`. This
/// makes the simulated holder, which retries on a timer, act like a real client that waits for the
/// answer first. Settings for Lockstep's own clients are returned unchanged.
Setting waiting_for_answers(Setting setting, Duration answer);
/// Returns `setting` with the retries of a client whose packets may vanish. ZooKeeper's reconnects
/// at its read timeout, and if that attempt is lost too, it waits until the lease is over. Those of
/// Kubernetes and DynamoDB wait for their timeouts. with_times() keeps this behaviour.
Setting in_partitions(Setting setting);
/// True if the setting has the slow retries of in_partitions().
bool waits_for_timeout(const Setting& setting);

/// Returns the reason why the system does not accept the setting, or an empty text.
std::string why_refused(const systems::System& system, const Setting& setting);
/// Returns a reason if the chosen deadline lets a cut-off holder work beyond its lease, or else an
/// empty text. Such a setting can be simulated, but is never recommended.
std::string why_unsafe(const Setting& setting);
/// Returns how slow the clock of a cut-off holder may run, so that it still stops before the next
/// holder starts. std::nullopt: it stops too late even with a perfect clock.
std::optional<Ppm> drift_borne(const Setting& setting, Duration round_trip);
/// True if a cut-off holder that is not paused can work beside the next one.
bool can_overlap(const Setting& setting, Ppm drift, Duration round_trip);
/// True if the client derives its deadline from the lease, or has none.
bool has_fixed_deadline(const Setting& setting);
/// Like can_overlap(), but false if the client has a fixed deadline that is too late with any
/// lease.
bool overlaps_avoidably(const Setting& setting, Ppm drift, Duration round_trip = {});
/// Returns the longest deadline that is safe if a renewal takes up to `round_trip`. May be
/// negative.
///
/// A slow renewal needs a shorter deadline. client-go and Patroni start their timers when the
/// answer arrives, but the lease began when the service stored the renewal, up to a round trip
/// earlier.
Duration longest_safe_deadline(const Setting& setting, Duration round_trip = {}, Ppm drift = {});
/// Returns the time that the setting leaves for the answer to a renewal, before two leaders are
/// possible at this drift. Zero for a client that needs no such room.
Duration room_for_answer(const Setting& setting, Ppm drift = {});
/// Returns the room that client-go's default times leave. The advice leaves less only if the user
/// asks for that (SweepPlan::room_is_given).
Duration usual_room();
/// True if the setting leaves less than usual_room(). The drift may use up 50 ms of the room, so
/// that the error of an ordinary clock does not rule out client-go's default times.
bool is_short_of_room(const Setting& setting, Ppm drift);
/// Returns the longest deadline that leaves this whole room at this drift. Duration::max() for a
/// client that needs no room.
Duration deadline_with_room(const Setting& setting, Duration room, Ppm drift = {});
/// Returns the time after which the client gives up on a request, or Duration::max().
Duration request_timeout(const Setting& setting);
/// Returns why the setting is unsuitable for these round trips, or "". Either the slowest round
/// trip could lead to two leaders, or the 99.9th percentile could make requests time out. An
/// unsuitable setting is never recommended.
std::string why_unfit(const Setting& setting, const RoundTrips& round_trips);

/// True if a network partition can lead to two holders in this system, whatever its configuration:
/// the disconnected holder may still be working when the next holder starts.
bool overlaps_after_cut(const systems::System& system);
/// True if the setting has a deadline that the library lacks, so that the program has to keep it.
bool has_own_deadline(const Setting& setting);
/// Returns how long a cut-off holder may work after Setting::believes_for(), or std::nullopt if it
/// works until the service answers again.
std::optional<Duration> notices_late(const Setting& setting, Duration round_trip);
/// Returns the time from an expiry to the first attempt of a waiter after the lock delay.
Duration wait_after_expiry(const Setting& setting);

/// How much slower the holder's clock may run before two clients work at the same time.
struct Skew {
    double ratio = 0;  ///< below 1: they do so even with perfect clocks. 0: there is no deadline
    Duration time;     ///< within one lease; never negative
};
Skew skew_survived(const Setting& setting, Duration round_trip = {});

}  // namespace lockstep::lease
