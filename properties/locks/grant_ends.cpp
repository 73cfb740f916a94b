#include "properties/locks/grant_ends.hpp"

#include "properties/locks/expiry.hpp"

#include <algorithm>

namespace lockstep::kinds {
const ViolationKind hold_cut_short{Lock3, "hold-cut-short"};
const ViolationKind ended_unasked{Grant1, "ended-unasked"};
}  // namespace lockstep::kinds

namespace lockstep::properties {

// Clients

void GrantEnds::on(const Stamp& stamp, const events::AcquireCalled& e) {
    if (context_.setup.judges_ends) holds_[{e.session, e.seq}] = {e.lock, stamp.process, stamp.at};
}

void GrantEnds::on(const Stamp& /*stamp*/, const events::AcquireReturned& e) {
    if (e.outcome != events::AcquireOutcome::Granted) forget({e.session, e.seq});
}

void GrantEnds::on(const Stamp& stamp, const events::GrantTold& e) {
    const Request request{e.session, e.seq};
    Hold* hold = holds_.find(request);
    // GRANT-1 objects to a grant that no server has applied.
    if (hold == nullptr || hold->token != e.token) return forget(request);
    hold->is_told = true;
    // A client that trusts only a part of its lease seems to have asked before it did.
    if (hold->lease_since && !hold->names_answers && !context_.setup.shares_leases)
        hold->lease_since = std::max(*hold->lease_since, hold->requested);
    if (hold->lease_since && !hold->names_answers)
        hold->lease_since = std::min(*hold->lease_since, hold->granted);
    if (hold->lease_since) count_from(e.session, *hold, *hold->lease_since);
    if (!hold->end) return;
    check(stamp, e.session, *hold, *hold->end);
    forget(request);
}

void GrantEnds::on(const Stamp& stamp, const events::RenewalSent& e) {
    if (Hold* hold = hold_of(e.session)) hold->renewal_sent = stamp.at;
}

/// A client that does not name its answers must ignore those to earlier renewals.
void GrantEnds::on(const Stamp& /*stamp*/, const events::DeadlineMoved& e) {
    Hold* hold = hold_of(e.session);
    if (hold != nullptr && hold->renewal_sent && !hold->names_answers)
        count_from(e.session, *hold, *hold->renewal_sent);
}

void GrantEnds::on(const Stamp& /*stamp*/, const LeaseCounts& e) {
    using enum LeaseCounts::Source;
    Hold* hold = hold_of(e.session);
    if (hold == nullptr || (e.source != Answer && (hold->names_answers || hold->renewal_sent)) ||
        (e.source == Attempt && context_.setup.shares_leases))
        return;
    hold->names_answers = e.source == Answer;
    if (hold->is_told)
        count_from(e.session, *hold, e.since);
    else if (e.source == Answer)
        hold->lease_since = e.since;
    else  // if they disagree, the service has granted an earlier copy of the attempt
        hold->lease_since = std::min(e.since, hold->lease_since.value_or(e.since));
}

void GrantEnds::on(const Stamp& /*stamp*/, const events::LossTold& e) {
    for (auto one = holds_.lower_bound({e.session, {}});
         one != holds_.end() && one->first.first == e.session; ++one)
        if (one->second.lock == e.lock && one->second.token == e.token) one->second.is_lost = true;
}

void GrantEnds::on(const Stamp& /*stamp*/, const events::ReleaseCalled& e) {
    for (auto one = holds_.lower_bound({e.session, {}});
         one != holds_.end() && one->first.first == e.session; ++one)
        if (one->second.lock == e.lock && one->second.token == e.token) return forget(one->first);
}

void GrantEnds::on(const Stamp& /*stamp*/, const events::CloseCalled& e) {
    for (auto one = holds_.lower_bound({e.session, {}});
         one != holds_.end() && one->first.first == e.session;
         one = holds_.lower_bound({e.session, {}}))
        forget(one->first);
}

/// A holder that has crashed keeps its lease, because its last write may be on its way.
void GrantEnds::on(const Stamp& stamp, const sim::ProcessStopped& /*e*/) {
    holds_.erase_if(
        [&](const auto& one) { return one.second.client == stamp.process && !one.second.is_told; });
}

GrantEnds::Hold* GrantEnds::hold_of(SessionId session) {
    if (has_sessions()) return nullptr;
    const auto found = holds_.lower_bound({session, {}});
    return found != holds_.end() && found->first.first == session ? &found->second : nullptr;
}

void GrantEnds::count_from(SessionId session, Hold& hold, sim::SimTime since) {
    hold.lease_since = std::max(since, hold.lease_since.value_or(since));
    expiry_.counts_from(session, hold.client, *hold.lease_since);
}

void GrantEnds::forget(Request request) {
    if (holds_.erase(request) && !has_sessions()) expiry_.forget(request.first);
}

// Servers

void GrantEnds::on(const Stamp& stamp, const events::Granted& e) {
    const Request request{e.session, e.seq};
    const Request before = std::exchange(latest_[e.lock], request);
    if (const Hold* open = holds_.find(before); open != nullptr && open->lock == e.lock) {
        if (open->is_replaced)
            ends(before, open->token, {stamp, How::Restore});
        else if (open->is_told)
            forget(before);  // GRANT-1 objects to a grant that has had no end
    }
    Hold* hold = holds_.find(request);
    if (hold == nullptr || hold->is_told) return;
    hold->token = e.token;
    hold->granted = stamp.at;
    hold->end.reset();
}

void GrantEnds::on(const Stamp& stamp, const events::Released& e) {
    ends({e.session, e.seq}, e.token, {stamp, How::Release});
}

void GrantEnds::on(const Stamp& stamp, const events::Cancelled& e) {
    if (e.effect != events::CancelEffect::ReleasedGrant) return;
    const Hold* hold = holds_.find({e.session, e.seq});
    ends({e.session, e.seq}, hold != nullptr ? hold->token : FencingToken(), {stamp, How::Release});
}

void GrantEnds::on(const Stamp& stamp, const events::HoldEnded& e) {
    ends({e.session, e.seq}, e.token, {stamp, How::HoldLimit});
}

void GrantEnds::on(const Stamp& stamp, const events::SessionEnded& e) {
    const End end{stamp, e.reason == events::EndReason::Expired ? How::Expiry : How::Release,
                  std::exchange(eviction_, {})};
    for (auto one = holds_.lower_bound({e.session, {}});
         one != holds_.end() && one->first.first == e.session;) {
        const Request request = one->first;
        if (one->second.token) ends(request, one->second.token, end);
        one = holds_.lower_bound({e.session, request.second.next()});
    }
}

/// The old grants end when the new cluster grants their locks again.
void GrantEnds::on(const Stamp& /*stamp*/, const Restored& /*e*/) {
    for (auto& [request, hold] : holds_) hold.is_replaced = static_cast<bool>(hold.token);
}

// Judging

void GrantEnds::ends(Request request, FencingToken token, const End& end) {
    if (!context_.setup.judges_ends) return;
    context_.ledger.checked(PropertyId::Grant1);
    Hold* hold = holds_.find(request);
    if (hold == nullptr || hold->token != token || hold->end) return;
    if (!hold->is_told) {
        hold->end = end;
        return;
    }
    check(end.stamp, request.first, *hold, end);
    forget(request);
}

void GrantEnds::check(const Stamp& now, SessionId session, const Hold& hold, const End& end) {
    const Setup& setup = context_.setup;
    if (end.how == How::HoldLimit) {
        const Duration held = end.stamp.at - hold.granted;
        if (setup.hold_max.ns > 0 && held >= shrink(setup.hold_max, setup.drift_bound)) return;
        return context_.ledger.violated(kinds::hold_cut_short, now, [&] {
            return fmt::format("{} was ended after {}, before lease.hold_max was over",
                               grant_text(session, hold), say(held));
        });
    }
    // A client that has stopped its application may free the lock without a further event.
    if (end.how == How::Release && hold.is_lost) return;
    if (!has_sessions()) return check_lease(now, session, hold, end);
    if (end.how == How::Expiry) return;
    context_.ledger.violated(kinds::ended_unasked, now, [&] {
        return fmt::format("{} ended at {}, although its holder had not given it up",
                           grant_text(session, hold), say(end.stamp.at));
    });
}

void GrantEnds::check_lease(const Stamp& now, SessionId session, const Hold& hold, const End& end) {
    const Setup& setup = context_.setup;
    const Duration least = shrink(setup.ttl, setup.drift_bound);
    // Without evidence, the lease began between the first request and the grant.
    const sim::SimTime earliest = setup.shares_leases ? sim::SimTime() - least : hold.requested;
    if (end.stamp.at - hold.lease_since.value_or(hold.granted) >= least)
        return context_.ledger.checked(PropertyId::Lock3);
    const Duration passed = end.stamp.at - hold.lease_since.value_or(earliest);
    if (passed >= least) return context_.ledger.forgo(PropertyId::Lock3);
    context_.ledger.checked(PropertyId::Lock3);
    const ViolationKind& kind =
        end.how == How::Expiry ? kinds::expired_early : kinds::lock3_ended_early;
    context_.ledger.violated(kind, now, [&] {
        const std::string why = !end.reason.empty()       ? "because " + end.reason
                                : end.how == How::Expiry  ? "as an expiry"
                                : end.how == How::Restore ? "in a restore"
                                                          : "without its holder's release";
        return fmt::format(
            "server {} ended {} {}. That was {} too early, only {} after the request that began or "
            "renewed its lease was sent",
            context_.name(end.stamp.process), grant_text(session, hold), why, say(least - passed),
            say(passed));
    });
}

std::string GrantEnds::grant_text(SessionId session, const Hold& hold) const {
    return fmt::format("the grant of lock {}{} to client {} (session {})", context_.name(hold.lock),
                       context_.with(hold.token), context_.name(hold.client, session),
                       cite(session));
}

}  // namespace lockstep::properties
