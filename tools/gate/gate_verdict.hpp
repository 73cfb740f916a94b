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
/// undecided or inconclusive gate never claims that a promise held. If the gate has tested several
/// pieces of code, each gets its own lines.
std::vector<ResultLine> verdict_lines(const GateReport& report);

/// The headline and its lines as plain text. Empty unless the gate has passed or failed.
std::vector<std::string> verdict_sentences(const GateReport& report);

/// True if this code gets its own lines in the verdict. The models of other locks get them only if
/// they come first in the report.
bool has_own_verdict(const GateReport& report, const RunCounts& counts);

/// Returns the tallies of the scenarios that have tested this code.
std::vector<Tally> tallies_of(const GateReport& report, const RunCounts& counts);

/// Lists the other main promises that held, such as "no lost update, no herd", or returns "". Looks
/// only at the first tested code in the report, and at runs within its assumptions.
std::string also_held_text(const GateReport& report);

/// Returns the warnings about scenarios that have tested less than they seem to.
std::vector<std::string> gate_warnings(const GateReport& report);

}  // namespace lockstep::harness
