#pragma once

#include "extras/real/engine/setup.hpp"
#include "extras/real/engine/trace.hpp"
#include "extras/real/engine/verdict.hpp"

#include <string>

namespace lockstep::real::live {

/// Returns the trace as a history for `lockstep check`. Each confirmation that counts becomes an
/// update of a counter, computed from the version that this holder saw last.
std::string history_text(const Trace& trace, const Setup& setup);

/// Writes STEM.jsonl, and judges it as `lockstep check` does. Throws Refusal.
Verdict check_history(const Trace& trace, const Setup& setup, const std::string& stem);

/// Draws the history in STEM.html, with the verdict if that is a failure. Throws Refusal.
void draw_history(const Trace& trace, const Setup& setup, const std::string& stem,
                  const Verdict& verdict);

/// Judges only the tokens, within each stretch in which the servers must have kept their counters.
/// Throws Refusal.
Verdict check_tokens(const Trace& trace, const Setup& setup, const std::string& stem);

/// Joins the verdicts of judge_holds() and check_history(). The checker has the last word on
/// safety. The trace only explains its finding better, or shows that the server is to blame.
Verdict with_history(Verdict overlaps, const Verdict& checked);

}  // namespace lockstep::real::live
