#include "extras/real/live/situations/judge.hpp"

#include "core/base/format.hpp"
#include "extras/real/live/situations/beliefs.hpp"
#include "extras/real/live/situations/causes.hpp"

#include <algorithm>

namespace lockstep::real::live {
namespace {

/// A client whose last confirmation is more recent than this counts as still confirming.
constexpr Duration still_confirming = milliseconds(500);

std::string two_holders(const Setup& setup, const Hold& hold, const Hold& next) {
    const std::string first = client_name(hold.client);
    const std::string second = client_name(next.client);
    if (setup.permits > 1)
        return fmt::format("{} was granted a permit while all {} were held", second, setup.permits);
    if (setup.is_wrapper)
        return fmt::format("two jobs at once: {} started its job while that of {} ran", second,
                           first);
    const auto mode = [](const Hold& one) { return one.is_shared ? " to read" : ""; };
    return fmt::format("{} was granted the lock{} while {} held it{}", second, mode(next), first,
                       mode(hold));
}

std::string unasked_grant(const Hold& hold) {
    return client_name(hold.client) + " got the lock without any message to the server";
}

/// True if the client was seen to stop relying on the hold by this time, without being asked to.
bool stops_by(const Trace& trace, const Hold& hold, Time time) {
    if (!hold.confirmations.empty() && hold.confirmations.back().asked > time) return false;
    return hold.ending == Hold::Ending::Told || hold.ending == Hold::Ending::Died ||
           hold.is_in_doubt || std::min(hold.ended, trace.end) > time;
}

/// True if the fault need not have cost its holder the lock, so that either client may be wrong.
bool may_be_harmless(const Fault& fault, const Setup& setup, const Hold& next) {
    // The loss of a server hits both clients.
    if (fault.is_of_server()) return fault.kind != Fault::Kind::Restart;
    const bool passes = fault.kind == Fault::Kind::Pause || fault.kind == Fault::Kind::Cut ||
                        fault.kind == Fault::Kind::Delay;
    return passes && fault.to < next.granted && Duration{fault.to - fault.from} < setup.lease;
}

/// Says for how long a holder went on, after this fault had cost it the lock.
Verdict late_stop(const Trace& trace, const Setup& setup, const Hold& hold, const Hold& next,
                  const Fault& fault) {
    const Time last = Beliefs(trace, setup).counted(hold).back().asked;
    const bool paused = fault.kind == Fault::Kind::Pause && fault.to >= next.granted;
    const Time since = paused ? std::min(fault.to, last) : next.granted;
    const auto after = [&](Time time) {
        return fmt::format("{} after {}", rough_text({time - since}),
                           paused ? "its pause" : "the next grant");
    };
    const std::string job = setup.is_wrapper ? "the job goes on: " : "";
    const Time end = std::min(hold.ended, trace.end);
    const bool until_end = last + still_confirming.ns + trace.stall.ns > end;
    const bool stopped = hold.ending == Hold::Ending::Told || hold.ending == Hold::Ending::Died;
    if (!stopped && !hold.is_in_doubt)
        return {Outcome::NeverTold, job + "still not told " + after(until_end ? end : last)};
    const bool is_cut = fault.kind == Fault::Kind::Cut;
    if ((is_cut || (fault.kind == Fault::Kind::Delay && !fault.is_back_off)) && end > fault.to &&
        fault.to > next.granted && last > fault.to - still_confirming.ns)
        return {Outcome::ToldLate,
                fmt::format("{}still not told {}; told only when the {} had ended", job,
                            after(fault.to), is_cut ? "cut" : "delay")};
    if (!until_end) return {Outcome::ToldLate, "still confirmed the lock " + after(last)};
    return {Outcome::ToldLate,
            (hold.ending == Hold::Ending::Told ? "told " : "crashed ") + after(end)};
}

/// Judges a hold on which its client still relied when `next` was granted.
Verdict overlap(const Trace& trace, const Setup& setup, const Hold& hold, const Hold& next) {
    const Beliefs beliefs(trace, setup);
    // The server may take a lock away, but the library must still notice that.
    if (const auto noticed = end_of_server_overlap(trace, setup, next.granted);
        noticed && (stops_by(trace, hold, *noticed) || stops_by(trace, next, *noticed)))
        return {Outcome::ServerLimit, "two holders: " + trace.old_leader_limit};
    const bool was_hit = beliefs.fault_of(next.client, next.asked, next.granted) != nullptr;
    if (was_hit && beliefs.outranked_by(next) == &hold && beliefs.counted(next).empty())
        return {
            Outcome::BadToken,
            fmt::format(
                "{} got token {} with a grant that was over, while {} held the lock with token {}",
                client_name(next.client), next.token.value_or(0), client_name(hold.client),
                hold.token.value_or(0))};
    const Fault* const fault = beliefs.fault_of(hold.client, hold.granted, next.granted);
    const Cause cause = cause_of_second_grant(trace, setup, hold, next);
    if (cause == Cause::NoMessage)
        return {
            Outcome::TwoHolders,
            two_holders(setup, hold, next) + "; " + unasked_grant(hold.is_unasked ? hold : next),
            "", cause};
    // A grant shows that the client's connection works again.
    const bool is_unharmed =
        fault == nullptr ||
        (fault->is_back_off && Duration{next.granted - hold.granted} < setup.ttl / 4 &&
         fault->from < hold.asked);
    if (is_unharmed || cause == Cause::ServerForgot || cause == Cause::FreedAtShutDown ||
        (hold.ending != Hold::Ending::Told && may_be_harmless(*fault, setup, next)))
        return {Outcome::TwoHolders, two_holders(setup, hold, next), "", cause};
    Verdict verdict = late_stop(trace, setup, hold, next, *fault);
    verdict.cause = cause_of_late_stop(trace, setup, hold, next, *fault);
    return verdict;
}

/// Looks whether an undisturbed holder lost its lock when the stale release arrived.
Verdict harm_of_stale_release(const Trace& trace, const Setup& setup) {
    const Beliefs beliefs(trace, setup);
    for (const Hold& hold : trace.holds) {
        if (hold.granted > trace.stale_release || hold.ended < trace.stale_release ||
            beliefs.fault_of(hold.client, hold.asked, never) != nullptr)
            continue;
        const Hold* const next = beliefs.successor(hold);
        const bool overtaken = next != nullptr && next->granted < hold.ended &&
                               (setup.permits == 1 || !beliefs.rivals(*next).empty());
        if (!overtaken && hold.ending != Hold::Ending::Told) continue;
        const Time lost = overtaken ? next->granted : hold.ended;
        // A library that does not renew loses its lock after one lease anyway.
        const Duration age{lost - hold.granted};
        if (lost < trace.stale_release || (age > setup.ttl * 4 / 5 && age < setup.lease * 6 / 5) ||
            (!overtaken && beliefs.is_spent(hold, lost)))
            continue;
        // If the lock had been deleted, the client that waits for it would have got it soon.
        if (!overtaken && next != nullptr &&
            Duration{next->granted - trace.stale_release} > setup.ttl * 4 / 5)
            return {Outcome::LostWithoutNeed,
                    fmt::format("{} lost the lock after {}, although the lock stayed taken",
                                client_name(hold.client), rough_text(age)),
                    "", Cause::ForeignChange};
        return {Outcome::ReleasedAnothers,
                fmt::format("{} lost the lock {} after the late release of {}",
                            client_name(hold.client), rough_text({lost - trace.stale_release}),
                            client_name(0)),
                "", Cause::LateRelease};
    }
    return {};
}

/// True if no fault can have cost the client this hold by that time.
bool is_spared(const Trace& trace, const Setup& setup, const Hold& hold, Time time) {
    if (!Beliefs(trace, setup).is_undisturbed(hold, time)) return false;
    // An idle client may find the damage of an old fault only during its next hold.
    Time since = 0;
    for (const Hold& earlier : trace.holds)
        if (earlier.client == hold.client && earlier.granted < hold.granted &&
            earlier.ended - earlier.granted > setup.ttl.ns)
            since = earlier.granted;
    // It is safe to stop when the wall clock jumps.
    return std::ranges::none_of(trace.faults, [&](const Fault& fault) {
        // A client that stops within a call may hold a file that each renewal needs.
        const bool blocks =
            setup.servers() == 0 && fault.kind == Fault::Kind::Pause && fault.from > hold.asked;
        return (fault.hits(hold.client) || blocks) && fault.from <= time && fault.to >= since;
    });
}

bool is_lost_without_need(const Trace& trace, const Setup& setup, const Hold& hold) {
    return hold.ending == Hold::Ending::Told && !Beliefs(trace, setup).is_spent(hold, hold.ended) &&
           is_spared(trace, setup, hold, hold.ended);
}

/// A library that never renews may refuse a release after its own deadline. Only a check right
/// before the release shows that this deadline has not passed.
bool has_time_left(const Trace& trace, const Setup& setup, const Hold& hold, Time time) {
    return !Beliefs(trace, setup).is_spent(hold, time) ||
           (Duration{time - hold.granted} < setup.ttl * 17 / 20 && !hold.confirmations.empty() &&
            Duration{hold.ended - hold.confirmations.back().answered} < milliseconds(1));
}

/// True if the hold may have ended only because its library does not renew.
bool may_have_run_out(const Hold& hold, const Setup& setup) {
    const bool was_renewed = !hold.confirmations.empty() &&
                             Duration{hold.confirmations.back().asked - hold.granted} > setup.lease;
    return !was_renewed && Duration{hold.ended - hold.granted} > setup.ttl * 3 / 4;
}

/// True if no fault has hit the client during the hold, nor for over a lease before this time. Each
/// library has noticed an older loss by then.
bool is_fault_free(const Trace& trace, const Setup& setup, const Hold& hold, Time time) {
    const Time since = std::min(hold.granted, time - setup.past_lease().ns);
    const Duration settling = setup.server == nullptr ? Duration{} : setup.server->slowness;
    return std::ranges::none_of(trace.faults, [&](const Fault& fault) {
        return fault.hits(hold.client) && fault.from <= time &&
               fault.to >= since - (fault.is_of_server() ? settling.ns : 0);
    });
}

/// Returns the release if its first attempt succeeded, and no fault had hit the hold by then.
const Call* clean_release_of(const Trace& trace, const Setup& setup, const Hold& hold) {
    const auto call = std::ranges::find_if(trace.calls, [&](const Call& one) {
        return one.verb == Verb::Release && one.client == hold.client && one.asked >= hold.ended;
    });
    const bool is_clean = hold.ending == Hold::Ending::Released && !hold.is_in_doubt &&
                          call != trace.calls.end() && call->answer == Answer::Ok &&
                          has_time_left(trace, setup, hold, call->answered) &&
                          is_fault_free(trace, setup, hold, call->answered);
    return is_clean ? &*call : nullptr;
}

}  // namespace

Verdict judge_grant(const Trace& trace, const Setup& setup, const Hold& next) {
    const Beliefs beliefs(trace, setup);
    const std::vector<const Hold*> rivals = beliefs.rivals(next);
    if (rivals.empty()) return {};
    // Of several holders, the one that a fault has hit is the one that should have stopped.
    const auto hit = std::ranges::find_if(rivals, [&](const Hold* hold) {
        return beliefs.fault_of(hold->client, hold->granted, next.granted) != nullptr;
    });
    return overlap(trace, setup, hit == rivals.end() ? *rivals.front() : **hit, next);
}

Verdict judge_holds(const Trace& trace, const Setup& setup) {
    Verdict verdict;
    if (trace.stale_release != never) verdict = harm_of_stale_release(trace, setup);
    for (const Hold& next : trace.holds) verdict.add(judge_grant(trace, setup, next));
    return verdict;
}

bool passes_by_stall(Trace trace, const Setup& setup) {
    if (is_failure(judge_holds(trace, setup).outcome)) return false;
    trace.stall = {};
    return is_failure(judge_holds(trace, setup).outcome);
}

Duration longest_server_overlap(const Setup& setup) {
    // An old primary renews locks until it is demoted. Sentinels watch it for 8 s before they do
    // that, and ask for its role only every 10 s.
    const Duration demotion = seconds(setup.teamwork() == Teamwork::Failover ? 20 : 0);
    return demotion + setup.lease + time_to_notice;
}

std::optional<Time> end_of_server_overlap(const Trace& trace, const Setup& setup, Time grant) {
    const Duration longest = longest_server_overlap(setup) + std::min(trace.stall, setup.lease);
    std::optional<Time> end;
    if (grant >= trace.old_leader_back) end = grant + longest.ns;
    // Two leaders can work side by side for as long as faults keep them apart.
    for (const Fault& fault : trace.faults) {
        const Time over = std::min(fault.to, trace.end);
        if (fault.may_unseat && fault.from <= end.value_or(grant) &&
            grant <= over + (longest + setup.past_lease()).ns)
            end = std::max(end.value_or(0), std::max(grant, over) + longest.ns);
    }
    return end;
}

Verdict judge_losses(const Trace& trace, const Setup& setup) {
    for (const Hold& hold : trace.holds) {
        if (!is_lost_without_need(trace, setup, hold)) continue;
        return {
            Outcome::LostWithoutNeed,
            fmt::format("{} lost the lock after {}, {}", client_name(hold.client),
                        rough_text({hold.ended - hold.granted}),
                        trace.faults.empty() ? "without any fault" : "although no fault hit it"),
            "", cause_of_loss(trace, setup, hold)};
    }
    return {};
}

Verdict judge_comebacks(const Trace& trace, const Setup& setup) {
    for (const Hold& hold : trace.holds) {
        if (!is_lost_without_need(trace, setup, hold) || may_have_run_out(hold, setup)) continue;
        for (const Fault& fault : trace.faults)
            if (!fault.is_of_server() && fault.to <= hold.ended)
                return {
                    Outcome::LostWithoutNeed,
                    fmt::format("{} lost the lock {} after {} came back", client_name(hold.client),
                                rough_text({hold.ended - fault.to}), client_name(fault.client)),
                    "", fault.to > hold.granted ? Cause::ForeignChange : Cause::Unknown};
    }
    return {};
}

Verdict judge_releases(const Trace& trace, const Setup& setup) {
    const auto has_worked = [](const Call& call) {
        return call.verb == Verb::Release && call.answer == Answer::Ok;
    };
    if (std::ranges::none_of(trace.calls, has_worked)) return {};
    for (const Hold& hold : trace.holds) {
        const auto is_refused = [&](const Call& call) {
            return call.verb == Verb::Release && call.client == hold.client &&
                   call.asked >= hold.ended && call.asked < hold.ended + time_under_way.ns &&
                   call.answer == Answer::No && has_time_left(trace, setup, hold, call.answered) &&
                   is_spared(trace, setup, hold, call.answered);
        };
        if (hold.ending != Hold::Ending::Released || hold.is_shared || hold.is_in_doubt ||
            std::ranges::none_of(trace.calls, is_refused))
            continue;
        for (const Fault& fault : trace.faults)
            if (!fault.is_of_server() && fault.kind != Fault::Kind::ClockStep &&
                hold.granted <= fault.to && fault.to <= hold.ended)
                return {Outcome::LostWithoutNeed,
                        fmt::format("{} could not release its own lock after {} came back",
                                    client_name(hold.client), client_name(fault.client)),
                        "", Cause::ForeignChange};
    }
    return {};
}

Verdict judge_late_losses(const Trace& trace, const Setup& setup) {
    if (std::ranges::all_of(trace.holds, [](const Hold& hold) { return hold.late_loss == never; }))
        return {};
    // Another thread may print the word a moment after the answer.
    const Duration moment = milliseconds(50) + trace.stall;
    bool is_habit = true;
    bool was_in_release = false;
    Verdict verdict;
    for (const Hold& hold : trace.holds) {
        const Call* const release = clean_release_of(trace, setup, hold);
        if (release == nullptr) continue;
        const bool may_still_come = hold.late_loss == never && trace.end >= release->answered &&
                                    trace.end < release->answered + moment.ns;
        if (may_still_come) continue;
        is_habit = is_habit && hold.late_loss < release->answered + moment.ns;
        was_in_release = was_in_release || hold.late_loss < release->answered;
        // During its next acquire, a client may speak of the session of that acquire.
        if (hold.late_loss >= hold.asked_again ||
            !is_fault_free(trace, setup, hold, hold.late_loss))
            continue;
        verdict.add(
            {Outcome::LostWithoutNeed,
             fmt::format("{} reported a loss {} after it began a release that succeeded",
                         client_name(hold.client), rough_text({hold.late_loss - hold.ended})),
             "", Cause::LossAfterRelease});
    }
    return is_habit && was_in_release ? Verdict{} : verdict;
}

bool needs_fencing(const Trace& trace, const Setup& setup) {
    const Beliefs beliefs(trace, setup);
    return setup.permits == 1 && std::ranges::any_of(trace.holds, [&](const Hold& hold) {
               const Hold* const next = beliefs.successor(hold);
               return next != nullptr && !hold.confirmations.empty() &&
                      hold.confirmations.back().asked > next->granted;
           });
}

bool outstays_lease(const Trace& trace, const Setup& setup) {
    if (setup.lives_in_session() || trace.faults.empty()) return false;
    const Fault& cut = trace.faults.front();
    return cut.stops_requests && std::ranges::any_of(trace.holds, [&](const Hold& hold) {
               return hold.client == cut.client &&
                      std::ranges::any_of(hold.confirmations, [&](const Call& check) {
                          return check.asked > cut.from + setup.ttl.ns && check.asked < cut.to;
                      });
           });
}

Verdict judge_messages(const Trace& trace) {
    const auto unasked = std::ranges::find(trace.holds, true, &Hold::is_unasked);
    if (unasked == trace.holds.end()) return {};
    return {Outcome::DidNotHit, unasked_grant(*unasked), "", Cause::NoMessage};
}

bool has_moved(const Trace& trace) {
    if (trace.faults.empty()) return true;
    const Fault& first = trace.faults.front();
    // The fault may hit a release that has already passed the lock on.
    Time since = first.from;
    for (const Call& call : trace.calls)
        if (call.verb == Verb::Release && first.hits(call.client) &&
            call.answered > first.from - (time_under_way * 5).ns)
            since = std::min(since, call.asked);
    return std::ranges::any_of(trace.holds, [&](const Hold& hold) {
        return hold.client < scripted_clients && hold.granted > since &&
               (hold.granted < trace.script_ended || first.kind == Fault::Kind::Loss);
    });
}

std::string fate_of_first_holder(const Trace& trace, const Setup& setup) {
    const auto first = std::ranges::find(trace.holds, 0U, &Hold::client);
    if (first == trace.holds.end() || trace.faults.empty()) return "";
    const Hold& hold = *first;
    const Fault& fault = trace.faults.front();
    const Hold* const next = Beliefs(trace, setup).successor(hold);
    const bool told = hold.ending == Hold::Ending::Told;
    if (next == nullptr || hold.ended < next->granted)
        return !told ? "still held the lock"
               : next == nullptr || fault.kind != Fault::Kind::Cut
                   ? fmt::format("told {} after the fault began",
                                 rough_text({hold.ended - fault.from}))
                   : fmt::format("told {} before the next grant",
                                 rough_text({next->granted - hold.ended}));
    const bool believed =
        !hold.confirmations.empty() && hold.confirmations.back().asked > next->granted;
    if (told && fault.kind == Fault::Kind::Pause)
        return fmt::format("told {} after its pause{}", rough_text({hold.ended - fault.to}),
                           believed ? "; only fencing covers that time" : "");
    if (told && believed)
        return fmt::format("told {} after the next grant; only fencing covers that time",
                           rough_text({hold.ended - next->granted}));
    return "did not confirm the lock after the next grant";
}

}  // namespace lockstep::real::live
