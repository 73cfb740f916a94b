#pragma once

#include "harness/result/outcome.hpp"
#include "properties/facts/excuses.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <utility>

namespace lockstep::harness {

/// The counts in Outcome::effects. Results store them by position, so add new ones at the end.
enum class Effect : std::uint8_t {
    Runs,       ///< that have these counts; runs of the adversary and of earlier releases have none
    Failovers,  ///< see LeaderChanges
    Grants,     ///< of which a client has learned
    LateWritesRefused,  ///< copies of a write count once, and not at all if one was accepted
    LeasesLost,         ///< interrupted holders: living workers that lost the locks of a session
    /// The same for the grants before the end of `run.faults_for`. The rest of a run grows with the
    /// lease, so only this count can be compared between leases.
    LeasesLostOfFaultTime,
    UnwantedTakeovers,  ///< in which no worker asked for the lock until just before its grant
    HolderCrashes,      ///< counts once for each lock that the worker held
    Renewals,           ///< sent by workers, until they were told to finish
    // Each of the following is 0 or 1 for one run.
    RunsWithoutRival,    ///< no two workers wanted one lock at the same time
    RunsWithoutFencing,  ///< not all reads and writes had a token that the store checked
    RunsBeyondDriftBound,
    RunsWithDamagedDisk,
    // The matcher of a user's worker does not ask for this promise.
    ExclusionLeftOut,
    NoLostGrantLeftOut,
    NoLostUpdateLeftOut,
    // Why workload.served_within could not fail.
    WaitsCutShort,   ///< the workers were told to finish before a wait could reach the limit
    WaitsGivenUp,    ///< each acquire had a timeout below the limit
    WaitsUnopposed,  ///< there was no rival, and no fault made a worker wait
    // Why workload.must_survive could not fail.
    HoldsUnopposed,  ///< no healthy holder had to keep its lock through a fault
    HoldsWithoutLock,
    /// Runs that measured RunsWithLateWrite and RunsWithGrantAtRisk. Version 0.8.0 measured
    /// neither, so this count is 0 in its results.
    RunsWithRiskCounts,
    /// Runs in which a former holder's write reached the store after a newer holder had used the
    /// store. Refused writes, accepted writes and retries all count.
    RunsWithLateWrite,
    /// Runs in which a lock was still held when the server that granted it restarted, or when
    /// another server became the leader.
    RunsWithGrantAtRisk,
    // Each counter below counts the runs in which one kind of bad setting may have kept all
    // workers from getting a lock. See effect_of().
    RunsWithTiedTimeouts,
    RunsWithLateHeartbeats,
    RunsWithShortConnections,
    RunsWithoutRoomForNames,
    RunsWithShortLease,
    RunsWithHiddenRefusals,
    RunsOfOtherService,  ///< 1 if the run's service does not use Lockstep's core
    RunsWithAcceptedLateWrite,
    // Why workload.work_within could not fail.
    WorkCutShort,   ///< the workers were told to finish before a gap could reach the limit
    WorkUnopposed,  ///< nothing stopped the work
    /// A periodic job missed several ticks in a row, and its lease is longer than its period.
    RunsWithSkippedTicks,
    HoldsCutShort,  ///< the run ended before a holder could be idle for too long
};
inline constexpr std::size_t effect_count = static_cast<std::size_t>(Effect::HoldsCutShort) + 1;

/// The counters of bad settings, with the rows that describe them.
inline constexpr std::array<std::pair<Effect, properties::ExcuseId>, 6> obstacles{{
    {Effect::RunsWithTiedTimeouts, properties::ExcuseId::AlikeTimeouts},
    {Effect::RunsWithLateHeartbeats, properties::ExcuseId::LateHeartbeats},
    {Effect::RunsWithHiddenRefusals, properties::ExcuseId::SlowForwarding},
    {Effect::RunsWithShortConnections, properties::ExcuseId::ShortConnections},
    {Effect::RunsWithoutRoomForNames, properties::ExcuseId::NoRoomForNames},
    {Effect::RunsWithShortLease, properties::ExcuseId::ShortLease},
}};

/// `obstacle` must be among `obstacles`.
inline Effect effect_of(properties::ExcuseId obstacle) {
    return std::ranges::find(obstacles, obstacle, [](const auto& one) { return one.second; })
        ->first;
}

}  // namespace lockstep::harness
