// Explains how a holder lost its lock without noticing, for services that report few events.
#include "core/base/format.hpp"
#include "core/base/in_seconds.hpp"
#include "harness/services.hpp"
#include "harness/services/built_in.hpp"
#include "tools/repro/explain/telling.hpp"

#include <algorithm>
#include <variant>

namespace lockstep::repro {
namespace {

/// Of Lockstep's models, only Redis expires locks by the wall clock. A user's service may do so.
bool may_use_wall_clock(const scenario::Resolved& settings) {
    const harness::ServiceEntry* service = harness::find_service(settings.service);
    if (service == nullptr || service->built_in_as.empty()) return true;
    const bool monotonic = std::ranges::any_of(settings.service_settings, [](const auto& set) {
        return set.first == "monotonic_expiry" && set.second == "true";
    });
    return !monotonic && (service->built_in_as.starts_with("redis") ||
                          service->built_in_as.starts_with("redlock"));
}

bool blame_late_release(Telling& t, const HoldTale& hold, Place by) {
    if (hold.freed > by || hold.belief_end < hold.freed ||
        t.log.event<events::Released>(hold.freed) == nullptr)
        return false;
    // The sender's own grant had ended in another way, before its release arrived.
    const HoldTale* sender = nullptr;
    for (const HoldTale& other : t.log.holds())
        if (other.lock == hold.lock && other.belief_end < hold.freed &&
            t.log.event<events::ReleaseCalled>(other.belief_end) != nullptr &&
            other.freed < hold.granted && t.log.event<events::Released>(other.freed) == nullptr)
            sender = &other;
    t.looks_like = "a late release that does not compare the owner";
    t.decide(hold.freed, fmt::format("carries out a late release, which frees {}'s {}",
                                     t.name(hold.worker), t.words.lock(hold.lock)));
    t.pivot = fmt::format("A release freed {} at {}, while {} held it and had not released it.",
                          t.words.lock(hold.lock), t.words.when(hold.freed), t.name(hold.worker));
    if (sender == nullptr) return true;
    t.about(*sender);
    t.step(sender->freed, Rank::Needed);
    t.step(sender->belief_end, Rank::Needed);
    t.pivot +=
        fmt::format(" {} sent it at {}. Its own grant had ended at {}.", t.name(sender->worker),
                    t.words.when(sender->belief_end), t.words.when(sender->freed));
    return true;
}

/// Returns where the holder last learned, before `by`, that its lease was granted or renewed.
Place last_renewed(const Telling& t, const HoldTale& hold, Place by) {
    Place renewed = hold.told;
    for (Place place = hold.told; place < by; ++place)
        if (const auto* moved = t.log.event<events::DeadlineMoved>(place);
            moved != nullptr && moved->session == hold.session)
            renewed = place;
    return renewed;
}

bool blame_clock_jump(Telling& t, const HoldTale& hold, Place by) {
    // A lease that had its full time was not ended by the jump.
    const Place lost = std::min(hold.freed, by);
    const Place renewed = last_renewed(t, hold, lost);
    const Place jump = server_clock_jump(t, renewed, lost);
    if (jump == nowhere || t.log.time(lost) - t.log.time(renewed) >= t.settings.usable_ttl())
        return false;
    t.pivot = fmt::format(
        "The wall clock of a server jumped forward at {}. {}'s lease for {} expired after only {} "
        "of {}.",
        t.words.when(jump), t.name(hold.worker), t.words.lock(hold.lock),
        t.words.between(renewed, lost), span_in_seconds(t.settings.ttl));
    t.looks_like = "a lease that a clock jump ended too early";
    t.step(hold.freed, Rank::Needed);
    t.decide(jump);
    return true;
}

/// True if nothing had ended the hold at `by`, and its lease cannot have expired by then.
bool should_still_last(const Telling& t, const HoldTale& hold, Place by) {
    return hold.told < by && hold.freed >= by &&
           t.log.time(by) - t.log.time(last_renewed(t, hold, by)) < t.settings.usable_ttl();
}

/// A store of lease records (kv::WatchedLease) reports no releases, but notes each record that it
/// erases. The client notes its request.
bool blame_erased_lease(Telling& t, const HoldTale& hold, Place by) {
    Place sent = nowhere;
    for (Place erased = 0; erased < by; ++erased) {
        const harness::MessageLine* note = t.log.note(erased, world::NoteKind::Erased);
        if (note == nullptr || !note->about.has(hold.lock)) continue;
        if (!t.is_server(t.log.process(erased))) sent = erased;
        if (!note->about.has(hold.session) || sent == nowhere ||
            !should_still_last(t, hold, erased))
            continue;
        const HoldTale* sender = nullptr;
        for (const HoldTale& other : t.log.holds())
            if (other.lock == hold.lock && other.client == t.log.process(sent) && other.told < sent)
                sender = &other;
        if (sender == nullptr || sender->told >= hold.told) continue;  // it released its own lease
        t.about(*sender);
        t.step(sender->told, Rank::Linked);
        t.step(sender->noticed, Rank::Linked);
        t.troubles({sender->client}, sender->told, sent, Rank::Linked);
        t.decide(sent, fmt::format("sends a late release of {}", t.words.lock(hold.lock)));
        t.step(erased, Rank::Needed, fmt::format("erases {}'s lease", t.name(hold.worker)));
        t.pivot = fmt::format(
            "{} sent a release at {}, when it no longer held {}. The release erased {}'s lease at "
            "{}.",
            t.name(sender->worker), t.words.when(sent), t.words.lock(hold.lock),
            t.name(hold.worker), t.words.when(erased));
        t.looks_like = "a late release that does not compare the owner";
        return true;
    }
    return false;
}

/// Returns the last leader that took over from another server between the places, or null.
const LeaderTale* last_takeover(const Telling& t, Place from, Place to) {
    const LeaderTale* takeover = nullptr;
    const LeaderTale* newest = nullptr;
    for (const LeaderTale& leader : t.log.leaders()) {
        if (newest != nullptr && leader.term < newest->term) continue;  // it was deposed before
        if (newest != nullptr && leader.server != newest->server && from < leader.from &&
            leader.from < to)
            takeover = &leader;
        newest = &leader;
    }
    return takeover;
}

/// Returns the restart between the grant and `by` in which the grant may have been lost, or null.
const SpanTale* forgetful_restart(const Telling& t, const HoldTale& hold, Place by) {
    // With leaders, only the leader's memory counts, and only if no other server took over. Servers
    // that report their sessions also report their logs, which explain more.
    const bool led = !t.log.leaders().empty();
    const SessionTale* session = t.log.session(hold.session);
    if (led && (session == nullptr || session->opened != nowhere ||
                !should_still_last(t, hold, by) || last_takeover(t, hold.told, by) != nullptr))
        return nullptr;
    for (const SpanTale& down : t.log.downs()) {
        if (!t.is_server(down.process) || down.to >= by) continue;
        const LeaderTale* leader = t.log.leader_at(down.from - 1);
        // The leader's answer may still be on its way when the leader stops.
        if (led ? leader != nullptr && leader->server == down.process && hold.told < down.to
                : hold.told < down.from)
            return &down;
    }
    return nullptr;
}

/// A cluster that is restored from a backup knows no grant, by design. It must wait instead.
bool blame_restore(Telling& t, const HoldTale& hold, Place by) {
    if (hold.freed < by) return false;
    const Duration lost =
        std::min(harness::rules_of(t.settings.service).lost_at(t.settings), t.settings.faults_for);
    if (lost == Duration()) return false;
    for (Place place = 0; place < by; ++place) {
        const harness::MessageLine* line = t.log.note(place, world::NoteKind::Milestone);
        if (line == nullptr || t.log.time(place) < sim::SimTime() + lost) continue;
        if (place < hold.granted) return false;
        t.pivot = fmt::format(
            "The cluster was lost while {} held {}, and was restored from a backup at {}. It "
            "granted the lock again {} later.",
            t.name(hold.worker), t.words.lock(hold.lock), t.words.when(place),
            t.words.between(place, by));
        t.looks_like = "a restored cluster that does not wait until the old leases are over";
        t.step(place, Rank::Needed, line->text);
        t.decide(by);
        return true;
    }
    return false;
}

bool blame_restart(Telling& t, const HoldTale& hold, Place by) {
    if (blame_restore(t, hold, by)) return true;
    const SpanTale* down = hold.freed < by ? nullptr : forgetful_restart(t, hold, by);
    if (down == nullptr) return false;
    const bool power =
        t.log.world_event<sim::ProcessStopped>(down->from)->how == sim::CrashKind::Power;
    t.pivot = fmt::format(
        "{} {} at {} and restarted at {}, while {} held {}. Then the lock was granted again.",
        t.name(down->process), power ? "lost power" : "was killed", t.words.when(down->from),
        t.words.when(down->to), t.name(hold.worker), t.words.lock(hold.lock));
    t.looks_like = "a server that forgot a lock when it restarted";
    t.about(down->process);
    t.step(down->to, Rank::Needed, "restarts");
    t.decide(down->from);
    return true;
}

/// Looks for a server that began to lead around the grant, although another had a newer term.
bool blame_second_leader(Telling& t, const HoldTale& hold, Place by) {
    const LeaderTale* first = t.log.leader_at(by);
    for (const LeaderTale& second : t.log.leaders()) {
        if (first == nullptr || second.server == first->server || second.from < first->from ||
            second.from > by || second.to < by ||
            t.log.time(second.from) + t.settings.ttl < t.log.time(hold.told))
            continue;
        t.pivot = fmt::format("{} began to lead term {} at {}, although {} led term {}.",
                              t.name(second.server), second.term.value, t.words.when(second.from),
                              t.name(first->server), first->term.value);
        t.looks_like = "two leaders that each granted the lock";
        t.step(first->from, Rank::Needed);
        t.decide(second.from);
        return true;
    }
    return false;
}

bool blame_failover(Telling& t, const HoldTale& hold, Place by) {
    // Reported grants show more than this, and have their own explanation.
    if (hold.granted != nowhere || !should_still_last(t, hold, by)) return false;
    const LeaderTale* leader = last_takeover(t, hold.told, by);
    if (leader == nullptr) return blame_second_leader(t, hold, by);
    t.pivot = fmt::format(
        "{} became the leader at {}, while {} held {}. Then the lock was granted again, before "
        "that lease could have expired.",
        t.name(leader->server), t.words.when(leader->from), t.name(hold.worker),
        t.words.lock(hold.lock));
    t.looks_like = "a grant lost in failover";
    t.about(leader->server);
    t.decide(leader->from);
    return true;
}

/// Says how the lock left a holder, as far as the service reports it.
std::string how_it_moved(Telling& t, const HoldTale& hold, Place by) {
    const SessionTale* session = t.log.session(hold.session);
    if (session != nullptr && session->ended < by) {
        t.decide(session->ended);
        return account_for(t, *session).pivot;
    }
    std::string text = fmt::format("The service granted {} again at {}.", t.words.lock(hold.lock),
                                   t.words.when(by));
    const LeaderTale* leader = t.log.leader_at(by);
    if (leader != nullptr && leader->from > hold.told) {
        t.step(leader->from, Rank::Needed);
        text += fmt::format(" {} had become the leader at {}.", t.name(leader->server),
                            t.words.when(leader->from));
    }
    return text + last_note(t, {}, hold.told, by);
}

/// Returns a place before which the lease cannot have begun, or `nowhere` if events show none.
Place lease_began_after(const Telling& t, const SessionTale& session) {
    // Answers do not name their renewal. After k answers, the kth renewal or a later one arrived.
    std::size_t answered = 0;
    for (Place place = session.told; place < session.ended; ++place) {
        const auto* moved = t.log.event<events::DeadlineMoved>(place);
        if (moved != nullptr && moved->session == session.id &&
            answered < session.renewals.size() && session.renewals[answered].sent < place)
            ++answered;
    }
    if (answered > 0) return session.renewals[answered - 1].sent;
    // A lease may be older than the request for the lock, if faults hindered its renewals.
    const bool disturbed = std::ranges::any_of(
        t.log.faults(), [&](const SpanTale& fault) { return fault.from < session.ended; });
    return disturbed ? nowhere : session.told;
}

bool blame_early_expiry(Telling& t, const HoldTale& hold, const SessionTale& session, Place by) {
    if (session.ended > by || session.reason != events::EndReason::Expired) return false;
    const Place began = lease_began_after(t, session);
    if (began == nowhere ||
        t.log.time(session.ended) - t.log.time(began) >= t.settings.usable_ttl())
        return false;
    t.pivot = fmt::format(
        "The service ended {}'s session at {} as expired, at most {} into a lease of {}.",
        t.name(hold.worker), t.words.when(session.ended), t.words.between(began, session.ended),
        span_in_seconds(t.settings.ttl));
    t.looks_like = "a lease that the service ended too early";
    t.step(began, Rank::Needed);
    t.decide(session.ended);
    return true;
}

bool blame_missing_deadline(Telling& t, const HoldTale& hold, Place by) {
    const auto* told = t.log.event<events::GrantTold>(hold.told);
    const bool still_granted = hold.granted != nowhere && hold.freed > by;
    if (told == nullptr || told->deadline != LocalTime::never() || still_granted) return false;
    t.pivot = how_it_moved(t, hold, by);
    if (t.log.event<events::LossTold>(hold.belief_end) != nullptr)
        t.pivot += fmt::format(" The client library told {} only at {}.", t.name(hold.worker),
                               t.words.when(hold.belief_end));
    else
        t.pivot += fmt::format(" The client library did not tell {}.", t.name(hold.worker));
    for (const SpanTale& fault : t.log.faults())
        if (fault.process == hold.client && fault.from < by && by < fault.to)
            t.pivot +=
                fmt::format(" Fault at that time: {}.", t.words.fault(fault.fault, fault.process));
    t.troubles({hold.client}, hold.told, by, Rank::Needed);
    const bool disturbed =
        std::ranges::any_of(t.log.faults(), [&](const SpanTale& fault) { return fault.from < by; });
    t.looks_like = disturbed || hold.freed < by
                       ? "a holder that does not learn in time that it lost the lock"
                       : "a lock that two clients can take at the same time";
    return true;
}

}  // namespace

Place server_clock_jump(const Telling& t, Place from, Place to) {
    if (!may_use_wall_clock(t.settings)) return nowhere;
    Place last = nowhere;
    for (const SpanTale& span : t.log.faults()) {
        if (span.fault >= t.settings.plan.size()) continue;
        const sim::Fault& fault = t.settings.plan[span.fault];
        if (!t.is_server(span.process) && fault.aim.name != "servers") continue;
        // A clock that was set back jumps forward when the fault ends.
        const Place step = fault.amount > Duration{} ? span.from : span.to;
        if (fault.kind == sim::FaultKind::ClockStep && from <= step && step <= to) last = step;
        if (fault.kind == sim::FaultKind::ClockStrobe && span.from <= to && from <= span.to)
            last = span.from;
    }
    return last;
}

std::string last_note(Telling& t, sim::ProcessId client, Place from, Place to) {
    for (Place place = to; place-- > from;) {
        const auto* line = std::get_if<harness::MessageLine>(&t.log.at(place).what);
        const sim::ProcessId author = t.log.process(place);
        if (line == nullptr || !line->is_note || line->note == world::NoteKind::Erased ||
            (author != client && !t.is_server(author)))
            continue;
        t.step(place, Rank::Needed, line->text);
        return fmt::format(" {} at {}: {}.", t.name(author), t.words.when(place), line->text);
    }
    return "";
}

bool blame_eviction(Telling& t, const SessionTale& session) {
    const std::string why = session.ended <= t.at ? t.log.eviction(session.ended) : "";
    if (why.empty()) return false;
    t.pivot = fmt::format("The service ended {}'s session at {}, because {}.",
                          t.name(session.worker), t.words.when(session.ended), why);
    t.looks_like = "a service that takes the lock away while its holder still relies on the lease";
    t.troubles({session.client}, session.told, session.ended, Rank::Needed);
    t.decide(session.ended);
    return true;
}

bool blame_old_grant(Telling& t, const HoldTale& hold) {
    const SessionTale* own = t.log.session(hold.session);
    if (hold.granted != nowhere || own == nullptr || own->opened != nowhere) return false;
    if (own->ended < hold.told) {
        t.decide(own->ended);
        t.pivot = fmt::format(
            "{}'s session had ended at {}, while it waited. The client still reported a grant at "
            "{}.",
            t.name(hold.worker), t.words.when(own->ended), t.words.when(hold.told));
        t.looks_like = "a client that does not check its own session after a wait";
        return true;
    }
    const auto old = std::ranges::find_if(t.log.holds(), [&](const HoldTale& other) {
        return other.lock == hold.lock && other.token == hold.token &&
               other.client == hold.client && other.session != hold.session &&
               other.granted < hold.told;
    });
    if (old == t.log.holds().end()) return false;
    t.about(*old);
    t.step(old->granted, Rank::Needed);
    t.step(old->belief_end, Rank::Linked);
    t.step(old->freed, Rank::Needed);
    t.decide(hold.told);
    t.pivot = fmt::format(
        "At {}, {} took token {} for a new grant. The servers had granted it at {} to an earlier "
        "session, which this client no longer renewed.",
        t.words.when(hold.told), t.name(hold.worker), hold.token.value, t.words.when(old->granted));
    t.looks_like = "a client that mistakes the lock of its old session for a new grant";
    return true;
}

void blame_false_grant(Telling& t) {
    const auto* granted = t.log.event<events::Granted>(t.at);
    const HoldTale* previous = nullptr;
    for (const HoldTale& hold : t.log.holds()) {
        if (hold.told == t.at) blame_old_grant(t, hold);
        if (granted != nullptr && hold.lock == granted->lock && hold.granted < t.at)
            previous = &hold;
    }
    if (previous != nullptr) blame_restart(t, *previous, t.at);
}

bool blame_unnoticed_loss(Telling& t, const HoldTale& hold, const HoldTale& next) {
    const SessionTale* session = t.log.session(hold.session);
    if (session == nullptr || session->opened != nowhere) return false;
    const Place by = std::min(next.told, t.at);
    if (hold.told > by || hold.belief_end < by) return false;
    if (blame_old_grant(t, hold) || blame_old_grant(t, next)) return true;
    if (next.freed < by) return false;  // the next holder is the one who is wrong
    return blame_eviction(t, *session) || blame_late_release(t, hold, by) ||
           blame_erased_lease(t, hold, by) || blame_clock_jump(t, hold, by) ||
           blame_restart(t, hold, by) || blame_early_expiry(t, hold, *session, by) ||
           blame_failover(t, hold, by) || blame_missing_deadline(t, hold, by);
}

}  // namespace lockstep::repro
