#include "properties/progress/effort.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::kinds {
const ViolationKind snapshot_resent{Cost1, "snapshot-resent", {.fits_topic = true}};
const ViolationKind snapshot_late{Cost2, "snapshot-late", {.fits_topic = true}};
const ViolationKind snapshot_early{Cost2, "snapshot-early", {.fits_topic = true}};
const ViolationKind idle_messages{Cost4, "idle-messages", {.fits_topic = true}};
const ViolationKind retries_without_pause{Cost5, "retries-without-pause", {.fits_topic = true}};
const ViolationKind idle_entries{Cost3, "idle-entries", {.fits_topic = true}};
}  // namespace lockstep::kinds

namespace lockstep::properties {
namespace {

std::uint64_t with_copies(std::uint64_t count, Ppm duplicates) {
    const auto share = static_cast<std::uint64_t>(duplicates.value);
    return count + count * share / static_cast<std::uint64_t>(million);
}

/// The usual bound of COST-4 covers one renewal or close of each client. Returns the further rounds
/// that short leases, more sessions and their checkpoints need in a second.
std::uint64_t rounds_for_sessions(const Context& context, std::uint64_t clients) {
    const auto in_a_second = [](Duration every) {
        return every.ns == 0 ? 0 : static_cast<std::uint64_t>(seconds(1).ns / every.ns);
    };
    std::uint64_t sessions = 0;
    context.sessions.for_each([&](SessionId, const Sessions::Session&) { ++sessions; });
    if (sessions == 0) return 0;
    return sessions * in_a_second(context.setup.renew_every * 9 / 10) +
           2 * (sessions - std::min(sessions, clients)) +
           in_a_second(context.setup.checkpoint_every);
}

/// COST-5 counts attempts in spans of this length.
constexpr Duration burst = milliseconds(50);

/// Three rounds over all servers, with redirects. A loop without a pause makes far more attempts.
std::size_t most_attempts(const Setup& setup, std::size_t servers) {
    const Duration lasts = setup.hold_max.ns > 0 ? std::min(setup.ttl, setup.hold_max) : setup.ttl;
    // Allow more attempts if leases or renewal intervals are very short. A correct client may then
    // send a new renewal right after each answer.
    const Duration cycle = std::min(lasts, setup.renew_every * 4);
    const auto leases = static_cast<std::size_t>(burst.ns / std::max<std::int64_t>(cycle.ns, 1));
    return 3 * (servers + 2 + 2 * leases);
}

}  // namespace

Effort::Effort(Context& context) : context_(context), longest_log_(context.setup.snapshot_every) {
    for (const Setup::Process& process : context.setup.roster) {
        if (process.kind == sim::ProcessKind::Server) ++servers_;
        if (process.kind == sim::ProcessKind::Client) ++clients_;
    }
}

// COST-1

void Effort::on(const Stamp& stamp, const events::SnapshotSent& e) {
    context_.ledger.checked(PropertyId::Cost1);
    const Setup& setup = context_.setup;
    Snapshot& last = known_[e.peer].sent_to_it;
    // After a pause, a leader may send the snapshot first and only then learn that the connection
    // was reset. This repetition is allowed.
    const bool again = last.index == e.index && last.term == e.term &&
                       last.sent != context_.stalls.resumed(stamp.process);
    const Duration patience = shrink(setup.election_timeout_min, setup.drift_bound) / 3;
    if (again && stamp.at - last.sent < patience) {
        context_.ledger.violated(kinds::snapshot_resent, stamp, [&] {
            return fmt::format(
                "server {} sent server {} the snapshot of index {} again after {}; it should first "
                "wait for an answer, for at least a third of the shortest election timeout, {}",
                context_.name(stamp.process), context_.name(e.peer), cite(e.index),
                say(stamp.at - last.sent), say(setup.election_timeout_min));
        });
    }
    last = {e.index, e.term, stamp.at};
}

void Effort::on(const Stamp& stamp, const sim::LinkWasReset& e) {
    known_[stamp.process].sent_to_it = {};
    known_[e.peer].sent_to_it = {};
}

void Effort::on(const Stamp& stamp, const sim::ProcessStarted&) {
    known_[stamp.process] = {};
    known_[stamp.process].paused = context_.stalls.stalled(stamp.process);
}

// COST-2. A server may spread its snapshots, so it has a factor of two in both directions.

void Effort::log_was_short(const Stamp& stamp, const Server& server) {
    // The snapshot of a large table must not stop the server, so it takes its time.
    const bool large = opened_ + context_.setup.locks.size() > context_.setup.large_table;
    const Duration to_write = large ? context_.setup.election_timeout_max : Duration();
    const sim::SimTime due = later(server.long_since, context_.setup.timer_delay() + to_write);
    if (stamp.at <= due || server.paused) return;
    context_.ledger.checked(PropertyId::Cost2);
    context_.ledger.violated(kinds::snapshot_late, {due, stamp.process, stamp.ordinal}, [&] {
        return fmt::format(
            "the log of server {} has had more than {} entries since {}, and no snapshot has "
            "replaced them by {}",
            context_.name(stamp.process), 2 * longest_log_, say(server.long_since), say(due));
    });
}

void Effort::on(const Stamp& stamp, const events::Compacted& e) {
    Server& server = known_[stamp.process];
    const std::uint64_t replaced = e.index.value - server.base.value;
    log_was_short(stamp, server);
    if (context_.setup.snapshot_every > 0) context_.ledger.checked(PropertyId::Cost2);
    // A server may have a reason for a snapshot out of turn. Only a habit is costly.
    constexpr std::size_t habit = 32;
    server.early = 2 * replaced < context_.setup.snapshot_every ? server.early + 1 : 0;
    if (server.early >= habit) {
        context_.ledger.violated(kinds::snapshot_early, stamp, [&] {
            return fmt::format(
                "server {} replaced its log by a snapshot after {} entries; it should do so every "
                "{} entries, but was early {} times in a row",
                context_.name(stamp.process), replaced, context_.setup.snapshot_every,
                server.early);
        });
    }
    server.base = e.index;
    server.long_since = sim::SimTime::never();
}

void Effort::on(const Stamp& stamp, const events::SnapshotInstalled& e) {
    Server& server = known_[stamp.process];
    server.base = e.index;
    server.long_since = sim::SimTime::never();
}

void Effort::on(const Stamp& stamp, const events::Recovered& e) {
    known_[stamp.process].base = e.base_index;
}

/// Only a server that runs can write a snapshot. It is judged up to a pause, and anew after it.
void Effort::on(const Stamp& stamp, const sim::Paused&) {
    Server& server = known_[stamp.process];
    log_was_short(stamp, server);
    server.paused = true;
}

void Effort::on(const Stamp& stamp, const sim::Resumed&) {
    Server& server = known_[stamp.process];
    if (!server.paused || context_.stalls.stalled(stamp.process)) return;
    server.paused = false;
    server.long_since = std::max(server.long_since, stamp.at);
}

void Effort::on(const Stamp& stamp, const sim::ProcessStopped&) {
    known_[stamp.process].long_since = sim::SimTime::never();
}

/// With a large table, a server may wait for one entry for each session and lock.
void Effort::on(const Stamp& stamp, const events::SessionOpened&) {
    idle_ = false;
    ++opened_;
    const std::uint64_t sessions = may_fork_ ? opened_ : context_.sessions.size();
    const std::uint64_t table = sessions + context_.setup.locks.size();
    if (longest_log_ == 0 || table <= std::max(context_.setup.large_table, longest_log_)) return;
    longest_log_ = table;
    // The server decides after it has applied all entries of this step.
    sim::SimTime& long_since = known_[stamp.process].long_since;
    if (long_since == stamp.at) long_since = sim::SimTime::never();
}

void Effort::on(const Stamp& stamp, const events::Applied& e) {
    Server& server = known_[stamp.process];
    if (longest_log_ > 0 && e.index.value > server.base.value + 2 * longest_log_)
        server.long_since = std::min(server.long_since, stamp.at);

    if (stamp.process != context_.leadership.leader() || e.term != context_.leadership.term())
        return;
    // While commits take so long, clients repeat their requests, and the leader logs the repeats.
    const bool was_held_up =
        stamp.at - context_.leadership.appended_at(e.index) > context_.setup.election_timeout_max;
    if (std::exchange(idle_, e.index != opening_ && !was_held_up)) ++idle_entries_;
    ++entries_;
}

// COST-3

/// The last entry of the previous leader does not count as useless. Nobody can answer its request
/// any more.
void Effort::on(const Stamp&, const events::BecameLeader& e) {
    idle_ = false;
    opening_ = e.last_index.next();
}

// COST-4

void Effort::on(const Stamp& stamp, const sim::MessagesCounted& e) {
    if (counted_at_ == sim::SimTime::never()) {
        counted_at_ = stamp.at;
        // A message that is already in flight may still cause an answer, however old the message
        // is.
        messages_ = e.sent + e.in_flight;
        for_sessions_ = with_copies(rounds_for_sessions(context_, clients_) * servers_ * 4,
                                    context_.setup.duplicate_messages);
        return;
    }
    const Setup& setup = context_.setup;
    const Duration span = stamp.at - counted_at_;
    const auto heartbeats = static_cast<std::uint64_t>(span.ns / setup.heartbeat.ns + 1);
    Setup::IdleAllowance alone;
    Setup::IdleAllowance& all = setup.idle_allowance ? *setup.idle_allowance : alone;
    all.messages += for_sessions_ +
                    with_copies(heartbeats * (servers_ - 1) * 4 + clients_ * 20 + caught_up_ * 5,
                                setup.duplicate_messages);
    if (++all.groups < setup.groups) return;
    if (entries_ == 0) return;  // the service has no replicated log

    context_.ledger.checked(PropertyId::Cost4);
    const std::uint64_t sent = e.sent - std::min(e.sent, messages_);
    const std::uint64_t links = setup.link_heartbeats ? servers_ * (servers_ - 1) : 0;
    const std::uint64_t allowed = all.messages + heartbeats * links * 2;
    if (sent <= allowed) return;
    context_.ledger.violated(kinds::idle_messages, stamp, [&] {
        return fmt::format(
            "{} messages were sent within {} while no client requested a lock; heartbeats and "
            "renewals need at most {}",
            sent, say(span), allowed);
    });
}

// COST-5

void Effort::attempt(const Stamp& stamp, std::uint64_t session) {
    Attempts& attempts = attempts_[{stamp.process, session}];
    context_.ledger.checked(PropertyId::Cost5);
    if (stamp.at - attempts.since >= burst) attempts = {stamp.at, 0};
    if (++attempts.count <= most_attempts(context_.setup, servers_)) return;
    context_.ledger.violated(kinds::retries_without_pause, stamp, [&] {
        return fmt::format(
            "client {} tried {} times within {} to open or renew the same session; it should "
            "pause between attempts",
            context_.name(stamp.process), attempts.count, say(stamp.at - attempts.since));
    });
}

void Effort::finish(const Stamp& stamp) {
    known_.for_each_item([&](sim::ProcessId id, const Server& server) {
        log_was_short({stamp.at, id, stamp.ordinal}, server);
    });
    if (entries_ == 0) return;
    context_.ledger.checked(PropertyId::Cost3);
    // If a copy of a request arrives before the request was applied, the copy becomes a log entry,
    // too.
    const std::uint64_t useful = entries_ - idle_entries_;
    const std::uint64_t of_copies = with_copies(useful, context_.setup.duplicate_requests) - useful;
    const std::uint64_t repeated =
        with_copies(openings_repeated_ + (checkpoints_ ? renewals_unanswered_ : 0),
                    context_.setup.duplicate_requests);
    if (idle_entries_ <= 20 + entries_ / 10 + repeated + of_copies + changes_) return;
    context_.ledger.violated(kinds::idle_entries, stamp, [&] {
        return fmt::format(
            "{} of {} entries that leaders wrote into the log changed nothing and answered no "
            "request",
            idle_entries_, entries_);
    });
}

}  // namespace lockstep::properties
