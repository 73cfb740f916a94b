#pragma once

#include "tools/gate/change.hpp"

#include <optional>
#include <span>
#include <string_view>

/// Finds the changed statements that no run executes. script/gate compiles a call of
/// lockstep_statement_ran() into each of them, and links their list into the program.
namespace lockstep::harness {

/// Call this before the first worker process starts. Does nothing in a program without the list.
void watch_changed_code();
/// Returns std::nullopt unless the statements were watched.
std::optional<ChangedCode> changed_code();

/// For tests. `list` has the changed statements, as JSON from script/lib/changed_statements.py.
/// `ran[i]` is nonzero if a run has executed statement i.
ChangedCode changed_code(std::string_view list, std::span<const unsigned char> ran);

}  // namespace lockstep::harness
