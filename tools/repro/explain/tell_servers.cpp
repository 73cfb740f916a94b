// Explains what servers did wrong: grants, elections, logs and confirmations.
#include "core/base/format.hpp"
#include "properties/raft/storage.hpp"
#include "tools/repro/explain/replicas.hpp"
#include "tools/repro/explain/traces/traces.hpp"

#include <algorithm>
#include <map>
#include <set>

namespace lockstep::repro {
namespace {

/// Returns where the process last stopped between the two places, or `nowhere`.
Place stopped_between(const Telling& t, sim::ProcessId process, Place from, Place to) {
    Place last = nowhere;
    for (const SpanTale& down : t.log.downs())
        if (down.process == process && from < down.from && down.from < to) last = down.from;
    return last;
}

/// A server that voted for two candidates in one term.
struct TwoVotes {
    sim::ProcessId voter;
    Place first = nowhere;
    Place second = nowhere;
};

TwoVotes two_votes(const Telling& t, Term term) {
    std::map<sim::ProcessId, Place> votes;
    for (Place place = 0; place <= t.at && place < t.log.size(); ++place) {
        const auto* vote = t.log.event<events::VoteCast>(place);
        if (vote == nullptr || vote->term != term) continue;
        const auto [known, first] = votes.emplace(t.log.process(place), place);
        if (first) continue;
        if (t.log.event<events::VoteCast>(known->second)->candidate != vote->candidate)
            return {t.log.process(place), known->second, place};
    }
    return {};
}

/// Looks for a server that voted twice in the term, and blames it. Returns false if there is none.
bool blame_voter(Telling& t, Term term) {
    const TwoVotes votes = two_votes(t, term);
    if (votes.second == nowhere) return false;
    const auto* first = t.log.event<events::VoteCast>(votes.first);
    const auto* second = t.log.event<events::VoteCast>(votes.second);
    const Place stopped = stopped_between(t, votes.voter, votes.first, votes.second);
    t.about(votes.voter);
    t.step(votes.first, Rank::Needed);
    t.step(votes.second, Rank::Needed);
    t.troubles({votes.voter}, votes.first, votes.second, Rank::Linked);
    t.pivot = fmt::format(
        "{} voted for {} in term {} at {}.{} It also voted for {} in the same term at {}.",
        t.name(votes.voter), t.name(first->candidate), term.value, t.words.when(votes.first),
        stopped == nowhere
            ? ""
            : fmt::format(" It stopped at {} and started again.", t.words.when(stopped)),
        t.name(second->candidate), t.words.when(votes.second));
    const auto* found =
        t.log.event<events::Recovered>(last_of<events::Recovered>(t, votes.voter, votes.second));
    const bool forgot = stopped != nowhere && (found == nullptr || found->term != term ||
                                               found->vote != first->candidate);
    t.looks_like =
        forgot ? "a server that forgot its vote" : "a server that votes twice in one term";
    const Place transfer = last_of<events::TransferBegan>(t, votes.voter, votes.second);
    if (const auto* began = t.log.event<events::TransferBegan>(transfer);
        began != nullptr && began->successor == second->candidate && stopped == nowhere) {
        t.step(transfer, Rank::Needed);
        add_fact(t, fmt::format("It had begun to hand leadership to {} at {}.",
                                t.name(began->successor), t.words.when(transfer)));
    }
    t.decide(forgot ? stopped : votes.second);
    return true;
}

/// Blames the new leader at the violation if no majority of its voters has voted for it.
void blame_too_few_votes(Telling& t, Term term) {
    const sim::ProcessId leader = t.log.process(t.at);
    const auto voters = voters_of(t, leader, t.at);
    std::set<sim::ProcessId> supporters;
    for (Place place = 0; place <= t.at; ++place)
        if (const auto* vote = t.log.event<events::VoteCast>(place))
            if (vote->term == term && vote->candidate == leader)
                supporters.insert(t.log.process(place));
    const auto votes = static_cast<std::size_t>(
        std::ranges::count_if(voters, [&](auto voter) { return supporters.contains(voter); }));
    const std::size_t needed = voters.size() / 2 + 1;
    // Other services report their leaders, but no votes.
    if (votes >= needed || (supporters.empty() && t.violation.id != properties::PropertyId::Raft8))
        return;
    t.pivot = fmt::format("{} had only {} of the {} votes that it needed when it became leader.",
                          t.name(leader), votes, needed);
    t.looks_like = supporters.size() >= needed
                       ? "a candidate that counts on other voters than those in its log"
                       : "a leader without a majority of votes";
    t.step(last_of<events::MembersChanged>(t, leader, t.at), Rank::Needed);
}

/// Adds what happened to the servers since `from`: elections, truncated logs, crashes, disk faults.
void server_history(Telling& t, const std::vector<sim::ProcessId>& servers, Place from) {
    t.elections(from, t.at, Rank::Linked);
    t.troubles(servers, from, t.at, Rank::Linked);
    for (Place place = from; place < t.at; ++place) {
        const sim::ProcessId process = t.log.process(place);
        if (!std::ranges::contains(servers, process)) continue;
        if (t.log.event<events::Truncated>(place) != nullptr ||
            t.log.event<events::TornTailCut>(place) != nullptr)
            t.step(place, Rank::Linked);
        const auto* recovered = t.log.event<events::Recovered>(place);
        if (recovered != nullptr && recovered->last_index) t.step(place, Rank::Helpful);
    }
}

/// Says so if the server has loaded a snapshot since `from`.
void tell_snapshot(Telling& t, sim::ProcessId server, Place from) {
    const Place loaded = last_snapshot_load(t, server);
    if (loaded == nowhere || loaded < from) return;
    t.step(loaded, Rank::Needed);
    add_fact(t, fmt::format("{} had taken its state from a snapshot at {}.", t.name(server),
                            t.words.when(loaded)));
}

/// Returns where the server made the record that recovery refuses with this note, or `nowhere`.
Place refused_record(const Telling& t, sim::ProcessId server, const harness::MessageLine& refusal) {
    for (Place place = t.at; place-- > 0;) {
        const harness::MessageLine* note = t.log.note(place, world::NoteKind::BadRecord);
        if (note != nullptr && t.log.process(place) == server && note->topic == refusal.topic)
            return place;
    }
    return nowhere;
}

/// Either the file or the recovery is wrong. Events cannot tell which.
void tell_refusal(Telling& t, sim::ProcessId server, bool restarted) {
    t.broke = t.harm = fmt::format("{} {} start again: its recovery refuses its log file",
                                   t.name(server), restarted ? "cannot" : "could not");
    if (const harness::MessageLine* note = t.log.note(t.at - 1, world::NoteKind::Refusal)) {
        t.step(t.at - 1, Rank::Needed);
        t.pivot = fmt::format("{} {}. ", t.name(server), note->text);
        if (const Place made = refused_record(t, server, *note); made != nowhere) {
            t.decide(made);
            t.pivot += fmt::format(
                "The file is intact: recovery refuses a record as the server made it at {}. Either "
                "that record is wrong, or recovery is.",
                t.words.when(made));
            if (!t.violation.excused_by)
                t.looks_like = "a server that writes what its own recovery refuses";
            return;
        }
    }
    if (restarted) t.broke = t.violation.evidence;
    if (!t.violation.excused_by)
        t.pivot += "Either the file is wrong, or recovery refuses a good file.";
    else if (!t.pivot.empty())
        t.pivot.pop_back();
}

}  // namespace

bool blame_lost_entry(Telling& t, const std::vector<sim::ProcessId>& servers, LogIndex index) {
    for (const sim::ProcessId server : servers) {
        const Place stored = t.last<events::LogDurable>(t.at, [&](const auto& e, Place place) {
            return t.log.process(place) == server && e.index >= index;
        });
        const Place lost = t.last<events::Recovered>(t.at, [&](const auto& e, Place place) {
            return t.log.process(place) == server && place > stored && e.last_index < index;
        });
        const Place removed = t.last<events::Truncated>(lost, [&](const auto& e, Place place) {
            return t.log.process(place) == server && place > stored && e.from <= index;
        });
        if (lost == nowhere || removed != nowhere) continue;
        t.step(stored, Rank::Needed);
        t.pivot = fmt::format(
            "{} had reported entry {} as durable at {}, but restarted without it at {}.",
            t.name(server), index.value, t.words.when(stored), t.words.when(lost));
        t.looks_like = "a log entry that was counted as durable, but lost in a restart";
        t.decide(lost);
        return true;
    }
    return false;
}

bool blame_unelected_leader(Telling& t) {
    const auto& leaders = t.log.leaders();
    for (auto leader = leaders.rbegin(); leader != leaders.rend(); ++leader) {
        if (leader->from > t.at) continue;
        const auto earlier = std::find_if(leader + 1, leaders.rend(), [&](const LeaderTale& other) {
            return other.term >= leader->term;
        });
        if (earlier == leaders.rend() ||
            voters_of(t, leader->server, leader->from) != std::vector{leader->server})
            continue;
        t.about(leader->server);
        t.step(earlier->from, Rank::Needed);
        t.step(earlier->to, Rank::Linked);
        t.step(last_of<events::MembersChanged>(t, leader->server, leader->from), Rank::Needed);
        add_fact(t, fmt::format("{} was the only voter at {}, and began to lead term {} without a "
                                "new election. {} had led term {} since {}.",
                                t.name(leader->server), t.words.when(leader->from),
                                leader->term.value, t.name(earlier->server), earlier->term.value,
                                t.words.when(earlier->from)));
        t.looks_like = "a sole voter that leads without starting a new term";
        t.decide(leader->from);
        return true;
    }
    return false;
}

void tell_grants(Telling& t) {
    LockId lock;
    if (const auto* granted = t.log.event<events::Granted>(t.at)) lock = granted->lock;
    if (const auto* told = t.log.event<events::GrantTold>(t.at)) lock = told->lock;
    if (!lock) return tell_evidence(t);
    const HoldTale* newer = nullptr;
    const HoldTale* older = nullptr;
    for (const HoldTale& hold : t.log.holds()) {
        if (hold.lock != lock || hold.began() > t.at) continue;
        if (hold.granted == t.at || hold.told == t.at)
            newer = &hold;
        else if (hold.freed > t.at || older == nullptr || older->freed <= t.at)
            older = &hold;
    }
    if (newer == nullptr || older == nullptr) return tell_evidence(t);
    if (older->freed <= t.at || newer->granted == nowhere) return tell_evidence(t);
    t.about(*newer);
    t.about(*older);
    const bool failover = t.log.elected_between(older->began(), t.at);
    t.broke = t.violation.evidence;
    t.harm = fmt::format("{} was granted to {} at {}{}", t.words.lock(lock), t.name(newer->worker),
                         t.words.when(newer->granted), t.words.in_brackets(newer->token));
    t.harm +=
        fmt::format(" while {} held it ({}since {})", t.name(older->worker),
                    t.words.names().token(older->token, "", ", "), t.words.when(older->granted));
    const Place from = older->began();
    t.step(from, Rank::Needed);
    t.step(older->told, Rank::Helpful);
    t.step(newer->granted, Rank::Needed);
    std::vector<sim::ProcessId> servers;
    for (const LeaderTale& leader : t.log.leaders())
        if (leader.from <= t.at && from <= leader.to) servers.push_back(leader.server);
    server_history(t, servers, from);
    t.fencing = fencing_of(t, {older});
    const Place stray = t.last<events::HoldEnded>(t.at, [&](const auto& e, Place place) {
        return place > from && e.lock == lock && e.session == older->session &&
               e.token != older->token;
    });
    if (const auto* ended = t.log.event<events::HoldEnded>(stray)) {
        t.pivot = fmt::format(
            "Entry {} was meant for the hold with token {}, but token {} held the lock.",
            ended->index.value, ended->token.value, older->token.value);
        t.looks_like = "an end of a hold that hit another grant";
        return t.decide(stray);
    }
    t.pivot = fmt::format("No log entry in between had ended {}'s grant.", t.name(older->worker));
    tell_snapshot(t, t.log.process(newer->granted), from);
    t.looks_like = failover ? "a grant lost in failover" : "a lock granted twice";
    if (failover)
        for (const LeaderTale& leader : t.log.leaders())
            if (from < leader.from && leader.from < t.at) t.decide(leader.from);
    if (!failover) t.decide(newer->granted);
    if (failover) blame_lost_commit(t);
}

void tell_elections(Telling& t) {
    Term term;
    if (const auto* leader = t.log.event<events::BecameLeader>(t.at)) term = leader->term;
    if (const auto* vote = t.log.event<events::VoteCast>(t.at)) term = vote->term;
    if (!term) return tell_evidence(t);
    t.broke = t.violation.evidence;
    t.about(t.log.process(t.at));
    std::vector<std::string> leaders;
    for (const LeaderTale& leader : t.log.leaders()) {
        if (leader.term != term || leader.from > t.at) continue;
        leaders.push_back(t.name(leader.server));
        t.about(leader.server);
        t.step(leader.from, Rank::Needed);
    }
    for (Place place = 0; place <= t.at; ++place)
        if (const auto* vote = t.log.event<events::VoteCast>(place); vote && vote->term == term)
            t.step(place, Rank::Linked);
    t.step(t.at, Rank::Needed);
    const bool elected = t.log.event<events::BecameLeader>(t.at) != nullptr;
    if (leaders.size() > 1)
        t.harm = fmt::format(
            "{} both lead term {} from {} on: each may grant a lock that the other has already "
            "granted",
            t.words.listed(leaders), term.value, t.words.when(t.at));
    else if (elected)
        t.harm = fmt::format("{} leads term {}, although another server may win that term, too",
                             t.words.who(t.at), term.value);
    else
        t.harm = fmt::format("{} may give two candidates a majority in term {}", t.words.who(t.at),
                             term.value);
    if (blame_voter(t, term) || (leaders.size() > 1 && blame_unelected_leader(t))) return;
    if (elected && t.settings.shards == 1) blame_too_few_votes(t, term);
    t.decide(t.at);
}

void tell_logs(Telling& t) {
    t.broke = t.violation.evidence;
    const sim::ProcessId process = t.log.process(t.at);
    t.about(process);
    Place other = nowhere;
    std::uint64_t index = 0;
    if (const auto* applied = t.log.event<events::Applied>(t.at)) {
        index = applied->index.value;
        other = t.witness<events::Applied>();
        if (other != nowhere && t.log.process(other) == process)
            t.harm = fmt::format("{} applies log entry {} again, and gets another table of locks",
                                 t.name(process), index);
        else if (other != nowhere)
            t.harm = fmt::format("{} and {} have different tables of locks after log entry {}",
                                 t.name(t.log.process(other)), t.name(process), index);
    } else if (const auto* appended = t.log.event<events::Appended>(t.at)) {
        index = appended->index.value;
        other = t.witness<events::Appended>();
        if (other != nowhere && t.log.process(other) == process)
            t.harm = fmt::format("{} has appended two different entries {} in term {}",
                                 t.name(process), index, appended->term.value);
        else if (other != nowhere)
            t.harm = fmt::format("the logs of {} and {} differ at index {}",
                                 t.name(t.log.process(other)), t.name(process), index);
    } else if (const auto* leader = t.log.event<events::BecameLeader>(t.at)) {
        index = leader->last_index.value + 1;
        t.harm =
            fmt::format("{} leads term {}, but its log lacks committed entries: grants may be lost",
                        t.name(process), leader->term.value);
    }
    std::vector<sim::ProcessId> servers{process};
    if (other != nowhere) {
        t.about(t.log.process(other));
        servers.push_back(t.log.process(other));
    }
    for (const sim::ProcessId named : t.mentions().of<sim::ProcessId>()) servers.push_back(named);
    const Place from = other != nowhere ? std::min(other, t.at) : Place{0};
    server_history(t, servers, from);
    t.step(t.at, Rank::Needed);
    if (blame_lost_entry(t, servers, LogIndex(index))) return;
    show_last_commit(t);
    if (t.violation.id == properties::PropertyId::Raft3 && blame_unelected_leader(t)) return;
    if (t.violation.id == properties::PropertyId::Raft4) blame_lost_commit(t);
    if (t.violation.id != properties::PropertyId::Raft5) return;
    if (blame_different_entries(t, other)) return;
    // A snapshot that the other server loaded later has no part in the state that was compared.
    if (other != nowhere && t.log.process(other) != process &&
        last_snapshot_load(t, t.log.process(other)) < other)
        tell_snapshot(t, t.log.process(other), 0);
    tell_snapshot(t, process, 0);
}

void tell_storage(Telling& t) {
    const sim::ProcessId server = t.log.process(t.at);
    const auto own = [&](const auto&, Place place) { return t.log.process(place) == server; };
    const auto* would = t.log.event<events::WouldRecover>(t.at);
    t.about(server);
    t.step(t.at, Rank::Needed);
    if (would == nullptr) t.step(stopped_between(t, server, 0, t.at), Rank::Needed);
    const Place compacted = t.last<events::Compacted>(t.at, own);
    t.step(compacted, Rank::Linked);
    t.step(t.last<events::Truncated>(t.at, own), Rank::Linked);
    for (Place place = 0; place < t.at; ++place)
        if (t.log.note(place, world::NoteKind::BadRecord) != nullptr &&
            t.log.process(place) == server)
            t.decide(place);
    t.troubles({server}, compacted == nowhere ? Place{0} : compacted, t.at, Rank::Linked);
    if (t.log.event<events::StorageRefused>(t.at) != nullptr || (would && would->refused))
        return tell_refusal(t, server, would == nullptr);
    t.broke = t.violation.evidence;
    t.harm = fmt::format("{} does not recover votes or log entries that other servers rely on",
                         t.name(server));
    t.step(kinds::entries_lost.describes(t.violation) ||
                   kinds::entries_not_durable.describes(t.violation)
               ? t.last<events::LogDurable>(t.at, own)
               : t.last<events::VoteCast>(t.at, own),
           Rank::Needed);
    if (!t.violation.excused_by)
        t.pivot = "Either the data is not on the disk, or recovery does not read it back.";
}

void tell_quorum(Telling& t) {
    t.broke = t.violation.evidence;
    const sim::ProcessId server = t.log.process(t.at);
    t.about(server);
    t.step(t.at, Rank::Needed);
    if (const auto* renewal = t.log.event<events::RenewalAnswered>(t.at)) {
        t.about(renewal->client);
        t.harm = fmt::format(
            "{} renewed the lease of {} at {} without knowing whether it was still the leader: a "
            "new leader may grant the client's locks to others",
            t.name(server), t.words.client(renewal->session), t.words.when(t.at));
        const SessionTale* session = t.log.session(renewal->session);
        if (session == nullptr) return;
        const LeaseAccount account = account_for(t, *session);
        if (account.flawed) t.broke = t.harm;  // the account has all facts of the evidence
        t.pivot = account.pivot;
        t.looks_like = account.looks_like;
        return;
    }
    const auto* answered = t.log.event<events::Answered>(t.at);
    if (answered == nullptr) return tell_evidence(t);
    t.about(answered->client);
    if (answered->lock) t.focus.locks.insert(answered->lock);
    t.harm = fmt::format(
        "{} answered {} at {} with a result that may be lost: no majority has it on disk",
        t.name(server),
        answered->session ? t.words.client(answered->session) : t.name(answered->client),
        t.words.when(t.at));
    t.elections(0, t.at, Rank::Helpful);
    t.troubles({server}, 0, t.at, Rank::Helpful);
    tell_missing_copies(t, answered->applied);
}

}  // namespace lockstep::repro
