#include "extras/real/live/situations/causes.hpp"

#include "extras/real/live/situations/beliefs.hpp"

#include <algorithm>
#include <set>

namespace lockstep::real::live {
namespace {

bool touches(const Fault& fault, Time from, Time to) {
    return fault.from <= to && fault.to >= from && fault.kind != Fault::Kind::ClockStep;
}

bool is_about_one_lease(Time span, const Setup& setup) {
    return Duration{span} > setup.ttl * 3 / 5 && Duration{span} < setup.past_lease();
}

bool has_given_up(const Trace& trace, Time from, Time to) {
    return std::ranges::any_of(trace.give_ups, [&](Time at) { return from <= at && at <= to; });
}

/// True if the lease of the hold must have lasted until this time, whatever the fault has done.
bool is_within_lease(const Setup& setup, const Hold& hold, const Fault& fault, Time time) {
    if (!setup.renews) return Duration{time - hold.asked} < setup.ttl * 9 / 10;
    return Duration{time - fault.from} < setup.ttl / 3 ||
           Duration{time - hold.asked} < setup.ttl / 2;
}

/// True if the fault has put off another client's release into this hold, and before that time.
bool has_delayed_release(const Trace& trace, const Setup& setup, const Fault& fault,
                         const Hold& hold, Time time) {
    // A delayed request arrives while its fault still lasts.
    return (fault.to < time || fault.kind == Fault::Kind::Delay) &&
           std::ranges::any_of(trace.calls, [&](const Call& call) {
               return call.verb == Verb::Release && call.client != hold.client &&
                      fault.hits(call.client) && call.asked < time &&
                      touches(fault, call.asked - setup.past_lease().ns, call.answered) &&
                      std::max(call.asked, fault.to) > hold.granted - time_under_way.ns;
           });
}

/// True if another acquire ran beside that of the hold, and succeeded just before it.
bool may_have_raced(const Trace& trace, const Hold& hold) {
    return std::ranges::any_of(trace.holds, [&](const Hold& other) {
        return &other < &hold && compete(other, hold) &&
               other.granted > std::max(hold.asked, hold.granted - time_under_way.ns);
    });
}

/// Collects each cause that the trace offers for two holds that overlap.
class Suspects {
public:
    Suspects(const Trace& trace, const Setup& setup, const Hold& hold, const Hold& next)
        : trace_(trace), setup_(setup), hold_(hold), next_(next) {
        for (const Fault& fault : trace.faults) {
            if (has_made_server_forget(fault))
                causes.insert(Cause::ServerForgot);
            else if (has_failed_request(fault))
                causes.insert(Cause::FailedRequest);
            else if (fault.hits(next.client) && touches(fault, next.asked, next.granted))
                causes.insert(of_stalled_acquire(fault));
            else if (has_delayed_release(trace, setup, fault, hold, next.granted))
                causes.insert(Cause::LateRelease);
            else if (touches(fault, hold.granted, next.granted) && !has_ended_earlier(fault))
                causes.insert(has_removed_waiter(fault) ? Cause::WaiterLeft : Cause::Unknown);
        }
        if (follows_stale_release()) causes.insert(Cause::LateRelease);
        if (causes.contains(Cause::LateRelease) && may_have_raced(trace, next))
            causes.insert(Cause::Race);
        if (causes.empty()) causes.insert(without_fault());
    }

    std::set<Cause> causes;

private:
    /// A holder whose one lease has run out releases late without any fault.
    bool follows_stale_release() const {
        const Time since = std::max(hold_.granted, next_.granted - (setup_.ttl / 2).ns);
        return setup_.permits == 1 && !hold_.is_shared &&
               std::ranges::any_of(trace_.calls, [&](const Call& call) {
                   return call.verb == Verb::Release && call.client != hold_.client &&
                          since < call.asked && call.asked <= next_.granted;
               });
    }

    bool has_made_server_forget(const Fault& fault) const {
        // A client may reach the server a moment before its probe does.
        constexpr Duration probe_lag = milliseconds(150);
        return fault.kind == Fault::Kind::ServerKill && setup_.tests_durability() &&
               fault.from > hold_.granted && fault.from < next_.granted &&
               fault.to < next_.granted + probe_lag.ns &&
               is_within_lease(setup_, hold_, fault, next_.granted);
    }

    bool has_failed_request(const Fault& fault) const {
        using enum Fault::Kind;
        if (fault.kind == Reset || fault.kind == Loss || fault.kind == ServerKill ||
            fault.kind == Restart)
            return (fault.hits(hold_.client) && touches(fault, hold_.asked, hold_.granted)) ||
                   (fault.hits(next_.client) &&
                    touches(fault, std::min(next_.asked, hold_.granted), next_.granted));
        const auto is_granted_meanwhile = [&](const Hold& one) {
            return fault.hits(one.client) && touches(fault, one.granted, one.granted);
        };
        return (fault.kind == Cut || fault.kind == Delay || fault.kind == ServerPause) &&
               !fault.is_partial && (is_granted_meanwhile(hold_) || is_granted_meanwhile(next_));
    }

    Cause of_stalled_acquire(const Fault& fault) const {
        const Time from = std::max(fault.from, next_.asked);
        // A session that is renewed in time has at least this much left.
        const auto may_have_expired = [&](Time at) { return Duration{at - from} > setup_.ttl / 2; };
        const bool is_long = may_have_expired(std::min(fault.to, next_.granted));
        if (hold_.granted < next_.asked || may_have_expired(hold_.granted))
            return is_long ? Cause::LateGrant : Cause::Unknown;
        const bool was_taken = std::ranges::any_of(trace_.holds, [&](const Hold& one) {
            return setup_.permits == 1 && one.granted < from && one.ended > from;
        });
        return is_long && was_taken ? Cause::Unknown : Cause::Race;
    }

