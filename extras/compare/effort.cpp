#include "extras/compare/effort.hpp"

#include "extras/models/kv/messages.hpp"
#include "scenarios/format/scenario.hpp"
#include "sim/envelope.hpp"

#include <algorithm>
#include <string_view>

namespace lockstep::compare {

void Effort::add(const Effort& other) {
    turns += other.turns;
    messages += other.messages;
    syncs += other.syncs;
    counted += other.counted;
    if (other.idle) idle = std::min(idle.value_or(*other.idle), *other.idle);
    releases += other.releases;
    woken += other.woken;
    acquires.append_range(other.acquires);
    hand_overs.append_range(other.hand_overs);
}

double Effort::woken_per_release() const {
    return releases == 0 ? 0 : static_cast<double>(woken) / static_cast<double>(releases);
}

Effort EffortMeter::effort(sim::SimTime end) const {
    Effort effort = effort_;
    if (began_) effort.counted = stopped_.value_or(end) - *began_;
    return effort;
}

void EffortMeter::on_event(const world::Stamp& stamp, const events::Event& event) {
    if (const auto* called = std::get_if<events::AcquireCalled>(&event)) {
        asked_[{stamp.process, called->session}] = stamp.at;
        ++askers_;
        if (waking_) {
            ++effort_.releases;
            effort_.woken += *waking_;
            waking_.reset();
        }
    } else if (const auto* returned = std::get_if<events::AcquireReturned>(&event)) {
        const Session session{stamp.process, returned->session};
        if (returned->outcome == events::AcquireOutcome::Granted && counting()) {
            if (const sim::SimTime* asked = asked_.find(session))
                effort_.acquires.push_back((stamp.at - *asked).ns);
            if (released_) effort_.hand_overs.push_back((stamp.at - *released_).ns);
            released_.reset();
        }
        asked_.erase(session);
    } else if (std::holds_alternative<events::ReleaseCalled>(event)) {
        if (askers_ >= workers_ && !began_) began_ = stamp.at;
        if (!counting()) return;
        ++effort_.turns;
        if (!asked_.empty()) released_ = stamp.at;
        waking_ = 0;
    }
}

void EffortMeter::on_world_event(const world::Stamp& stamp, const sim::WorldEvent& event) {
    if (std::holds_alternative<sim::Stopping>(event)) stopped_ = stamp.at;
    const auto* counted = std::get_if<sim::MessagesCounted>(&event);
    if (counted == nullptr) return;
    if (idle_from_) effort_.idle = static_cast<std::int64_t>(counted->sent - *idle_from_);
    idle_from_ = counted->sent;
}

void EffortMeter::on_message(sim::SimTime, const sim::Envelope& message, sim::SimTime,
                             const char*) {
    if (!counting() || (message.from.value > servers_ && message.to.value > servers_)) return;
    ++effort_.messages;
    if (waking_ && message.payload.holds<kv::Notice>()) ++*waking_;
}

void EffortMeter::on_disk(sim::ProcessId process, std::uint32_t operation) {
    if (counting() && process.value <= servers_ &&
        std::string_view(scenario::disk_operations.at(operation)) == "sync")
        ++effort_.syncs;
}

}  // namespace lockstep::compare
