#include "harness/meters/wait_meter.hpp"

#include "harness/result/effects.hpp"
#include "properties/facts/ledger.hpp"
#include "properties/facts/testimony.hpp"

#include <algorithm>
#include <variant>

namespace lockstep::harness {

void WaitMeter::on_wait(const properties::Stamp& /*stamp*/, const RunState::Wait& wait) {
    if (is_worker(wait.client)) longest_timeout_ = std::max(longest_timeout_, wait.call.wait_max);
}

void WaitMeter::on_world_event(const world::Stamp& stamp, const sim::WorldEvent& event) {
    if (std::holds_alternative<sim::FaultStarted>(event))
        first_fault_ = std::min(first_fault_, stamp.at);
    if (std::holds_alternative<sim::ProcessStopped>(event)) {
        requested_.erase_if([&](const auto& wait) {
            if (wait.first.first == stamp.process) measure(wait.second, stamp.at);
            return wait.first.first == stamp.process;
        });
    }
    if (std::holds_alternative<sim::Stopping>(event))
        cut_short_ = stamp.at.ns <= limit_.ns ||
                     std::ranges::any_of(state().waits(), [this](const auto& open) {
                         return is_worker(open.second.client) &&
                                open.second.since.ns <= settings_.faults_for.ns;
                     });
}

void WaitMeter::on_testimony(const world::Stamp& stamp, const properties::Testimony& testimony) {
    const auto* wait = std::get_if<properties::Waiting>(&testimony.what);
    if (wait == nullptr || !is_worker(stamp.process)) return;
    longest_timeout_ = std::max(longest_timeout_, wait->limit);
    const std::pair waiter(stamp.process, wait->waiter);
    if (const sim::SimTime* requested = requested_.find(waiter))
        measure(*requested, stamp.at);
    else
        requested_[waiter] = stamp.at;
    if (wait->phase == properties::Waiting::Phase::Ends ||
        wait->phase == properties::Waiting::Phase::Rests)
        requested_.erase(waiter);
}

void WaitMeter::measure(sim::SimTime requested, sim::SimTime now) {
    if (first_fault_ < now)
        longest_wait_ = std::max(longest_wait_, now - std::max(requested, first_fault_));
}

void WaitMeter::report(const properties::Ledger& ledger, Outcome& outcome) const {
    if (!applies() || outcome.end != End::Finished ||
        ledger.is_violated(properties::PropertyId::Live5))
        return;
    // A healthy service answers much sooner, and a dead holder's lease lasts longer.
    const Duration noticeable = std::min({limit_ / 2, settings_.ttl / 4, seconds(1)});
    if (cut_short_)
        outcome.effects.add(Effect::WaitsCutShort);
    else if (longest_timeout_ <= limit_)
        outcome.effects.add(Effect::WaitsGivenUp);
    else if (longest_wait_ < noticeable && outcome.effects[Effect::RunsWithoutRival] > 0)
        outcome.effects.add(Effect::WaitsUnopposed);
}

}  // namespace lockstep::harness
