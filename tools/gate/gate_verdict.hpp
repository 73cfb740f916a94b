#pragma once

#include "harness/verdict/result_lines.hpp"
#include "tools/gate/gate.hpp"

#include <string>
#include <vector>

/// The verdict with which a gate begins: its result, what happened in its runs, and what held.
namespace lockstep::gate {

/// "PASSED  70 runs (50 new seeds, 20 fixed) of your worker orders, 2.1 simulated hours"
std::string verdict_headline(const GateReport& report);

/// Returns the details that are printed below the gate's headline. If the gate has failed, they say
/// which guarantees were violated and which held. If it is undecided or inconclusive, they do not
/// claim that any guarantee held. A user's worker, a user's service and Lockstep's core are
/// reported separately.
std::vector<harness::ResultLine> verdict_lines(const GateReport& report);

/// Returns the lines that follow those: see change_lines() and probe_lines().
std::vector<harness::ResultLine> change_and_probe_lines(const GateReport& report, bool is_whole);

/// Returns verdict_headline() and verdict_lines() as plain text. Returns an empty list for a gate
/// without a clear result, such as one that ran out of time.
std::vector<std::string> verdict_sentences(const GateReport& report);

/// True if the gate prints a verdict for the code that `counts` describes. False only for the
/// built-in models of other lock services, and only if the gate has also tested other code.
bool has_own_verdict(const GateReport& report, const RunCounts& counts);

/// Returns the tallies of the scenarios that have tested this code.
std::vector<harness::Tally> tallies_of(const GateReport& report, const RunCounts& counts);

/// Returns the guarantees to print after the label "also held", such as "no lost update". Leaves
/// out "mutual exclusion" and "no lost grant". Uses only the first entry of `report.run_counts`,
/// and ignores runs that broke an assumption. The result may be empty.
std::string also_held_text(const GateReport& report);

/// Returns the warnings about scenarios that have tested less than they seem to.
std::vector<std::string> gate_warnings(const GateReport& report);

}  // namespace lockstep::gate
