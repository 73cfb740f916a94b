#include "harness/meters/marks.hpp"

#include "harness/result/outcome.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::harness {
namespace {

struct Text {
    std::string_view name;
    std::string_view meaning;
};

constexpr std::array<Text, mark_count> texts{{
    {"write-accepted", "a resource accepted a write"},
    {"stale-write-refused",
     "a resource refused a write, because it had already seen a higher token"},
    {"stale-read-refused", "a resource refused a read, because it had already seen a higher token"},
    {"stale-write-accepted",
     "a resource accepted a write, although it had already accepted a higher token"},
    {"lost-update", "a write overwrote an update that its writer had not read"},
    {"unreported-write-recovered",
     "a resource stored a write, crashed before it answered, and still had the write after the "
     "restart"},
    {"session-expired", "a session ended because its lease expired"},
    {"expired-while-believed",
     "a session expired while its client still believed that it held a lock"},
    {"granted-after-expiry",
     "a lock was granted to the next client because the holder's session had expired"},
    {"waiter-queued", "an acquire request had to wait in the lock's queue"},
    {"waiter-granted", "a lock was granted to a client that had waited in the queue"},
    {"wait-timed-out", "a client's acquire timed out"},
    {"renewal-retried", "a client sent a renewal again because it had received no answer"},
    {"deadline-passed-while-holding",
     "a client's deadline passed while it believed that it held a lock"},
    {"deadline-passed-while-paused",
     "a client's deadline passed while it believed that it held a lock and its process was paused"},
    {"told-of-loss", "an application learned that it had lost its lock"},
    {"write-after-expiry", "a client sent a write with the token of an expired session"},
    {"session-reopened", "a client opened a new session after it had lost one"},
    {"leader-elected", "a server won an election"},
    {"leader-changed", "the servers elected a leader again, in a later term"},
    {"two-leaders",
     "a leader was elected while an earlier leader still believed that it was the leader"},
    {"leader-crashed", "a leader crashed"},
    {"quorum-lost", "a leader stepped down because no quorum answered"},
    {"disk-hung", "a leader stepped down because its own disk did not answer"},
    {"holder-crashed", "a client crashed while it believed that it held a lock"},
    {"server-restarted", "a server that had crashed or stopped started again"},
    {"power-lost", "a process lost power, and all data that it had not synced"},
    {"grant-told-by-next-leader",
     "a client learned of a grant only after a new leader had been elected"},
    {"log-truncated", "a replica removed log entries that its leader did not have"},
    {"tail-lost", "after a crash, a replica had lost the last entries of its log"},
    {"torn-tail-cut", "a replica found an incomplete write at the end of its log and removed it"},
    {"log-compacted", "a replica replaced part of its log with a snapshot"},
    {"snapshot-installed", "a replica that was too far behind received a snapshot"},
    {"hold-ended", "the service ended a grant because it had lasted for lease.hold_max"},
    {"lock-delayed",
     "the holder's session expired, and the lock stayed blocked for lease.lock_delay"},
    {"granted-after-delay", "a waiting client got the lock at the end of the lock delay"},
    {"lease-inherited", "a new leader continued a lease with the remaining time from a checkpoint"},
    {"expired-from-checkpoint",
     "a session expired whose lease a new leader had continued from a checkpoint"},
    {"checkpoint-cleared",
     "a renewal removed the session's checkpoint, so that the next leader does not use it"},
    {"limit-met", "a server refused a request that would have exceeded a limit"},
    {"turned-away-busy",
     "a leader refused a request because it had too many pending requests (back-pressure)"},
    {"renewal-at-deposed-leader",
     "a leader received a renewal after another leader had been elected in a later term"},
    {"waiter-left", "a client left the queue before it got the lock"},
    {"waiter-died", "the session of a waiting client ended while others waited behind it"},
    {"cancel-crossed-grant",
     "a client cancelled its acquire, but the lock had already been granted to it"},
    {"cancel-overtook", "a cancel request arrived before the acquire request that it cancels"},
    {"long-queue", "at least 50 requests waited for one lock"},
    {"answer-repeated", "a request was answered a second time"},
    {"write-after-release", "a client sent a write with the token of a lock that it had released"},
    {"row-conflict",
     "a database row refused a write because the row had changed since the client read it"},
    {"call-repeated",
     "an endpoint recognized a repeated call by its key and did not execute it again"},
    {"storage-failed", "a process stopped itself because its disk failed"},
    {"disk-was-full", "a process stopped itself because its disk was full"},
    {"connection-reset", "a connection was reset"},
    {"all-servers-down", "no server was running"},
    {"clock-rate-broken", "a clock ran faster or slower than the drift bound allows"},
    {"disk-dishonest", "a disk lost or changed data that it had reported as stored"},
    {"worker-stalled", "one worker of a client was paused while the rest of its process ran"},
    {"lock-probed", "at the end of the run, a new client acquired a lock"},
    {"learner-added", "a new server joined a group as a learner"},
    {"learner-promoted", "a learner became a voter"},
    {"member-removed", "a server was removed from a group"},
    {"leader-removed", "a leader removed itself"},
    {"all-servers-replaced", "none of a group's first voters was left"},
    {"change-refused", "a leader refused a change because no majority of the new voters answered"},
    {"change-undone", "a server dropped a change of members that was never committed"},
    {"elected-during-change", "a leader was elected while the operator waited for a change"},
    {"members-from-snapshot", "a snapshot replaced the members that a server had counted on"},
    {"leadership-transferred", "the server to which a leader had handed over won the next term"},
    {"transfer-aborted", "a leader gave up a transfer and went on leading"},
    {"snapshot-in-pieces", "a replica received a part of a snapshot"},
    {"log-missing", "a server that had lost its disk stayed out of its group"},
    {"servers-learned", "a client learned of other servers"},
    {"granted-beside-stopped-group",
     "a group granted a lock while another had lost half its voters"},
    {"operation-failed", "an operation was refused for good, and changed nothing"},
    {"http-forwarded", "a server that did not lead answered an acquire with a grant"},
    {"http-grant-repeated",
     "a retry with the same Idempotency-Key got the grant of an earlier call"},
    {"http-place-kept",
     "a retry with the same Idempotency-Key got the lock from its old place in the queue"},
    {"http-same-client-refused",
     "an acquire was refused although the holder had the same clientId"},
    {"http-unavailable", "a call got 503"},
    {"http-unknown-applied", "an acquire got 504, and took effect"},
    {"http-overloaded", "a server refused a call because too many were open"},
    {"http-quiet", "a restored cluster refused an acquire while old leases could still run"},
    {"http-hung-up", "a caller hung up while its acquire was in the queue"},
    {"http-grant-withdrawn", "a server gave a grant back because no caller had learned of it"},
    {"http-long-wait", "an acquire was granted after it had waited for longer than its lease"},
    {"http-session-renewed", "one call renewed several locks of a shared session"},
    {"http-bad-request", "a server refused a malformed or forbidden request"},
    {"server-left", "a server handed its work over and stopped, as after SIGTERM"},
    {"dial-misdirected", "a server dialed the address of one member, and reached another"},
    {"both-ends-moved", "of two running servers, neither had the other's address in its logs"},
    {"link-busy", "large frames had to wait for their turn on a link between servers"},
    {"restored-after-lower-limit",
     "a cluster was restored from a backup after all its servers had lowered --lease-max"},
    {"granted-after-restore", "a client got a lock from a cluster that replaced a lost one"},
    {"http-listed-lock-used", "a client used a grant of which only a renewal or read had told it"},
    {"http-lock-revoked", "a server took a lock from its holder at an operator's request"},
    {"http-large-answer", "a renewal or read listed many long names"},
    {"http-bystander-served", "a call succeeded while one lock or session crowded its server"},
    {"http-watch-woken", "a watch that was waiting told of a lock's next holder"},
    {"healthy-holder-lost", "a holder lost its lock, although its process was not paused"},
    {"grant-at-risk",
     "the service still had a grant after a change of the leader, or a restart of the server that "
     "had made it"},
    {"clock-stopped", "the clock of a paused process stood still"},
    {"no-work-done", "the run ended, and no worker had finished its work"},
}};

}  // namespace

