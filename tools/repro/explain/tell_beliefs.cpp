// Explains why two clients relied on the same lock, and why a lease ended too early.
#include "core/base/format.hpp"
#include "scenarios/world/restore_setting.hpp"
#include "sim/fault_traits.hpp"
#include "tools/repro/explain/telling.hpp"

#include <algorithm>

namespace lockstep::repro {
namespace {

/// Two holds of one lock whose clients relied on it at the same time.
struct Rivals {
    const HoldTale* older = nullptr;
    const HoldTale* newer = nullptr;
};

bool believed_at(const HoldTale& hold, Place place) {
    return hold.told != nowhere && hold.told <= place && place < hold.belief_end;
}

/// Finds the hold that the client has just learned of, or whose deadline has just moved. Also finds
/// the other client that relied on the lock at that time.
Rivals rivals_of(const Telling& t) {
    Rivals rivals;
    const auto* moved = t.log.event<events::DeadlineMoved>(t.at);
    for (const HoldTale& hold : t.log.holds()) {
        if (hold.told == t.at) rivals.newer = &hold;
        // The client had stopped relying on this hold, and the moved deadline revives it.
        // `belief_end` still has the first end.
        if (moved != nullptr && hold.session == moved->session && hold.told < t.at)
            rivals.newer = &hold;
    }
    if (rivals.newer == nullptr) return rivals;
    for (const HoldTale& hold : t.log.holds()) {
        if (&hold == rivals.newer || hold.lock != rivals.newer->lock) continue;
        const bool same =
            hold.client == rivals.newer->client && hold.session == rivals.newer->session;
        if (!same && believed_at(hold, t.at)) rivals.older = &hold;
    }
    return rivals;
}

void decide_unasked_release(Telling& t, const HoldTale& hold) {
    t.decide(hold.freed, fmt::format("frees {}, although {} has not released it",
                                     t.words.lock(hold.lock), t.name(hold.worker)));
}

/// A restore of etcd ends the grants that are newer than its backup.
bool blame_etcd_restore(Telling& t, const HoldTale& hold) {
    if (t.settings.service != "etcd" || hold.freed > t.at) return false;
    const Duration restored = world::restored_at.in(t.settings);
    for (Place place = 0; restored.ns > 0 && place < hold.freed; ++place) {
        const harness::MessageLine* line = t.log.note(place, world::NoteKind::Milestone);
        if (line == nullptr || t.log.time(place) < sim::SimTime() + restored) continue;
        if (place < hold.granted) return false;
        t.pivot = fmt::format("An operator restored etcd from a backup at {}, while {} held {}.",
                              t.words.when(place), t.name(hold.worker), t.words.lock(hold.lock));
        t.looks_like = "a grant that the backup does not have";
        t.step(place, Rank::Needed, line->text);
        decide_unasked_release(t, hold);
        return true;
    }
    return false;
}

class Belief {
public:
    Belief(Telling& telling, const Rivals& rivals)
        : t_(telling), log_(telling.log), older_(*rivals.older), newer_(*rivals.newer) {}

    void tell() {
        t_.about(older_);
        t_.about(newer_);
        t_.broke = fmt::format(
            "{} had learned at {} that it holds {}{}, and still relied on the lock when "
            "{} learned the same at {}{}",
            older(), t_.words.when(older_.told), lock(), t_.words.in_brackets(older_.token),
            newer(), t_.words.when(t_.at), t_.words.in_brackets(newer_.token));
        t_.harm = harm();
        t_.step(older_.began(), Rank::Needed);
        t_.step(newer_.granted, Rank::Needed);
        t_.step(t_.at, Rank::Needed);
        t_.troubles({older_.client}, older_.told, t_.at, Rank::Linked);
        why();
        t_.fencing = fencing_of(t_, {&older_});
    }

private:
    std::string older() const { return t_.name(older_.worker); }
    std::string newer() const { return t_.name(newer_.worker); }
    std::string lock() const { return t_.words.lock(newer_.lock); }

