#pragma once

#include "harness/run.hpp"
#include "scenarios/format/resolve.hpp"
#include "scenarios/world/recorder.hpp"

#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

namespace lockstep::harness {

/// Returns the assumption of safety that such a fault breaks, if it is strong enough.
std::optional<sim::Assumption> assumption_at_risk(const sim::Fault& fault);

/// Finds the fault behind each broken assumption of safety.
class BreakMeter {
public:
    explicit BreakMeter(const scenario::Resolved& settings) : settings_(settings) {}

    void on(const world::Stamp& stamp, const sim::WorldEvent& event);
    const std::vector<AssumptionBreak>& breaks() const { return breaks_; }

private:
    const scenario::Resolved& settings_;
    std::vector<std::pair<std::uint32_t, sim::ProcessId>> started_;  ///< faults and their targets
    std::vector<AssumptionBreak> breaks_;
};

}  // namespace lockstep::harness