std::string_view to_string(Mark mark) {
    return texts[static_cast<std::size_t>(mark)].name;
}
std::string_view meaning(Mark mark) {
    return texts[static_cast<std::size_t>(mark)].meaning;
}

bool run_reached(const Outcome& outcome, Mark mark) {
    const std::string_view name = to_string(mark);
    return std::ranges::any_of(outcome.marks, [name](const MarkCount& count) {
        return count.reached > 0 && count.mark == name;
    });
}

std::optional<Mark> mark_of(std::string_view name) {
    const auto text = std::ranges::find(texts, name, &Text::name);
    if (text == texts.end()) return std::nullopt;
    return static_cast<Mark>(text - texts.begin());
}

bool Marks::ignores_kind(std::size_t kind) const {
    return [kind]<class... E>(const std::variant<E...>&) {
        return !std::array{counts<E>...}[kind];
    }(events::Event());
}

void Marks::on_hold_end(const properties::Stamp& stamp, const RunState::Hold& hold,
                        RunState::Side side) {
    if (hold.is_interrupted_at(side) && state().is_healthy(hold.client, stamp.at, lease_))
        hit(Mark::HealthyHolderLost);
    if (side == RunState::Side::Client && hold.told &&
        hold.at_client.reason == RunState::Reason::Crash &&
        std::exchange(last_crash_, stamp.ordinal) != stamp.ordinal)
        hit(Mark::HolderCrashed);
    if (side != RunState::Side::Service || !hold.granted) return;
    const bool has_expired = hold.at_service.reason == RunState::Reason::Lost;
    end_risk(stamp.at, hold, !has_expired && hold.at_service.reason != RunState::Reason::Unwanted);
    if (!has_expired) return;
    vacancies_[hold.lock].follows_expiry = true;
    if (expired_.size() == expired_kept) expired_.erase(expired_.begin());
    expired_.push_back(hold.token);
}