    std::string harm() const {
        const Place until = std::min(older_.belief_end, newer_.belief_end);
        const std::string who = older_.worker == newer_.worker
                                    ? "two sessions of " + older() + " both"
                                    : fmt::format("{} and {} both", older(), newer());
        if (until == nowhere)
            return fmt::format("{} believe that they hold {} from {} on", who, lock(),
                               t_.words.when(t_.at));
        if (log_.time(until) == log_.time(t_.at))
            return fmt::format("{} believe that they hold {} at {}", who, lock(),
                               t_.words.when(t_.at));
        return fmt::format("{} believe that they hold {} from {} to {} ({})", who, lock(),
                           t_.words.when(t_.at), t_.words.when(until),
                           t_.words.between(t_.at, until));
    }

    void why() {
        if (blame_etcd_restore(t_, older_)) return;
        if (blame_unnoticed_loss(t_, older_, newer_)) return;
        if (older_.granted == nowhere && newer_.granted == nowhere) return unreported();
        const SessionTale* session = log_.session(older_.session);
        if (older_.freed == nowhere || older_.freed > t_.at) return granted_twice();
        if (newer_.freed < t_.at) {
            t_.pivot = fmt::format("{}'s grant had ended at {}, before {} learned of the grant.",
                                   newer(), t_.words.when(newer_.freed), newer());
            t_.looks_like = "a client that trusts a late notice of a grant that has ended";
            return t_.decide(newer_.freed);
        }
        if (log_.event<events::HoldEnded>(older_.freed) != nullptr) {
            const Duration lasted = log_.time(older_.freed) - log_.time(older_.granted);
            t_.pivot = fmt::format(
                "The service ended {}'s hold at {}, after {}. But {} did not know this.", older(),
                t_.words.when(older_.freed), Phrases::span(lasted), older());
            t_.looks_like = lasted < shrink(t_.settings.hold_max, t_.settings.drift_bound)
                                ? "a hold that the service ends too early"
                                : "a client that relies on a lock for longer than hold_max";
            return t_.decide(older_.freed);
        }
        if (session != nullptr && older_.freed == session->ended) return lease_ended(*session);
        t_.pivot = fmt::format("{} was taken away from {} at {}, but {} still relied on it.",
                               lock(), older(), t_.words.when(older_.freed), older());
        t_.looks_like = "a lock that was released without a request of its holder";
        t_.decide(older_.freed);
    }

    void granted_twice() {
        const bool failover = log_.elected_between(older_.granted, newer_.granted);
        t_.elections(older_.granted, t_.at, Rank::Linked);
        t_.pivot = fmt::format("{} was granted to {} although nothing had ended {}'s grant.",
                               lock(), newer(), older());
        t_.looks_like = failover ? "a grant lost in failover" : "a lock granted twice";
        t_.decide(newer_.granted != nowhere ? newer_.granted : t_.at);
    }

    void lease_ended(const SessionTale& session) {
        const LeaseAccount account = account_for(t_, session);
        t_.pivot = account.pivot;
        t_.looks_like = account.looks_like;
        if (!account.flawed) believed_too_long(session);
        if (t_.decisive == nowhere) t_.decide(session.ended);
    }

    /// The service kept its promise. So the client's clock or its calculation was wrong.
    void believed_too_long(const SessionTale& session) {
        Place since = session.open_sent;
        for (const RenewalTale& renewal : session.renewals)
            if (renewal.answered != nowhere && renewal.answered <= t_.at && renewal.sent != nowhere)
                since = renewal.sent;
        if (since == nowhere) return;
        const Duration promised = shrink(session.ttl, t_.settings.drift_bound);
        const sim::SimTime over = log_.time(since) + promised;
        if (log_.time(t_.at) < over) return;  // the client was still within its lease
        const std::string until =
            older_.belief_end == nowhere ? "longer" : "until " + t_.words.when(older_.belief_end);
        t_.pivot += fmt::format(
            " {} could rely on the lease only until {} ({} after its request at {}), but relied on "
            "it {}.",
            older(), t_.words.when(over), Phrases::span(promised), t_.words.when(since), until);
        t_.looks_like = "a client that acts past its deadline";
        blame_clock();
    }

