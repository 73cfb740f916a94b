#pragma once

#include "harness/run.hpp"
#include "scenarios/format/resolve.hpp"
#include "scenarios/world/recorder.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// The figures in which the runs of a claim are compared.
namespace lockstep::repro::command {

struct ContrastCounts {
    std::uint64_t acquires = 0;
    std::uint64_t calls = 0;              ///< that took effect
    std::uint64_t most_woken = 0;         ///< by one release
    std::uint64_t fault_free_grants = 0;  ///< before the first fault
    Duration fault_free;                  ///< from the first of these to the last
};

/// Watches a run and fills in ContrastCounts, which the run's Outcome does not provide. Counting
/// stops when the workers are told to finish. The run must set RunOptions::observe_io.
class ContrastMeter final : public world::Observer {
public:
    explicit ContrastMeter(const scenario::Resolved& settings);
    const ContrastCounts& counts() const { return counts_; }

    void on_event(const world::Stamp& stamp, const events::Event& event) override;
    void on_world_event(const world::Stamp& stamp, const sim::WorldEvent& event) override;
    void on_message(sim::SimTime at, const sim::Envelope& message, sim::SimTime arrives,
                    const char* dropped) override;

private:
    void on_grant(const world::Stamp& stamp);

    std::uint16_t notice_kind_;  ///< the message that wakes a watcher; zero if there is none
    ContrastCounts counts_;
    std::optional<std::uint64_t> woken_;  ///< since the last release, until somebody asks again
    std::optional<sim::SimTime> first_grant_;
    bool has_faults_ = false;
    bool is_over_ = false;
};

std::vector<std::string> contrast_figure_names();
std::string_view contrast_figure_heading(std::string_view name);
std::string contrast_figure(std::string_view name, const harness::Outcome& outcome,
                            const ContrastCounts& counts);

}  // namespace lockstep::repro::command
