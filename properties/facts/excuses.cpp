#include "properties/facts/excuses.hpp"

#include "core/base/assert.hpp"
#include "properties/facts/property_traits.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <functional>
#include <tuple>

namespace lockstep::properties {
namespace excuse_table {
namespace {

using enum ExcuseId;
using enum ExcuseKind;
using enum PropertyId;

bool any(PropertyId /*id*/, std::string_view /*kind*/) {
    return true;
}

template <PropertyId... ids>
bool one_of(PropertyId id, std::string_view /*kind*/) {
    return ((id == ids) || ...);
}

template <CheckedIn runs>
bool all_but(PropertyId id, std::string_view /*kind*/) {
    return !is_checked_in(runs, id);
}

template <Assumption assumption>
bool needs(PropertyId id, std::string_view /*kind*/) {
    const Description& property = describe(id);
    return std::ranges::contains(std::span(property.needs).first(property.need_count), assumption,
                                 &Need::assumption);
}

/// The one part of LOCK-5 that is a time limit.
bool is_slow_release(PropertyId id, std::string_view kind) {
    return id == Lock5 && kind == "release-not-applied";
}

bool waits_for_leader(PropertyId id, std::string_view kind) {
    return one_of<Avail1, Live1, Live2, Live3, Live4>(id, kind) || is_slow_release(id, kind);
}

/// Cost is among these, because clients that get no answer keep retrying. LIVE-5 is not: its user
/// has set that limit, whatever goes wrong.
bool needs_progress(PropertyId id, std::string_view kind) {
    const Concern concern = traits_of(id).concern;
    return is_slow_release(id, kind) ||
           (id != Live5 && (concern == Concern::Availability || concern == Concern::Liveness ||
                            concern == Concern::Cost));
}

bool awaits_refusal(PropertyId id, std::string_view kind) {
    return id == Avail1 && (kind == "release-unanswered" || kind == "acquire-unanswered");
}

/// What clients believe and do, and what resources accept, must be right whatever replicas say.
bool rests_on_replicas(PropertyId id, std::string_view /*kind*/) {
    const Topic topic = traits_of(id).topic;
    return id != Raft5 && topic != Topic::Beliefs && topic != Topic::LateAct &&
           topic != Topic::Resource;
}

constexpr std::string_view whole_run = "the whole run";
constexpr std::string_view from_then_on = "from then on";

constexpr std::array rows{
    ExcuseRow{NotReported, DoesNotApply, "not-reported", any, whole_run,
              "the service does not report what the check needs"},
    ExcuseRow{OwnWorker, DoesNotApply, "own-worker", all_but<CheckedIn::Worker>, whole_run,
              "limits on time and effort assume the built-in workloads"},
    ExcuseRow{LeftOut, DoesNotApply, "left-out", any, whole_run,
              "the matcher in add_workload() leaves it out"},
    ExcuseRow{NoLease, DoesNotApply, "no-lease", one_of<Lock3>, whole_run,
              "these locks belong to connections, and have no lease"},
    ExcuseRow{NoPreVotes, DoesNotApply, "no-pre-votes", one_of<Avail2>, whole_run,
              "without pre-votes, any server that comes back may depose the leader"},
    ExcuseRow{NoHealing, DoesNotApply, "no-healing", one_of<Avail2, Avail3, Avail4>, whole_run,
              "another Raft is held to this limit only in runs that heal"},
    ExcuseRow{UnseenChanges, DoesNotApply, "unseen-changes", one_of<Avail1, Avail2, Avail3, Avail4>,
              whole_run, "the library's leaders did not show their changes of members"},
    ExcuseRow{FullOfNames, DoesNotApply, "full-of-names", one_of<Cost3>, whole_run,
              "a shard logs each time that it fills up with names, and no event shows that"},
    ExcuseRow{UnseenDelays, DoesNotApply, "unseen-delays", one_of<Wake2>, whole_run,
              "no event shows when a crowd or a short network.tail delays a notice"},

    ExcuseRow{DishonestDisk, Happened, "disk-honest", needs<Assumption::DiskHonest>, from_then_on,
              "a disk lost or changed what it had stored"},
    ExcuseRow{WrongClockRate, Happened, "clock-rate", needs<Assumption::ClockRate>, from_then_on,
              "clocks ran outside the declared bound"},
    ExcuseRow{StoppedClock, Happened, "clock-runs", needs<Assumption::ClockRuns>, from_then_on,
              "a clock stopped"},
    ExcuseRow{LostMajority, Happened, "majority-lives", needs<Assumption::MajorityLives>,
              from_then_on, "no majority of the servers was running"},
    ExcuseRow{Restore, Happened, "restore", all_but<CheckedIn::Restore>, from_then_on,
              "the cluster was restored from a backup"},
    ExcuseRow{TiedElection, Happened, "tied-election", waits_for_leader,
              "that election, and the time to recover from it",
              "an election was tied several times by chance"},
    ExcuseRow{KnownDifference, Happened, "known-difference", rests_on_replicas, from_then_on,
              "replicas of two versions differed in a way that known.toml accepts"},

    ExcuseRow{AlikeTimeouts, TightSettings, "alike-timeouts", needs_progress, whole_run,
              "the timers leave too few different election timeouts to break a tie",
              "Raise raft.election_timeout_max, or lower cluster.timer_resolution, network.delay "
              "or disk.sync"},
    ExcuseRow{LateHeartbeats, TightSettings, "late-heartbeats", needs_progress, whole_run,
              "the answer to a heartbeat can take longer than an election timeout",
              "Raise raft.election_timeout_min, or lower raft.heartbeat, "
              "cluster.timer_resolution, network.delay or disk.sync"},
    ExcuseRow{ShortConnections, TightSettings, "short-connections", needs_progress, whole_run,
              "connections time out before a message is acknowledged",
              "Raise network.connection_timeout"},
    ExcuseRow{NoRoomForNames, TightSettings, "no-room-for-names", needs_progress, whole_run,
              "the name of one client fills a shard", "Raise service_settings.name_bytes"},
    ExcuseRow{ShortLease, TightSettings, "short-lease", needs_progress, whole_run,
              "a lease or a hold can end before its requests are answered",
              "Raise lease.ttl or lease.hold_max, or lower lease.margin, network.delay or "
              "disk.sync"},
    ExcuseRow{SlowForwarding, TightSettings, "slow-forwarding", awaits_refusal, whole_run,
              "a call that a server forwards to the leader can take longer than an election "
              "timeout",
              "Raise raft.election_timeout_min, or lower cluster.timer_resolution, network.delay "
              "or disk.sync"},
    ExcuseRow{SlowNotices, TightSettings, "slow-notices", one_of<Wake2>, whole_run,
              "the notice of a grant can take half a renewal interval",
              "Raise lease.renew_every, or lower network.delay or disk.sync"},
};
static_assert(rows.size() == static_cast<std::size_t>(SlowNotices) + 1);
static_assert(std::ranges::is_sorted(rows, std::less(), &ExcuseRow::id));

bool concerns(const Excuse& excuse, PropertyId id, std::string_view kind) {
    return excuse.only.value_or(id) == id && row_of(excuse.id).covers(id, kind);
}

bool covers(const Excuse& excuse, const Violation& violation) {
    const sim::SimTime last = violation.stands_for_more ? sim::SimTime::never() : violation.at;
    return concerns(excuse, violation.id, violation.kind) && last <= excuse.to &&
           std::tie(excuse.from.at, excuse.from.ordinal) <=
               std::tie(violation.at, violation.ordinal);
}

}  // namespace
}  // namespace excuse_table

std::span<const ExcuseRow> excuse_rows() {
    return excuse_table::rows;
}

const ExcuseRow& row_of(ExcuseId id) {
    return excuse_table::rows.at(static_cast<std::size_t>(id));
}

std::optional<ExcuseId> excuse_called(std::string_view name) {
    const auto rows = excuse_rows();
    const auto row = std::ranges::find(rows, name, &ExcuseRow::name);
    return row == rows.end() ? std::nullopt : std::optional(row->id);
}

ExcuseId excuse_for(Assumption broken) {
    const std::optional<ExcuseId> row = excuse_called(to_string(broken));
    LOCKSTEP_ASSERT(row.has_value(), "assumption={}", static_cast<int>(broken));
    return row.value_or(ExcuseId());
}

std::optional<ExcuseId> why_not_judged(PropertyId id, std::span<const Excuse> excuses) {
    for (const Excuse& excuse : excuses)
        if (excuse_table::concerns(excuse, id, "") &&
            row_of(excuse.id).kind == ExcuseKind::DoesNotApply)
            return excuse.id;
    return std::nullopt;
}

void find_excuse(Violation& violation, std::span<const Excuse> excuses) {
    if (violation.excused_by) violation.excuse = excuse_for(violation.excused_by->assumption);
    for (const Excuse& excuse : excuses) {
        const int gives = row_of(excuse.id).kind == ExcuseKind::TightSettings ? 1 : 2;
        if (gives > leniency(violation) && excuse_table::covers(excuse, violation))
            violation.excuse = excuse.id;
    }
}

int leniency(const Violation& violation) {
    if (!violation.excuse) return violation.excused_by ? 2 : 0;
    return row_of(*violation.excuse).kind == ExcuseKind::TightSettings ? 1 : 2;
}

const ExcuseRow* doubt_about(const Report& report) {
    if (!report.first || !report.first->excuse) return nullptr;
    const ExcuseRow& row = row_of(*report.first->excuse);
    return row.kind == ExcuseKind::TightSettings ? &row : nullptr;
}

}  // namespace lockstep::properties
