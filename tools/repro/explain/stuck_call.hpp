#pragma once

#include "tools/repro/explain/main_notes.hpp"
#include "tools/repro/explain/telling.hpp"

#include <string>
#include <string_view>
#include <vector>

/// Of a call or a change that does not finish, a story names the last step that it has reached, and
/// each change of leader since.
namespace lockstep::repro {

/// Returns the sentences about `what`, whose last step is at `last`.
std::string stuck_words(std::string_view what, const Chronicle& log, const Phrases& words,
                        Place last, Place end);

/// For the last call of the client that the evidence names.
void tell_stuck_call(Telling& telling);

/// For a run of the adversary. Marks the steps as needed, and returns the sentences.
std::string tell_stuck_call(std::vector<MoveNote>& notes, const properties::Mentions& finding,
                            const harness::Outcome& outcome);

}  // namespace lockstep::repro
