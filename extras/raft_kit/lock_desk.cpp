#include "extras/raft_kit/lock_desk.hpp"

#include "core/base/format.hpp"
#include "core/base/hash.hpp"
#include "properties/raft/referee_kinds.hpp"
#include "scenarios/services/raft/server_settings.hpp"
#include "scenarios/world/payloads.hpp"

#include <array>
#include <vector>

namespace lockstep::raft_kit {
namespace {

using events::AnswerStatus;
using events::Operation;

/// A library may apply entries before it stores them, but not this many.
constexpr Index farthest_apply = 100'000;

wire::NotLeader refusal_of(const wire::Request& request) {
    static constexpr std::array by_alternative{Operation::Open,   Operation::KeepAlive,
                                               Operation::Close,  Operation::Acquire,
                                               Operation::Cancel, Operation::Release};
    wire::NotLeader refusal{{}, by_alternative.at(request.index()), {}, {}};
    std::visit(
        [&](const auto& r) {
            if constexpr (requires { r.session; }) refusal.session = r.session;
            if constexpr (requires { r.seq; }) refusal.seq = r.seq;
        },
        request);
    return refusal;
}

}  // namespace

LockDesk::LockDesk(Run& run, sim::Process& process, Witness& witness, Server& server)
    : run_(run),
      process_(process),
      witness_(witness),
      server_(server),
      machine_(services::server_settings(run.settings).limits) {}

void LockDesk::take(NodeId client, const wire::Request& request) {
    const Asked asked{hash_words(witness_.self(), process_.life(), ++tickets_), client, request};
    const Status status = witness_.look(true);
    if (!status.leads) return turn_away(asked, status.leader, false);
    // The only voter may apply the command at once.
    unanswered_.emplace(asked.ticket, asked);
    if (!propose(asked) && unanswered_.erase(asked.ticket) > 0) turn_away(asked, 0, true);
}

bool LockDesk::propose(const Command& command) {
    if (!server_.status().leads || !server_.propose(encode_command(command))) return false;
    last_proposal_ = process_.now();
    return true;
}

void LockDesk::attend(const Status& status) {
    follow_leadership(status);
    if (!leads_) return;
    end_old_leases();
    if (status.commit < witness_.log().index &&
        process_.now() - last_proposal_ >= run_.settings.election_max)
        propose(Nudge{});
}

void LockDesk::follow_leadership(const Status& status) {
    const auto leads = status.leads ? std::optional(status.term) : std::nullopt;
    if (std::exchange(leads_, leads) == leads) return;
    for (const auto& [ticket, asked] : std::exchange(unanswered_, {}))
        turn_away(asked, status.leader, true);
    queued_.clear();
    leases_.clear();
    last_proposal_ = process_.now();
}

/// A lease counts from when this leader first saw its last renewal. The client sent that earlier.
void LockDesk::end_old_leases() {
    const LocalTime now = process_.now();
    std::vector<Lapse> lapsed;
    for (const auto& [session, renewed] : machine_.renewals()) {
        Lease& lease = leases_[session];
        if (lease.renewed != renewed) lease = {renewed, now + machine_.table().ttl_of(session)};
        if (now < lease.due) continue;
        lease.due = now + run_.settings.election_min;  // the proposal may be refused or lost
        lapsed.push_back({session, renewed});
    }
    for (const Lapse& lapse : lapsed) propose(lapse);
}

void LockDesk::apply(Index index, std::string_view bytes) {
    using properties::PropertyId;
    witness_.look(false);
    const std::optional<Command> command = decode_command(bytes);
    const bool is_known = command && index <= witness_.log().index + farthest_apply;
    witness_.check(kinds::unknown_command, is_known, [&] {
        return fmt::format("applied {} bytes as entry {}, which nobody had proposed", bytes.size(),
                           index);
    });
    const bool is_next = index > machine_.applied();
    witness_.check(kinds::applied_twice, is_next, [&] {
        return fmt::format("applied entry {} after entry {}", index, machine_.applied());
    });
    if (!command || !is_known || !is_next) return;
    const Index skipped = run_.referee.state_at(index - 1).first;
    const Index before = machine_.applied();
    const lock::Outcome& outcome = machine_.apply(index, *command, bytes);
    witness_.applied(index, machine_.hash());
    witness_.check(kinds::entry_skipped, skipped <= before, [&] {
        return fmt::format("applied entry {} without the command in entry {}", index, skipped);
    });
    report(index, outcome);
    leases_.erase(outcome.ended);
    if (const auto* asked = std::get_if<Asked>(&*command))
        if (unanswered_.erase(asked->ticket) > 0) answer(*asked, outcome);
    for (const auto& [session, grant] : outcome.notices)
        if (queued_.erase({session, grant.seq}) > 0)
            answer(machine_.table().client_of(session),
                   {Operation::Acquire, AnswerStatus::Granted, session, grant.seq, grant.lock,
                    grant.token, RequestSeq()});
}

/// Only the first server that applies a command reports what it does to the locks.
void LockDesk::report(Index index, const lock::Outcome& outcome) {
    if (!run_.applier.first({LogIndex(index), Term(), machine_.hash()})) return;
    for (const events::Event& event : outcome.events) {
        // A Lapse may be void, so LOCK-3 counts the lease until one takes effect.
        const auto* ended = std::get_if<events::SessionEnded>(&event);
        if (ended != nullptr && ended->reason == events::EndReason::Expired)
            witness_.emit(events::ExpiryProposed{ended->session, ended->term, LogIndex(index)});
        witness_.emit(event);
    }
}

void LockDesk::restore(std::string_view state) {
    witness_.check(kinds::snapshot_damaged, machine_.restore(state), [&] {
        return fmt::format("restored a snapshot of {} bytes whose state is damaged", state.size());
    });
}

void LockDesk::answer(const Asked& asked, const lock::Outcome& outcome) {
    const wire::RequestReply& reply = outcome.answer;
    if (outcome.limit)
        witness_.emit(
            events::LimitMet{*outcome.limit, reply.operation, asked.client, reply.session});
    if (outcome.limit == events::Limit::RequestsPerSession)
        return send(asked.client, wire::Busy{reply.operation, reply.session, reply.seq, Nonce(),
                                             run_.settings.heartbeat});
    const auto renewed = [&](SendingNo sending) {
        if (reply.status == AnswerStatus::Ok)
            witness_.emit(events::RenewalAnswered{reply.session, sending, asked.client,
                                                  Term(leads_.value_or(0))});
    };
    if (const auto* open = std::get_if<wire::Open>(&asked.request)) {
        renewed(open->sending);
        send(asked.client, wire::OpenReply{open->nonce, open->sending, reply.status, reply.session,
                                           outcome.ttl, Duration::max(), run_.roster});
    } else if (const auto* renewal = std::get_if<wire::KeepAlive>(&asked.request)) {
        renewed(renewal->sending);
        wire::KeepAliveReply lease{reply.session, renewal->sending, reply.status, {}, {},
                                   run_.roster};
        if (reply.status == AnswerStatus::Ok) machine_.table().grants(reply.session, lease.grants);
        send(asked.client, std::move(lease));
    } else {
        if (reply.status == AnswerStatus::Queued) queued_.emplace(reply.session, reply.seq);
        answer(asked.client, reply);
    }
}

void LockDesk::answer(NodeId client, const wire::RequestReply& reply) {
    witness_.emit(events::Answered{reply.session, reply.seq, reply.token,
                                   LogIndex(machine_.applied()), reply.lock, client,
                                   reply.operation, reply.status});
    send(client, reply);
}

void LockDesk::turn_away(const Asked& asked, ServerId leader, bool outcome_unknown) {
    wire::NotLeader refusal = refusal_of(asked.request);
    if (leader != witness_.self() && leader <= run_.settings.servers.size())
        refusal.leader = NodeId(static_cast<std::uint32_t>(leader));
    refusal.outcome_unknown = outcome_unknown;
    refusal.roster = run_.roster;
    send(asked.client, std::move(refusal));
}

}  // namespace lockstep::raft_kit
