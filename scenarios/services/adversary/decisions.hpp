#pragma once

#include "core/base/strong.hpp"
#include "core/events/event.hpp"

#include <cstdint>
#include <string_view>

namespace lockstep::services::adversary {

/// Begins the note for a decision that a server has made by itself. Explanations prefer these.
inline constexpr std::string_view decision = "* ";

struct Stage;
/// Adds a note if the event is such a decision. Call it before the judges see the step, because a
/// broken promise ends the run.
void tell_decision(Stage& stage, NodeId server, std::uint32_t group, const events::Event& event);

}  // namespace lockstep::services::adversary
