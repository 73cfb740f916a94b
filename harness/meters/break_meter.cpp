#include "harness/meters/break_meter.hpp"

#include "sim/fault_traits.hpp"

#include <variant>

namespace lockstep::harness {

std::optional<sim::Assumption> assumption_at_risk(const sim::Fault& fault) {
    using enum sim::FaultKind;
    if (sim::effect_of(fault.kind) == sim::FaultEffect::ClockRate)
        return sim::Assumption::ClockRate;
    if (fault.kind == DiskRot || fault.kind == DiskLies) return sim::Assumption::DiskHonest;
    if (fault.clock == sim::ClockMode::Frozen) return sim::Assumption::ClockRuns;
    return std::nullopt;
}

void BreakMeter::on(const world::Stamp& stamp, const sim::WorldEvent& event) {
    if (const auto* started = std::get_if<sim::FaultStarted>(&event))
        started_.emplace_back(started->fault, stamp.process);
    const auto* broken = std::get_if<sim::AssumptionBroken>(&event);
    if (broken == nullptr) return;
    // A clock breaks its assumption at once, also that of a process with another rate. A disk that
    // lies does so only at a later power loss.
    const bool is_of_target = broken->assumption == sim::Assumption::DiskHonest;
    for (std::size_t i = started_.size(); i-- > 0;) {
        const auto [fault, target] = started_[i];
        if (assumption_at_risk(settings_.plan.at(fault)) != broken->assumption ||
            (is_of_target && target && target != stamp.process))
            continue;
        breaks_.push_back({broken->assumption, fault, fault < settings_.listed_positions.size()});
        return;
    }
}

}  // namespace lockstep::harness
