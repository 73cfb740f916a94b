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

inline void FigureMeter::grant(Demand& demand) {
    measure_gap(demand);
    --demand.asking;
    ++demand.holding;
}

inline void FigureMeter::leave(Demand& demand, bool held) {
    if (held) {
        --demand.holding;
        demand.unserved_since = now_;
        return;
    }
    measure_gap(demand);
    --demand.asking;
    demand.left_at = now_;
}

void FigureMeter::set_asking(bool& flag, bool asking) {
    if (std::exchange(flag, asking) == asking) return;
    if (asking)
        ask(all_);
    else
        leave(all_, false);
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
    work_gaps_.on_use({now_, {}, ordinal_}, lock,
                      demand.holding > 0  ? Held
                      : demand.asking > 0 ? Asked
                                          : None,
                      demand.suspended > 0);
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

inline FigureMeter::Client* FigureMeter::client_of(sim::ProcessId process) {
    const std::size_t index = process.value - first_client_;  // wraps around for servers
    return index < clients_.size() ? &clients_[index] : nullptr;
}

template <class Ends>
void FigureMeter::end_requests(Client& client, Ends ends) {
    std::vector<Request>& requests = client.requests;
    for (std::size_t i = requests.size(); i-- > 0;) {
        Request& request = requests[i];
        if (!ends(request)) continue;
        if (!request.held) ++figures_.not_granted;
        leave(locks_[request.lock.value], request.held);
        leave(all_, request.held);
        report_use(request.lock);
        request = requests.back();
        requests.pop_back();
    }
}

template <class Ends>
void FigureMeter::end_suspended(Client& client, Ends ends) {
    if (client.suspended.empty()) return;
    std::erase_if(client.suspended, [&](const Request& hold) {
        if (!ends(hold)) return false;
        --locks_[hold.lock.value].suspended;
        report_use(hold.lock);
        return true;
    });
}

template <class Ends>
void FigureMeter::end_turns(Client& client, Ends ends) {
    end_suspended(client, ends);
    end_requests(client, ends);
}

void FigureMeter::on_called(Client& client, const events::AcquireCalled& call) {
    Demand& lock = demand_for(call.lock);
    ask(lock);
    ask(all_);
    figures_.longest_queue = std::max<std::uint64_t>(figures_.longest_queue, lock.asking);
    client.requests.push_back({call.session, now_, call.lock});
    work_gaps_.on_request({now_, {}, ordinal_}, call.lock);
    report_use(call.lock);
}

void FigureMeter::on_returned(Client& client, const events::AcquireReturned& answer) {
    const auto answered = [&](const Request& request) {
        return request.session == answer.session && request.lock == answer.lock && !request.held;
    };
    const auto request = std::ranges::find_if(client.requests, answered);
    if (request == client.requests.end()) return;
    Demand& lock = locks_[answer.lock.value];
    if (answer.outcome != events::AcquireOutcome::Granted) {
        // "Somebody else has it" is service, and so the worker has not given up.
        if (answer.outcome != events::AcquireOutcome::Held && request->called < now_) give_up(lock);
        return end_requests(client, answered);
    }
    request->held = true;
    started_ = std::min(started_, now_);
    lock.failing_since = sim::SimTime::never();
    grant(lock);
    grant(all_);
    report_use(answer.lock);
    if (gave_up_) set_asking(gave_up_, false);
    figures_.acquires.add(now_ - request->called);
}

void FigureMeter::on_told(Client& client, const events::GrantTold& told) {
    for (Request& request : client.requests)
        if (request.session == told.session && request.lock == told.lock)
            request.token = told.token;
}

/// If the deadline belongs to a single grant, the client loses that lock permanently. In contrast,
/// a renewal can restore the locks after a session's deadline.
void FigureMeter::suspend(Client& client, std::uint64_t deadline) {
    const auto is_own = [deadline](const Request& r) {
        return events::grant_deadline_key(r.lock, r.token) == deadline;
    };
    const auto is_over = [&](const Request& r) {
        return r.held && (r.session.value == deadline || is_own(r));
    };
    for (const Request& hold : client.requests) {
        if (!is_over(hold)) continue;
        client.suspended.push_back(hold);
        ++locks_[hold.lock.value].suspended;
    }
    for (Request& hold : client.suspended) hold.is_final = hold.is_final || is_own(hold);
    end_requests(client, is_over);
}

void FigureMeter::resume(Client& client, SessionId session) {
    end_suspended(client, [&](const Request& hold) {
        if (hold.session != session || hold.is_final) return false;
        locks_[hold.lock.value].failing_since = sim::SimTime::never();
        for (Demand* demand : {&locks_[hold.lock.value], &all_}) {
            measure_gap(*demand);
            ++demand->holding;
        }
        client.requests.push_back(hold);
        return true;
    });
}

// Events

bool FigureMeter::ignores_kind(std::size_t kind) const {
    const auto is_any = [kind](auto... one) {
        return ((events::Event(one).index() == kind) || ...);
    };
    return !is_any(events::AcquireCalled{}, events::AcquireReturned{}, events::ReleaseCalled{},
                   events::LossTold{}, events::CloseCalled{}, events::OpenSent{},
                   events::SessionTold{}, events::SessionAwaited{}, events::DeadlineMoved{},
                   events::GrantTold{}, events::WriteAccepted{}, events::CallAccepted{});
}

void FigureMeter::on_event(const world::Stamp& stamp, const events::Event& event) {
    if (std::holds_alternative<events::WriteAccepted>(event) ||
        std::holds_alternative<events::CallAccepted>(event))
        return on_work(stamp);
    Client* client = client_of(stamp.process);
    if (client == nullptr) return;
    now_ = stamp.at;
    ordinal_ = stamp.ordinal;
    if (const auto* call = std::get_if<events::AcquireCalled>(&event))
        on_called(*client, *call);
    else if (const auto* answer = std::get_if<events::AcquireReturned>(&event))
        on_returned(*client, *answer);
    else if (const auto* release = std::get_if<events::ReleaseCalled>(&event))
        end_turns(*client, [release](const Request& r) {
            return r.held && r.session == release->session && r.lock == release->lock;
        });
    else if (const auto* moved = std::get_if<events::DeadlineMoved>(&event))
        resume(*client, moved->session);
    else if (const auto* told = std::get_if<events::GrantTold>(&event))
        on_told(*client, *told);
    else
        on_rare_event(*client, event);
}

void FigureMeter::on_rare_event(Client& client, const events::Event& event) {
    if (const auto* loss = std::get_if<events::LossTold>(&event)) {
        return end_turns(client, [loss](const Request& r) {
            return r.held && r.session == loss->session && r.lock == loss->lock;
        });
    }
    if (std::holds_alternative<events::OpenSent>(event)) work_gaps_.begin({now_, {}, ordinal_});
    // A shard's client first waits for a session in the shard of the lock.
    if (const auto* wait = std::get_if<events::SessionAwaited>(&event);
        wait != nullptr && !wait->given_up)
        work_gaps_.on_request({now_, {}, ordinal_}, wait->lock);
    if (const auto* close = std::get_if<events::CloseCalled>(&event))
        end_turns(client, [close](const Request& r) { return r.session == close->session; });
    else if (std::holds_alternative<events::OpenSent>(event))
        set_asking(client.opening, true);
    else if (std::holds_alternative<events::SessionTold>(event))
        set_asking(client.opening, false);
    else if (const auto* wait = std::get_if<events::SessionAwaited>(&event);
             wait != nullptr && wait->given_up) {
        ++figures_.not_granted;  // no AcquireCalled reports this acquire
        give_up(demand_for(wait->lock));
    }
}

void FigureMeter::on_world_event(const world::Stamp& stamp, const sim::WorldEvent& event) {
    now_ = stamp.at;
    ordinal_ = stamp.ordinal;
    if (std::holds_alternative<sim::FaultStarted>(event)) started_ = std::min(started_, now_);
    if (std::holds_alternative<sim::Stopping>(event)) finish();
    Client* client = client_of(stamp.process);
    if (client == nullptr) return;
    if (const auto* deadline = std::get_if<sim::DeadlinePassed>(&event)) {
        suspend(*client, deadline->key);
    } else if (std::holds_alternative<sim::ProcessStopped>(event)) {
        end_turns(*client, [](const Request&) { return true; });
        set_asking(client->opening, false);
    }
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
