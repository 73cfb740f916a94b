#pragma once

#include "core/base/format.hpp"
#include "core/events/event.hpp"

#include <string>
#include <string_view>

/// How all stories tell the decisions of a leader. The subject of each sentence is that leader.
namespace lockstep::world {

/// `old_leader` is empty unless the election is a failover.
inline std::string election_words(Term term, std::string_view old_leader) {
    return fmt::format("is elected leader, term {}{}{}", term.value,
                       old_leader.empty() ? "" : ": a failover from ", old_leader);
}

inline std::string step_down_words(const events::SteppedDown& e) {
    using enum events::StepDownReason;
    const char* why = "it learned of a higher term";
    if (e.reason == QuorumLost) why = "no majority answers it";
    if (e.reason == DiskHangs) why = "its disk does not answer";
    if (e.reason == CannotCommit) why = "no majority stores its entries";
    if (e.reason == Removed) why = "it is no voter";
    return fmt::format("steps down as leader of term {}: {}", e.term.value, why);
}

inline std::string transfer_began_words(std::string_view successor) {
    return fmt::format("begins to hand leadership to {}", successor);
}

inline std::string transfer_aborted_words(std::string_view successor) {
    return fmt::format("gives up the transfer to {}, which has not taken over, and goes on leading",
                       successor);
}

}  // namespace lockstep::world
