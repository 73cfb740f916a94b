#pragma once

#include "tools/gate/gate.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

/// The summary of a gate. Text, Markdown, JUnit and JSON all take their figures from here.
namespace lockstep::gate {

struct StageCount {
    std::string name;
    std::uint64_t runs = 0;
    std::uint64_t planned = 0;
    std::uint64_t failed = 0;
    bool out_of_time = false;  ///< the budget ended the stage before its last run
};
/// Returns the corpus, the fresh seeds and, if any were planned, the further seeds of the adversary
/// and of the swarms. No run counts twice.
std::vector<StageCount> stage_counts(const GateReport& report);
/// Returns the sum of these stages. `out_of_time` is also true if second runs are missing.
StageCount all_stages(const GateReport& report);

/// Says whether the budget, or anything else, ended the gate before its last run.
std::string why_it_ended(const GateReport& report);
/// False if much of the budget is left. A stage that is out of time then had only a share of it.
bool has_used_budget(const GateReport& report);
/// Returns "70 of 90 planned runs in 5 min; the budget of 5 min cut it short". After a
/// failure, returns "3 s: 2 of 70 runs failed; ...", and this is the only count of all runs.
std::string runs_sentence(const GateReport& report);

/// Says where the fresh seeds come from, and how to get the same ones or new ones.
std::string seeds_sentence(const std::string& base, const std::string& base_from);

/// Says how many regressions passed, and what that means for them.
std::string regressions_sentence(const GateReport& report);

/// Returns "71% of the processor time: 1,630 new runs of the swarms (1,000 needed)".
std::string search_sentence(const GateReport& report);

/// Returns "lockstepd 71%, raft 25%, others 4% of 9 min of processor time". Returns "" unless the
/// gate ran several services.
std::string shares_sentence(const GateReport& report);

/// All failures with one fingerprint, from any scenario and stage.
struct DistinctFailure {
    /// The place in GateReport::failures of the one to show. It blocks if any of them does.
    std::size_t shown = 0;
    std::uint64_t runs = 0;
    std::vector<std::string> scenarios;  ///< that of `shown` first
};
/// Returns those that block first. With `subject`, looks only at the failures of that scenario.
std::vector<DistinctFailure> distinct_failures(const GateReport& report,
                                               std::optional<std::size_t> subject = std::nullopt);

/// Says what the failure's command needs on another machine, beside the checkout. May be empty.
std::string reproduce_needs(const GateReport& report, const GateFailure& failure);

/// Returns one line for each distinct failure, and for each regression that failed.
std::vector<std::string> failure_sentences(const GateReport& report);

}  // namespace lockstep::gate