    /// If a fault slowed or stopped the client's clock, marks that fault as decisive.
    void blame_clock() {
        for (const PauseTale& pause : log_.pauses())
            if (pause.process == older_.client && pause.clock == sim::ClockMode::Frozen &&
                pause.from <= t_.at && older_.told <= pause.to)
                t_.decide(pause.from);
        for (const SpanTale& fault : log_.faults()) {
            if (fault.process != older_.client || fault.from > t_.at || fault.to < older_.told ||
                fault.fault >= t_.settings.plan.size())
                continue;
            const sim::FaultKind kind = t_.settings.plan[fault.fault].kind;
            if (sim::effect_of(kind) == sim::FaultEffect::ClockRate) t_.decide(fault.from);
        }
    }

    /// Lists the faults that affected one of the clients at that time. They are the only hint if
    /// the servers report nothing.
    std::string faults_beside() {
        std::string all;
        for (const SpanTale& fault : log_.faults()) {
            const bool theirs = fault.process == older_.client || fault.process == newer_.client;
            if (!theirs || fault.from > t_.at || fault.to < older_.told) continue;
            t_.step(fault.from, Rank::Needed);
            all += fmt::format("{}{}", all.empty() ? " Faults at that time: " : ", ",
                               t_.words.fault(fault.fault, fault.process));
        }
        return all.empty() ? all : all + ".";
    }

    /// Returns where the client asked for the lock. If no request is found, returns `hold.told`.
    Place asked_for(const HoldTale& hold) const {
        const Place asked =
            t_.last<events::AcquireCalled>(hold.told, [&](const auto& e, Place place) {
                return e.lock == hold.lock && log_.process(place) == hold.client;
            });
        return std::min(asked, hold.told);
    }

    struct Slow {
        Place sent = nowhere;
        Place heard = nowhere;
        Duration took{};
    };
    /// Returns the last message from either client that took at least `least` to arrive.
    Slow slow_message(Place from, Duration least) const {
        Slow last;
        for (Place place = from; place < t_.at; ++place) {
            const auto* taken = std::get_if<harness::MessageTaken>(&log_.at(place).what);
            if (taken == nullptr || (taken->from != older_.client && taken->from != newer_.client))
                continue;
            const Place sent = log_.sending_of(taken->number);
            if (sent == nowhere || sent < from) continue;
            const Duration took = log_.time(place) - log_.time(sent);
            if (took >= least) last = {sent, place, took};
        }
        return last;
    }

    /// Describes a message that took unusually long, so that its content was old when it arrived.
    std::string about_slow_message(Place from) {
        constexpr Duration unusual = milliseconds(100);
        Slow slow = slow_message(from, unusual);
        // Prefer later messages: go back to an earlier one only if it took a third longer.
        for (Slow slower = slow; slower.sent != nowhere;) {
            slow = slower;
            slower = slow_message(from, slow.took * 4 / 3);
        }
        if (slow.sent == nowhere) return "";
        const Place slowest = slow.sent;
        const Place heard = slow.heard;
        const auto& line = std::get<harness::MessageLine>(log_.at(slowest).what);
        t_.decide(slowest, fmt::format("sends {} to {}, which receives it only at {}, {} later",
                                       line.kind, t_.name(line.to), t_.words.when(heard),
                                       t_.words.between(slowest, heard)));
        return fmt::format(" {}'s {} to {} was in flight from {} to {}.",
                           t_.name(log_.process(slowest)), line.kind, t_.name(line.to),
                           t_.words.when(slowest), t_.words.when(heard));
    }

