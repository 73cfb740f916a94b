#pragma once

#include "harness/explore/explore.hpp"
#include "harness/explore/explore_shard.hpp"
#include "harness/judge.hpp"
#include "harness/verdict/run_text.hpp"
#include "harness/verdict/tally.hpp"
#include "harness/verdict/verdict_of_runs.hpp"
#include "support/text/text.hpp"

#include <concepts>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace lockstep::harness {

/// The results of an exploration.
struct Batch {
    std::vector<Tally> tallies;
    std::vector<Repeat> repeats;  ///< how to reproduce the runs of each tally
    Exploration exploration;
    /// True if the batch contains every scenario of the catalogue. Then each kind of fault must
    /// have fired in at least one scenario.
    bool whole_catalogue = false;
    /// Set if only a part of the seeds ran here. Demands on the whole batch are checked when all
    /// shards are merged. Until then, the batch has no doubts.
    std::optional<Shard> shard = std::nullopt;
};

/// The results of one property over all scenarios.
struct PropertyRow {
    PropertyTally sum;
    std::uint64_t intended = 0;  ///< violated runs of scenarios that expect the violation
};
PropertyRow property_row(const Batch& batch, properties::PropertyId id);

/// The counts of one mark over all scenarios. Each scenario that requires the mark must reach it in
/// its own runs.
struct MarkRow {
    std::uint64_t scenarios = 0;  ///< scenarios that reached the mark
    std::uint64_t runs = 0;
    std::uint64_t times = 0;
    std::uint64_t required = 0;        ///< scenarios that require the mark
    std::vector<std::string> lacking;  ///< scenarios that require the mark but never reached it
};
/// Returns the marks that were reached or required, by name.
std::map<std::string, MarkRow> mark_rows(const Batch& batch);

/// Returns the fault counts over all scenarios, by the kind of fault.
std::map<std::string, FaultTally> fault_rows(const Batch& batch);
/// Returns how many faults aimed at a role found a process with that role, over all scenarios.
std::map<std::string, std::uint64_t> role_rows(const Batch& batch);
TriggerCount trigger_row(const Batch& batch);

struct Totals {
    std::uint64_t runs = 0;
    std::uint64_t failed = 0;
    std::uint64_t steps = 0;
    Duration simulated;
};
Totals totals(const Batch& batch);

/// Returns the reasons why the batch as a whole is inconclusive. The reasons for a single scenario
/// are in the verdict of its tally.
std::vector<std::string> batch_doubts(const Batch& batch);

/// Returns a warning if the runs of a scenario went as expected but say little about the lock.
/// Otherwise "". A warning does not make the batch inconclusive.
std::string warning_of(const Tally& tally);
/// Skipped ticks follow from the settings, so only whoever chose them is warned of those.
std::string warning_of(const Tally& tally, bool has_users_settings);

/// Undecided if a signal or the watchdog has left seeds without a result.
Verdict verdict_of(const Exploration& exploration);
/// The texts begin with their scenario's name.
Verdict verdict_of(const Batch& batch);

/// Describes what the batch covered, then the failures with the commands that reproduce them. If
/// verbose, adds tables of all scenarios, faults, marks and properties.
/// `subject` names what was tested; see subject_text().
std::string batch_text(const Batch& batch, const Printing& how, const std::string& subject = "");

}  // namespace lockstep::harness
