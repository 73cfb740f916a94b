#include "harness/checks/survival_check.hpp"

#include "core/base/format.hpp"
#include "harness/effects.hpp"
#include "harness/meters/marks.hpp"
#include "harness/services.hpp"
#include "properties/facts/context.hpp"
#include "properties/facts/excuses.hpp"
#include "properties/progress/survival.hpp"
#include "scenarios/format/run_length.hpp"
#include "scenarios/world/hindrances_of.hpp"
#include "sim/fault_traits.hpp"

#include <algorithm>
#include <variant>

namespace lockstep::harness {
namespace {

/// Such a fault excuses its target, and does not hinder any other holder.
bool stops_worker(const scenario::Resolved& settings, std::uint32_t fault, sim::ProcessId target) {
    if (fault >= settings.plan.size() || target.value <= settings.servers.size() ||
        target.value > settings.servers.size() + settings.clients.size())
        return false;
    const sim::FaultEffect effect = sim::effect_of(settings.plan[fault].kind);
    return effect == sim::FaultEffect::Pause || effect == sim::FaultEffect::Crash;
}

}  // namespace

SurvivalCheck::SurvivalCheck(const scenario::Resolved& settings, const world::Service& service,
                             properties::Ledger& ledger)
    : settings_(settings),
      records_(dynamic_cast<const world::LockRecords*>(&service)),
      health_(settings.ttl),
      hindrances_(world::hindrances_of(settings)),
      page_(ledger.open({.assumes_nothing = true, .comes_last = true})) {}

void SurvivalCheck::on_event(const world::Stamp& stamp, const events::Event& event) {
    if (std::holds_alternative<events::BecameLeader>(event)) elected_ = stamp.at;
    judge(stamp);
    for (Hold& hold : holds_)
        if (hold.client == stamp.process) follow_work(stamp, event, hold);
    follow_holds(stamp, event);
}

void SurvivalCheck::on_world_event(const world::Stamp& stamp, const sim::WorldEvent& event) {
    // This event can come in the middle of a crash, when the service does not know yet that the
    // server's program is gone.
    if (!std::holds_alternative<sim::AssumptionBroken>(event)) judge(stamp);
    const properties::Stamp own{stamp.at, stamp.process, stamp.ordinal};
    hindrances_.on(own, event);
    std::visit(
        [&](const auto& e) {
            if constexpr (requires { health_.on(own, e); }) health_.on(own, e);
        },
        event);
    follow_faults(stamp, event);
    if (std::holds_alternative<sim::ProcessStopped>(event))
        std::erase_if(holds_, [&](const Hold& hold) { return hold.client == stamp.process; });
}

void SurvivalCheck::judge(const world::Stamp& stamp) {
    if (records_ != nullptr) find_dropped(stamp);
    if (!settings_.workload.must_survive) return;
    // A hold that lasts for a lease within a fault is tested, even if it ends before the fault.
    sim::SimTime first_fault = settings_.plan.empty() ? sim::SimTime{} : stamp.at;
    for (const auto& [fault, began] : faults_) first_fault = std::min(first_fault, began);
    for (const Hold& hold : holds_) {
        judge_idleness(stamp, hold, false);
        if (stamp.at - std::max(hold.since, first_fault) >= settings_.ttl &&
            health_.is_healthy(hold.client, stamp.at))
            opposed_ = true;
    }
}

void SurvivalCheck::find_dropped(const world::Stamp& stamp) {
    std::erase_if(holds_, [&](const Hold& hold) {
        if (!records_->has_dropped(hold.lock, hold.session, hold.client)) return false;
        // The loss may have come right after the last look.
        if (!health_.is_healthy(hold.client, looked_)) return true;
        ++losses_;
        object(
            stamp, hold, kinds::healthy_holder_lost,
            fmt::format(
                "the service had dropped it by {}, although the client's own process was healthy",
                properties::say(stamp.at)));
        return true;
    });
    looked_ = stamp.at;
}

void SurvivalCheck::judge_idleness(const world::Stamp& stamp, const Hold& hold, bool ends) {
    const scenario::Workload& workload = settings_.workload;
    // Nothing says how often a user's own worker writes.
    if (!workload.must_survive || !workload.worker.empty() || is_idleness_told_ ||
        !hold.awaited.empty())
        return;
    // Without a resource, no write shows the work, and only the release does.
    const Duration work =
        resource_of(hold.lock) ? longest_work(workload) : settings_.longest_turn();
    const Duration usual =
        stretch(work + workload.request_timeout.value_or(Duration{}), settings_.drift_bound);
    const Duration allowed = stretch(settings_.ttl, settings_.drift_bound) + settings_.slack;
    const sim::SimTime due =
        properties::later(std::max(hold.worked, hindrances_.works_since(hold.client)), usual);
    if (stamp.at <= properties::later(due, allowed) || !health_.is_healthy(hold.client, stamp.at))
        return;
    const sim::SimTime served = served_since(hold);
    // Models do not report the lack of a leader, so only the next election would show it.
    if (stamp.at <= properties::later(served, ends ? Duration{} : settings_.live1_bound()) ||
        stamp.at <= hindrances_.after(std::max(due, served), allowed))
        return;
    using properties::say;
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
    const auto servers = static_cast<std::uint32_t>(settings_.servers.size());
    sim::SimTime since = sim::SimTime::never();
    for (std::uint32_t server = 1; server <= servers; ++server) {
        std::vector<sim::SimTime> peers;
        for (std::uint32_t peer = 1; peer <= servers; ++peer)
            peers.push_back(reaches(sim::ProcessId(server), sim::ProcessId(peer)));
        std::ranges::stable_sort(peers);
        const sim::SimTime majority = peers[settings_.first_servers() / 2];
        since = std::min(since, std::max(majority, reaches(hold.client, sim::ProcessId(server))));
    }
    const sim::ProcessId resource = resource_of(hold.lock);
    return std::max({since, elected_, resource ? reaches(hold.client, resource) : sim::SimTime{}});
}

sim::ProcessId SurvivalCheck::resource_of(LockId lock) const {
    if (lock.value > settings_.resources.size()) return {};
    return sim::ProcessId(static_cast<std::uint32_t>(settings_.servers.size() +
                                                     settings_.clients.size() + lock.value));
}

void SurvivalCheck::follow_holds(const world::Stamp& stamp, const events::Event& event) {
    const auto end = [&](SessionId session, LockId lock) {
        std::erase_if(holds_, [&](const Hold& hold) {
            return hold.session == session &&
                   (lock ? hold.lock == lock : hold.group == stamp.group);
        });
    };
    if (const auto* told = std::get_if<events::GrantTold>(&event)) {
        // Rude clients and the probe come after the workers.
        if (stamp.process.value <= settings_.servers.size() + settings_.clients.size())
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

void SurvivalCheck::follow_work(const world::Stamp& stamp, const events::Event& event, Hold& hold) {
    const auto* write = std::get_if<events::WriteSent>(&event);
    const auto* call = std::get_if<events::CallSent>(&event);
    const auto* release = std::get_if<events::ReleaseCalled>(&event);
    const auto* answer = std::get_if<events::AcquireReturned>(&event);
    if (answer != nullptr && answer->lock == hold.lock &&
        answer->outcome == events::AcquireOutcome::AlreadyHeld)
        hold.forgotten = true;
    // A turn with several locks keeps each of them while it attends to the others.
    const bool shares_turn =
        settings_.workload.kind == scenario::WorkloadKind::ManyLocks && !hold.forgotten;
    const auto* ask = std::get_if<events::AcquireCalled>(&event);
    if (shares_turn && ask != nullptr && ask->lock > hold.lock)
        hold.awaited.emplace_back(ask->session, ask->lock);
    if (answer != nullptr) std::erase(hold.awaited, std::pair(answer->session, answer->lock));
    if (hold.forgotten) hold.awaited.clear();
    if (shares_turn) {
        if (write != nullptr || release != nullptr || answer != nullptr) hold.worked = stamp.at;
    } else if ((write != nullptr && write->resource == resource_of(hold.lock)) ||
               (call != nullptr && call->resource == resource_of(hold.lock)) ||
               (release != nullptr && release->lock == hold.lock)) {
        judge_idleness(stamp, hold, true);
        hold.worked = stamp.at;
    }
}

void SurvivalCheck::follow_faults(const world::Stamp& stamp, const sim::WorldEvent& event) {
    const auto* started = std::get_if<sim::FaultStarted>(&event);
    if (started != nullptr && !stops_worker(settings_, started->fault, stamp.process))
        faults_[started->fault] = stamp.at;
    const auto* ended = std::get_if<sim::FaultEnded>(&event);
    if (ended == nullptr || !faults_.contains(ended->fault)) return;
    for (const Hold& hold : holds_)
        if (hold.since <= faults_[ended->fault] && health_.is_healthy(hold.client, stamp.at))
            opposed_ = true;
    faults_.erase(ended->fault);
}

void SurvivalCheck::object(const world::Stamp& stamp, const Hold& hold,
                           const properties::ViolationKind& kind, const std::string& what) {
    if (!settings_.workload.must_survive) return;
    page_.checked(properties::PropertyId::Live5);
    page_.violated(kind, {stamp.at, stamp.process, stamp.ordinal}, [&] {
        properties::cite(hold.client);
        properties::cite(hold.lock);
        return fmt::format("client {} had held lock {} since {}; {}",
                           settings_.clients.at(hold.client.value - settings_.servers.size() - 1),
                           settings_.locks.at(hold.lock.value - 1),
                           properties::say(Duration{hold.since.ns}), what);
    });
}

void SurvivalCheck::report(const properties::Ledger& ledger, Outcome& outcome) const {
    // Both may have counted the same loss.
    std::uint64_t& counted =
        outcome.marks.at(static_cast<std::size_t>(Mark::HealthyHolderLost)).reached;
    counted = std::max(counted, losses_);
    if (!settings_.workload.must_survive || ledger.is_violated(properties::PropertyId::Live5))
        return;
    if (!find_service(settings_.service)->face.excludes)
        outcome.effects.add(Effect::HoldsWithoutLock);
    else if (!opposed_ && outcome.end == End::Finished)
        outcome.effects.add(Effect::HoldsUnopposed);
    else if (settings_.quiet < settings_.ttl + longest_work(settings_.workload) &&
             outcome.effects[Effect::WaitsCutShort] == 0)
        outcome.effects.add(Effect::WaitsCutShort);
}

}  // namespace lockstep::harness
