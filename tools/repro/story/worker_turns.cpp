#include "tools/repro/story/worker_turns.hpp"

#include "scenarios/workloads/worker.hpp"
#include "sim/fault_traits.hpp"

#include <variant>

namespace lockstep::repro {

bool has_place_in_turn(const sim::Fault& fault) {
    using enum sim::FaultEffect;
    const sim::FaultEffect effect = sim::effect_of(fault.kind);
    return effect == Pause || effect == Crash ||
           (fault.trigger && fault.trigger->what == sim::after_check);
}

/// Returns Unknown if the event says nothing about the turn.
WorkerTurns::Stage WorkerTurns::after(Stage stage, const events::Event& event) {
    using enum Stage;
    if (const auto* check = std::get_if<events::MayActAsked>(&event))
        return check->yes ? Checked : Rests;
    if (const auto* answer = std::get_if<events::AcquireReturned>(&event))
        return answer->outcome == events::AcquireOutcome::Granted ? Granted : Rests;
    if (std::holds_alternative<events::WriteSent>(event) ||
        std::holds_alternative<events::CallSent>(event))
        return Sent;
    if (std::holds_alternative<events::ReleaseCalled>(event)) return Rests;
    const auto* reached = std::get_if<events::PointReached>(&event);
    if (reached == nullptr) return Unknown;
    switch (static_cast<workloads::Point>(reached->point)) {
        case workloads::Point::BeforeAcquire:
            return Waits;
        case workloads::Point::AfterGrant:
        case workloads::Point::BeforeRead:
            return Granted;
        case workloads::Point::BeforeWrite:
            return stage == Checked ? AboutToWrite : AboutToWriteUnchecked;
        case workloads::Point::AfterWrite:
            return Written;
        case workloads::Point::BeforeRelease:
            return Releases;
    }
    return Unknown;
}

void WorkerTurns::hear(const harness::LoggedEvent& logged) {
    if (const auto* event = std::get_if<events::Event>(&logged.what)) {
        Turn& turn = turns_[logged.process];
        if (const Stage stage = after(turn.stage, *event); stage != Stage::Unknown)
            turn = {stage, logged.at};
    } else if (std::get_if<sim::ProcessStopped>(std::get_if<sim::WorldEvent>(&logged.what)) !=
               nullptr) {
        turns_.erase(logged.process);
    }
}

bool WorkerTurns::is_between_check_and_write(sim::ProcessId process) const {
    const auto turn = turns_.find(process);
    return one_worker_each_ && turn != turns_.end() && turn->second.stage == Stage::AboutToWrite;
}

std::string WorkerTurns::where(sim::ProcessId process, sim::SimTime now) const {
    const auto turn = turns_.find(process);
    if (turn == turns_.end()) return "";
    const bool just_now = turn->second.since == now;
    if (!just_now && !one_worker_each_) return "";
    switch (turn->second.stage) {
        case Stage::Waits:
            return ", while it waits for the lock";
        case Stage::Granted:
            return just_now ? ", right after its grant" : ", during its work";
        case Stage::AboutToWrite:
            return ", between its check and its write";
        case Stage::AboutToWriteUnchecked:
            return ", just before its write";
        case Stage::Sent:
            return ", after it has sent its write";
        case Stage::Written:
            return just_now ? ", right after its write" : ", during its work";
        case Stage::Releases:
            return ", just before its release";
        case Stage::Rests:
            return ", between two turns";
        case Stage::Checked:
        case Stage::Unknown:
            break;
    }
    return "";
}

}  // namespace lockstep::repro
