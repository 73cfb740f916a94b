#include "properties/progress/promptness.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::properties {

bool Promptness::fault_free(sim::ProcessId client, sim::SimTime since) {
    const Setup& setup = context_.setup;
    Majority& majority = context_.majority;
    if (setup.request_time.ns == 0 || !sound_ || !majority.complete() || !majority.reaches(client))
        return false;
    const sim::SimTime changed =
        std::max({majority.since(), majority.changed(client), context_.leadership.timing_since(),
                  turned_away_[client]});
    return later(changed, setup.election_timeout_max * 3 + setup.retry_every * 2) <= since;
}

void Promptness::count(const Stamp& stamp, Tally& tally, sim::SimTime called) {
    if (!fault_free(stamp.process, called)) return;
    ++tally.all;
    // A service may collect requests for a moment, but must not wait for its next heartbeat.
    if (stamp.at - called <= context_.setup.request_time + context_.setup.heartbeat / 10) return;
    ++tally.late;
    tally.last_late = stamp;
}

// If the service reports no sessions, its clients' reports stand in.
void Promptness::on(const Stamp&, const events::SessionTold& e) {
    if (context_.setup.request_time.ns > 0 && !context_.sessions.latest())
        sessions_[e.session] = {};
}

void Promptness::on(const Stamp&, const events::CloseCalled& e) {
    if (!context_.sessions.latest()) sessions_.erase(e.session);
}

void Promptness::on(const Stamp& stamp, const events::RenewalSent& e) {
    Session* session = sessions_.find(e.session);
    if (session != nullptr && session->renewal_sent.ns == 0) session->renewal_sent = stamp.at;
}

void Promptness::on(const Stamp& stamp, const events::DeadlineMoved& e) {
    if (Session* session = sessions_.find(e.session))
        count(stamp, renewals_, std::exchange(session->renewal_sent, {}));
}

void Promptness::on(const Stamp& stamp, const events::ReleaseCalled& e) {
    Session* session = sessions_.find(e.session);
    if (session == nullptr) return;
    session->last_call = session->release_called = stamp.at;
    session->released = e.token;
}

void Promptness::on(const Stamp& stamp, const events::ReleaseReturned& e) {
    const Session* session = sessions_.find(e.session);
    if (session != nullptr && session->released == e.token)
        count(stamp, releases_, session->release_called);
}

void Promptness::on(const Stamp& stamp, const events::CancelSent& e) {
    if (Session* session = sessions_.find(e.session)) session->last_call = stamp.at;
}

void Promptness::on(const Stamp& stamp, const events::AcquireCalled& e) {
    Session* session = sessions_.find(e.session);
    if (session == nullptr) return;
    session->acquire_ordinal = stamp.ordinal;
    session->call_before = std::exchange(session->last_call, stamp.at);
}

void Promptness::on(const Stamp& stamp, const events::AcquireReturned& e) {
    if (e.outcome != events::AcquireOutcome::LimitReached) return;
    Session* session = sessions_.find(e.session);
    // The client's own refusal is the next event after the call.
    if (session == nullptr || session->acquire_ordinal + 1 != stamp.ordinal ||
        session->last_call != stamp.at)
        return;
    session->last_call = session->call_before;
    const sim::SimTime recently =
        stamp.at - context_.setup.retry_every * 2 - context_.setup.request_time;
    if (!fault_free(stamp.process, recently)) return;
    context_.ledger.checked(PropertyId::Grant2);
    if (session->last_call >= recently) return;
    context_.ledger.violated(kinds::false_limit, stamp, [&] {
        return fmt::format(
            "{} was refused lock {} for too many open requests, although it sent its last request "
            "at {} and the service is healthy",
            context_.whose(e.session), context_.name(e.lock), say(session->last_call));
    });
}

void Promptness::on(const Stamp&, const events::RenewalReceived& e) {
    Session* session = sessions_.find(e.session);
    if (session == nullptr || e.term != context_.leadership.term()) return;
    session->received_in = e.term;
    session->received = e.sending;
}

void Promptness::on(const Stamp&, const events::RenewalAnswered& e) {
    Session* session = sessions_.find(e.session);
    if (session != nullptr && session->received_in == e.term && session->received == e.sending)
        session->received_in = {};
}

void Promptness::on(const Stamp& stamp, const events::LimitMet& e) {
    if (e.limit == events::Limit::Pending || e.limit == events::Limit::RequestsPerSession)
        turned_away_[e.client] = stamp.at;
    const Leadership& leadership = context_.leadership;
    const Session* session = sessions_.find(e.session);
    if (e.operation != events::Operation::KeepAlive || session == nullptr || !sound_ ||
        context_.sessions.find(e.session)->client != e.client ||
        stamp.process != leadership.leader() || leadership.timing_since() > stamp.at)
        return;
    context_.ledger.checked(PropertyId::Avail1);
    if (session->received_in == leadership.term()) return;
    context_.ledger.violated(kinds::renewal_refused, stamp, [&] {
        return fmt::format(
            "server {} refused to renew the lease of {} because of other requests; this session "
            "had no other renewal open",
            context_.name(stamp.process), context_.whose(e.session));
    });
}

void Promptness::finish(const Stamp&) {
    for (const Tally& tally : {renewals_, releases_}) {
        if (tally.all > 0) context_.ledger.checked(PropertyId::Avail1);
        // A late copy of an old message can send a client to another server.
        if (tally.late <= 5 + tally.all / 5) continue;
        context_.ledger.violated(kinds::usually_late, tally.last_late, [&] {
            return fmt::format(
                "{} of {} {} took longer than the {} that network and disks need, although nothing "
                "was disturbed",
                tally.late, tally.all, tally.what, say(context_.setup.request_time));
        });
    }
}

}  // namespace lockstep::properties
