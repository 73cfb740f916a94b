#pragma once

#include "tools/gate/change.hpp"
#include "tools/gate/probes.hpp"

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

/// Finds the changed statements that no run executes. script/gate adds a call of
/// lockstep_statement_ran() to each changed statement, and links a list of these statements into
/// the program.
namespace lockstep::gate {

/// Starts to record which changed statements run. Call this before the first worker process starts.
/// Does nothing unless script/gate has built this program.
void watch_changed_code();
/// Returns the coverage of the changed statements, or std::nullopt if it was not recorded.
std::optional<ChangedCode> changed_code();

/// Returns the files in core/ and serve/ that differ from the base's, or std::nullopt if
/// script/gate has not listed them.
std::optional<std::vector<std::string>> changed_files();

/// Returns the probes that the change adds or edits, or none if script/gate has not listed them.
std::vector<NewProbe> new_probes();

/// For tests. `list` has the changed statements, as JSON from script/lib/changed_statements.py.
/// `ran[i]` is nonzero if a run has executed statement i.
ChangedCode changed_code(std::string_view list, std::span<const unsigned char> ran);

}  // namespace lockstep::gate
