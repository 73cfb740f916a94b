#pragma once

#include "harness/verdict/tally.hpp"
#include "scenarios/format/scenario.hpp"
#include "support/text/text.hpp"

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

/// Says in a few lines what runs have shown. `run`, `explore` and `gate` all use these words.
namespace lockstep::harness {

struct ResultLine {
    const char* label = "";
    std::string text;
    text::Tone tone = text::Tone::Plain;
};

/// Names the code that the scenarios test: "Lockstep's own lock service", "your worker payments".
std::string subject_text(std::span<const scenario::Scenario> scenarios);

/// Names the client of Lockstep's own service. Each has its own deadline, so one may survive a
/// pause that costs another its lease. Returns "" for other services.
std::string client_text(const scenario::Scenario& scenario);
/// Adds that to subject_text(), if there is only one scenario.
std::string subject_and_client(std::span<const scenario::Scenario> scenarios);

/// `tallies` has one tally for each scenario.
std::vector<scenario::Scenario> those_that_ran(std::span<const scenario::Scenario> scenarios,
                                               std::span<const Tally> tallies);

/// The faults that a report counts under one word.
struct FiredFaults {
    std::string_view one;   ///< "crash"
    std::string_view many;  ///< "crashes"
    std::uint64_t count = 0;
};
/// Also returns the words whose count is zero.
std::vector<FiredFaults> fired_faults(std::span<const Tally> tallies);

/// Counts the faults that happened: "3 pauses, 1 crash; 1 leader failover".
ResultLine faults_line(std::span<const Tally> tallies);

/// Counts the living holders that lost their lock. The text is empty if no run has counted a grant.
ResultLine price_line(std::span<const Tally> tallies);

/// Names the promises that held, and counts the properties that were not exercised. A promise needs
/// a run in which it could have broken. If only some scenarios have shown it, the line says so.
std::vector<ResultLine> held_lines(std::span<const Tally> tallies);

/// Names the violations that are no failures, because a fault had broken an assumption. The text is
/// empty if there are none.
ResultLine excused_line(std::span<const Tally> tallies);
/// Says which properties no run has judged, and why. Routine reasons are those that every run of a
/// service or worker has, for dozens of properties. They are for --verbose.
std::vector<ResultLine> not_checked_lines(std::span<const Tally> tallies, bool are_routine);

/// Counts the runs in which a healthy holder lost its lock. The text is empty if there are none.
ResultLine losses_line(std::span<const Tally> tallies);

/// Names the scenarios that violated a property on purpose. The text is empty if there are none.
ResultLine intended_line(std::span<const Tally> tallies);

}  // namespace lockstep::harness
