#include "properties/progress/availability.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace lockstep::kinds {
const ViolationKind open_unanswered{Avail1, "open-unanswered", {.fits_topic = true}};
const ViolationKind renewal_unanswered{Avail1, "renewal-unanswered", {.fits_topic = true}};
const ViolationKind cancel_unanswered{Avail1, "cancel-unanswered", {.fits_topic = true}};
}  // namespace lockstep::kinds

namespace lockstep::properties {
namespace {

constexpr std::string_view actions[] = {"open a session", "renew its session", "release a lock",
                                        "acquire a lock without waiting", "cancel an acquire"};
/// The kind of violation for each of these actions.
constexpr std::array unanswered{&kinds::open_unanswered, &kinds::renewal_unanswered,
                                &kinds::release_unanswered, &kinds::acquire_unanswered,
                                &kinds::cancel_unanswered};

/// A client counts its nonces up, and those of other clients and lives are far away.
constexpr bool follows(Nonce nonce, std::uint64_t earlier) {
    constexpr std::uint64_t near = 1 << 16;
    return nonce.value - earlier < near;
}

/// Returns advice if even a healthy call can take longer than `waited`.
std::string doubt_about_slack(const Setup& setup, Duration waited) {
    if (setup.call_time <= waited) return "";
    return fmt::format(
        "; run.slack allows {}, but network and disks alone can take {}, so raise it first",
        say(setup.slack), say(setup.call_time));
}

}  // namespace

// Changes of processes and links

void Availability::before_change(const Stamp& stamp, sim::ProcessId changing) {
    const auto overdue = [&](sim::ProcessId id, Client& client) {
        for (Operation& operation : client.open) judge(stamp, id, client, operation, false);
    };
    if (!majority_.is_server(changing)) return overdue(changing, clients_[changing]);
    clients_.for_each_item(overdue);
}

void Availability::on(const Stamp& stamp, const sim::ProcessStopped& e) {
    change(stamp, e);
    clients_[stamp.process] = {};
    if (stamp.process == leader_) leader_leaves(stamp);
}

void Availability::on(const Stamp& stamp, const sim::LinkTroubled& e) {
    const bool from_server = majority_.is_server(stamp.process);
    if (from_server && !majority_.is_server(e.peer))
        before_change(stamp, e.peer);
    else
        before_change(stamp, stamp.process);
    majority_.on(stamp, e);
}

void Availability::on(const Stamp& stamp, const events::BecameLeader& e) {
    if (e.term < term_) return;
    if (!majority_.others_cut_off()) before_change(stamp, stamp.process);
    term_ = e.term;
    leader_leaves(stamp);
    leader_ = stamp.process;
    led_until_[leader_] = sim::SimTime::never();
    leads_since_ = stamp.at;
}

void Availability::on(const Stamp& stamp, const events::TransferBegan& e) {
    change(stamp, e);
    std::erase_if(transfers_, [&](const events::TransferBegan& old) {
        return old.term != e.term || old.successor == e.successor;
    });
    transfers_.push_back(e);
}

void Availability::on(const Stamp& stamp, const events::VoteCast& e) {
    if (e.candidate != stamp.process) return;
    late_transfer_.reset();  // from now on, this campaign may be what deposes the leader
    if (majority_.has(stamp.process)) return;
    for (const events::TransferBegan& transfer : transfers_)
        if (transfer.successor == e.candidate && transfer.term.next() == e.term)
            late_transfer_ = transfer;
}

void Availability::on(const Stamp& stamp, const events::SteppedDown& e) {
    if (stamp.process != leader_) return;
    if (late_transfer_ && late_transfer_->term == e.term &&
        e.reason == events::StepDownReason::HigherTerm)
        change(stamp, *late_transfer_);
    if (!majority_.others_cut_off()) before_change(stamp, stamp.process);
    leader_leaves(stamp);
}

void Availability::leader_leaves(const Stamp& stamp) {
    led_until_[std::exchange(leader_, {})] = stamp.at;
}

/// The leader has just committed an old entry. Calls that were queued behind that entry are judged
/// up to now, and then their time limits start again.
void Availability::works_off_backlog(const Stamp& stamp, sim::SimTime appended) {
    clients_.for_each_item([&](sim::ProcessId id, Client& client) {
        for (Operation& operation : client.open) {
            if (appended > std::max(operation.called, majority_.since())) continue;
            judge(stamp, id, client, operation, false);
            operation.queued_until = stamp.at;
        }
    });
}

/// The time for a copy does not excuse the calls that have already waited for its original.
void Availability::entry_answers(const Stamp& stamp, const Backlog::Answer& answer) {
    const auto copy = stamp.process == leader_ ? backlog_.answered(stamp.at, answer) : std::nullopt;
    if (!copy) return;
    clients_.for_each_item([&](sim::ProcessId id, Client& client) {
        for (Operation& operation : client.open) {
            if (operation.queued_until != stamp.at) continue;
            const sim::SimTime began = outage_began(id, operation, owed_to(id));
            if (copy->original < began) continue;
            if (std::exchange(operation.copies_since, began) != began) operation.behind_copies = {};
            operation.behind_copies += copy->took;
        }
    });
}

/// The service turned the client away because of a limit. The client will try again later.
void Availability::on(const Stamp& stamp, const events::LimitMet& e) {
    dropped(stamp, e.client, [&](const Operation& o) {
        using enum events::Operation;
        if (o.kind == Kind::Open) return e.operation == Open;
        if (e.session && e.session != o.session) return false;
        if (o.kind == Kind::Renewal) return e.operation == KeepAlive;
        if (o.kind == Kind::Release) return e.operation == Release;
        if (o.kind == Kind::Cancel) return e.operation == Cancel;
        // An acquire waits for earlier releases and cancels of its lock.
        return e.operation == Acquire || e.operation == Release || e.operation == Cancel;
    });
}

// Requests and answers of clients

void Availability::on(const Stamp& stamp, const events::OpenSent& e) {
    if (!e.first) return;
    // The client tries again with a new nonce. For its application, this is still the same opening.
    for (Operation& operation : clients_[stamp.process].open) {
        if (operation.kind != Kind::Open || !follows(e.nonce, operation.number)) continue;
        operation.number = e.nonce.value;
        return;
    }
    begin(stamp.process, {Kind::Open, {}, e.nonce.value, {}, stamp.at});
}

void Availability::on(const Stamp& stamp, const events::SessionTold& e) {
    finished(stamp, stamp.process,
             [&](const Operation& o) { return o.kind == Kind::Open && o.number == e.nonce.value; });
}

void Availability::on(const Stamp& stamp, const events::RenewalSent& e) {
    // A service that reports no opened sessions ends them in its own way. Its client may then never
    // say that it has given up this renewal.
    if (!context_.sessions.latest()) return;
    for (const Operation& o : clients_[stamp.process].open)
        if (o.kind == Kind::Renewal && o.session == e.session) return;
    begin(stamp.process, {Kind::Renewal, e.session, 0, {}, stamp.at});
}

void Availability::on(const Stamp& stamp, const events::DeadlineMoved& e) {
    if (context_.setup.suspends_holds) clients_[stamp.process].suspended.erase(e.session);
    finished(stamp, stamp.process,
             [&](const Operation& o) { return o.kind == Kind::Renewal && o.session == e.session; });
}

void Availability::on(const Stamp& stamp, const events::AcquireCalled& e) {
    if (e.wait_max.ns == 0)
        begin(stamp.process, {Kind::Attempt, e.session, e.seq.value, e.lock, stamp.at});
}

void Availability::on(const Stamp& stamp, const events::AcquireReturned& e) {
    const auto it = [&](const Operation& o) {
        return o.kind == Kind::Attempt && o.session == e.session && o.number == e.seq.value;
    };
    if (e.outcome == events::AcquireOutcome::SessionOver)
        dropped(stamp, stamp.process, it);
    else
        finished(stamp, stamp.process, it);
}

void Availability::on(const Stamp& stamp, const events::ReleaseCalled& e) {
    begin(stamp.process, {Kind::Release, e.session, e.token.value, e.lock, stamp.at});
}

void Availability::on(const Stamp& stamp, const events::ReleaseReturned& e) {
    finished(stamp, stamp.process, [&](const Operation& o) {
        return o.kind == Kind::Release && o.session == e.session && o.lock == e.lock &&
               o.number == e.token.value;
    });
}

void Availability::on(const Stamp& stamp, const events::CancelSent& e) {
    begin(stamp.process, {Kind::Cancel, e.session, e.seq.value, e.lock, stamp.at});
}

void Availability::on(const Stamp& stamp, const events::Cancelled& e) {
    const Sessions::Session* session = context_.sessions.find(e.session);
    if (!session) return;
    finished(stamp, session->client, [&](const Operation& o) {
        return o.kind == Kind::Cancel && o.session == e.session && o.number == e.seq.value;
    });
}

/// If the acquire already had its final answer, the cancel changes nothing. No Cancelled event is
/// reported then, only the answer.
void Availability::on(const Stamp& stamp, const events::Answered& e) {
    if (backlog_.exists()) entry_answers(stamp, {e.session, e.seq, e.operation, e.status});
    if (e.operation != events::Operation::Cancel) return;
    finished(stamp, e.client, [&](const Operation& o) {
        return o.kind == Kind::Cancel && o.session == e.session && o.number == e.seq.value;
    });
}

void Availability::on(const Stamp& stamp, const events::CloseCalled& e) {
    session_lost(stamp, e.session);
}
void Availability::on(const Stamp& stamp, const events::SessionOverTold& e) {
    session_lost(stamp, e.session);
}
void Availability::on(const Stamp& stamp, const sim::DeadlinePassed& e) {
    session_lost(stamp, SessionId(e.key));
    if (context_.setup.suspends_holds) clients_[stamp.process].suspended.emplace(e.key);
}
void Availability::on(const Stamp& stamp, const events::LossTold& e) {
    if (e.reason != events::LossReason::HoldEnded) session_lost(stamp, e.session);
}

void Availability::session_lost(const Stamp& stamp, SessionId session) {
    dropped(stamp, stamp.process,
            [&](const Operation& o) { return o.kind != Kind::Open && o.session == session; });
}

void Availability::begin(sim::ProcessId client, const Operation& operation) {
    Client& caller = clients_[client];
    if (!caller.suspended.contains(operation.session)) caller.open.push_back(operation);
}

template <class Which>
void Availability::finished(const Stamp& stamp, sim::ProcessId id, Which&& which) {
    Client& client = clients_[id];
    const auto found = std::ranges::find_if(client.open, which);
    if (found == client.open.end()) return;
    judge(stamp, id, client, *found, true);
    client.open.erase(found);
    // If the client was still looking for the leader, its other calls could not be answered before.
    if (!client.open.empty())
        if (const auto owed = owed_to(id); owed && (!client.served || *client.served < owed->from))
            for (Operation& other : client.open) {
                judge(stamp, id, client, other, false);
                other.leader_found = stamp.at;
            }
    client.served = stamp.at;
}

template <class Which>
void Availability::dropped(const Stamp& stamp, sim::ProcessId id, Which&& which) {
    Client& client = clients_[id];
    std::erase_if(client.open, [&](Operation& operation) {
        if (!which(operation)) return false;
        judge(stamp, id, client, operation, false);
        return true;
    });
}

// Deadlines of the service

/// If disks have lost committed entries, the servers that still have them rightly follow nobody,
/// and old requests can reach a new session with the same number.
bool Availability::has_lost_entries() const {
    const LedgerPage& ledger = context_.ledger;
    return !servers_sound_ &&
           (ledger.is_violated(PropertyId::Raft3) || ledger.is_violated(PropertyId::Raft4) ||
            ledger.is_violated(PropertyId::Raft5));
}

std::optional<Availability::Owed> Availability::owed_to(sim::ProcessId client) {
    // If the service reports no leaders, nothing is known about a majority.
    if (!term_ || !majority_.stands() || !majority_.reaches(client) || has_lost_entries())
        return std::nullopt;
    const sim::SimTime steady = std::max(majority_.since(), majority_.changed(client));
    const Owed owed{steady, later(steady, context_.setup.live1_bound())};
    if (majority_.others_cut_off()) return owed;
    if (!leader_ || !majority_.has(leader_)) {
        if (makes_way_ && servers_sound_ && majority_.all_or_nothing(client)) return owed;
        return std::nullopt;
    }
    return Owed{std::max(steady, leads_since_), std::max(owed.from, leads_since_)};
}

sim::SimTime Availability::outage_began(sim::ProcessId client, const Operation& operation,
                                        const std::optional<Owed>& owed) {
    sim::SimTime steady = owed ? owed->steady : sim::SimTime::never();
    if (term_ && makes_way_ && servers_sound_)
        steady = std::min(steady, majority_.unbroken_since(client, led_until_));
    return std::max(steady, operation.called);
}

/// On a network that withholds messages nearly all the time, no answer could ever be late.
bool Availability::limits_can_end(const Stamp& stamp) {
    const Duration span = context_.setup.live1_bound();
    if (!limits_can_end_)
        limits_can_end_ = majority_.hindrances().withheld(stamp.at - span, stamp.at) < span * 3 / 4;
    return limits_can_end_;
}

void Availability::judge(const Stamp& stamp, sim::ProcessId id, Client& client,
                         Operation& operation, bool done) {
    if (operation.late) return;
    const Setup& setup = context_.setup;
    const std::optional<Owed> owed = owed_to(id);
    const bool is_owed = owed && stamp.at >= owed->from;
    if (is_owed && done && limits_can_end(stamp)) context_.ledger.checked(PropertyId::Avail1);
    if (stamp.at - operation.called <= setup.slack) return;

    const Hindrances::Concerns on_its_way = [&](const Hindrances::Hiccup& hiccup) {
        const auto takes_part = [&](sim::ProcessId end) {
            return end == id || majority_.is_server(end);
        };
        return !hiccup.by_load && takes_part(hiccup.link.first) && takes_part(hiccup.link.second);
    };
    if (is_owed) {
        const bool may_search = !client.served || *client.served < owed->from ||
                                majority_.hindrances().hiccuped_since(
                                    operation.called - setup.live1_bound(), on_its_way);
        const sim::SimTime due = context_.due(
            "AVAIL-1 answer",
            std::max(
                {operation.called, operation.queued_until, operation.leader_found, owed->from}),
            may_search ? setup.slack + setup.live1_bound() : setup.slack, stamp.at, on_its_way);
        if (stamp.at > due) return late(stamp, id, operation, majority_.since(), due);
    }
    if (setup.longest_outage.ns == 0) return;
    const sim::SimTime began = outage_began(id, operation, owed);
    if (began >= stamp.at) return;
    const Duration wasted = operation.copies_since == began ? operation.behind_copies : Duration();
    const sim::SimTime due =
        context_.due("AVAIL-1 outage", std::max(began, operation.queued_until - wasted),
                     setup.longest_outage + setup.slack, stamp.at, on_its_way);
    if (stamp.at > due) late(stamp, id, operation, began, due);
}

void Availability::late(const Stamp& stamp, sim::ProcessId client, Operation& operation,
                        sim::SimTime steady, sim::SimTime due) {
    operation.late = true;
    context_.ledger.checked(PropertyId::Avail1);
    context_.ledger.violated(
        *unanswered[static_cast<std::size_t>(operation.kind)], {due, client, stamp.ordinal}, [&] {
            cite(operation.session);
            cite(operation.lock);
            return fmt::format(
                "client {} tried to {} at {}, but had no final answer by {}, "
                "although it could reach a "
                "majority of servers that had been up and steady since {}{}",
                context_.name(client, operation.session),
                actions[static_cast<std::size_t>(operation.kind)], say(operation.called), say(due),
                say(steady), doubt_about_slack(context_.setup, due - operation.called));
        });
}

void Availability::finish(const Stamp& stamp) {
    clients_.for_each_item([&](sim::ProcessId id, Client& client) {
        for (Operation& operation : client.open) judge(stamp, id, client, operation, false);
    });
}

}  // namespace lockstep::properties
