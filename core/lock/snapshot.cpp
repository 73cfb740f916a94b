#include "core/lock/table.hpp"

#include <utility>

/// Writes the table as bytes: sessions with their kept answers, locks with their queues, the nonces
/// of ended sessions, and callers. Everything is in ascending order, so that equal tables have
/// equal bytes. decoder.cpp reads them back.
namespace lockstep::lock {

void Table::encode_start(Writer& out) const {
    out.id(applied_);
    out.boolean(configured_);
    if (configured_) encode_limits(limits_, out);
    out.varint(sessions_.size());
}

void Table::encode_session(SessionId id, const Session& session, Writer& out) {
    out.id(id);
    out.id(session.client);
    out.id(session.nonce);
    out.duration(session.ttl);
    out.duration(session.hold_max);
    out.id(session.mark);
    out.boolean(session.checkpoint.has_value());
    if (session.checkpoint) out.duration(*session.checkpoint);
    out.varint(session.kept.size());
    for (const auto& [seq, kept] : session.kept) {
        out.id(seq);
        out.u8(static_cast<std::uint8_t>(kept.operation));
        out.u8(static_cast<std::uint8_t>(kept.status));
        out.id(kept.lock);
        out.id(kept.token);
        out.id(kept.other_seq);
        out.boolean(kept.cancel_seen);
    }
}

void Table::encode_lock(LockId id, const Lock& lock, Writer& out) {
    out.id(id);
    out.id(lock.holder);
    out.id(lock.seq);
    out.id(lock.token);
    out.duration(lock.delay);
    out.blob(lock.name);
    out.varint(lock.queue.size());
    lock.queue.for_each([&](const Waiter& waiter) {
        out.id(waiter.session);
        out.id(waiter.seq);
        out.id(waiter.since);
    });
}

void Table::encode_ended(Writer& out) const {
    std::size_t remembered = 0;
    for (const auto& [id, client] : clients_) remembered += client.ended.empty() ? 0 : 1;
    out.varint(remembered);
    for (const auto& [id, client] : clients_) {
        if (client.ended.empty()) continue;
        out.id(id);
        out.varint(client.ended.size());
        for (const Ended& ended : client.ended) {
            out.id(ended.nonce);
            out.id(ended.at);
        }
    }
}

void Table::encode(Writer& out) const {
    encode_start(out);
    for (const auto& [id, session] : sessions_.items()) encode_session(id, session, out);
    out.varint(locks_.size());
    locks_.items().for_each([&](LockId id, const Lock& lock) { encode_lock(id, lock, out); });
    encode_ended(out);
    if (!callers_.empty()) callers_.encode(out);
}

// The clients are written at once. In lockstepd they are the servers, so there are few.
void Table::freeze() {
    Writer out;
    const auto keep = [&](Blob& bytes) {
        bytes = Blob::copy_of(out.bytes());
        out.clear();
    };
    encode_start(out);
    keep(frozen_[0]);
    sessions_.freeze(encode_session);
    out.varint(locks_.size());
    keep(frozen_[1]);
    locks_.freeze(encode_lock);
    encode_ended(out);
    if (!callers_.empty()) out.varint(callers_.size());
    keep(frozen_[2]);
    callers_.freeze();
}

bool Table::write_frozen(Writer& out, std::size_t items) {
    const auto write = [&](Blob& before, auto& part) {
        out.raw(std::exchange(before, {}).bytes());
        return part.write_frozen(out, items);
    };
    return write(frozen_[0], sessions_) && write(frozen_[1], locks_) && write(frozen_[2], callers_);
}

bool Table::discard(std::size_t items) {
    for (; !numbers_.empty() && items > 0; --items) numbers_.erase(numbers_.begin());
    while (!clients_.empty() && items > 0 && erase_some(clients_.begin()->second.live, items)) {
        clients_.erase(clients_.begin());
        if (items > 0) --items;
    }
    return numbers_.empty() && clients_.empty() && erase_some(sessions_.remains(), items) &&
           erase_some(locks_.remains(), items) && callers_.discard(items);
}

}  // namespace lockstep::lock
