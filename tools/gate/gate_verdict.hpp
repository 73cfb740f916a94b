#pragma once

#include "harness/verdict/result_lines.hpp"
#include "tools/gate/gate.hpp"

#include <string>
#include <vector>

/// The verdict with which a gate begins: its result, what happened in its runs, and what held.
namespace lockstep::harness {

/// "PASSED  70 runs (50 new seeds, 20 fixed) of your worker orders, 2.1 simulated hours"
std::string verdict_headline(const GateReport& report);

/// Returns the lines below the headline. A failed gate says what broke and what still held. An
/// undecided or inconclusive gate never claims that a promise held. A user's worker, a user's
/// service and Lockstep's core each get their own lines.
std::vector<ResultLine> verdict_lines(const GateReport& report);

/// The headline and its lines as plain text. Empty unless the gate has passed or failed.
std::vector<std::string> verdict_sentences(const GateReport& report);

/// True if the verdict has separate lines for `counts.code`. Models of other lock services get such
/// lines only if the gate has tested nothing else. All other code always gets them.
bool has_own_verdict(const GateReport& report, const RunCounts& counts);

/// Returns the tallies of the scenarios that have tested this code.
std::vector<Tally> tallies_of(const GateReport& report, const RunCounts& counts);

/// Lists the main promises that held, apart from BELIEF-1 and GRANT-1: "no lost update, no herd",
/// or "". Uses only the first entry of `report.run_counts`, and ignores runs that broke an
/// assumption.
std::string also_held_text(const GateReport& report);

/// Returns the warnings about scenarios that have tested less than they seem to.
std::vector<std::string> gate_warnings(const GateReport& report);

}  // namespace lockstep::harness