void Marks::on_event(const world::Stamp& stamp, const events::Event& event) {
    std::visit(
        [&](const auto& e) {
            if constexpr (counts<decltype(e)>) on(stamp, e);
        },
        event);
}

void Marks::on_world_event(const world::Stamp& stamp, const sim::WorldEvent& event) {
    std::visit(
        [&](const auto& e) {
            if constexpr (counts<decltype(e)>) on(stamp, e);
        },
        event);
}

void Marks::on(const world::Stamp& stamp, const events::WriteAccepted& e) {
    hit(Mark::WriteAccepted);
    Resource& resource = resources_[stamp.process];
    if (e.token < resource.highest) hit(Mark::StaleWriteAccepted);
    resource.version = e.version;
    resource.highest = std::max(resource.highest, e.token);
    if (e.read_version != e.prior_version) hit(Mark::LostUpdate);
}

void Marks::on(const world::Stamp& stamp, const events::WriteRecovered& e) {
    Resource& resource = resources_[stamp.process];
    if (e.version <= resource.version) return;
    resource.version = e.version;
    hit(Mark::UnreportedWriteRecovered);
}

void Marks::on(const world::Stamp&, const events::WriteRejected& e) {
    hit(e.token < e.held_token ? Mark::StaleWriteRefused : Mark::RowConflict);
}

void Marks::on(const world::Stamp&, const events::Granted& e) {
    granted_in_group();
    at_risk_.erase(e.lock);
    const bool has_waited = std::erase(waiters_, Waiter{e.lock, e.session, e.seq}) > 0;
    if (has_waited) hit(Mark::WaiterGranted);
    const Vacancy* vacancy = vacancies_.find(e.lock);
    if (vacancy == nullptr) return;
    if (vacancy->follows_expiry) hit(Mark::GrantedAfterExpiry);
    if (vacancy->follows_delay && has_waited) hit(Mark::GrantedAfterDelay);
    vacancies_.erase(e.lock);
}

