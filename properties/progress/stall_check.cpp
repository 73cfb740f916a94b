#include "properties/progress/stall_check.hpp"

#include "core/base/format.hpp"
#include "properties/facts/context.hpp"
#include "properties/facts/excuses.hpp"

#include <algorithm>
#include <string>
#include <variant>

namespace lockstep::properties {
namespace {

/// A single acquire may fail by chance, for example because its caller hangs up.
constexpr int attempts_beyond_chance = 8;

template <class... Kinds, class Variant>
bool is_any_of(const Variant& event) {
    return (std::holds_alternative<Kinds>(event) || ...);
}

}  // namespace

StallCheck::StallCheck(Terms terms, Workers workers, Hindrances hindrances)
    : terms_(terms),
      workers_(workers),
      hindrances_(std::move(hindrances)),
      leaders_(terms.groups) {}

bool StallCheck::healthy() const {
    return !over_ && !hindrances_.any_fault() &&
           !std::ranges::contains(leaders_, sim::ProcessId()) &&
           std::ranges::none_of(holds_, [](const auto& hold) { return hold.second.rude; });
}

void StallCheck::on(const GroupStamp& stamp, const events::Event& event) {
    if (!terms_.applies) return;
    if (workers_.has(stamp.process)) {
        follow_worker(stamp, event);
    } else {
        follow_leaders(stamp, event);
        follow_table(stamp, event);
    }
    resume(stamp.at);
}

void StallCheck::on(const GroupStamp& stamp, const sim::WorldEvent& event) {
    if (!terms_.applies || is_any_of<sim::DeadlinePassed, sim::FaultMissed, sim::Healed>(event))
        return;
    hindrances_.on(stamp, event);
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
void StallCheck::follow_leaders(const GroupStamp& stamp, const events::Event& event) {
    if (!is_any_of<events::BecameLeader, events::SteppedDown, events::TransferBegan,
                   events::MembersChanged>(event))
        return;
    end_gap(stamp);
    sim::ProcessId& leader = leaders_[stamp.group < leaders_.size() ? stamp.group : 0];
    if (is_any_of<events::BecameLeader>(event)) leader = stamp.process;
    if (is_any_of<events::SteppedDown>(event) && leader == stamp.process) leader = {};
}

void StallCheck::follow_table(const GroupStamp& stamp, const events::Event& event) {
    if (const auto* opened = std::get_if<events::SessionOpened>(&event)) {
        if (workers_.has(opened->client))
            sessions_of_workers_.emplace(stamp.group, opened->session);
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
void StallCheck::end_session(const GroupStamp& stamp, const events::SessionEnded& ended) {
    const Session session{stamp.group, ended.session};
    const auto is_own = [&](const auto& hold) { return hold.second.session == session; };
    if (ended.reason == events::EndReason::Expired && std::ranges::any_of(holds_, is_own))
        end_gap(stamp);
    holds_.erase_if(is_own);
    sessions_of_workers_.erase(session);
}

/// A write counts as work, even if the resource refuses it. So does the release of a lock that the
/// worker still holds.
void StallCheck::follow_worker(const GroupStamp& stamp, const events::Event& event) {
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

Duration StallCheck::excused_by_holds(sim::SimTime now) const {
    Duration held;
    for (const auto& [lock, hold] : holds_)
        held = std::max(held, now - std::max(hold.since, since_.value_or(now)));
    return std::min(held, terms_.dead_hold);
}

void StallCheck::end_gap(const GroupStamp& stamp) {
    if (!since_) return;
    const sim::SimTime from = *since_;
    if (stamp.at - from > terms_.limit) check_gap(stamp, from);
    since_.reset();
}

void StallCheck::check_gap(const GroupStamp& stamp, sim::SimTime from) {
    const Duration withheld = hindrances_.withheld(
        from, stamp.at, [](const auto&) { return true; }, &Hindrances::Hiccup::at_worst);
    const Duration allowed = terms_.limit + withheld + excused_by_holds(stamp.at);
    if (!waits_.empty() && waits_.front().at <= from)
        Margins::note("LIVE-4 work", stamp.at - from - withheld, allowed - withheld);
    if (page_->is_violated(PropertyId::Live4) || stamp.at - from <= allowed) return;
    const bool waits = !waits_.empty() && stamp.at - waits_.front().at > allowed;
    if (!waits && attempts_ < attempts_beyond_chance) return;
    const Request& shown = waits ? waits_.front() : last_attempt_;
    page_->checked(PropertyId::Live4);
    page_->violated(kinds::work_stalls, stamp, [&] {
        cite(shown.worker);
        cite(shown.lock);
        const std::string& worker = workers_.name_of(shown.worker);
        const std::string& lock = workers_.name_of(shown.lock);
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

}  // namespace lockstep::properties
