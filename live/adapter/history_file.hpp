#pragma once

#include "live/situations/setup.hpp"
#include "live/situations/trace.hpp"
#include "live/situations/verdict.hpp"

#include <string>

namespace lockstep::adapter {

/// Returns the trace as a history for `lockstep check`. Each confirmation that counts becomes an
/// update of a counter, computed from the version that this holder saw last.
std::string history_text(const Trace& trace, const Setup& setup);

/// Writes STEM.jsonl, judges it as `lockstep check` does, and draws it in STEM.html. Throws
/// Refusal.
Verdict check_history(const Trace& trace, const Setup& setup, const std::string& stem);

}  // namespace lockstep::adapter
