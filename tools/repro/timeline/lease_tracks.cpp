#include "tools/repro/timeline/lease_tracks.hpp"

#include <algorithm>

namespace lockstep::repro::timeline {
namespace {

Grant::End how_freed(const Chronicle& log, Place freed) {
    if (log.event<events::Released>(freed) != nullptr) return Grant::End::Released;
    if (log.event<events::Cancelled>(freed) != nullptr) return Grant::End::Cancelled;
    if (log.event<events::HoldEnded>(freed) != nullptr) return Grant::End::HoldEnded;
    const auto* session = log.event<events::SessionEnded>(freed);
    if (session == nullptr) return Grant::End::Open;
    return session->reason == events::EndReason::Expired ? Grant::End::Expired : Grant::End::Closed;
}

const char* why_over(const Chronicle& log, Place belief_end) {
    if (log.event<events::LossTold>(belief_end) != nullptr) return "learned of the loss";
    if (log.event<events::ReleaseCalled>(belief_end) != nullptr) return "released";
    if (log.event<events::CloseCalled>(belief_end) != nullptr) return "closed its session";
    if (log.world_event<sim::ProcessStopped>(belief_end) != nullptr) return "the process stopped";
    return belief_end == nowhere ? "" : "its deadline passed";
}

}  // namespace

LeaseTracks::LeaseTracks(Model& model, const Chronicle& log) : model_(model), log_(log) {
    std::uint32_t lock = 0;
    const auto& kinds = log.outcome().process_kinds;
    for (std::uint32_t p = 1; p <= kinds.size(); ++p)
        if (kinds[p - 1] == sim::ProcessKind::Resource) guards_[ProcessId(p)] = LockId(++lock);
}

void LeaseTracks::add_holds() {
    const auto ended = [&](Place place) {
        return place == nowhere ? model_.end : log_.time(place);
    };
    for (const HoldTale& hold : log_.holds()) {
        if (hold.granted != nowhere)
            model_.grants.push_back({hold.lock, hold.worker, hold.session, hold.token,
                                     log_.time(hold.granted), ended(hold.freed),
                                     how_freed(log_, hold.freed)});
        if (hold.told != nowhere)
            model_.beliefs.push_back({hold.lock, hold.worker, hold.session, hold.token,
                                      log_.time(hold.told), ended(hold.belief_end),
                                      ended(hold.noticed), why_over(log_, hold.belief_end)});
    }
    std::ranges::stable_sort(model_.beliefs, {}, &Belief::from);
}

template <class Which>
void LeaseTracks::end_waits(SimTime at, Which&& which) {
    std::erase_if(waiting_, [&](std::size_t place) {
        Wait& wait = model_.waits[place];
        if (!which(wait)) return false;
        wait.to = at;
        return true;
    });
}

// What the service did.

void LeaseTracks::on(SimTime, ProcessId client, const events::SessionTold& e) {
    deadlines_[{sim::process_of(client), e.session}] = e.deadline;
}

void LeaseTracks::on(SimTime at, ProcessId, const events::Granted& e) {
    end_waits(at, [&](const Wait& w) {
        return w.lock == e.lock && w.session == e.session && w.seq == e.seq;
    });
    newest_[e.lock] = std::max(newest_[e.lock], e.token);
}

void LeaseTracks::on(SimTime at, ProcessId, const events::Queued& e) {
    waiting_.push_back(model_.waits.size());
    model_.waits.push_back({e.lock, {}, e.session, e.seq, at, open_end});
}

void LeaseTracks::on(SimTime at, ProcessId, const events::Cancelled& e) {
    end_waits(at, [&](const Wait& w) {
        return w.lock == e.lock && w.session == e.session && w.seq == e.seq;
    });
}

void LeaseTracks::on(SimTime at, ProcessId, const events::SessionEnded& e) {
    end_waits(at, [&](const Wait& w) { return w.session == e.session; });
}

void LeaseTracks::on(SimTime at, ProcessId, const events::DelayStarted& e) {
    delayed_.push_back(model_.delays.size());
    model_.delays.push_back({e.lock, at, open_end});
}

void LeaseTracks::on(SimTime at, ProcessId, const events::DelayEnded& e) {
    std::erase_if(delayed_, [&](std::size_t place) {
        if (model_.delays[place].lock != e.lock) return false;
        model_.delays[place].to = at;
        return true;
    });
}

// What clients did, and what they read off their clocks.

void LeaseTracks::on(SimTime at, ProcessId client, const events::RenewalSent& e) {
    pending_[e.session].push_back({model_.renewals.size(), e.sending});
    model_.renewals.push_back({client, at, open_end});
}

void LeaseTracks::on(SimTime, ProcessId, const events::RenewalAnswered& e) {
    for (Pending& pending : pending_[e.session])
        if (pending.sending == e.sending) pending.answered = true;
}

void LeaseTracks::on(SimTime at, ProcessId client, const events::DeadlineMoved& e) {
    deadlines_[{sim::process_of(client), e.session}] = e.deadline;
    // Some services do not report which renewal they answered. Then all renewals count as answered.
    std::vector<Pending>& pending = pending_[e.session];
    const bool said = std::ranges::any_of(pending, [](const Pending& p) { return p.answered; });
    for (const Pending& p : pending)
        if (p.answered || !said) model_.renewals[p.place].heard = at;
    pending.clear();
}

void LeaseTracks::on(SimTime at, ProcessId client, const events::MayActAsked& e) {
    read_clock(at, sim::process_of(client), e.now);
}

void LeaseTracks::on(SimTime, ProcessId process, const sim::ProcessStopped&) {
    first_offsets_.erase(process);
}

void LeaseTracks::on(SimTime at, ProcessId client, const sim::DeadlinePassed& e) {
    if (events::is_grant_deadline(e.key)) return;
    const auto deadline = deadlines_.find({client, SessionId(e.key)});
    if (deadline != deadlines_.end()) read_clock(at, client, deadline->second);
}

void LeaseTracks::read_clock(SimTime at, ProcessId process, LocalTime now) {
    if (now == LocalTime::never()) return;
    const Duration offset{now.ns - at.ns};
    const auto first = first_offsets_.try_emplace(process, offset).first;
    model_.clocks.push_back({process, at, offset - first->second});
}

void LeaseTracks::on(SimTime, ProcessId client, const events::WriteSent& e) {
    senders_[{e.resource, e.op}] = client;
}

void LeaseTracks::on(SimTime, ProcessId client, const events::CallSent& e) {
    senders_[{e.resource, e.op}] = client;
}

void LeaseTracks::wrote(SimTime at, ProcessId resource, FencingToken token, std::uint64_t n,
                        std::uint64_t op, Write::Fate fate) {
    const auto sender = senders_.find({resource, op});
    const ProcessId client = sender == senders_.end() ? ProcessId() : sender->second;
    if (fate == Write::Fate::Accepted) {
        const auto guard = guards_.find(resource);
        const bool lock_went_on = guard != guards_.end() && token < newest_[guard->second];
        FencingToken& highest = highest_[resource];
        if (lock_went_on || token < highest) fate = Write::Fate::Stale;
        highest = std::max(highest, token);
    }
    model_.writes.push_back({resource, client, fate, token, n, at});
}

void LeaseTracks::on(SimTime at, ProcessId p, const events::WriteAccepted& e) {
    wrote(at, p, e.token, e.n, e.op, Write::Fate::Accepted);
}
void LeaseTracks::on(SimTime at, ProcessId p, const events::WriteRepeated& e) {
    wrote(at, p, e.token, e.n, e.op, Write::Fate::Repeated);
}
void LeaseTracks::on(SimTime at, ProcessId p, const events::WriteRejected& e) {
    wrote(at, p, e.token, e.n, e.op, Write::Fate::Rejected);
}
void LeaseTracks::on(SimTime at, ProcessId p, const events::ReadAccepted& e) {
    model_.writes.push_back({p, {}, Write::Fate::ReadAccepted, e.token, 0, at});
}
void LeaseTracks::on(SimTime at, ProcessId p, const events::ReadRejected& e) {
    model_.writes.push_back({p, {}, Write::Fate::ReadRejected, e.token, 0, at});
}
void LeaseTracks::on(SimTime at, ProcessId p, const events::CallAccepted& e) {
    wrote(at, p, e.token, e.key, e.op, e.first ? Write::Fate::Accepted : Write::Fate::Repeated);
}

void LeaseTracks::finish() {
    add_holds();
    close_open(model_.waits, model_.end);
    close_open(model_.delays, model_.end);
    for (Wait& wait : model_.waits) wait.client = log_.worker_of(wait.session);
    find_gaps();
    find_overlaps(model_);
    std::ranges::stable_sort(model_.dangers, {}, &Danger::from);
}

/// Compares what clients believed with what the service granted. Skips locks for which the service
/// reports no grants.
void LeaseTracks::find_gaps() {
    std::map<std::pair<LockId, std::pair<SessionId, FencingToken>>, Span> granted;
    std::map<LockId, bool> told_of;
    for (const Grant& g : model_.grants) {
        granted[{g.lock, {g.session, g.token}}] = {g.from, g.to};
        told_of[g.lock] = true;
    }
    for (const Belief& b : model_.beliefs) {
        if (!told_of.contains(b.lock)) continue;
        const auto own = granted.find({b.lock, {b.session, b.token}});
        const bool never = own == granted.end();
        if (never || own->second.to < b.from)
            model_.dangers.push_back({b.lock, b.client, {}, b.from, b.over});
        else if (own->second.to < b.over)
            model_.dangers.push_back({b.lock, b.client, {}, own->second.to, b.over});
    }
}

}  // namespace lockstep::repro::timeline