void Marks::on(const world::Stamp&, const events::Queued& e) {
    hit(Mark::WaiterQueued);
    if (e.position + 1 >= 50) hit(Mark::LongQueue);
    waiters_.push_back({e.lock, e.session, e.seq});
}

void Marks::begin_risk(sim::SimTime now, const RunState::Hold& hold) {
    // A service that forgets a grant reports no end, so the lock may have another holder by now.
    const RunState::Hold* holder = state().holder(hold.lock);
    if (!hold.at_service && (holder == nullptr || holder == &hold))
        at_risk_[hold.lock] = {hold.token, now};
}

/// A grant has survived if the service does something with it. The report of an expiry shows
/// nothing: a server that has forgotten a holder reports the same.
void Marks::end_risk(sim::SimTime now, const RunState::Hold& hold, bool has_survived) {
    const AtRisk* risk = at_risk_.find(hold.lock);
    if (risk == nullptr || risk->token != hold.token || (hold.is_granted() && risk->since >= now))
        return;
    if (has_survived && risk->since < now) hit(Mark::GrantAtRisk);
    at_risk_.erase(hold.lock);
}

void Marks::show_survival(const world::Stamp& stamp, SessionId session) {
    if (at_risk_.empty()) return;
    for (const RunState::Hold* hold : state().holds_of(session, stamp.group))
        end_risk(stamp.at, *hold, true);
}

void Marks::on(const world::Stamp& stamp, const events::RenewalAnswered& e) {
    if (e.term >= group_of(stamp).highest_term) show_survival(stamp, e.session);
}

void Marks::on(const world::Stamp& stamp, const events::ExpiryProposed& e) {
    if (e.term >= group_of(stamp).highest_term) show_survival(stamp, e.session);
}

void Marks::on(const world::Stamp&, const events::Cancelled& e) {
    std::erase(waiters_, Waiter{e.lock, e.session, e.seq});
    if (e.effect == events::CancelEffect::LeftQueue) hit(Mark::WaiterLeft);
    if (e.effect == events::CancelEffect::ReleasedGrant) hit(Mark::CancelCrossedGrant);
    if (e.effect == events::CancelEffect::Tombstone) hit(Mark::CancelOvertook);
}

void Marks::on(const world::Stamp& stamp, const events::SessionEnded& e) {
    const bool expired = e.reason == events::EndReason::Expired;
    if (expired) {
        hit(Mark::SessionExpired);
        for (const RunState::Hold* hold : state().holds_of(e.session, stamp.group))
            if (hold->is_believed()) hit(Mark::ExpiredWhileBelieved);
    }
    waiters_leave(e.session);
    if (inherited_.erase(e.session) && expired) hit(Mark::ExpiredFromCheckpoint);
}

void Marks::on(const world::Stamp&, const events::AcquireReturned& e) {
    if (e.outcome == events::AcquireOutcome::TimedOut) hit(Mark::WaitTimedOut);
}

/// Removes the session from all queues. Hits WaiterDied if another client waited behind it.
void Marks::waiters_leave(SessionId session) {
    for (std::size_t i = 0; i < waiters_.size(); ++i) {
        if (waiters_[i].session != session) continue;
        const LockId lock = waiters_[i].lock;
        const auto behind = waiters_.begin() + static_cast<std::ptrdiff_t>(i) + 1;
        if (std::any_of(behind, waiters_.end(), [&](const Waiter& w) { return w.lock == lock; }))
            hit(Mark::WaiterDied);
    }
    std::erase_if(waiters_, [&](const Waiter& w) { return w.session == session; });
}

void Marks::on(const world::Stamp&, const events::DelayEnded& e) {
    vacancies_[e.lock].follows_delay = true;
}

