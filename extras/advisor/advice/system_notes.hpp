#pragma once

#include "extras/advisor/advice/report.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace lockstep::advisor {

/// Returns what a reader must know before using the settings of a sweep with a known system: its
/// limits, what no lease prevents, and how to fence. `command` is Conclusions::command. The result
/// is empty for a sweep that was made without --preset and --emit.
std::vector<AnswerLine> system_notes(const Sweep& sweep, std::string_view command);
/// If the client's fixed deadline lets a cut-off holder work beside the next one, or if it has
/// none, says so, and which drift the client bears. Says the same of client-go's release. Otherwise
/// returns an empty text.
std::string overlap_text(const lease::Setting& setting, const Sweep& sweep);
/// Warns if the user's own --deadline leaves less time for a slow reply than client-go's default or
/// the current setting does. Returns no warning if the user gave --rtt.
std::vector<AnswerLine> notes_on_less_room(const Sweep& sweep, const lease::Setting& advised);

/// Says which of Lockstep's two kinds of clients the figures are for, because their deadlines
/// differ. For client-go, says how long a reply may take with `advised`, which may be null.
std::vector<AnswerLine> client_lines(const Sweep& sweep, std::string_view command,
                                     const SettingResult* advised);

}  // namespace lockstep::advisor
