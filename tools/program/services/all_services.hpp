#pragma once

namespace lockstep::program {

/// Adds each service that comes with Lockstep to this program. A second call does nothing.
void add_all_services();

}  // namespace lockstep::program
