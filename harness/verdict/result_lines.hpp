#pragma once

#include "harness/verdict/tally.hpp"
#include "scenarios/scenario.hpp"
#include "support/text/text.hpp"

#include <span>
#include <string>
#include <vector>

/// Says in a few lines what runs have shown. `run`, `explore` and `gate` all use these words.
namespace lockstep::harness {

struct ResultLine {
    const char* label = "";
    std::string text;
    Tone tone = Tone::Plain;
};

/// Names the code that the scenarios test: "Lockstep's own lock service", "your worker payments".
std::string subject_text(std::span<const scenario::Scenario> scenarios);

/// `tallies` has one tally for each scenario.
std::vector<scenario::Scenario> those_that_ran(std::span<const scenario::Scenario> scenarios,
                                               std::span<const Tally> tallies);

/// Counts the faults that happened: "3 pauses, 1 crash".
ResultLine faults_line(std::span<const Tally> tallies);

/// Names the promises that held, and counts the properties that were not exercised. A promise needs
/// a run in which it could have broken. If only some scenarios have shown it, the line says so.
std::vector<ResultLine> held_lines(std::span<const Tally> tallies);

/// Names the violations that are no failures, because a fault had broken an assumption. The text is
/// empty if there are none.
ResultLine excused_line(std::span<const Tally> tallies);

/// Counts the runs in which a healthy holder lost its lock. The text is empty if there are none.
ResultLine losses_line(std::span<const Tally> tallies);

/// Names the scenarios that violated a property on purpose. The text is empty if there are none.
ResultLine intended_line(std::span<const Tally> tallies);

}  // namespace lockstep::harness
