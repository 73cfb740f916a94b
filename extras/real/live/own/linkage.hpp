#pragma once

namespace lockstep::real::live {

/// True in a static build, which leaves the clients of real servers to the program lockstep-live.
bool clients_are_elsewhere();

}  // namespace lockstep::real::live
