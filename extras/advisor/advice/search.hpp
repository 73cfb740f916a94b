#pragma once

#include "core/base/result.hpp"
#include "extras/advisor/advice/wants.hpp"

#include <vector>

namespace lockstep::advisor {

/// For a user who gave no leases: returns the settings to simulate, in the order of their leases.
///
/// It compares thousands of settings (grid.hpp) in closed form, and keeps each that is the best at
/// some price. So the result depends neither on prices nor on today's setting, and a stored report
/// or a page gives the same answer to other prices as a new search would. Round leases up to 120 s
/// are added for the plots, unless Choices::points is zero. If no setting meets the targets, the
/// nearest misses are added.
///
/// Renewal and deadline are searched if Choices::round_renew and round_deadline say that the user
/// has left them open. `plan` has the world, the span and the seed.
Result<std::vector<lease::Setting>> searched_settings(const lease::Choices& choices,
                                                      const SweepPlan& plan,
                                                      const std::vector<lease::Want>& wants);

}  // namespace lockstep::advisor