    /// True for the death of a client that was out of the way before both grants.
    bool has_ended_earlier(const Fault& fault) const {
        return fault.kind == Fault::Kind::Kill && fault.from < hold_.granted &&
               (is_holder(fault) || fault.from < hold_.granted - setup_.past_lease().ns);
    }

    bool is_holder(const Fault& fault) const {
        return std::ranges::any_of(trace_.holds, [&](const Hold& one) {
            return fault.hits(one.client) && one.granted <= fault.from &&
                   one.ended > fault.from - milliseconds(1).ns;
        });
    }

    bool has_removed_waiter(const Fault& fault) const {
        return !fault.hits(hold_.client) && !fault.hits(next_.client) && !is_holder(fault);
    }

    Cause without_fault() const {
        const Time age = next_.granted - hold_.granted;
        const bool is_young = Duration{age} < setup_.ttl / 2;
        if (has_given_up(trace_, hold_.granted, next_.granted)) return Cause::WaiterLeft;
        if (is_young &&
            &next_ == &trace_.holds.at(std::min(setup_.permits, trace_.holds.size() - 1)) &&
            next_.asked > hold_.granted)
            return Cause::NoExclusion;
        if (is_young && next_.asked < hold_.granted) return Cause::Race;
        return is_about_one_lease(age, setup_) ? Cause::Unrenewed : Cause::Unknown;
    }

    const Trace& trace_;
    const Setup& setup_;
    const Hold& hold_;
    const Hold& next_;
};

}  // namespace

Cause cause_of_second_grant(const Trace& trace, const Setup& setup, const Hold& hold,
                            const Hold& next) {
    if (hold.is_unasked || next.is_unasked) return Cause::NoMessage;
    // An older fault has not cost the lease, because the holder has outlived it.
    const Time since = std::max(hold.granted, next.granted - setup.lease.ns);
    std::set<Fault::Kind> suffered;
    for (const Fault& fault : trace.faults)
        if (fault.hits(hold.client) && touches(fault, since, next.granted))
            suffered.insert(fault.kind);
    if (suffered == std::set{Fault::Kind::ShutDown}) return Cause::FreedAtShutDown;
    const std::set<Cause> causes = Suspects(trace, setup, hold, next).causes;
    return causes.size() == 1 ? *causes.begin() : Cause::Unknown;
}

Cause cause_of_late_stop(const Trace& trace, const Setup& setup, const Hold& hold, const Hold& next,
                         const Fault& fault) {
    using enum Fault::Kind;
    if (fault.kind == KillWrapper) return Cause::Orphan;
    if (may_have_raced(trace, next)) return Cause::Unknown;
    const Fault* first = &fault;
    for (const Fault& one : trace.faults) {
        if (!one.hits(hold.client) || !touches(one, hold.asked, next.granted)) continue;
        const bool may_have_forgotten = one.kind == ServerKill && setup.tests_durability() &&
                                        Duration{next.granted - one.from} < setup.ttl;
        if (one.kind == ShutDown || may_have_forgotten) return Cause::Unknown;
        if (one.kind == Restart || one.kind == ServerClock) return Cause::Deaf;
        if (one.from < first->from) first = &one;
    }
    const bool has_waited_for_server =
        (fault.kind == Cut || fault.kind == Delay) && hold.ending == Hold::Ending::Told &&
        Duration{std::min(fault.to, hold.ended) - next.granted} > setup.ttl;
    if (!has_waited_for_server && setup.expiry == Expiry::Lease &&
        is_within_lease(setup, hold, *first, next.granted))
        return Cause::Unknown;
    return fault.kind == Pause && hold.ending != Hold::Ending::Told ? Cause::Deaf
                                                                    : Cause::NoDeadline;
}

Cause cause_of_loss(const Trace& trace, const Setup& setup, const Hold& hold) {
    // A client that had lost the lock before its release may also have sent a late renewal.
    for (const Fault& fault : trace.faults)
        if (has_delayed_release(trace, setup, fault, hold, hold.ended) &&
            Duration{hold.ended - fault.to} < setup.ttl / 2)
            return Cause::ForeignChange;
    const Time age = hold.ended - hold.granted;
    const bool met_trouble = has_given_up(trace, hold.granted, hold.ended) ||
                             std::ranges::any_of(trace.faults, [&](const Fault& fault) {
                                 return touches(fault, hold.granted, hold.ended) &&
                                        (fault.from > hold.granted || fault.to < hold.ended);
                             });
    const bool renewals_work = std::ranges::any_of(trace.holds, [&](const Hold& one) {
        return !one.confirmations.empty() &&
               Duration{one.confirmations.back().asked - one.granted} > setup.lease;
    });
    if (is_about_one_lease(age, setup) && !(met_trouble && renewals_work))
        return met_trouble ? Cause::Unknown : Cause::Unrenewed;
    if (met_trouble) return Cause::ForeignChange;
    return Duration{age} < setup.ttl && Duration{hold.ended - hold.asked} > setup.ttl * 3 / 5
               ? Cause::CountsWait
               : Cause::Unknown;
}

}  // namespace lockstep::real::live
