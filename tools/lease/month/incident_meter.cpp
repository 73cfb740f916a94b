#include "tools/lease/month/incident_meter.hpp"

#include "core/base/hash.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::lease::month {
namespace {

/// Returns the places in a queue, from zero, that the waiters of this role have.
std::pair<std::size_t, std::size_t> places_of(Role role, std::size_t queue) {
    const int step = std::to_underlying(role) - std::to_underlying(Role::FirstWaiter);
    const std::size_t last = std::size_t{1} << (2 * step);
    return {std::min(last / 4, queue), role == Role::LaterWaiter ? queue : std::min(last, queue)};
}

}  // namespace

IncidentMeter::IncidentMeter(const scenario::Resolved& run, MeterPlan plan)
    : plan_(std::move(plan)),
      attempt_of_fault_(run.listed_positions),
      first_worker_(static_cast<std::uint32_t>(run.servers.size() + 1)),
      random_(hash_words(run.seed, hash_name("month/targets"))),
      counted_to_(plan_.from) {
    state_.add(*this);
    const bool has_one_lock = run.workload.kind == scenario::WorkloadKind::Election;
    for (std::size_t i = 0; i < run.clients.size(); ++i)
        workers_.push_back(
            {LockId(static_cast<std::uint32_t>(1 + (has_one_lock ? 0 : i % run.locks.size())))});
    roles_[0] = std::ssize(workers_);
}

IncidentMeter::Worker* IncidentMeter::worker_of(sim::ProcessId process) {
    const std::size_t place = process.value - first_worker_;
    return place < workers_.size() ? &workers_[place] : nullptr;
}

// Incidents

bool IncidentMeter::is_disturbed(const Lock& lock) const {
    return lasts(lock.hit) ||
           (lock.hit != nullptr && lock.use != Use::Fine && lock.since <= lock.hit->until);
}

std::vector<sim::ProcessId> IncidentMeter::candidates(Role role) {
    std::vector<sim::ProcessId> found;
    for (sim::ProcessId one(first_worker_); worker_of(one) != nullptr; one = one.next()) {
        const auto holds = state_.holds_of(one);
        const bool holds_one = std::ranges::any_of(holds, &RunState::Hold::is_believed);
        if (!holds_one && state_.waits_of(one).empty()) {
            if (role == Role::Idle) found.push_back(one);
            continue;
        }
        const Lock& lock = locks_[worker_of(one)->lock];
        if (is_disturbed(lock)) continue;
        if (holds_one && role == (lock.queue.empty() ? Role::LoneHolder : Role::WantedHolder))
            found.push_back(one);
        if (role < Role::FirstWaiter || lock.queue.empty() || lock.queue.front() != one) continue;
        const auto [first, last] = places_of(role, lock.queue.size());
        found.append_range(std::span(lock.queue).subspan(first, last - first));
    }
    std::erase_if(found, [this](sim::ProcessId one) { return worker_of(one)->rested > now_; });
    return found;
}