void Marks::on(const world::Stamp&, const events::LeaseInherited& e) {
    hit(Mark::LeaseInherited);
    inherited_[e.session] = true;
}

void Marks::on(const world::Stamp&, const events::CheckpointCleared& e) {
    hit(Mark::CheckpointCleared);
    inherited_.erase(e.session);
}

void Marks::on(const world::Stamp&, const events::LimitMet& e) {
    hit(e.limit == events::Limit::Pending ? Mark::TurnedAwayBusy : Mark::LimitMet);
}

void Marks::on(const world::Stamp& stamp, const events::RenewalReceived& e) {
    if (e.term < group_of(stamp).highest_term) hit(Mark::RenewalAtDeposedLeader);
}

void Marks::on(const world::Stamp&, const events::Answered& e) {
    // A client that waits gets two answers by design: "queued", then "granted".
    if (e.status == events::AnswerStatus::Queued) return;
    const std::pair request(e.session, e.seq);
    RequestSeq& highest = highest_answered_[e.session.value % highest_answered_.size()];
    if (e.seq && e.seq <= highest && std::ranges::contains(answered_, request))
        hit(Mark::AnswerRepeated);
    else
        answered_[answers_++ % answered_kept] = request;
    highest = std::max(highest, e.seq);
}

void Marks::on(const world::Stamp&, const events::StorageFailed& e) {
    hit(e.full ? Mark::DiskWasFull : Mark::StorageFailed);
}

void Marks::on(const world::Stamp&, const events::CallAccepted& e) {
    if (!e.first) hit(Mark::CallRepeated);
}

void Marks::on(const world::Stamp& stamp, const events::GrantTold& e) {
    if (stamp.process == probe_) hit(Mark::LockProbed);
    const RunState::Hold* hold = state().find(e.lock, e.session, e.token);
    if (hold != nullptr && hold->granted && hold->granted->ordinal < group_of(*hold).elected_at)
        hit(Mark::GrantToldByNextLeader);
}

void Marks::on(const world::Stamp& stamp, const events::ReleaseCalled& e) {
    Client& client = clients_[stamp.process];
    if (client.released.size() == released_kept) client.released.erase(client.released.begin());
    client.released.push_back(e.token);
}

void Marks::session_gone(sim::ProcessId process, SessionId session) {
    Client& client = clients_[process];
    if (client.sessions.erase(session)) ++client.ended;
}

void Marks::on(const world::Stamp& stamp, const events::CloseCalled& e) {
    session_gone(stamp.process, e.session);
}

void Marks::on(const world::Stamp& stamp, const events::SessionOverTold& e) {
    session_gone(stamp.process, e.session);
}

void Marks::on(const world::Stamp& stamp, const events::SessionTold& e) {
    // Clients of other services open a session for each acquire, and get the deadline with the
    // grant. Such sessions do not count as reopened.
    if (e.deadline == LocalTime::never()) return;
    Client& client = clients_[stamp.process];
    client.sessions[e.session] = false;
    if (client.ended == 0) return;
    --client.ended;
    hit(Mark::SessionReopened);
}

void Marks::on(const world::Stamp& stamp, const events::RenewalSent& e) {
    bool* open = clients_[stamp.process].sessions.find(e.session);
    if (open == nullptr) return;
    if (*open) hit(Mark::RenewalRetried);
    *open = true;
}

void Marks::on(const world::Stamp& stamp, const events::DeadlineMoved& e) {
    if (bool* open = clients_[stamp.process].sessions.find(e.session)) *open = false;
}

void Marks::on(const world::Stamp& stamp, const events::WriteSent& e) {
    const auto& released = clients_[stamp.process].released;
    if (std::ranges::contains(released, e.token)) hit(Mark::WriteAfterRelease);
    if (std::ranges::contains(expired_, e.token)) hit(Mark::WriteAfterExpiry);
}

