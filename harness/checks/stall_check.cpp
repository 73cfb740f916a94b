#include "harness/checks/stall_check.hpp"

#include "core/base/format.hpp"
#include "harness/built_in.hpp"
#include "harness/checks/time_limits.hpp"
#include "harness/services.hpp"
#include "properties/facts/context.hpp"
#include "properties/facts/excuses.hpp"
#include "scenarios/format/call_times.hpp"
#include "scenarios/world/hindrances_of.hpp"

#include <algorithm>
#include <cstddef>
#include <string>
#include <variant>

namespace lockstep::harness {
namespace {

/// A single acquire may fail by chance, for example because its caller hangs up.
constexpr int attempts_beyond_chance = 8;

template <class... Kinds, class Variant>
bool is_any_of(const Variant& event) {
    return (std::holds_alternative<Kinds>(event) || ...);
}

/// The time that delays and syncs allow for a few requests in a row.
Duration few_requests(const scenario::Resolved& settings) {
    return scenario::CallTimes(settings).loaded_call() * 3;
}

/// Models may stall by design, and so may workers that make a mistake or give up too soon.
bool promises_work(const scenario::Resolved& settings) {
    if (!rules_of(settings.service).traits.promises_progress) return false;
    const scenario::Workload& workload = settings.workload;
    if (!workload.worker.empty()) return false;
    const Duration requests = few_requests(settings);
    const bool ticks_too_often =
        workload.kind == scenario::WorkloadKind::Cron &&
        (workload.period < requests || settings.resource == scenario::ResourceKind::Mailer);
    return workload.mistake == scenario::Mistake::None && !gives_up_too_soon(settings) &&
           !ticks_too_often && settings.usable_ttl() >= settings.renew_every + requests &&
           (settings.hold_max.ns == 0 ||
            shrink(settings.hold_max, settings.drift_bound) - settings.margin >= requests);
}

/// The time that LIVE-2 gives a client to find the leader and to learn of its grant, and a turn.
Duration longest_gap(const scenario::Resolved& settings) {
    using enum scenario::WorkloadKind;
    const scenario::Workload& workload = settings.workload;
    const bool ticks = workload.kind == Election || workload.kind == Cron || workload.kind == Herd;
    return settings.live1_bound() + slack_of(settings) + settings.renew_every + settings.recovery +
           workload.think.max + (workload.kind == Election ? Duration() : workload.hold.max) +
           (ticks ? workload.period : Duration()) + workload.request_timeout.value_or(Duration());
}

}  // namespace

bool gives_up_too_soon(const scenario::Resolved& settings) {
    const Duration wait = settings.workload.wait_max;
    return wait.ns != 0 && wait < few_requests(settings);
}

StallCheck::StallCheck(const scenario::Resolved& settings)
    : settings_(settings),
      applies_(promises_work(settings)),
      limit_(longest_gap(settings)),
      first_worker_(settings.servers.size() + 1),
      workers_(settings.clients.size()),
      hindrances_(world::hindrances_of(settings)),
      leaders_(settings.shards) {}

bool StallCheck::is_worker(sim::ProcessId process) const {
    return process.value - first_worker_ < workers_;
}

bool StallCheck::healthy() const {
    return !over_ && !hindrances_.any_fault() &&
           std::ranges::count(leaders_, sim::ProcessId()) == 0 &&
           std::ranges::none_of(holds_, [](const auto& hold) { return hold.second.rude; });
}

void StallCheck::on(const world::Stamp& stamp, const events::Event& event) {
    if (!applies_) return;
    if (is_worker(stamp.process)) {
        follow_worker(stamp, event);
    } else {
        follow_leaders(stamp, event);
        follow_table(stamp, event);
    }
    resume(stamp.at);
}

void StallCheck::on(const world::Stamp& stamp, const sim::WorldEvent& event) {
    if (!applies_ || is_any_of<sim::DeadlinePassed, sim::FaultMissed, sim::Healed>(event)) return;
    hindrances_.on({stamp.at, stamp.process, stamp.ordinal}, event);
    // If a hiccup began a new gap, no stall could be seen on a network that has one now and then.
    if (is_any_of<sim::LinkHiccup>(event)) return;
    end_gap(stamp);
    if (is_any_of<sim::Stopping>(event)) over_ = true;
    // A clock that was wrong is right again when its fault ends. Lost data stays lost.
    if (const auto* broken = std::get_if<sim::AssumptionBroken>(&event))
        over_ = over_ || broken->assumption == sim::Assumption::DiskHonest ||
                broken->assumption == sim::Assumption::MajorityLives;
    if (is_any_of<sim::ProcessStopped>(event)) {
        std::ranges::replace(leaders_, stamp.process, sim::ProcessId());
        forget_waits(stamp.process);
    }
    resume(stamp.at);
}

/// AVAIL-2 and AVAIL-3 judge how often and how long a group elects.
void StallCheck::follow_leaders(const world::Stamp& stamp, const events::Event& event) {
    if (!is_any_of<events::BecameLeader, events::SteppedDown, events::TransferBegan,
                   events::MembersChanged>(event))
        return;
    end_gap(stamp);
    sim::ProcessId& leader = leaders_.at(stamp.group == world::no_group ? 0 : stamp.group);
    if (is_any_of<events::BecameLeader>(event)) leader = stamp.process;
    if (is_any_of<events::SteppedDown>(event) && leader == stamp.process) leader = {};
}

void StallCheck::follow_table(const world::Stamp& stamp, const events::Event& event) {
    if (const auto* opened = std::get_if<events::SessionOpened>(&event)) {
        if (is_worker(opened->client)) sessions_of_workers_.emplace(stamp.group, opened->session);
    } else if (const auto* granted = std::get_if<events::Granted>(&event)) {
        const Session session{stamp.group, granted->session};
        const bool rude = !sessions_of_workers_.contains(session);
        if (rude) end_gap(stamp);
        holds_[granted->lock] = {session, stamp.at, rude};
    } else if (const auto* released = std::get_if<events::Released>(&event)) {
        holds_.erase(released->lock);
    } else if (const auto* cancelled = std::get_if<events::Cancelled>(&event)) {
        if (cancelled->effect == events::CancelEffect::ReleasedGrant) holds_.erase(cancelled->lock);
    } else if (const auto* ended = std::get_if<events::SessionEnded>(&event)) {
        end_session(stamp, *ended);
    } else if (const auto* cut_short = std::get_if<events::HoldEnded>(&event)) {
        end_gap(stamp);
        holds_.erase(cut_short->lock);
    } else if (const auto* delay = std::get_if<events::DelayStarted>(&event)) {
        end_gap(stamp);
        holds_[delay->lock] = {{}, stamp.at};
    } else if (const auto* delayed = std::get_if<events::DelayEnded>(&event)) {
        end_gap(stamp);
        holds_.erase(delayed->lock);
    } else if (is_any_of<events::LimitMet>(event)) {
        end_gap(stamp);
    }
}

/// Each grant that nobody uses blocks its lock for a lease, and several may follow each other.
void StallCheck::end_session(const world::Stamp& stamp, const events::SessionEnded& ended) {
    const Session session{stamp.group, ended.session};
    const auto is_own = [&](const auto& hold) { return hold.second.session == session; };
    if (ended.reason == events::EndReason::Expired && std::ranges::any_of(holds_, is_own))
        end_gap(stamp);
    holds_.erase_if(is_own);
    sessions_of_workers_.erase(session);
}

/// A write counts as work, even if the resource refuses it. So does the release of a lock that the
/// worker still holds.
void StallCheck::follow_worker(const world::Stamp& stamp, const events::Event& event) {
    if (is_any_of<events::WriteSent, events::CallSent, events::ReleaseCalled>(event)) {
        if (!since_) return;
        end_gap(stamp);
        begin_gap(stamp.at);  // work does not change the health
    } else if (const auto* called = std::get_if<events::AcquireCalled>(&event)) {
        waits_.push_back({stamp.process, called->lock, stamp.at});
    } else if (const auto* returned = std::get_if<events::AcquireReturned>(&event)) {
        if (returned->outcome == events::AcquireOutcome::LimitReached) end_gap(stamp);
        ++attempts_;
        last_attempt_ = {stamp.process, returned->lock, stamp.at};
        std::erase_if(waits_, [&](const Request& wait) {
            return wait.worker == stamp.process && wait.lock == returned->lock;
        });
    } else if (const auto* loss = std::get_if<events::LossTold>(&event)) {
        // A client gives a hold up a little before lease.hold_max ends it.
        if (loss->reason == events::LossReason::HoldEnded) end_gap(stamp);
    } else if (is_any_of<events::CloseCalled, events::SessionOverTold>(event)) {
        forget_waits(stamp.process);
    }
}

void StallCheck::forget_waits(sim::ProcessId worker) {
    std::erase_if(waits_, [worker](const Request& wait) { return wait.worker == worker; });
}

void StallCheck::resume(sim::SimTime now) {
    if (!since_ && healthy()) begin_gap(now);
}

void StallCheck::begin_gap(sim::SimTime now) {
    since_ = now;
    attempts_ = 0;
}

/// The holder of a lock may be dead. LIVE-3 gives the service this much time to find out.
Duration StallCheck::excused_by_holds(sim::SimTime now) const {
    Duration held;
    for (const auto& [lock, hold] : holds_)
        held = std::max(held, now - std::max(hold.since, since_.value_or(now)));
    return std::min(held, stretch(settings_.ttl, settings_.drift_bound) + settings_.lock_delay);
}

void StallCheck::end_gap(const world::Stamp& stamp) {
    if (!since_) return;
    const sim::SimTime from = *since_;
    if (stamp.at - from > limit_) judge_gap(stamp, from);
    since_.reset();
}

void StallCheck::judge_gap(const world::Stamp& stamp, sim::SimTime from) {
    const Duration withheld = hindrances_.withheld(
        from, stamp.at, [](const auto&) { return true; },
        &properties::Hindrances::Hiccup::at_worst);
    const Duration allowed = limit_ + withheld + excused_by_holds(stamp.at);
    if (!waits_.empty() && waits_.front().at <= from)
        properties::Margins::note("LIVE-4 work", stamp.at - from - withheld, allowed - withheld);
    if (page_->is_violated(properties::PropertyId::Live4) || stamp.at - from <= allowed) return;
    const bool waits = !waits_.empty() && stamp.at - waits_.front().at > allowed;
    if (!waits && attempts_ < attempts_beyond_chance) return;
    using properties::say;
    const Request& shown = waits ? waits_.front() : last_attempt_;
    page_->checked(properties::PropertyId::Live4);
    page_->violated(kinds::work_stalls, {stamp.at, stamp.process, stamp.ordinal}, [&] {
        properties::cite(shown.worker);
        properties::cite(shown.lock);
        const std::string& worker =
            settings_.clients.at(shown.worker.value - settings_.servers.size() - 1);
        const std::string& lock = settings_.locks.at(shown.lock.value - 1);
        const std::string demand =
            waits ? fmt::format("client {} had waited for lock {} since {}", worker, lock,
                                say(shown.at))
                  : fmt::format(
                        "{} acquires ended in that time, the last one of client {} for lock {}",
                        attempts_, worker, lock);
        return fmt::format(
            "no worker got to work from {} to {}, although no fault was active and no "
            "leader changed; {}",
            say(from), say(stamp.at), demand);
    });
}

}  // namespace lockstep::harness