std::int64_t IncidentMeter::control_variate_of(const Attempt& attempt,
                                               std::span<const sim::ProcessId> all,
                                               sim::ProcessId target) {
    if (attempt.longest.ns == 0) return 0;
    const auto time_left = [this](sim::ProcessId one) {
        return worker_of(one)->renewed + plan_.deadline - now_;
    };
    const Duration width = std::max(attempt.longest - attempt.shortest, microseconds(1));
    std::int64_t sum = 0;
    for (const sim::ProcessId one : all)
        sum += std::clamp(attempt.longest - time_left(one), Duration{}, width).ns / 1'000 *
               million / (width.ns / 1'000);
    return sum / std::ssize(all) - (attempt.length > time_left(target) ? million : 0);
}

std::optional<sim::ProcessId> IncidentMeter::choose(std::size_t fault) {
    const std::size_t number = attempt_of_fault_.at(fault);
    const Attempt& attempt = plan_.attempts.at(number);
    if (attempt.role == Role::Everybody) return std::nullopt;
    now_ = attempt.at;
    const std::vector<sim::ProcessId> all = candidates(attempt.role);
    if (all.empty()) return sim::ProcessId();
    const sim::ProcessId target = all[random_.below(all.size())];
    Worker& worker = *worker_of(target);
    worker.hit =
        &hits_.emplace_back(Incident{number, target.value, static_cast<std::uint32_t>(all.size())},
                            now_ + attempt.reach);
    worker.hit->incident.control_variate = control_variate_of(attempt, all, target);
    worker.rested = worker.hit->until + plan_.renewal;
    leave_out(worker.rested, 1);
    if (attempt.role != Role::Idle) locks_[worker.lock].hit = worker.hit;
    return target;
}

void IncidentMeter::begin_fault(const world::Stamp& stamp, std::size_t attempt) {
    if (plan_.attempts.at(attempt).role != Role::Everybody) {
        worker_of(stamp.process)->is_cut_off = true;
    } else if (of_everybody_ == nullptr || of_everybody_->incident.attempt != attempt) {
        // Nothing else happens until the next one, so all that is lost by then is its cost.
        const bool is_last = attempt + 1 == plan_.attempts.size();
        of_everybody_ = &hits_.emplace_back(Incident{attempt},
                                            is_last ? plan_.to : plan_.attempts[attempt + 1].at);
        leave_out(of_everybody_->until, std::ssize(workers_));
    }
}

void IncidentMeter::leave_out(Duration until, std::int64_t workers) {
    left_out_ += (std::min(until, plan_.to) - now_) * workers;
}

// Events

bool IncidentMeter::ignores_kind(std::size_t kind) const {
    const auto is_any = [kind](auto... one) {
        return ((events::Event(one).index() == kind) || ...);
    };
    return !RunState::reads(kind) &&
           !is_any(events::OpenSent{}, events::SessionTold{}, events::RenewalSent{});
}

void IncidentMeter::on_event(const world::Stamp& stamp, const events::Event& event) {
    now_ = Duration{stamp.at.ns};
    state_.on(in_group(stamp), event);
    if (const auto* grant = std::get_if<events::Granted>(&event)) return update(grant->lock);
    Worker* worker = worker_of(stamp.process);
    if (worker == nullptr) return;
    if (std::holds_alternative<events::RenewalSent>(event)) {
        worker->renewed = now_;
        if (now_ >= std::max(plan_.from, worker->rested) && now_ < plan_.to &&
            !lasts(of_everybody_))
            ++findings_.renewals;
    } else if (std::holds_alternative<events::OpenSent>(event)) {
        worker->renewed = now_;
        set_seeking(stamp.process, lasts(of_everybody_));
    } else if (std::holds_alternative<events::SessionTold>(event)) {
        set_seeking(stamp.process, false);
    }
}

void IncidentMeter::on_world_event(const world::Stamp& stamp, const sim::WorldEvent& event) {
    now_ = Duration{stamp.at.ns};
    state_.on(in_group(stamp), event);
    if (const auto* started = std::get_if<sim::FaultStarted>(&event))
        begin_fault(stamp, attempt_of_fault_.at(started->fault));
    Worker* worker = worker_of(stamp.process);
    if (worker == nullptr) return;
    if (std::holds_alternative<sim::FaultEnded>(event)) worker->is_cut_off = false;
    if (std::holds_alternative<sim::ProcessStopped>(event)) set_seeking(stamp.process, false);
    update(worker->lock);
}

void IncidentMeter::set_seeking(sim::ProcessId process, bool seeks) {
    Worker& worker = *worker_of(process);
    if (std::exchange(worker.seeks_session, seeks) == seeks) return;
    std::vector<sim::ProcessId>& seekers = locks_[worker.lock].seekers;
    std::erase(seekers, process);
    if (seeks) seekers.push_back(process);
    update(worker.lock);
}

void IncidentMeter::on_wait(const properties::Stamp& /*stamp*/, const RunState::Wait& wait) {
    Worker* worker = worker_of(wait.client);
    if (worker == nullptr) return;
    set_seeking(wait.client, false);
    worker->lock = wait.call.lock;
    Lock& lock = locks_[worker->lock];
    lock.queue.push_back(wait.client);
    // Its request may get through, although the grant does not.
    if (worker->is_cut_off && !is_disturbed(lock)) lock.hit = worker->hit;
    update(worker->lock);
}

void IncidentMeter::on_wait_end(const properties::Stamp& /*stamp*/, const RunState::Wait& wait,
                                std::optional<events::AcquireOutcome> /*outcome*/) {
    std::erase(locks_[wait.call.lock].queue, wait.client);
    update(wait.call.lock);
}

void IncidentMeter::on_hold(const properties::Stamp& /*stamp*/, const RunState::Hold& hold) {
    update(hold.lock);
}

void IncidentMeter::on_suspension(const properties::Stamp& /*stamp*/, const RunState::Hold& hold) {
    update(hold.lock);
}

void IncidentMeter::on_hold_end(const properties::Stamp& /*stamp*/, const RunState::Hold& hold,
                                RunState::Side side) {
    update(hold.lock);
    const Worker* worker = worker_of(hold.client);
    if (worker == nullptr || !hold.is_interrupted_at(side) || now_ > plan_.to) return;
    if (Hit* cause = lasts(worker->hit) ? worker->hit : of_everybody_)
        ++cause->incident.interruptions;
    else
        ++findings_.uncaused_interruptions;
}

// Lost time

void IncidentMeter::update(LockId id) {
    Lock& lock = locks_[id];
    const RunState::Hold* owner = state_.holder(id);
    const auto runs = [this](sim::ProcessId one) {
        return !worker_of(one)->is_cut_off && !state_.stalls().stalled(one);
    };
    Use use = Use::Fine;
    if (std::ranges::any_of(lock.queue, runs) || std::ranges::any_of(lock.seekers, runs)) {
        if (owner != nullptr && state_.stalls().stalled(owner->client))
            use = Use::Stalled;
        else if (owner == nullptr || !owner->told || owner->suspended)
            use = Use::Vacant;
    }
    if (plan_.censuses > 0) count_roles(lock, owner != nullptr && owner->told);
    if (use == lock.use) return;
    charge(lock);
    lock.use = use;
    lock.since = now_;
}

void IncidentMeter::charge(const Lock& lock) {
    const Duration lost = now_ - lock.since;
    if (lock.use == Use::Fine || lost.ns == 0 || lock.since > plan_.to) return;
    if (plan_.censuses > 0 && lock.since >= plan_.from) {
        ++findings_.handovers;
        findings_.handover_time += lost;
    }
    Hit* cause = lock.hit != nullptr && lock.since <= lock.hit->until ? lock.hit : of_everybody_;
    if (cause == nullptr) return;
    if (lock.use == Use::Stalled)
        cause->incident.stalled += lost;
    else if (lost > plan_.handover)
        cause->incident.blocked += lost;
}

// Roles

void IncidentMeter::count_roles(Lock& lock, bool is_held) {
    take_census();
    Counts counts{};
    const Role holder = lock.queue.empty() ? Role::LoneHolder : Role::WantedHolder;
    counts.at(std::to_underlying(holder)) = is_held ? 1 : 0;
    for (std::size_t role = std::to_underlying(Role::FirstWaiter); role < worker_roles; ++role) {
        const auto [first, last] = places_of(static_cast<Role>(role), lock.queue.size());
        counts.at(role) = static_cast<std::int64_t>(last - first);
    }
    for (std::size_t role = 1; role < worker_roles; ++role) {
        const std::int64_t more =
            counts.at(role) - std::exchange(lock.roles.at(role), counts.at(role));
        roles_.at(role) += more;
        roles_[0] -= more;
    }
}

void IncidentMeter::take_census() {
    std::vector<Census>& all = findings_.censuses;
    const Duration each = (plan_.to - plan_.from) / plan_.censuses;
    while (counted_to_ < std::min(now_, plan_.from + each * plan_.censuses)) {
        if (all.empty() || all.back().length == each) all.emplace_back();
        Census& census = all.back();
        const Duration step = std::min(now_ - counted_to_, each - census.length);
        counted_to_ += step;
        census.length += step;
        for (std::size_t role = 0; role < worker_roles; ++role) {
            census.spent.at(role) += step * roles_.at(role);
            if (roles_.at(role) > 0) census.present.at(role) += step;
        }
    }
}

Findings IncidentMeter::finish(Duration end) {
    now_ = end;
    if (plan_.censuses > 0) take_census();
    for (const Hit& hit : hits_)
        if (hit.until <= end) findings_.incidents.push_back(hit.incident);
    if (end >= plan_.to)
        findings_.fault_free_time = (plan_.to - plan_.from) * std::ssize(workers_) - left_out_;
    else
        findings_.renewals = 0;
    return std::move(findings_);
}

}  // namespace lockstep::lease::month
