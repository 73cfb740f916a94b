#include "core/base/assert.hpp"
#include "core/server/server.hpp"

#include <algorithm>
#include <utility>

/// Takes and installs snapshots. No step does work for the whole of a large table: the server
/// writes and frees it in slices, and reads it as its pieces arrive.
namespace lockstep::server {
namespace {

/// So a snapshot ends before the next is due, also on a server that is too busy for its ticks.
constexpr std::size_t items_for_each_entry = 8;
/// Enough room for a session or a lock without its text, unless it has many answers or waiters.
constexpr std::size_t usual_item_bytes = 128;

bool fits(const lock::Table& table, const raft::Snapshot& snapshot) {
    return table.applied() == snapshot.index && table.state_hash() == snapshot.state_hash;
}

}  // namespace

bool Server::is_table(const raft::Snapshot& snapshot) {
    const auto table = lock::Table::decode(snapshot.state.bytes());
    return table && fits(*table, snapshot);
}

lock::Table Server::table_of(const raft::Snapshot& snapshot, const lock::Limits& limits) {
    if (!snapshot.index) return lock::Table(limits);
    auto table = lock::Table::decode(snapshot.state.bytes(), limits);
    LOCKSTEP_ASSERT(table.has_value(), "index={} bytes={}", snapshot.index, snapshot.state.size());
    LOCKSTEP_ASSERT(fits(*table, snapshot), "applied={} hash={:016x}; expected {} and {:016x}",
                    table->applied().value, table->state_hash(), snapshot.index.value,
                    snapshot.state_hash);
    return *std::move(table);
}

void Server::compact_if_due(LocalTime now) {
    const LogIndex applied = table_.applied();
    if (incoming_ && incoming_->index <= applied) {
        drop_incoming();
        plan_chores(now);
    }
    if (taking_) take_slice(items_for_each_entry * committed_.size(), now);
    if (taking_) return;
    const LogIndex first = replica_.first_index();
    const bool large = table_.size() > config_.large_table;
    if (applied_bytes_ < config_.log_bytes) {
        if (applied <= first || applied.value - first.value <= config_.snapshot_every) return;
        // A snapshot costs as much as the table is large. Spread that cost over as many entries.
        if (large && applied.value - first.value <= table_.size()) return;
    }
    applied_bytes_ = 0;
    if (large) {
        table_.freeze();
        taking_ = Taking{applied, table_.state_hash(),
                         Blob::Builder(table_.text_bytes() + usual_item_bytes * table_.size())};
        plan_chores(now);
    } else {
        Writer state;
        table_.encode(state);
        replica_.compact(applied, table_.state_hash(), Blob::copy_of(state.bytes()), now, raft_);
    }
}

void Server::take_slice(std::size_t items, LocalTime now) {
    LOCKSTEP_ASSERT(taking_, "applied={}", table_.applied().value);
    taking_->slice.clear();
    const bool done = table_.write_frozen(taking_->slice, items);
    taking_->state.append(taking_->slice.bytes());
    if (!done) return;
    replica_.compact(taking_->index, taking_->state_hash, taking_->state.finish(), now, raft_);
    taking_.reset();
}

void Server::do_chores(LocalTime now) {
    const std::size_t slice = std::max<std::size_t>(config_.large_table, 1);
    if (taking_) {
        take_slice(slice, now);
        if (!taking_) compact_if_due(now);
    } else if (!discarded_.empty() && discarded_.front().discard(slice)) {
        discarded_.pop_front();
    }
    chores_due_ = LocalTime::never();
    plan_chores(now);
}

void Server::plan_chores(LocalTime now) {
    if (taking_ || !discarded_.empty())
        chores_due_ =
            std::min(chores_due_, now + std::max(config_.raft.heartbeat / 100, Duration{1}));
}

bool Server::read_piece(const raft::Snapshot& piece, std::uint64_t offset, std::uint64_t total) {
    if (offset == 0) {
        drop_incoming();
        incoming_ = Incoming{piece.index, lock::TableDecoder(config_.limits)};
    }
    if (!incoming_) return false;
    lock::TableDecoder& decoder = incoming_->decoder;
    decoder.take(piece.state.bytes());
    if (offset + piece.state.size() < total) return true;
    if (decoder.complete() && fits(decoder.table(), piece)) return true;
    drop_incoming();
    return false;
}

void Server::restore(LocalTime now) {
    const raft::Snapshot snapshot = std::exchange(raft_.install, {});
    LOCKSTEP_ASSERT(snapshot.index > table_.applied(), "index={} applied={}", snapshot.index,
                    table_.applied().value);
    LOCKSTEP_ASSERT(!leading_, "term={}", leading_->term.value);
    LOCKSTEP_SOMETIMES(taking_.has_value(),
                       "a leader's snapshot overtakes the one that a server is writing");
    taking_.reset();
    applied_bytes_ = 0;
    discard(std::move(table_));
    if (incoming_ && incoming_->decoder.complete() && fits(incoming_->decoder.table(), snapshot)) {
        table_ = std::move(incoming_->decoder.table());
        incoming_.reset();
    } else {
        table_ = table_of(snapshot, config_.limits);
    }
    plan_chores(now);
    follow_members(now);
}

void Server::drop_incoming() {
    if (incoming_) discard(std::move(incoming_->decoder.table()));
    incoming_.reset();
}

/// Call plan_chores() before the step ends.
void Server::discard(lock::Table table) {
    if (table.size() > config_.large_table) discarded_.push_back(std::move(table));
}

}  // namespace lockstep::server
