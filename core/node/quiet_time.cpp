#include "core/node/quiet_time.hpp"

#include "core/node/ask.hpp"
#include "core/node/config.hpp"

#include <algorithm>

namespace lockstep::node {

void QuietTime::follow(server::Server& server, LocalTime now, server::Effects& effects) {
    const lock::Table& table = server.table();
    if (over_ || !table.applied()) return;  // a new member has no table yet
    over_ = !table.number_of(quiet_lock);
    if (over_) return;
    if (!delayed_.lock) begin(table, now);
    read_notes(server.replica().log(), now);
    if (server.serves()) lead(server, now, effects);
}

Duration QuietTime::left(LocalTime now) const {
    if (over_ || !delayed_.lock) return {};
    return milliseconds(std::max<std::int64_t>(((ends_at_ - now).ns + million - 1) / million, 1));
}

void QuietTime::begin(const lock::Table& table, LocalTime now) {
    const LockId lock = table.number_of(quiet_lock);
    table.for_each_lock([&](const lock::Hold& hold, Duration delay) {
        if (hold.lock != lock) return;
        delayed_ = hold;
        ends_at_ = now + delay;
        note_every_ = std::min(delay / 16, seconds(5));
        note_at_ = now + note_every_;
    });
}

void QuietTime::read_notes(const raft::Log& log, LocalTime now) {
    // A new leader may have replaced entries that were read. It does no harm to read a note again.
    if (!log.has(read_, read_term_)) read_ = LogIndex();
    for (read_ = std::max(read_, log.base_index()); read_ < log.last_index();) {
        read_ = read_.next();
        const raft::Entry& entry = log.entry_at(read_);
        read_term_ = entry.term;
        if (entry.kind != raft::EntryKind::Command) continue;
        const auto note = lock::decode_order(entry.command.bytes());
        if (note && note->name.text() == quiet_lock && note->ttl < ends_at_ - now)
            ends_at_ = now + note->ttl;
    }
}

void QuietTime::lead(server::Server& server, LocalTime now, server::Effects& effects) {
    const Term term = server.replica().term();
    if (now >= ends_at_) {
        if (ended_in_ != term && server.end_delay(delayed_, now, effects)) ended_in_ = term;
    } else if (now >= note_at_) {
        // Nobody holds the lock, so this release frees nothing.
        const lock::Order note{
            .kind = lock::Order::Kind::Release, .name = blob_of(quiet_lock), .ttl = ends_at_ - now};
        if (server.submit(note, now, effects)) note_at_ = now + note_every_;
    }
}

}  // namespace lockstep::node
