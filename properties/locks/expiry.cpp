#include "properties/locks/expiry.hpp"

#include "properties/facts/design.hpp"

#include <algorithm>

namespace lockstep::kinds {
const ViolationKind expiry_not_proposed{Lock3, "expiry-not-proposed", {.fits_topic = true}};
const ViolationKind wrong_deadline{
    Time6,
    "wrong-deadline",
    {.harm = harms::two_holders, .fits_topic = true, .rule = properties::Rule::OnlyRenewalsRenew}};
const ViolationKind deadline_too_early{
    Time6,
    "deadline-too-early",
    {.fits_topic = true, .rule = properties::Rule::ClientsUseTheirLease}};
const ViolationKind renewal_late{
    Time5, "renewal-late", {.fits_topic = true, .rule = properties::Rule::OnlyRenewalsRenew}};
}  // namespace lockstep::kinds

namespace lockstep::properties {

void Expiry::on(const Stamp& stamp, const events::OpenSent& e) {
    std::vector<Opening>& openings = clients_[stamp.process].openings;
    if (!e.first) {
        for (Opening& opening : openings)
            if (opening.nonce == e.nonce) opening.repeats.push_back({e.sending, stamp.at});
        for (Session& session : sessions_)
            if (session.client == stamp.process && session.nonce == e.nonce)
                session.repeats.push_back({e.sending, stamp.at});
        return;
    }
    static constexpr std::size_t openings_kept = 512;
    if (openings.size() == openings_kept) openings.erase(openings.begin());
    openings.push_back({e.nonce, stamp.at});
}

void Expiry::on(const Stamp& stamp, const events::RenewalSent& e) {
    Session* session = find(e.session);
    if (!session) return;
    session->sendings[session->sent++ % Session::kept] = {e.sending, stamp.at};
    if (!session->asked) return;
    asked_in_time(stamp, *session, e.session);
    session->asked = stamp.at;
}

void Expiry::on(const Stamp&, const events::RenewalAnswered& e) {
    Session* session = find(e.session);
    if (!session || session->client != e.client) return;
    for (const Sending& repeat : session->repeats)
        if (repeat.number == e.sending) session->reopened = std::max(session->reopened, repeat.at);
    const std::size_t kept = std::min(session->sent, Session::kept);
    for (std::size_t back = 1; back <= kept; ++back) {
        Sending& sending = session->sendings[(session->sent - back) % Session::kept];
        if (sending.number != e.sending) continue;
        sending.answered = true;
        if (!session->anchor || *session->anchor < sending.at) session->anchor = sending.at;
        return;
    }
}

void Expiry::on(const Stamp&, const events::SessionOpened& e) {
    std::vector<Opening>& openings = clients_[e.client].openings;
    const auto opening =
        std::ranges::find_if(openings, [&](const Opening& o) { return o.nonce == e.nonce; });
    Session& session = begin(e.session, e.client, e.ttl);
    session.nonce = e.nonce;
    if (opening == openings.end()) return;
    session.anchor = opening->sent;
    session.repeats = std::move(opening->repeats);
    openings.erase(opening);
}

Expiry::Session& Expiry::begin(SessionId id, NodeId client, Duration ttl) {
    std::size_t place = sessions_.size();
    if (const std::size_t* known = places_.find(id)) {
        place = *known;
    } else if (!unused_.empty()) {
        place = unused_.back();
        unused_.pop_back();
    } else {
        sessions_.emplace_back();
    }
    places_[id] = place;
    Session& session = sessions_[place];
    session.client = client;
    session.ttl = ttl;
    session.anchor.reset();
    session.sent = 0;
    session.repeats.clear();
    session.reopened = {};
    session.asked.reset();
    return session;
}

void Expiry::forget(SessionId id) {
    const std::size_t* place = places_.find(id);
    if (!place) return;
    unused_.push_back(*place);
    places_.erase(id);
    for (auto it = proposals_.lower_bound({id, Term()});
         it != proposals_.end() && it->first.first == id;)
        it = proposals_.erase(it);
}

void Expiry::counts_from(SessionId id, NodeId client, sim::SimTime anchor) {
    if (find(id) == nullptr) begin(id, client, context_.setup.ttl);
    find(id)->anchor = anchor;
}

void Expiry::on(const Stamp& stamp, const events::ExpiryProposed& e) {
    const Session* session = find(e.session);
    if (!session || proposals_.contains({e.session, e.term})) return;
    proposals_[{e.session, e.term}] = {stamp.at, stamp.process, session->anchor};
}

void Expiry::on(const Stamp& stamp, const events::SessionEnded& e) {
    const Session* session = find(e.session);
    if (!session) return;
    if (e.reason == events::EndReason::Expired) {
        const Proposal* proposal = proposals_.find({e.session, e.term});
        if (proposal)
            not_early(stamp, e, *session, *proposal);
        else if (reports_openings())
            unproposed(stamp, e, session->client);
    }
    forget(e.session);
}

void Expiry::unproposed(const Stamp& stamp, const events::SessionEnded& e, NodeId client) {
    context_.ledger.checked(PropertyId::Lock3);
    context_.ledger.violated(kinds::expiry_not_proposed, stamp, [&] {
        return fmt::format(
            "session {} of client {} expired at index {}, although no leader of term {} had "
            "proposed to end it",
            cite(e.session), context_.name(client, e.session), cite(e.index), e.term.value);
    });
}

void Expiry::not_early(const Stamp& stamp, const events::SessionEnded& e, const Session& session,
                       const Proposal& proposal) {
    if (!proposal.anchor) return;
    context_.ledger.checked(PropertyId::Lock3);
    const Duration passed = proposal.at - *proposal.anchor;
    const Duration least = shrink(session.ttl, context_.setup.drift_bound);
    if (passed >= least) {
        // An answer counts even if it came after the proposal, or answered an Open request.
        const sim::SimTime last =
            std::max(session.anchor.value_or(*proposal.anchor), session.reopened);
        if (stamp.at - last >= least) return;
        return context_.ledger.violated(kinds::answer_did_not_renew, stamp, [&] {
            return fmt::format(
                "session {} of client {} expired at index {}, only {} after the client sent a "
                "request that was answered with a full lease; server {} proposed the expiry at {}",
                cite(e.session), context_.name(session.client, e.session), cite(e.index),
                say(stamp.at - last), context_.name(proposal.leader), say(proposal.at));
        });
    }
    context_.ledger.violated(kinds::expired_early, stamp, [&] {
        return fmt::format(
            "session {} of client {} expired at index {}: server {} proposed that "
            "{} after the sending of its last answered renewal, {} too early",
            cite(e.session), context_.name(session.client, e.session), cite(e.index),
            context_.name(proposal.leader), say(passed), say(least - passed));
    });
}

/// A new leader may count a lease from a checkpoint. It must not plan to end the lease too early.
void Expiry::on(const Stamp& stamp, const events::LeaseInherited& e) {
    const Session* session = find(e.session);
    // A replaced leader may not know yet that it was replaced. Its timers have no effect.
    if (!session || !session->anchor || e.term < context_.leadership.term()) return;
    context_.ledger.checked(PropertyId::Lock3);
    const Duration bound = shrink(session->ttl, context_.setup.drift_bound);
    const sim::SimTime promised = later(*session->anchor, bound);
    const sim::SimTime ends = later(stamp.at, stretch(e.remaining, context_.setup.drift_bound));
    if (ends >= promised) return;
    context_.ledger.violated(kinds::new_leader_cuts_lease, stamp, [&] {
        return fmt::format(
            "server {}, the new leader, plans to end the lease of client {} (session {}) by {}; "
            "the last answered renewal, sent at {}, extended this lease until {}",
            context_.name(stamp.process), context_.name(session->client, e.session),
            cite(e.session), say(ends), say(*session->anchor), say(promised));
    });
}

// TIME-5 and TIME-6

void Expiry::on(const Stamp& stamp, const events::SessionTold& e) {
    Session* session = find(e.session);
    if (!session || session->client != stamp.process || !session->anchor) return;
    session->asked = stamp.at;
    // The client may count from any sending of its request that was answered.
    session->rests_on_earliest = *session->anchor;
    session->rests_on_latest = std::max(*session->anchor, session->reopened);
}

/// The client received an answer. The answer belongs to one of the renewals that servers have
/// answered since the client's previous answer.
void Expiry::on(const Stamp& stamp, const events::DeadlineMoved& e) {
    Session* session = find(e.session);
    if (!session || session->client != stamp.process) return;
    if (!session->anchor) return;
    sim::SimTime earliest = *session->anchor;
    const std::size_t kept = std::min(session->sent, Session::kept);
    for (std::size_t back = 1; back <= kept; ++back) {
        const Sending& sending = session->sendings[(session->sent - back) % Session::kept];
        if (sending.at <= session->rests_on_earliest) break;
        if (sending.answered) earliest = std::min(earliest, sending.at);
    }
    std::erase_if(session->calls,
                  [&](sim::SimTime at) { return at <= session->rests_on_earliest; });
    if (!session->calls.empty()) earliest = std::min(earliest, session->calls.front());
    session->rests_on_earliest = earliest;
    session->rests_on_latest = std::max(*session->anchor, session->reopened);
}

/// Where other requests renew a lease, too, a new deadline may rest on any call.
void Expiry::may_renew(const Stamp& stamp, SessionId id) {
    if (!context_.ledger.waives(kinds::wrong_deadline)) return;
    Session* session = find(id);
    if (!session) return;
    if (session->calls.size() == Session::kept) session->calls.erase(session->calls.begin());
    session->calls.push_back(stamp.at);
}

void Expiry::left(SessionId id) {
    if (Session* session = find(id)) session->asked.reset();
}

void Expiry::on(const Stamp& stamp, const sim::DeadlinePassed& e) {
    const SessionId id(e.key);
    Session* session = find(id);
    if (!session || session->client != stamp.process || !session->asked) return;
    asked_in_time(stamp, *session, id);
    session->asked.reset();
    context_.ledger.checked(PropertyId::Time6);
    const Setup& setup = context_.setup;
    const Duration promised = shrink(session->ttl, setup.drift_bound) - setup.margin;
    // A client may keep a larger margin than required, but not more than a quarter of its lease.
    const sim::SimTime first = session->rests_on_earliest + promised * 3 / 4;
    const sim::SimTime last = session->rests_on_latest + stretch(promised, setup.drift_bound);
    if (first <= stamp.at && stamp.at <= later(last, prompt)) return;
    context_.ledger.violated(
        stamp.at < first ? kinds::deadline_too_early : kinds::wrong_deadline, stamp, [&] {
            return fmt::format(
                "client {} considered its session {} expired at {}; this should happen {} after it "
                "sent its last answered renewal, which was at {}",
                context_.name(session->client, id), cite(id), say(stamp.at), say(promised),
                say(session->rests_on_latest));
        });
}

/// The client repeats a renewal that was not answered, and repeats it at once when it learns who
/// leads. So the check only demands that the client does not stay silent for too long.
void Expiry::asked_in_time(const Stamp& stamp, const Session& session, SessionId id) {
    if (context_.stalls.stalled(session.client)) return;
    context_.ledger.checked(PropertyId::Time5);
    const Setup& setup = context_.setup;
    const Duration every =
        std::max(std::min(setup.renew_every, session.ttl * 2 / 3), setup.retry_every * 4);
    const sim::SimTime from = std::max(*session.asked, context_.stalls.resumed(session.client));
    if (stamp.at <= later(from, stretch(every, setup.drift_bound) + setup.timer_delay())) return;
    context_.ledger.violated(kinds::renewal_late, stamp, [&] {
        return fmt::format(
            "client {} did not renew its session {} from {} to {}; it should renew every {}",
            context_.name(session.client, id), cite(id), say(*session.asked), say(stamp.at),
            say(setup.renew_every));
    });
}

}  // namespace lockstep::properties
