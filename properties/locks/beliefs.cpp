#include "properties/locks/beliefs.hpp"

namespace lockstep::kinds {
const ViolationKind two_sessions_believe{Belief1, "two-sessions-believe", {.fits_topic = true}};
const ViolationKind two_clients_believe{Belief1, "two-clients-believe", {.fits_topic = true}};
const ViolationKind acts_after_deadline{Act1, "acts-after-deadline", {.fits_topic = true}};
const ViolationKind deadline_revived{Act1, "deadline-revived"};
const ViolationKind loss_told_late{Act1, "loss-told-late"};
}  // namespace lockstep::kinds

namespace lockstep::properties {

void Beliefs::on(const Stamp& stamp, const events::GrantTold& e) {
    Belief belief{e.lock, stamp.process, e.session, e.token, e.deadline, stamp.at, false, {}, {}};
    // The client learned of the grant only after its deadline. So it does not hold the lock, but
    // its application must still learn that the deadline has passed.
    if (passed(stamp.process, e.session)) {
        belief.over = true;
        belief.over_since = stamp.at;
        belief.news_due = later(stamp.at, context_.setup.timer_delay());
    } else {
        begin(stamp, belief);
    }
    beliefs_.push_back(belief);
}

void Beliefs::begin(const Stamp& stamp, const Belief& belief) {
    Lock& lock = locks_[belief.lock];
    if (lock.last_client &&
        (lock.last_client != belief.client || lock.last_session != belief.session))
        context_.ledger.checked(PropertyId::Belief1);
    lock.last_client = belief.client;
    lock.last_session = belief.session;
    for (const Belief& other : beliefs_)
        if (rivals(other, belief) && !other.over) overlap(stamp, other, belief);
}

void Beliefs::overlap(const Stamp& stamp, const Belief& older, const Belief& newer) {
    context_.ledger.violated(
        older.client == newer.client ? kinds::two_sessions_believe : kinds::two_clients_believe,
        stamp, [&] {
            return fmt::format(
                "client {} was told at {} that it holds lock {}{}, while "
                "{} {} believed so since {}{}",
                context_.name(newer.client, newer.session), say(newer.since),
                context_.name(newer.lock), context_.in_brackets(newer.token),
                context_.name(older.client, older.session) ==
                        context_.name(newer.client, newer.session)
                    ? "another session of"
                    : "client",
                context_.name(older.client, older.session), say(older.since),
                context_.in_brackets(older.token));
        });
}

void Beliefs::acted_late(const Stamp& stamp, const events::MayActAsked& e) {
    context_.ledger.violated(kinds::acts_after_deadline, stamp, [&] {
        return fmt::format(
            "client {} told its application that it still holds lock {}, although its deadline had "
            "passed; by its own clock, it was {}, and the deadline was {}{}",
            context_.name(stamp.process, e.session), context_.name(e.lock), say(Duration{e.now.ns}),
            say(Duration{e.deadline.ns}),
            e.now >= e.deadline ? "" : " (an earlier deadline of the session had passed)");
    });
}

/// The client believes again that it holds the lock. Another client may have been granted the lock
/// in the meantime.
void Beliefs::revived(const Stamp& stamp, const events::DeadlineMoved& e) {
    if (context_.setup.suspends_holds)
        std::erase(clients_[stamp.process].passed, e.session);
    else
        context_.ledger.violated(kinds::deadline_revived, stamp, [&] {
            return fmt::format(
                "client {} extended the deadline of its session {} although this deadline had "
                "already "
                "passed",
                context_.name(stamp.process, e.session), cite(e.session));
        });
    for (Belief& belief : beliefs_) {
        if (belief.client != stamp.process || belief.session != e.session || !belief.over) continue;
        belief.over = false;
        for (const Belief& other : beliefs_)
            if (rivals(other, belief) && !other.over) overlap(stamp, other, belief);
    }
}

template <class Ends>
void Beliefs::end(const Stamp& stamp, Ends&& ends) {
    std::erase_if(beliefs_, [&](const Belief& belief) {
        if (belief.client != stamp.process || !ends(belief)) return false;
        if (belief.over) news_in_time(stamp, belief);
        return true;
    });
}

void Beliefs::on(const Stamp& stamp, const events::ReleaseCalled& e) {
    end(stamp, [&](const Belief& b) { return b.lock == e.lock && b.token == e.token; });
}

void Beliefs::on(const Stamp& stamp, const events::CloseCalled& e) {
    end(stamp, [&](const Belief& b) { return b.session == e.session; });
}

void Beliefs::on(const Stamp& stamp, const events::LossTold& e) {
    end(stamp, [&](const Belief& b) { return b.lock == e.lock && b.token == e.token; });
}

void Beliefs::on(const Stamp& stamp, const sim::ProcessStopped&) {
    end(stamp, [](const Belief&) { return true; });
    clients_[stamp.process].passed.clear();
}

void Beliefs::on(const Stamp& stamp, const sim::DeadlinePassed& e) {
    if (events::is_grant_deadline(e.key)) return grant_over(stamp, e.key);
    const SessionId session(e.key);
    if (context_.sessions.ambiguous(session)) return;
    std::vector<SessionId>& passed = clients_[stamp.process].passed;
    const auto place = std::lower_bound(passed.begin(), passed.end(), session);
    if (place == passed.end() || *place != session) passed.insert(place, session);
    if (passed.size() > passed_kept) passed.erase(passed.begin());
    for (Belief& belief : beliefs_)
        if (belief.client == stamp.process && belief.session == session) over(stamp, belief);
}

void Beliefs::over(const Stamp& stamp, Belief& belief) {
    if (belief.over) return;
    belief.over = true;
    belief.over_since = stamp.at;
    belief.news_due = context_.stalls.stalled(stamp.process)
                          ? sim::SimTime::never()
                          : later(stamp.at, context_.setup.timer_delay());
}

void Beliefs::grant_over(const Stamp& stamp, std::uint64_t key) {
    for (Belief& belief : beliefs_)
        if (belief.client == stamp.process &&
            events::grant_deadline_key(belief.lock, belief.token) == key)
            over(stamp, belief);
}

void Beliefs::on(const Stamp& stamp, const sim::Paused&) {
    for (Belief& belief : beliefs_)
        if (belief.client == stamp.process && belief.over && stamp.at <= belief.news_due)
            belief.news_due = sim::SimTime::never();
}

void Beliefs::on(const Stamp& stamp, const sim::Resumed&) {
    if (context_.stalls.stalled(stamp.process)) return;
    for (Belief& belief : beliefs_)
        if (belief.client == stamp.process && belief.news_due == sim::SimTime::never())
            belief.news_due = later(stamp.at, context_.setup.timer_delay());
}

void Beliefs::finish(const Stamp& stamp) {
    for (const Belief& belief : beliefs_)
        if (belief.over && stamp.at > belief.news_due) news_in_time(stamp, belief);
}

void Beliefs::news_in_time(const Stamp& stamp, const Belief& belief) {
    if (context_.setup.suspends_holds) return;  // the deadline was no loss
    context_.ledger.checked(PropertyId::Act1);
    if (stamp.at <= belief.news_due) return;
    context_.ledger.violated(kinds::loss_told_late, stamp, [&] {
        return fmt::format(
            "the deadline of client {} for lock {}{} passed at {}; the client had not "
            "told its application by {}",
            context_.name(belief.client, belief.session), context_.name(belief.lock),
            context_.in_brackets(belief.token), say(belief.over_since), say(belief.news_due));
    });
}

}  // namespace lockstep::properties
