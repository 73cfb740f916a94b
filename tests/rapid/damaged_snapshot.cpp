#include "tests/rapid/damaged_snapshot.hpp"

#include "core/base/assert.hpp"
#include "core/lock/table.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>
#include <vector>

namespace lockstep::test {
namespace {

void apply_next(lock::Table& table, const lock::Command& command) {
    lock::Outcome ignored;
    table.apply(command, table.applied().next(), Term(1), ignored);
}

std::vector<SessionId> possible_sessions(const lock::Table& table) {
    std::vector<SessionId> sessions;
    table.for_each_session([&](SessionId id, Duration, const std::optional<Duration>& left) {
        LOCKSTEP_ASSERT(
            id && id.value <= table.applied().value && left.value_or(Duration()).ns >= 0,
            "a damaged snapshot would restore the impossible session {}", id.value);
        sessions.push_back(id);
    });
    return sessions;
}

std::vector<lock::Hold> possible_holds(const lock::Table& table) {
    std::vector<lock::Hold> holds;
    table.for_each_lock([&](const lock::Hold& hold, Duration delay) {
        const SessionId holder = table.holder(hold.lock);
        const bool taken = delay.ns == 0 ? table.live(holder) : delay.ns > 0 && !holder;
        LOCKSTEP_ASSERT(taken && hold.token && hold.token.value <= table.applied().value,
                        "a damaged snapshot would restore lock {} with the impossible grant {}",
                        hold.lock.value, hold.token.value);
        holds.push_back(hold);
    });
    return holds;
}

void cancel_grants(lock::Table& table, SessionId session) {
    std::vector<wire::HeldGrant> grants;
    table.grants(session, grants);
    for (const wire::HeldGrant& grant : grants) {
        apply_next(table, lock::Cancel{session, grant.seq, RequestSeq(1), grant.lock});
        LOCKSTEP_ASSERT(table.holder(grant.lock) != session,
                        "a damaged snapshot would restore a grant that no cancel ends: lock {}",
                        grant.lock.value);
    }
}

/// Ends every delay, grant and session. Nothing may be left.
void wind_up(lock::Table& table) {
    const std::vector<SessionId> sessions = possible_sessions(table);
    for (const lock::Hold& hold : possible_holds(table))
        apply_next(table, lock::EndDelay{hold.lock, hold.token, Term(1)});
    for (const SessionId session : sessions) {
        cancel_grants(table, session);
        apply_next(table, lock::Expire{session, Term(1)});
    }
    LOCKSTEP_ASSERT(table.size() == 0, "a damaged snapshot would keep {} locks taken for ever",
                    table.size());
}

}  // namespace

void damage_snapshot(std::span<const std::byte> snapshot, Luck& luck) {
    std::vector bytes(snapshot.begin(), snapshot.end());
    std::byte& hit = bytes[luck.below(bytes.size())];
    const int was = std::to_integer<int>(hit);
    // Most checks of the decoder are about neighbouring numbers, and about zero.
    const std::array values{was + 1, was - 1, 0, was ^ (1 << luck.below(8))};
    hit = static_cast<std::byte>(values.at(luck.below(values.size())));
    auto table = lock::Table::decode(bytes);
    if (!table) return;
    Writer again;
    table->encode(again);
    LOCKSTEP_ASSERT(std::ranges::equal(again.bytes(), bytes),
                    "a damaged snapshot of {} bytes would be accepted, but no table writes it",
                    bytes.size());
    wind_up(*table);
}

}  // namespace lockstep::test
