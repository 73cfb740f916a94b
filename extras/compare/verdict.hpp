#pragma once

#include "extras/compare/comparison.hpp"
#include "support/text/text.hpp"

#include <string>

namespace lockstep::compare {

/// How good the result of a trial is, for its colour.
enum class Grade : std::uint8_t {
    Good,
    /// Updates were lost, but not if the resource checks fencing tokens.
    Fenced,
    Bad,
    NotExercised,
    /// No harm, but the fault was too weak, or clients got no work done.
    Unproven,
};
Grade grade_of(const Trial& trial);
/// True if the lock or its data came to harm.
bool is_bad(const Trial& trial);
text::Tone tone_of(Grade grade);

/// "held", "lost", "fencing", "two", "stuck", "broken", "inconclusive" or "-"
std::string word_of(const Trial& trial);
/// The number behind the word: "from 46 s" or "up to 1 h". Without a search: "4 of 150", "for 34.5
/// s" if the lock was stuck, or "".
std::string figure_of(const Trial& trial);
/// "lost from 46 s"
std::string brief_of(const Trial& trial);
/// "loses updates from a pause of 46 s, none with fencing", "held up to 1 h, in 150 runs"
std::string verdict_of(const Trial& trial);
/// What came of the repair: "held in 150 runs". Empty if none worked.
std::string repaired_verdict_of(const Trial& trial);

/// The run that shows the worst harm of the trial.
Sample telling_sample(const Trial& trial);
/// "lockstep run paused-holder --seed 7 --set service=redis"
std::string command_of(const Comparison& comparison, std::size_t row, std::size_t column);

/// "appendfsync=always, lease.ttl=5s": settings of the service without their table.
std::string settings_text(const std::vector<std::string>& settings);

}  // namespace lockstep::compare
