#pragma once

namespace lockstep::models {

/// Adds the models of other locks to this program. A second call does nothing.
void add_models();

}  // namespace lockstep::models