void Marks::on(const world::Stamp& stamp, const events::BecameLeader& e) {
    hit(Mark::LeaderElected);
    elected_in_group(stamp, e.term);
    Group& group = group_of(stamp);
    if (group.highest_term && e.term > group.highest_term) hit(Mark::LeaderChanged);
    if (!group.leaders.empty()) hit(Mark::TwoLeaders);
    for (const auto& [key, hold] : state().holds())
        if (hold.group == stamp.group && hold.granted && hold.granted->process != stamp.process)
            begin_risk(stamp.at, hold);
    if (e.term > group.highest_term) group.elected_at = stamp.ordinal;
    group.highest_term = std::max(group.highest_term, e.term);
    group.leaders[stamp.process] = e.term;
}

void Marks::on(const world::Stamp& stamp, const events::SteppedDown& e) {
    group_of(stamp).leaders.erase(stamp.process);
    if (e.reason == events::StepDownReason::QuorumLost) hit(Mark::QuorumLost);
    if (e.reason == events::StepDownReason::DiskHangs) hit(Mark::DiskHung);
}

void Marks::on(const world::Stamp& stamp, const events::Appended& e) {
    log_end(stamp) = e.index;
}

void Marks::on(const world::Stamp& stamp, const events::Recovered& e) {
    LogIndex& end = log_end(stamp);
    if (e.last_index < end) hit(Mark::TailLost);
    end = e.last_index;
}

void Marks::on(const world::Stamp& stamp, const events::Truncated& e) {
    hit(Mark::LogTruncated);
    log_end(stamp) = e.from.prev();
}
void Marks::on(const world::Stamp& stamp, const events::SnapshotInstalled& e) {
    hit(Mark::SnapshotInstalled);
    group_of(stamp).replicas[stamp.process].installed = stamp.ordinal;
    log_end(stamp) = e.index;
}

void Marks::on(const world::Stamp& stamp, const sim::ProcessStarted& e) {
    if (stamp.process.value > servers_) return;
    ++servers_up_;
    down_.value &= ~events::only(stamp.process).value;
    if (e.life > 1) hit(Mark::ServerRestarted);
    for (const auto& [key, hold] : state().holds())
        if (hold.granted && hold.granted->process == stamp.process) begin_risk(stamp.at, hold);
}

void Marks::on(const world::Stamp& stamp, const sim::ProcessStopped& e) {
    if (e.how == sim::CrashKind::Power) hit(Mark::PowerLost);
    if (stamp.process.value <= servers_) down_.value |= events::only(stamp.process).value;
    if (stamp.process.value <= servers_ && --servers_up_ == 0) hit(Mark::AllServersDown);
    for (Group& group : groups_)
        if (group.leaders.erase(stamp.process)) hit(Mark::LeaderCrashed);
    if (Client* client = clients_.find(stamp.process)) {
        client->ended += client->sessions.size();
        client->sessions.clear();
    }
}

void Marks::on(const world::Stamp& stamp, const sim::Paused& e) {
    if (e.strand > 1 && stamp.process.value > servers_) hit(Mark::WorkerStalled);
}

void Marks::on(const world::Stamp& stamp, const sim::DeadlinePassed& e) {
    for (const RunState::Hold* hold : state().holds_of(stamp.process)) {
        if (!hold->told || hold->session != SessionId(e.key)) continue;
        hit(Mark::DeadlinePassedWhileHolding);
        if (state().stalls().paused(stamp.process)) hit(Mark::DeadlinePassedWhilePaused);
        break;
    }
    session_gone(stamp.process, SessionId(e.key));
}

void Marks::on(const world::Stamp&, const sim::AssumptionBroken& e) {
    if (e.assumption == sim::Assumption::ClockRate) hit(Mark::ClockRateBroken);
    if (e.assumption == sim::Assumption::ClockRuns) hit(Mark::ClockStopped);
    if (e.assumption == sim::Assumption::DiskHonest) hit(Mark::DiskDishonest);
}

}  // namespace lockstep::harness
