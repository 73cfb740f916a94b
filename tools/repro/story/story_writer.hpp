#pragma once

#include "scenarios/world/recorder.hpp"
#include "tools/repro/story/story.hpp"
#include "tools/repro/story/storyteller.hpp"

#include <deque>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace lockstep::repro {

/// Writes the story of a run event by event. It only counts the lines that the story leaves out, so
/// a long run needs no log.
class StoryWriter final : public world::Observer {
public:
    /// `outcome` provides the names and the violations. It and `plan` must outlive the writer.
    StoryWriter(const harness::Outcome& outcome, const sim::FaultPlan& plan,
                const StoryOptions& options);

    void hear(const harness::LoggedEvent& logged);
    void on_event(const world::Stamp& stamp, const events::Event& event) override {
        hear({stamp.at, stamp.process, event, stamp.group, stamp.worker});
    }
    void on_world_event(const world::Stamp& stamp, const sim::WorldEvent& event) override {
        hear({stamp.at, stamp.process, event});
    }
    /// Returns the story. Call this once, after the last event.
    std::string finish();
    /// After finish(), returns the line that a short story leads to, or its summary.
    std::string point() const;
    /// After finish(), returns the lines of the story.
    std::vector<StoryLine> lines() const;

private:
    /// A later event can make any of this many lines important.
    static constexpr std::size_t open_lines = 20'000;
    struct Shown {
        std::string left_out;  ///< counts the lines between the previous shown line and this one
        StoryLine line;
    };

    void select(std::size_t open);
    void shorten();
    std::string summary() const;

    Storyteller teller_;
    StoryOptions options_;
    std::vector<properties::Violation> violations_;  ///< in order of time
    std::size_t told_ = 0;                           ///< this many violations have a line
    std::vector<Shown> shown_;
    std::map<std::string_view, std::uint64_t> left_out_;  ///< between `shown_` and `before_`
    std::deque<StoryLine> before_;                        ///< shown if the next line is important
    std::size_t to_show_ = 0;  ///< lines still to show after the last important one
    std::map<std::string_view, std::uint64_t> totals_;  ///< grants and work of the whole run
    bool is_fault_free_ = false;  ///< nothing went wrong, so the short story ends with a summary
    bool cut_off_;                ///< the run did not finish
};

}  // namespace lockstep::repro
