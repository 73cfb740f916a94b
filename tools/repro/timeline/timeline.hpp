#pragma once

#include "scenarios/format/resolve.hpp"
#include "tools/repro/explain/explanation.hpp"
#include "tools/repro/pinpoint.hpp"

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace lockstep::repro {

namespace timeline {
struct Model;
}

/// What a page says about a recorded history. The other texts of the page are about runs.
struct HistoryNotes {
    std::string facts;      ///< its length and processes, for the line below the title
    std::string undecided;  ///< what could not be decided, if nothing was violated; may be empty
    /// The log contains only this part of the history.
    sim::SimTime from;
    sim::SimTime to;
    /// How the test failed that made the history. A history cannot show a stuck lock, for example.
    std::string failure = {};
};

struct TimelineOptions {
    std::string title;    ///< of the scenario
    std::string command;  ///< that reproduces the run
    std::optional<Explanation> explanation;
    std::vector<FailureChance> chances = {};
    std::optional<HistoryNotes> history = {};  ///< absent: the page is about a run
};

/// Returns one run as a page that needs no other files: HTML with its style and script. The outcome
/// must have a log with messages. All text from outside is escaped.
std::string timeline_html(const harness::Outcome& outcome, const scenario::Resolved& settings,
                          const TimelineOptions& options);

/// Returns the same page for a model that does not come from the log, such as that of a recorded
/// history.
std::string timeline_html(const harness::Outcome& outcome, const scenario::Resolved& settings,
                          const TimelineOptions& options, const timeline::Model& model);

/// Writes one run in the trace event format, for Perfetto and chrome://tracing. Each
/// process has its own tracks, leases are async slices, and messages are flows. Calls `on_text`
/// with one piece after the other.
void perfetto_json(const harness::Outcome& outcome, const scenario::Resolved& settings,
                   const std::function<void(std::string_view)>& on_text);

}  // namespace lockstep::repro
