#pragma once

#include "core/base/strong.hpp"
#include "core/events/event.hpp"

#include <cstdint>
#include <string_view>

namespace lockstep::adversary {

struct Stage;
/// Adds a note if the event is a server's own decision. Call it before the judges see the step,
/// because a broken promise ends the run.
void tell_decision(Stage& stage, NodeId server, std::uint32_t group, const events::Event& event);
/// Adds a note if the event begins or ends a grant. Only the layer `embedded` needs this, because
/// GrantChecker writes such notes in the other layers.
void tell_change_of_lock(Stage& stage, NodeId leader, const events::Event& event);

}  // namespace lockstep::adversary
