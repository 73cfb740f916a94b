#pragma once

#include "properties/linearizable/linearizable_schedule.hpp"

/// Names of release d62095c. Only the forwarding headers of cmake/headers.txt include this file.
namespace lockstep::properties::lin {

using Timeline = Schedule;

}  // namespace lockstep::properties::lin
