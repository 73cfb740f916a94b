#include "properties/progress/survival_check.hpp"

#include "core/base/format.hpp"
#include "properties/facts/context.hpp"
#include "properties/facts/excuses.hpp"
#include "properties/progress/survival.hpp"

#include <algorithm>
#include <variant>

namespace lockstep::properties {
namespace {

LedgerPage& open_page(Ledger& ledger) {
    return ledger.open({.assumes_nothing = true, .comes_last = true});
}

}  // namespace

SurvivalCheck::SurvivalCheck(Terms terms, Workers workers, Hindrances hindrances, Ledger& ledger)
    : terms_(std::move(terms)),
      workers_(workers),
      hindrances_(std::move(hindrances)),
      page_(open_page(ledger)) {}

void SurvivalCheck::on(const GroupStamp& stamp, const events::Event& event) {
    if (std::holds_alternative<events::BecameLeader>(event)) elected_ = stamp.at;
    check(stamp);
    for (Hold& hold : holds_)
        if (hold.client == stamp.process) follow_work(stamp, event, hold);
    follow_holds(stamp, event);
}

void SurvivalCheck::on(const GroupStamp& stamp, const sim::WorldEvent& event) {
    // This event can come in the middle of a crash, when the service does not know yet that the
    // server's program is gone.
    if (!std::holds_alternative<sim::AssumptionBroken>(event)) check(stamp);
    hindrances_.on(stamp, event);
    health_.on(stamp, event);
    follow_faults(stamp, event);
    if (std::holds_alternative<sim::ProcessStopped>(event))
        std::erase_if(holds_, [&](const Hold& hold) { return hold.client == stamp.process; });
}

void SurvivalCheck::check(const GroupStamp& stamp) {
    if (terms_.has_dropped) find_dropped(stamp);
    if (!terms_.must_survive) return;
    // A hold that lasts for a lease within a fault is tested, even if it ends before the fault.
    sim::SimTime first_fault = terms_.stops_target.empty() ? sim::SimTime{} : stamp.at;
    for (const auto& [fault, began] : faults_) first_fault = std::min(first_fault, began);
    for (const Hold& hold : holds_) {
        check_idleness(stamp, hold, false);
        if (stamp.at - std::max(hold.since, first_fault) >= terms_.ttl &&
            health_.is_healthy(hold.client, stamp.at, terms_.ttl))
            opposed_ = true;
    }
}

void SurvivalCheck::find_dropped(const GroupStamp& stamp) {
    std::erase_if(holds_, [&](const Hold& hold) {
        if (!terms_.has_dropped(hold.lock, hold.session, hold.client)) return false;
        // The loss may have come right after the last look.
        if (!health_.is_healthy(hold.client, looked_, terms_.ttl)) return true;
        ++losses_;
        object(
            stamp, hold, kinds::healthy_holder_lost,
            fmt::format(
                "the service had dropped it by {}, although the client's own process was healthy",
                say(stamp.at)));
        return true;
    });
    looked_ = stamp.at;
}

void SurvivalCheck::check_idleness(const GroupStamp& stamp, const Hold& hold, bool ends) {
    if (!terms_.must_survive || !terms_.knows_work || is_idleness_told_ || !hold.awaited.empty())
        return;
    const Duration usual =
        workers_.resource_of(hold.lock) ? terms_.until_write : terms_.until_release;
    const Duration allowed = terms_.idleness;
    const sim::SimTime due =
        later(std::max(hold.worked, hindrances_.works_since(hold.client)), usual);
    if (stamp.at <= later(due, allowed) || !health_.is_healthy(hold.client, stamp.at, terms_.ttl))
        return;
    const sim::SimTime served = served_since(hold);
    // Models do not report the lack of a leader, so only the next election would show it.
    if (stamp.at <= later(served, ends ? Duration{} : terms_.election) ||
        stamp.at <= hindrances_.after(std::max(due, served), allowed))
        return;
    is_idleness_told_ = true;
    object(
        stamp, hold, kinds::holder_stays_idle,
        fmt::format("it did no work from {} to {}, although the service had been healthy since {}",
                    say(hold.worked), say(stamp.at), say(served)));
}

sim::SimTime SurvivalCheck::served_since(const Hold& hold) {
    const auto reaches = [this](sim::ProcessId from, sim::ProcessId to) {
        return std::max(hindrances_.works_since(to), hindrances_.works_since(from, to));
    };
    const auto servers = static_cast<std::uint32_t>(workers_.servers);
    sim::SimTime since = sim::SimTime::never();
    for (std::uint32_t server = 1; server <= servers; ++server) {
        std::vector<sim::SimTime> peers;
        for (std::uint32_t peer = 1; peer <= servers; ++peer)
            peers.push_back(reaches(sim::ProcessId(server), sim::ProcessId(peer)));
        std::ranges::stable_sort(peers);
        const sim::SimTime majority = peers[terms_.voters / 2];
        since = std::min(since, std::max(majority, reaches(hold.client, sim::ProcessId(server))));
    }
    const sim::ProcessId resource = workers_.resource_of(hold.lock);
    return std::max({since, elected_, resource ? reaches(hold.client, resource) : sim::SimTime{}});
}

void SurvivalCheck::follow_holds(const GroupStamp& stamp, const events::Event& event) {
    const auto end = [&](SessionId session, LockId lock) {
        std::erase_if(holds_, [&](const Hold& hold) {
            return hold.session == session &&
                   (lock ? hold.lock == lock : hold.group == stamp.group);
        });
    };
    if (const auto* told = std::get_if<events::GrantTold>(&event)) {
        // Rude clients and the probe come after the workers.
        if (workers_.has(stamp.process))
            holds_.push_back(
                {stamp.process, stamp.group, told->session, told->lock, stamp.at, stamp.at});
    } else if (const auto* release = std::get_if<events::ReleaseCalled>(&event)) {
        end(release->session, release->lock);
    } else if (const auto* loss = std::get_if<events::LossTold>(&event)) {
        end(loss->session, loss->lock);
    } else if (const auto* close = std::get_if<events::CloseCalled>(&event)) {
        end(close->session, {});
    } else if (const auto* ended = std::get_if<events::SessionEnded>(&event)) {
        end(ended->session, {});
    }
}

void SurvivalCheck::follow_work(const GroupStamp& stamp, const events::Event& event, Hold& hold) {
    const auto* write = std::get_if<events::WriteSent>(&event);
    const auto* call = std::get_if<events::CallSent>(&event);
    const auto* release = std::get_if<events::ReleaseCalled>(&event);
    const auto* answer = std::get_if<events::AcquireReturned>(&event);
    if (answer != nullptr && answer->lock == hold.lock &&
        answer->outcome == events::AcquireOutcome::AlreadyHeld)
        hold.forgotten = true;
    // A turn with several locks keeps each of them while it attends to the others.
    const bool shares_turn = terms_.shares_turns && !hold.forgotten;
    const auto* ask = std::get_if<events::AcquireCalled>(&event);
    if (shares_turn && ask != nullptr && ask->lock > hold.lock)
        hold.awaited.emplace_back(ask->session, ask->lock);
    if (answer != nullptr) std::erase(hold.awaited, std::pair(answer->session, answer->lock));
    if (hold.forgotten) hold.awaited.clear();
    if (shares_turn) {
        if (write != nullptr || release != nullptr || answer != nullptr) hold.worked = stamp.at;
    } else if ((write != nullptr && write->resource == workers_.resource_of(hold.lock)) ||
               (call != nullptr && call->resource == workers_.resource_of(hold.lock)) ||
               (release != nullptr && release->lock == hold.lock)) {
        check_idleness(stamp, hold, true);
        hold.worked = stamp.at;
    }
}

void SurvivalCheck::follow_faults(const GroupStamp& stamp, const sim::WorldEvent& event) {
    const auto* started = std::get_if<sim::FaultStarted>(&event);
    // A fault that stops a worker excuses that worker, and does not hinder any other holder.
    const auto stops_worker = [&](std::uint32_t fault) {
        return workers_.has(stamp.process) && fault < terms_.stops_target.size() &&
               terms_.stops_target[fault];
    };
    if (started != nullptr && !stops_worker(started->fault)) faults_[started->fault] = stamp.at;
    if (terms_.includes_paused && std::holds_alternative<sim::Paused>(event) &&
        std::ranges::contains(holds_, stamp.process, &Hold::client))
        opposed_ = true;
    const auto* ended = std::get_if<sim::FaultEnded>(&event);
    if (ended == nullptr || !faults_.contains(ended->fault)) return;
    for (const Hold& hold : holds_)
        if (hold.since <= faults_[ended->fault] &&
            health_.is_healthy(hold.client, stamp.at, terms_.ttl))
            opposed_ = true;
    faults_.erase(ended->fault);
}

void SurvivalCheck::object(const GroupStamp& stamp, const Hold& hold, const ViolationKind& kind,
                           const std::string& what) {
    if (!terms_.must_survive) return;
    page_.checked(PropertyId::Live5);
    page_.violated(kind, stamp, [&] {
        cite(hold.client);
        cite(hold.lock);
        const sim::ProcessId worker = worker_ids.of(hold.client, hold.session, hold.group);
        return fmt::format("client {} had held lock {} since {}; {}",
                           worker_name(workers_.name_of(hold.client), worker),
                           workers_.name_of(hold.lock), say(Duration{hold.since.ns}), what);
    });
}

}  // namespace lockstep::properties
