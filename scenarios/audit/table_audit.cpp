#include "scenarios/audit/table_audit.hpp"

#include "core/base/assert.hpp"
#include "core/wire/codec.hpp"
#include "scenarios/audit/damaged_snapshot.hpp"

namespace lockstep::audit {
namespace {

void compare_session(const lock::Table& table, const LockModel& model, SessionId id) {
    std::vector<wire::HeldGrant> grants;
    std::vector<RequestSeq> waits;
    table.grants(id, grants);
    table.waits(id, waits);
    bool complete = true;
    for (const LockModel::Hold& hold : model.holds)
        if (hold.by.session == id)
            complete &=
                std::erase(grants, wire::HeldGrant{hold.lock, hold.by.seq, hold.token}) == 1;
    for (const LockModel::Wait& wait : model.waits)
        if (wait.by.session == id) complete &= std::erase(waits, wait.by.seq) == 1;
    LOCKSTEP_ASSERT(complete && grants.empty() && waits.empty(),
                    "after entry {}, session {} has other grants or waits than in the model",
                    table.applied().value, id.value);
}

void compare_lock(const lock::Table& table, const LockModel& model, LockId id) {
    const LockModel::Hold* hold = model.hold_of(id);
    const auto waiters = std::ranges::count(model.waits, id, &LockModel::Wait::lock);
    const bool same = table.holder(id) == (hold == nullptr ? SessionId() : hold->by.session) &&
                      table.delayed(id) == (model.delay_of(id) != nullptr) &&
                      table.waiters(id) == static_cast<std::size_t>(waiters);
    LOCKSTEP_ASSERT(same,
                    "after entry {}, lock {} has another holder, delay or queue than in the model",
                    table.applied().value, id.value);
}

/// In a run, all clients give a name the same number.
void check_name(const lock::Table& table, const Blob& name, LockId id) {
    if (name.empty()) return;
    const std::string text(reinterpret_cast<const char*>(name.bytes().data()), name.size());
    const bool in_use = table.holder(id) || table.delayed(id);
    LOCKSTEP_ASSERT(table.number_of(text) == (in_use ? id : LockId()),
                    "the table gives lock {} the number {}", text, table.number_of(text).value);
}

/// A timer of another leader, or of an earlier grant, may reach the log. It must change nothing.
void check_stale_timers(lock::Table table) {
    const Term term(2);
    std::vector<lock::Command> stale{lock::EndDelay{LockId(), FencingToken(1), term}};
    table.for_each_session([&](SessionId id, Duration, const std::optional<Duration>&) {
        stale.emplace_back(lock::Expire{id, term.prev()});
    });
    table.for_each_lock([&](const lock::Hold& hold, Duration delay) {
        stale.emplace_back(lock::EndHold{hold.lock, hold.token.prev(), term});
        stale.emplace_back(lock::EndDelay{hold.lock, hold.token.prev(), term});
        if (delay.ns > 0)
            stale.emplace_back(lock::EndHold{hold.lock, hold.token, term});
        else
            stale.emplace_back(lock::EndDelay{hold.lock, hold.token, term});
    });
    lock::Table untouched = table;
    lock::Outcome out;
    for (const lock::Command& command : stale) {
        table.apply(command, table.applied().next(), term, out);
        untouched.skip(table.applied());
        LOCKSTEP_ASSERT(out.events.empty() && table.state_hash() == untouched.state_hash(),
                        "the table would act on a stale timer: {}", lock::to_string(command));
    }
}

}  // namespace

void compare_states(const lock::Table& table, const LockModel& model) {
    std::size_t live = 0;
    for (const LockModel::Session& session : model.sessions) {
        LOCKSTEP_ASSERT(table.live(session.id) == session.live, "session {} should be {}",
                        session.id.value, session.live ? "live" : "over");
        live += session.live ? 1 : 0;
        compare_session(table, model, session.id);
    }
    table.for_each_session([&](SessionId id, Duration, const std::optional<Duration>& left) {
        LOCKSTEP_ASSERT(left == model.checkpoint_of(id),
                        "session {} has another checkpoint than in the model", id.value);
    });
    std::size_t locks = 0;
    table.for_each_lock([&](const lock::Hold& hold, Duration) {
        ++locks;
        compare_lock(table, model, hold.lock);
    });
    const std::size_t taken = model.holds.size() + model.delays.size();
    LOCKSTEP_ASSERT(table.session_count() == live && locks == taken,
                    "the table keeps {} sessions and {} locks; expected {} and {}",
                    table.session_count(), locks, live, taken);
}

void compare_answers(const lock::Command& command, const lock::Outcome& out,
                     const LockModel::Told& told, const LockModel& model) {
    const wire::RequestReply& answer = out.answer;
    const bool same = answer.status == told.status && answer.token == told.token &&
                      answer.other_seq == told.other &&
                      (answer.operation != Operation::Open || answer.session == told.session);
    LOCKSTEP_ASSERT(same, "'{}' gets '{}'; the model says {}, token {}", lock::to_string(command),
                    wire::to_string(wire::Reply(answer)), events::to_string(told.status),
                    told.token.value);
    LOCKSTEP_ASSERT(!out.limit || answer.status == AnswerStatus::LimitReached,
                    "'{}' is accepted, but reports a limit", lock::to_string(command));
    const bool refuses_session =
        answer.operation == Operation::Open && answer.status == AnswerStatus::LimitReached;
    LOCKSTEP_ASSERT(out.limit || !refuses_session, "'{}' is refused, but reports no limit",
                    lock::to_string(command));
    const auto tells = [](const lock::Notice& notice, const LockModel::Hold& hold) {
        return notice.session == hold.by.session &&
               notice.grant == wire::HeldGrant{hold.lock, hold.by.seq, hold.token};
    };
    LOCKSTEP_ASSERT(std::ranges::equal(out.notices, model.granted, tells),
                    "'{}' tells other waiters than the model", lock::to_string(command));
}

Writer restore_table(lock::Table& table, const lock::Limits& limits) {
    Writer snapshot;
    table.encode(snapshot);
    auto restored = lock::Table::decode(snapshot.bytes(), limits);
    LOCKSTEP_ASSERT(restored && restored->state_hash() == table.state_hash(),
                    "a snapshot after entry {} would not restore the table", table.applied().value);
    table = *std::move(restored);
    return snapshot;
}

void TableAudit::applied(const raft::Entry& entry, std::uint64_t before, std::uint64_t after) {
    if (entry.index != table_.applied().next() || before != table_.state_hash()) return;
    if (entry.command.empty() || entry.kind == raft::EntryKind::Members) {
        table_.skip(entry.index);
        names_.skip(entry.index);
    } else if (const auto settings = lock::decode_settings(entry.command.bytes())) {
        table_.configure(*settings, entry.index);
        model_.configure(settings->limits);
        names_.configure(*settings, entry.index);
    } else {
        apply_command(entry);
    }
    LOCKSTEP_ASSERT(after == table_.state_hash(), "entry {} changes two equal tables differently",
                    entry.index.value);
    if (entry.index.value % 32 == 0) restore();
    if (entry.index.value % 4 != 0) return;
    compare_states(table_, model_);
    std::erase_if(model_.sessions, [](const LockModel::Session& session) { return !session.live; });
}

void TableAudit::apply_command(const raft::Entry& entry) {
    lock::Command command;
    const bool intact = lock::decode(entry.command.bytes(), command) &&
                        lock::encode(command).hash() == entry.command.hash();
    LOCKSTEP_ASSERT(intact, "entry {} is not read as it was written: {}", entry.index.value,
                    lock::to_string(command));
    const auto* checkpoint = std::get_if<lock::Checkpoint>(&command);
    LOCKSTEP_ASSERT(checkpoint == nullptr || !checkpoint->leases.empty(),
                    "entry {} is a checkpoint of nothing", entry.index.value);
    table_.apply(command, entry.index, entry.term, outcome_);
    compare_answers(command, outcome_, model_.apply(command, entry.index, entry.term), model_);
    std::visit(
        [&](const auto& c) {
            if constexpr (requires { c.name; }) check_name(table_, c.name, c.lock);
            if constexpr (requires { c.mark; })
                LOCKSTEP_ASSERT(outcome_.answer.lock, "the answer to '{}' names no lock",
                                lock::to_string(command));
        },
        command);
    if (outcome_.answer.lock) compare_lock(table_, model_, outcome_.answer.lock);
    names_.applied(std::move(command), entry.term, table_, outcome_.answer);
}

/// Continues with the table's snapshot, so that the model also judges what a restart rebuilds.
void TableAudit::restore() {
    const Writer out = restore_table(table_, {});
    names_.restore();
    check_stale_timers(table_);
    Prng luck(table_.state_hash());
    for (int i = 0; i < 4; ++i) damage_snapshot(out.bytes(), luck);
}

}  // namespace lockstep::audit
