#pragma once

#include "properties/facts/property.hpp"

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

/// Checkers only record checks and violations. This table has every reason why a violation may not
/// fail its run, and decide() applies it.
namespace lockstep::properties {

enum class ExcuseId : std::uint8_t {
    NotReported,
    OwnWorker,
    LeftOut,
    NoLease,
    NoPreVotes,
    NoHealing,
    UnseenChanges,
    FullOfNames,
    UnseenDelays,
    DishonestDisk,
    WrongClockRate,
    StoppedClock,
    LostMajority,
    Restore,
    TiedElection,
    KnownDifference,
    AlikeTimeouts,
    LateHeartbeats,
    ShortConnections,
    NoRoomForNames,
    ShortLease,
    SlowForwarding,
    SlowNotices,
};

enum class ExcuseKind : std::uint8_t {
    /// The run lacks a feature or an event, so the property is not judged.
    DoesNotApply,
    /// Something happened in this run. Violations within the span are excused, and others fail.
    Happened,
    /// A correct service may miss a time limit with these settings, but so would a broken one. A
    /// run with such a violation is inconclusive.
    TightSettings,
};

struct ExcuseRow {
    ExcuseId id;
    ExcuseKind kind;
    std::string_view name;  ///< in results and JSON, so it never changes
    /// True if the row can cover this property, and this Violation::kind of it.
    bool (*covers)(PropertyId id, std::string_view kind);
    std::string_view span;
    std::string_view reason;
    std::string_view advice = {};
};

/// In the order of ExcuseId.
std::span<const ExcuseRow> excuse_rows();
const ExcuseRow& row_of(ExcuseId id);
std::optional<ExcuseId> excuse_called(std::string_view name);
ExcuseId excuse_for(Assumption broken);

/// Returns the first of the excuses by which the property does not apply.
std::optional<ExcuseId> why_not_judged(PropertyId id, std::span<const Excuse> excuses);
/// Sets Violation::excuse to the most lenient row that covers the violation.
void find_excuse(Violation& violation, std::span<const Excuse> excuses);
/// 0 if the violation fails its run, 1 if it makes the run inconclusive, and 2 if it is excused.
int leniency(const Violation& violation);

/// Returns the row that makes the report's run inconclusive, or null.
const ExcuseRow* doubt_about(const Report& report);

}  // namespace lockstep::properties