    /// Explains the violation from the clients' events alone, for a service whose servers report
    /// nothing.
    void unreported() {
        const Place since = log_.still_since(older_.client, t_.at);
        t_.pivot = fmt::format("{} relied on {} until {}", older(), lock(),
                               t_.words.when(older_.belief_end));
        if (since != nowhere)
            t_.pivot += fmt::format(", and was paused or down since {}", t_.words.when(since));
        t_.pivot += fmt::format(". But the service gave {} to {} at {}.", lock(), newer(),
                                t_.words.when(t_.at));
        const Place asked = std::min(asked_for(older_), asked_for(newer_));
        t_.step(asked_for(older_), Rank::Linked);
        t_.step(asked_for(newer_), Rank::Linked);
        t_.pivot += about_slow_message(asked);
        t_.pivot += faults_beside();
        const SessionTale* session = log_.session(older_.session);
        const bool limited = older_.belief_end != nowhere &&
                             log_.world_event<sim::DeadlinePassed>(older_.belief_end) != nullptr;
        t_.looks_like = limited || (session != nullptr && session->passed != nowhere)
                            ? "a lock that is granted again before its holder's deadline"
                            : "a lock that two clients can take at the same time";
        if (since != nowhere || t_.decisive == nowhere) t_.decide(since != nowhere ? since : t_.at);
    }

    Telling& t_;
    const Chronicle& log_;
    const HoldTale& older_;
    const HoldTale& newer_;
};

}  // namespace

void tell_belief(Telling& t) {
    const Rivals rivals = rivals_of(t);
    if (rivals.older == nullptr || rivals.newer == nullptr) return tell_evidence(t);
    Belief(t, rivals).tell();
}

void tell_early_end(Telling& t) {
    const auto* ended = t.log.event<events::SessionEnded>(t.at);
    const SessionTale* session = ended != nullptr ? t.log.session(ended->session) : nullptr;
    // If the service does not report openings, nothing more is known than the evidence says.
    if (session == nullptr || session->opened == nowhere) {
        tell_evidence(t);
        for (const HoldTale& hold : t.log.holds()) {
            if (hold.freed != t.at) continue;
            if (blame_etcd_restore(t, hold)) return;
            if (t.log.event<events::Released>(t.at) != nullptr) decide_unasked_release(t, hold);
        }
        if (session != nullptr) {
            const auto later =
                std::ranges::lower_bound(session->renewals, t.at, {}, &RenewalTale::sent);
            if (later != session->renewals.begin()) t.step(std::prev(later)->sent, Rank::Needed);
        }
        if (session != nullptr && blame_eviction(t, *session)) return;
        const Place jump = session != nullptr ? server_clock_jump(t, session->told, t.at) : nowhere;
        if (jump == nowhere) return;
        t.pivot =
            fmt::format("The wall clock of a server jumped forward at {}.", t.words.when(jump));
        t.looks_like = "a lease that a clock jump ended too early";
        return t.decide(jump);
    }
    const LeaseAccount account = account_for(t, *session);
    t.pivot = account.pivot;
    t.looks_like = account.looks_like;
    const std::string who = t.name(session->worker);
    t.broke = fmt::format("{}'s session ended at {}, before its lease had expired", who,
                          t.words.when(t.at));
    std::vector<const HoldTale*> believed;
    std::string held;
    for (const std::size_t i : t.log.holds_of(session->id)) {
        const HoldTale& hold = t.log.holds()[i];
        if (!believed_at(hold, t.at)) continue;
        believed.push_back(&hold);
        t.about(hold);
        t.step(hold.began(), Rank::Linked);
        held = fmt::format("{} still relied on {} until {}", who, t.words.lock(hold.lock),
                           t.words.when(hold.belief_end));
    }
    t.harm = fmt::format("{}'s lease ended at {}, earlier than promised{}", who, t.words.when(t.at),
                         held.empty() ? "" : ": " + held);
    t.step(t.at, Rank::Needed);
    if (!believed.empty()) t.fencing = fencing_of(t, believed);
}

}  // namespace lockstep::repro
