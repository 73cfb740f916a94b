#pragma once

#include "harness/explore/explore.hpp"
#include "harness/explore/explore_shard.hpp"
#include "harness/explore/settle.hpp"
#include "harness/verdict/run_text.hpp"
#include "harness/verdict/tally.hpp"
#include "harness/verdict/verdict_of_runs.hpp"
#include "support/text/text.hpp"

#include <concepts>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace lockstep::harness {

/// The results of an exploration.
struct Batch {
    std::vector<Tally> tallies;
    std::vector<Repeat> repeats;  ///< how to reproduce the runs of each tally
    Exploration exploration;
    bool whole_catalogue = false;  ///< it has every scenario of the catalogue, unchanged
    /// Set if only a part of the seeds ran here. Demands on the whole batch are checked when all
    /// shards are merged. Until then, the batch has no doubts.
    std::optional<Shard> shard = std::nullopt;
};

/// A batch that can have a verdict.
struct SettledBatch : Batch {
    Settled settled;
    std::vector<std::string> warnings = {};  ///< see author_warnings()
    bool is_merged = false;
};
/// Settles the batch's demands. If `further` is null, it makes no runs, and gives no warnings.
SettledBatch settle(Batch batch, const FurtherRuns* further);
/// Returns the warnings for the authors of all scenarios. Each begins with its scenario's name.
std::vector<std::string> author_warnings(std::span<const scenario::Scenario> scenarios,
                                         const Batch& batch);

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
    std::uint64_t further = 0;  ///< among `runs`; see Tally::add_further()
};
Totals totals(const Batch& batch);

/// Returns why the runs of one scenario are inconclusive.
std::vector<std::string> doubts_of(const SettledBatch& batch, std::size_t subject);
/// Returns a line for each scenario of which a demand was not checked.
std::vector<std::string> unchecked_demands(const Batch& batch, const Settled& settled);
/// Returns a sentence if seeds were added for the demands, or else "".
std::string further_runs_text(const Batch& batch);

/// Undecided if a signal or the watchdog has left seeds without a result.
OverallVerdict verdict_of(const Exploration& exploration);
/// The texts begin with their scenario's name.
OverallVerdict verdict_of(const SettledBatch& batch);

/// Describes what the batch covered, then the failures with the commands that reproduce them. If
/// verbose, adds tables of all scenarios, faults, marks and properties.
/// `subject` names what was tested; see subject_text().
std::string batch_text(const SettledBatch& batch, const text::Printing& how,
                       const std::string& subject = "");

}  // namespace lockstep::harness
