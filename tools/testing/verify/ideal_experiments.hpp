#pragma once

#include "tools/testing/common/experiments.hpp"
#include "tools/testing/common/plan.hpp"
#include "tools/testing/common/update_judge.hpp"

#include <memory>

namespace lockstep::own {

/// Experiments in the ideal world. Several threads may use them at once.
std::shared_ptr<Experiments> ideal_experiments(const Plan& plan, const Setting& setting);

}  // namespace lockstep::own
