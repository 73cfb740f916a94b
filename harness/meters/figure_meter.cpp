#include "harness/meters/figure_meter.hpp"

#include "harness/checks/work_checks.hpp"
#include "sim/network.hpp"

#include <algorithm>
#include <utility>
#include <variant>

namespace lockstep::harness {

FigureMeter::FigureMeter(const scenario::Resolved& settings, const sim::World& world)
    : world_(world),
      first_client_(settings.servers.size() + 1),
      clients_(settings.clients.size()),
      work_gaps_(make_work_gaps(settings)) {
    figures_.without_service.seed = settings.seed;
}

// Gaps in the service

inline void FigureMeter::measure_since(sim::SimTime since) {
    TimeWithoutService& longest = figures_.without_service;
    if (now_.ns - since.ns <= longest.length.ns) return;
    const sim::SimTime from = std::max(since, std::min(started_, now_));
    if (now_ - from <= longest.length) return;
    longest.length = now_ - from;
    longest.from = Duration{from.ns};
}

inline void FigureMeter::measure_gap(const Demand& demand) {
    if (demand.unserved()) measure_since(demand.unserved_since);
}

inline void FigureMeter::ask(Demand& demand) const {
    if (demand.asking++ == 0 && demand.left_at != now_) demand.unserved_since = now_;
}

inline void FigureMeter::leave(Demand& demand) {
    measure_gap(demand);
    --demand.asking;
    if (demand.holding == 0) demand.left_at = now_;
}

void FigureMeter::set_asking(bool& flag, bool asking) {
    if (std::exchange(flag, asking) == asking) return;
    if (asking)
        ask(all_);
    else
        leave(all_);
}

void FigureMeter::give_up(Demand& lock) {
    if (lock.holding > 0) return;
    set_asking(gave_up_, true);
    lock.failing_since = std::min(lock.failing_since, lock.unserved() ? lock.unserved_since : now_);
    measure_since(lock.failing_since);
}

// Gaps in the work

inline void FigureMeter::report_use(LockId lock) {
    using enum properties::WorkGaps::Use;
    const Demand& demand = locks_[lock.value];
    const bool is_asked = demand.asking > 0 || (demand.awaiting > 0 && work_gaps_.has_choice());
    const auto unheld = is_asked ? Asked : None;
    work_gaps_.on_use({now_, {}, ordinal_}, lock, demand.holding > 0 ? Held : unheld,
                      demand.suspended > 0);
}

void FigureMeter::end_awaiting(sim::ProcessId client, LockId lock) {
    std::vector<LockId>& awaited = clients_[client.value - first_client_].awaited;
    if (const auto found = std::ranges::find(awaited, lock); found != awaited.end()) {
        awaited.erase(found);
        --locks_[lock.value].awaiting;
    }
    report_use(lock);
}

/// The resources follow the clients, and lock k guards resource k.
void FigureMeter::on_work(const world::Stamp& stamp) {
    if (clients_.empty()) return;
    const LockId lock(
        static_cast<std::uint32_t>(stamp.process.value - first_client_ - clients_.size() + 1));
    work_gaps_.on_work(in_group(stamp), lock,
                       lock.value < locks_.size() && locks_[lock.value].asking > 0);
}

// Requests

inline FigureMeter::Demand& FigureMeter::demand_for(LockId lock) {
    if (lock.value >= locks_.size()) locks_.resize(std::size_t{lock.value} + 1);
    return locks_[lock.value];
}

inline bool FigureMeter::counts(const properties::Stamp& stamp) {
    now_ = stamp.at;
    ordinal_ = stamp.ordinal;
    return stamp.process.value - first_client_ < clients_.size();  // wraps around for servers
}

void FigureMeter::on_wait(const properties::Stamp& stamp, const RunState::Wait& wait) {
    if (!counts(stamp)) return;
    Demand& lock = demand_for(wait.call.lock);
    ask(lock);
    ask(all_);
    figures_.longest_queue = std::max<std::uint64_t>(figures_.longest_queue, lock.asking);
    work_gaps_.on_request({now_, {}, ordinal_}, wait.call.lock);
    end_awaiting(wait.client, wait.call.lock);
}

void FigureMeter::on_wait_end(const properties::Stamp& stamp, const RunState::Wait& wait,
                              std::optional<events::AcquireOutcome> outcome) {
    if (!counts(stamp)) return;
    Demand& lock = locks_[wait.call.lock.value];
    const bool is_granted = outcome == events::AcquireOutcome::Granted;
    // "Somebody else has it" is service, and so the worker has not given up.
    if (outcome && !is_granted && outcome != events::AcquireOutcome::Held && wait.since < now_)
        give_up(lock);
    leave(lock);
    leave(all_);
    report_use(wait.call.lock);
    if (!is_granted) {
        ++figures_.not_granted;
        return;
    }
    set_asking(gave_up_, false);
    figures_.acquires.add(now_ - wait.since);
}

void FigureMeter::begin_holding(LockId lock) {
    started_ = std::min(started_, now_);
    demand_for(lock).failing_since = sim::SimTime::never();
    for (Demand* demand : {&locks_[lock.value], &all_}) {
        measure_gap(*demand);
        ++demand->holding;
    }
}

void FigureMeter::end_holding(LockId lock) {
    for (Demand* demand : {&locks_[lock.value], &all_}) {
        --demand->holding;
        demand->unserved_since = now_;
    }
}

void FigureMeter::on_hold(const properties::Stamp& stamp, const RunState::Hold& hold) {
    if (counts(stamp)) begin_holding(hold.lock);
}

void FigureMeter::on_suspension(const properties::Stamp& stamp, const RunState::Hold& hold) {
    if (!counts(stamp)) return;
    if (hold.suspended) {
        ++locks_[hold.lock.value].suspended;
        end_holding(hold.lock);
    } else {
        --locks_[hold.lock.value].suspended;
        begin_holding(hold.lock);
    }
    report_use(hold.lock);
}

void FigureMeter::on_hold_end(const properties::Stamp& stamp, const RunState::Hold& hold,
                              RunState::Side side) {
    if (side != RunState::Side::Client || !hold.told || !counts(stamp)) return;
    if (hold.suspended)
        --locks_[hold.lock.value].suspended;
    else
        end_holding(hold.lock);
    report_use(hold.lock);
}

// Events

bool FigureMeter::ignores_kind(std::size_t kind) const {
    const auto is_any = [kind](auto... one) {
        return ((events::Event(one).index() == kind) || ...);
    };
    return !is_any(events::OpenSent{}, events::SessionTold{}, events::SessionAwaited{},
                   events::WriteAccepted{}, events::CallAccepted{});
}

void FigureMeter::on_event(const world::Stamp& stamp, const events::Event& event) {
    if (std::holds_alternative<events::WriteAccepted>(event) ||
        std::holds_alternative<events::CallAccepted>(event))
        return on_work(stamp);
    if (!counts(in_group(stamp))) return;
    const auto* wait = std::get_if<events::SessionAwaited>(&event);
    if (wait == nullptr) {
        const bool opens = std::holds_alternative<events::OpenSent>(event);
        if (opens) work_gaps_.begin({now_, {}, ordinal_});
        set_asking(clients_[stamp.process.value - first_client_].opening, opens);
    } else if (!wait->given_up) {
        // A shard's client first waits for a session in the shard of the lock.
        work_gaps_.on_request({now_, {}, ordinal_}, wait->lock);
        clients_[stamp.process.value - first_client_].awaited.push_back(wait->lock);
        ++demand_for(wait->lock).awaiting;
        report_use(wait->lock);
    } else {
        ++figures_.not_granted;  // no AcquireCalled reports this acquire
        give_up(demand_for(wait->lock));
        end_awaiting(stamp.process, wait->lock);
    }
}

void FigureMeter::on_world_event(const world::Stamp& stamp, const sim::WorldEvent& event) {
    const bool is_of_worker = counts(in_group(stamp));
    if (std::holds_alternative<sim::FaultStarted>(event)) started_ = std::min(started_, now_);
    if (is_of_worker && std::holds_alternative<sim::ProcessStopped>(event)) {
        Client& client = clients_[stamp.process.value - first_client_];
        set_asking(client.opening, false);
        while (!client.awaited.empty()) end_awaiting(stamp.process, client.awaited.back());
    }
    if (std::holds_alternative<sim::Stopping>(event)) finish();
}

const Figures& FigureMeter::finish() {
    if (clients_.empty()) return figures_;
    clients_.clear();
    now_ = world_.now();
    if (figures_.acquires.counts.empty()) started_ = {};  // the service never came
    measure_gap(all_);
    for (const Demand& lock : locks_) {
        measure_gap(lock);
        figures_.still_waiting += lock.asking;
    }
    work_gaps_.finish({now_, {}, ordinal_});
    if (const auto [length, from] = work_gaps_.longest(); work_gaps_.applies())
        figures_.without_work = {length, Duration{from.ns}, figures_.without_service.seed};
    figures_.runs = 1;
    figures_.measured = Duration{now_.ns};
    figures_.messages = world_.network().sent();
    return figures_;
}

}  // namespace lockstep::harness
