#pragma once

#include "harness/result/outcome.hpp"
#include "properties/facts/excuses.hpp"
#include "scenarios/format/resolve.hpp"

#include <optional>
#include <vector>

/// Finds the rows of properties/facts/excuses.hpp that a run's settings call for.
namespace lockstep::harness {

/// Returns the properties that do not apply, the span of a restore, and the settings that may be
/// too tight. Election timeouts that are alike count only if `may_have_tied`.
std::vector<properties::Excuse> excuses_of(const scenario::Resolved& settings, bool may_have_tied);

/// Returns why these settings may keep a correct service from working.
std::optional<properties::ExcuseId> obstacle_of(const scenario::Resolved& settings,
                                                bool may_have_tied);

/// True if the run loses its cluster, and restores a backup.
bool restores(const scenario::Resolved& settings);

}  // namespace lockstep::harness
