#include "core/server/server.hpp"

#include "core/base/assert.hpp"
#include "core/base/overloaded.hpp"
#include "core/lock/first_layout.hpp"

#include <algorithm>

namespace lockstep::server {
namespace {

template <class T>
[[gnu::noinline]] void move_each(std::vector<T>& from, std::vector<T>& to) {
    for (T& element : from) to.push_back(std::move(element));
    from.clear();
}

/// Moves all elements of `from` to the end of `to`. In most steps `to` is empty, and a swap is
/// enough.
template <class T>
[[gnu::always_inline]] inline void move_to_end(std::vector<T>& from, std::vector<T>& to) {
    if (from.empty()) return;
    if (to.empty())
        to.swap(from);
    else
        move_each(from, to);
}

/// Peers get this snapshot, so it must have today's layout.
const raft::Snapshot& migrated(raft::Snapshot& snapshot) {
    lock::first_layout::migrate(snapshot.state, snapshot.state_hash);
    return snapshot;
}

}  // namespace

raft::Config Server::raft_config() {
    raft::Config raft = config_.raft;
    raft.opening_command = lock::encode_settings({config_.limits});
    return raft;
}

// `table_` must be initialised before `replica_`, which moves from `stored`. The order of the
// members ensures this.
Server::Server(Config config, raft::Stored stored, Prng prng, LocalTime now, Effects& effects)
    : config_(std::move(config)),
      table_(table_of(migrated(stored.snapshot), config_.limits)),
      replica_(raft_config(), std::move(stored), prng, now, raft_) {
    LOCKSTEP_ASSERT(config_.ttl_min.ns > 0 && config_.ttl_min <= config_.ttl_max, "min={} max={}",
                    config_.ttl_min.ns, config_.ttl_max.ns);
    follow_members(now);
    settle(now, effects);
}

void Server::step(Input&& input, LocalTime now, Effects& effects) {
    std::visit(Overloaded{
                   [&](Tick&&) {
                       replica_.step(raft::Tick{}, now, raft_);
                       if (chores_due_ <= now) do_chores(now);
                   },
                   [&](PeerMessage&& m) { step(m.from, std::move(m.message), now, effects); },
                   [&](ClientRequest&& m) { on_request(m.from, m.request, now, effects); },
                   [&](Persisted&& m) { replica_.step(raft::Persisted{m.id}, now, raft_); },
                   // The replica ignores those of clients, which repeat their requests.
                   [&](LinkReset&& m) { replica_.step(raft::LinkReset{m.peer}, now, raft_); },
               },
               std::move(input));
    end_step(now, effects);
}

void Server::step(NodeId from, raft::Message&& message, LocalTime now, Effects& effects) {
    if (can_apply(message)) replica_.step(from, std::move(message), now, raft_, this);
    if (!discarded_.empty()) plan_chores(now);
    end_step(now, effects);
}

[[gnu::always_inline]] inline void Server::end_step(LocalTime now, Effects& effects) {
    settle(now, effects);
    if (serves() && (leading_->next_due() <= now || leading_->hands_over)) attend(now, effects);
}

/// Does what timers have made due, and what has waited for a transfer that failed.
[[gnu::noinline]] void Server::attend(LocalTime now, Effects& effects) {
    if (replica_.transfers()) return;
    if (std::exchange(leading_->hands_over, false)) {
        limit_text(now);
        take_held(now, effects);
        settle(now, effects);
        if (!serves()) return;
    }
    end_due(now, effects);
    settle(now, effects);
}

/// False if the message has a command or snapshot that this server does not understand. Once that
/// was stored, the server could neither go on nor restart.
[[gnu::always_inline]] inline bool Server::can_apply(const raft::Message& message) {
    if (const auto* append = std::get_if<raft::AppendRequest>(&message)) {
        for (const raft::Entry& entry : append->entries)
            if (!entry.command.empty() && commands_.decode(entry) == nullptr &&
                !lock::decode_order(entry.command.bytes()) &&
                !lock::decode_settings(entry.command.bytes()) &&
                entry.kind == raft::EntryKind::Command)
                return false;
    } else if (const auto* sent = std::get_if<raft::SnapshotRequest>(&message)) {
        return sent->total > 0 || is_table(sent->snapshot);
    }
    return true;
}

std::optional<LogIndex> Server::submit(const lock::Order& order, LocalTime now, Effects& effects) {
    if (!serves()) return std::nullopt;
    encoded_.clear();
    lock::encode(order, encoded_);
    const auto index = replica_.propose(Blob::copy_of(encoded_.bytes()), now, raft_);
    end_step(now, effects);
    return index;
}

std::optional<LogIndex> Server::submit_beyond_limits(const lock::Order& order, LocalTime now,
                                                     Effects& effects) {
    if (!serves()) return std::nullopt;
    const std::uint64_t most = leading_->full ? 0 : config_.limits.sessions;
    const std::uint64_t unapplied = replica_.last_index().value - table_.applied().value;
    if (table_.session_count() + unapplied < most) return submit(order, now, effects);
    if (!limit_sessions(UINT64_MAX, now)) return std::nullopt;
    encoded_.clear();
    lock::encode(order, encoded_);
    const auto index = replica_.propose(Blob::copy_of(encoded_.bytes()), now, raft_);
    limit_sessions(most, now);
    end_step(now, effects);
    return index;
}

bool Server::end_delay(const lock::Hold& after, LocalTime now, Effects& effects) {
    if (!serves()) return false;
    const lock::EndDelay end{after.lock, after.token, leading_->term};
    const bool proposed = replica_.propose(lock::encode(end), now, raft_).has_value();
    end_step(now, effects);
    return proposed;
}

[[gnu::flatten]] LocalTime Server::wake_at() const {
    const LocalTime replica = std::min(replica_.wake_at(), chores_due_);
    return serves() && !leading_->hands_over ? std::min(replica, leading_->next_due()) : replica;
}

/// Handles the effects of the replica, and the effects that follow from them, until there are none
/// left.
[[gnu::always_inline]] inline void Server::settle(LocalTime now, Effects& effects) {
    while (true) {
        follow_leadership(effects);
        move_to_end(raft_.send, effects.to_peers);
        move_to_end(raft_.persist, effects.persist);
        move_to_end(raft_.events, effects.events);
        if (raft_.install.index) restore(now);
        if (raft_.committed.empty() && raft_.confirmed.empty()) return;
        take_decisions(now, effects);
    }
}

/// Creates the state of a leader after an election, and deletes it when this server stops leading.
/// All waiting requests are then answered with NotLeader. Another leader may still commit their
/// entries. The client repeats its request there, and the request takes effect only once.
[[gnu::always_inline]] inline void Server::follow_leadership(Effects& effects) {
    const bool leads = replica_.leads();
    if (leading_ ? !leads || replica_.term() != leading_->term : leads) change_leadership(effects);
}

[[gnu::noinline]] void Server::change_leadership(Effects& effects) {
    if (leading_) {
        for (const Proposal& p : leading_->proposals) not_leader(p.from, p.request, effects, true);
        for (const Unconfirmed& u : leading_->unconfirmed) not_leader(u.from, u.request, effects);
        for (const Held& h : leading_->held) not_leader(h.from, h.request, effects);
        leading_.reset();
    }
    if (replica_.leads()) leading_.emplace(replica_.term());
}

/// Handles committed entries and confirmations. This may cause new effects of the replica.
[[gnu::noinline]] void Server::take_decisions(LocalTime now, Effects& effects) {
    committed_.swap(raft_.committed);
    confirmed_.swap(raft_.confirmed);
    for (const raft::Entry& entry : committed_) apply(entry, now, effects);
    // Handle confirmations after the entries: a confirmed answer must reflect everything that was
    // committed before its request.
    for (const raft::Confirmation& c : confirmed_) on_confirmation(c, now, effects);
    if (serves()) limit_text(now);
    if (serves() && !leading_->held.empty() && !leading_->hands_over) take_held(now, effects);
    if (!committed_.empty()) compact_if_due(now);
    committed_.clear();
    confirmed_.clear();
}

/// Limits the table's bytes by its limit of sessions, which members of every version apply alike.
void Server::limit_text(LocalTime now) {
    const bool full = table_.text_bytes() >= config_.text_bytes;
    if (full != leading_->full && limit_sessions(full ? 0 : config_.limits.sessions, now))
        leading_->full = full;
}

bool Server::limit_sessions(std::uint64_t most, LocalTime now) {
    lock::Limits limits = config_.limits;
    limits.sessions = most;
    return replica_.propose(lock::encode_settings({limits}), now, raft_).has_value();
}

[[gnu::always_inline]] inline void Server::apply(const raft::Entry& entry, LocalTime now,
                                                 Effects& effects) {
    if (entry.command.empty() || entry.kind == raft::EntryKind::Members) {
        table_.skip(entry.index);
        outcome_.clear();
        follow_members(now);
    } else if (const lock::Command* command = commands_.decode(entry)) {
        table_.apply(*command, entry.index, entry.term, outcome_);
    } else {
        apply_other(entry, effects);
    }
    applied_bytes_ += entry.command.size();
    effects.events.emplace_back(events::Applied{entry.index, entry.term, table_.state_hash()});
    for (const events::Event& event : outcome_.events) effects.events.push_back(event);
    if (!leading_) return;

    if (leading_->ready) {
        follow_outcome(now);
        answer_applied(entry, effects);
        tell_waiters(effects);
    } else if (entry.term == leading_->term) {
        become_ready(now, effects);
    }
}

/// Applies an entry with an order or with settings.
[[gnu::noinline]] void Server::apply_other(const raft::Entry& entry, Effects& effects) {
    if (const auto order = lock::decode_order(entry.command.bytes())) {
        table_.apply(*order, entry.index, outcome_);
        if (serves())
            effects.decisions.push_back(
                {entry.index, outcome_.answer, bool(outcome_.opened), outcome_.ttl});
        return;
    }
    const auto settings = lock::decode_settings(entry.command.bytes());
    LOCKSTEP_ASSERT(settings, "index={} bytes={}", entry.index, entry.command.size());
    table_.configure(*settings, entry.index);
    outcome_.clear();
}

}  // namespace lockstep::server
