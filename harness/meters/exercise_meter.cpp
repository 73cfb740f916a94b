#include "harness/meters/exercise_meter.hpp"

#include "harness/checks/work_checks.hpp"
#include "scenarios/plan/run_length.hpp"
#include "scenarios/world/hindrances_of.hpp"
#include "sim/fault_traits.hpp"

#include <algorithm>
#include <cstddef>
#include <span>
#include <variant>

namespace lockstep::harness {
namespace {

/// True if lease.hold_max may end hold after hold before its write. That is no fault of the
/// service.
bool cuts_work_short(const scenario::Resolved& settings) {
    return settings.hold_max.ns > 0 &&
           shrink(settings.hold_max, settings.drift_bound) - settings.margin <=
               longest_work(settings.workload);
}

/// Returns the longest time between two writes if the first writer dies just before its next one.
Duration usual_gap(const scenario::Resolved& settings) {
    const scenario::Workload& workload = settings.workload;
    const Duration work = longest_work(workload);
    // A service that needs many leases for a takeover must not hide behind that.
    const Duration takeover = std::min(takeover_time(settings), settings.ttl * 4 + seconds(60));
    const Duration drain =
        workload.kind == scenario::WorkloadKind::Drain ? workload.drain : Duration{};
    // Nobody repeats a call to a mailer, so the dead writer's tick is lost.
    const bool loses_tick = workload.kind == scenario::WorkloadKind::Cron &&
                            settings.resource == scenario::ResourceKind::Mailer;
    // A worker measures its own times, and its clock may be slow.
    const Duration own = work * 2 + drain + workload.think.max +
                         workload.period * (loses_tick ? 2 : 1) +
                         scenario::longest_delay_after_tick(workload);
    return takeover + settings.election_max * 2 + stretch(own, settings.drift_bound);
}

/// False for faults that leave a process able to work.
bool hinders(const sim::Fault& fault, bool at_server, const scenario::Resolved& settings) {
    constexpr std::int64_t mild_loss_ppm = 50'000;
    const sim::Hinders when = sim::traits_of(fault.kind).hinders;
    if (when == sim::Hinders::ByChance) return fault.ppm > mild_loss_ppm;
    // A server must stay well within its election timeout. A client needs several round trips in a
    // lease.
    if (when == sim::Hinders::ByAmount)
        return fault.amount * 8 > (at_server ? settings.election_min : settings.ttl);
    return when != sim::Hinders::Never;
}

bool does_lasting_harm(const sim::Fault& fault) {
    return sim::traits_of(fault.kind).hinders == sim::Hinders::ForGood;
}

}  // namespace

WorkMeter::WorkMeter(const scenario::Resolved& settings, bool random_faults)
    : settings_(settings),
      hindrances_(world::hindrances_of(settings)),
      counting_(!random_faults),
      faults_(1 + settings.servers.size() + settings.clients.size() + settings.resources.size()) {
    if (counting_) since_ = sim::SimTime{};
}

void WorkMeter::on(const world::Stamp& stamp, const events::Event& event) {
    if (std::holds_alternative<events::BecameLeader>(event)) {
        // A new leader starts all leases again, also that of a grant whose answer was lost. A
        // service that a fault has just robbed of its leader was not healthy.
        if (std::ranges::any_of(std::span(faults_).subspan(1, settings_.servers.size()),
                                [](auto count) { return count > 0; }))
            end_gap(stamp.at);
    } else if (std::holds_alternative<events::WriteAccepted>(event) ||
               std::holds_alternative<events::CallAccepted>(event)) {
        worked_ = true;
        end_gap(stamp.at);
    }
}

void WorkMeter::on(const world::Stamp& stamp, const sim::WorldEvent& event) {
    hindrances_.on({stamp.at, stamp.process, stamp.ordinal}, event);
    const auto count = [&](std::uint32_t fault, int change) {
        const bool at_server = stamp.process.value <= settings_.servers.size();
        if (stamp.process.value < faults_.size() &&
            hinders(settings_.plan[fault], at_server, settings_))
            faults_[stamp.process.value] += change;
    };
    if (const auto* started = std::get_if<sim::FaultStarted>(&event))
        count(started->fault, 1);
    else if (const auto* ended = std::get_if<sim::FaultEnded>(&event))
        count(ended->fault, does_lasting_harm(settings_.plan[ended->fault]) ? 0 : -1);
    else if (std::holds_alternative<sim::Healed>(event))
        counting_ = true;
    else if (std::holds_alternative<sim::Stopping>(event))
        counting_ = false;
    else
        return;
    follow_health(stamp.at);
}

void WorkMeter::on_hold(const properties::Stamp& stamp, const RunState::Hold& hold) {
    granted_ = granted_ || !is_rude(hold.client);
    if (is_rude(hold.client) && ++rude_holds_ == 1) follow_health(stamp.at);
}

void WorkMeter::on_hold_end(const properties::Stamp& stamp, const RunState::Hold& hold,
                            RunState::Side side) {
    if (side == RunState::Side::Client && hold.told && is_rude(hold.client) && --rude_holds_ == 0)
        follow_health(stamp.at);
}

void WorkMeter::follow_health(sim::SimTime now) {
    if (!counting_ || !healthy() || rude_holds_ > 0) {
        end_gap(now);
        since_.reset();
    } else if (!since_) {
        since_ = now;
    }
}

bool WorkMeter::healthy() const {
    const auto spared = [&](std::size_t from, std::size_t count) {
        return static_cast<std::size_t>(
            std::ranges::count(std::span(faults_).subspan(from, count), 0));
    };
    const std::size_t servers = settings_.servers.size();
    const std::size_t clients = settings_.clients.size();
    const std::size_t resources = settings_.resources.size();
    return faults_[0] == 0 &&
           (settings_.has_groups() ? spared(1, servers) == servers
                                   : spared(1, servers) * 2 > servers) &&
           spared(1 + servers, clients) > 0 &&
           spared(1 + servers + clients, resources) == resources;
}

void WorkMeter::end_gap(sim::SimTime now) {
    if (!since_) return;
    if (now - *since_ > std::max(longest_, settings_.election_max) &&
        now - *since_ -
                hindrances_.withheld(*since_, now, properties::Hindrances::by_chance,
                                     &properties::Hindrances::Hiccup::at_worst) >
            usual_gap(settings_)) {
        longest_ = now - *since_;
        longest_from_ = *since_;
    }
    since_ = now;
}

void WorkMeter::report(Exercise& exercise) const {
    if (settings_.clients.empty()) return;
    exercise.no_grant = !granted_;
    // Only its own promises say what the work of a user's worker is.
    if (!settings_.workload.worker.empty()) return;
    exercise.no_work = !worked_;
    if (longest_.ns == 0 || cuts_work_short(settings_)) return;
    exercise.idle = longest_;
    exercise.idle_from = longest_from_;
}

void ContentionMeter::on_wait(const properties::Stamp& /*stamp*/, const RunState::Wait& wait) {
    if (contended_ || !is_worker(wait.client)) return;
    const sim::ProcessId other = std::exchange(wanted_by_[wait.call.lock], wait.client);
    contended_ = other && (other != wait.client || settings_.sessions > 1);
}

void ContentionMeter::on_wait_end(const properties::Stamp& /*stamp*/, const RunState::Wait& wait,
                                  std::optional<events::AcquireOutcome> outcome) {
    if (!contended_ && is_worker(wait.client) && outcome &&
        outcome != events::AcquireOutcome::Granted)
        wanted_by_.erase(wait.call.lock);
}

void ContentionMeter::on_hold_end(const properties::Stamp& /*stamp*/, const RunState::Hold& hold,
                                  RunState::Side side) {
    if (!contended_ && is_worker(hold.client) && side == RunState::Side::Client &&
        hold.at_client.reason == RunState::Reason::Released)
        wanted_by_.erase(hold.lock);
}

void ContentionMeter::report(Exercise& exercise) const {
    if (settings_.clients.empty()) return;
    // One worker alone can wait too long, or lose its lock.
    if (!contended_ && !settings_.workload.served_within && !settings_.workload.work_within &&
        !settings_.workload.protects_holders())
        exercise.weakness = Weakness::NoRival;
    if (settings_.resource == scenario::ResourceKind::Endpoint)
        exercise.weakness = Weakness::HarmlessRepeats;
}

ExerciseMeter::ExerciseMeter(const scenario::Resolved& settings, bool random_faults,
                             world::Observer* next)
    : work_(settings, random_faults),
      stalls_(make_stall_check(settings)),
      warns_of_stalls_(!random_faults || !stalls_.applies()),
      contention_(settings),
      next_(next) {
    if (settings.clients.empty()) return;
    if (!random_faults && !settings.plan.empty()) strength_.emplace(settings);
    if (random_faults && settings.faults_for < takeover_time(settings))
        needed_faults_for_ = takeover_time(settings) * 2;
}

void ExerciseMeter::listen_to(RunState& state) {
    state.add(work_);
    state.add(contention_);
    if (strength_) state.add(*strength_);
}

Exercise ExerciseMeter::exercise() const {
    Exercise exercise;
    work_.report(exercise);
    if (!warns_of_stalls_) {
        exercise.idle = {};
        exercise.idle_from = {};
    }
    if (strength_) strength_->report(exercise);
    // A delay that stops all work is not too small.
    if (exercise.idle > Duration{} && exercise.weakness == Weakness::SmallDelay)
        exercise.weakness = Weakness::None;
    if (needed_faults_for_ > Duration{}) {
        exercise.weakness = Weakness::TooShort;
        exercise.needed = needed_faults_for_;
    }
    contention_.report(exercise);
    return exercise;
}

bool ExerciseMeter::ignores_kind(std::size_t kind) const {
    // Each turn has these, too, and none of the meters reads them.
    const auto is = [kind](const events::Event& event) { return event.index() == kind; };
    const bool is_unread = is(events::Answered{}) || is(events::ReadAccepted{}) ||
                           is(events::MayActAsked{}) || is(events::WriteTold{});
    return (world::is_routine(kind) || is_unread) &&
           (next_ == nullptr || next_->ignores_kind(kind));
}

void ExerciseMeter::on_event(const world::Stamp& stamp, const events::Event& event) {
    work_.on(stamp, event);
    stalls_.on(in_group(stamp), event);
    if (strength_) strength_->on(stamp, event);
    if (next_ != nullptr) next_->on_event(stamp, event);
}

void ExerciseMeter::on_world_event(const world::Stamp& stamp, const sim::WorldEvent& event) {
    work_.on(stamp, event);
    stalls_.on(in_group(stamp), event);
    if (strength_) strength_->on(stamp, event);
    if (next_ != nullptr) next_->on_world_event(stamp, event);
}

void ExerciseMeter::on_message(sim::SimTime at, const sim::Envelope& message, sim::SimTime arrives,
                               const char* dropped) {
    if (next_ != nullptr) next_->on_message(at, message, arrives, dropped);
}

void ExerciseMeter::on_message_taken(sim::SimTime at, const sim::Envelope& message) {
    if (next_ != nullptr) next_->on_message_taken(at, message);
}

void ExerciseMeter::on_disk(sim::ProcessId process, std::uint32_t operation) {
    if (next_ != nullptr) next_->on_disk(process, operation);
}

void ExerciseMeter::on_note(sim::SimTime at, sim::ProcessId process, const world::Note& note) {
    if (next_ != nullptr) next_->on_note(at, process, note);
}

}  // namespace lockstep::harness
