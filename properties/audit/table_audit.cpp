#include "properties/audit/table_audit.hpp"

#include "core/wire/codec.hpp"
#include "properties/audit/audit_violation.hpp"
#include "properties/audit/name_audit.hpp"

namespace lockstep::kinds {
const ViolationKind table_follows_model{
    Audit1,
    "table-follows-model",
    {.looks_like = "a lock table that applies a command, or restores a snapshot, differently "
                   "than the reference model",
     .harm = harms::wrong_table}};
const ViolationKind token_is_log_index{
    Audit1,
    "token-is-log-index",
    {.looks_like = "a grant whose token does not come from its own entry",
     .harm = harms::wrong_table,
     .rule = properties::Rule::TokensAreLogIndices}};
}  // namespace lockstep::kinds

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
    LOCKSTEP_DEMAND(kinds::table_follows_model, complete && grants.empty() && waits.empty(),
                    "after entry {}, session {} has other grants or waits than in the model",
                    cite(table.applied()), id.value);
}

void compare_lock(const lock::Table& table, const LockModel& model, LockId id) {
    const LockModel::Hold* hold = model.hold_of(id);
    const auto waiters = std::ranges::count(model.waits, id, &LockModel::Wait::lock);
    const bool same = table.holder(id) == (hold == nullptr ? SessionId() : hold->by.session) &&
                      table.delayed(id) == (model.delay_of(id) != nullptr) &&
                      table.waiters(id) == static_cast<std::size_t>(waiters);
    LOCKSTEP_DEMAND(kinds::table_follows_model, same,
                    "after entry {}, lock {} has another holder, delay or queue than in the model",
                    cite(table.applied()), id.value);
}

/// In a run, all clients give a name the same number.
void check_name(const lock::Table& table, const Blob& name, LockId id) {
    if (name.empty()) return;
    const std::string text(reinterpret_cast<const char*>(name.bytes().data()), name.size());
    const bool in_use = table.holder(id) || table.delayed(id);
    LOCKSTEP_DEMAND(kinds::names_never_share_a_lock,
                    table.number_of(text) == (in_use ? id : LockId()),
                    "the table gives lock {} the number {}", text, table.number_of(text).value);
}

}  // namespace

void compare_states(const lock::Table& table, const LockModel& model) {
    std::size_t live = 0;
    for (const LockModel::Session& session : model.sessions) {
        LOCKSTEP_DEMAND(kinds::table_follows_model, table.live(session.id) == session.live,
                        "session {} should be {}", session.id.value,
                        session.live ? "live" : "over");
        live += session.live ? 1 : 0;
        compare_session(table, model, session.id);
    }
    table.for_each_session([&](SessionId id, Duration, const std::optional<Duration>& left) {
        LOCKSTEP_DEMAND(kinds::table_follows_model, left == model.checkpoint_of(id),
                        "session {} has another checkpoint than in the model", id.value);
    });
    std::size_t locks = 0;
    table.for_each_lock([&](const lock::Hold& hold, Duration) {
        ++locks;
        compare_lock(table, model, hold.lock);
    });
    const std::size_t taken = model.holds.size() + model.delays.size();
    LOCKSTEP_DEMAND(kinds::table_follows_model, table.session_count() == live && locks == taken,
                    "the table keeps {} sessions and {} locks; expected {} and {}",
                    table.session_count(), locks, live, taken);
}

void compare_answers(const lock::Command& command, const lock::Outcome& out,
                     const LockModel::Told& told, const LockModel& model) {
    const wire::RequestReply& answer = out.answer;
    const bool same = answer.status == told.status && answer.token == told.token &&
                      answer.other_seq == told.other &&
                      (answer.operation != Operation::Open || answer.session == told.session);
    LOCKSTEP_DEMAND(kinds::table_follows_model, same, "'{}' gets '{}'; the model says {}, token {}",
                    lock::to_string(command), wire::to_string(wire::Reply(answer)),
                    events::to_string(told.status), cite(told.token));
    const auto tells = [](const lock::Notice& notice, const LockModel::Hold& hold) {
        return notice.session == hold.by.session &&
               notice.grant == wire::HeldGrant{hold.lock, hold.by.seq, hold.token};
    };
    LOCKSTEP_DEMAND(kinds::table_follows_model,
                    std::ranges::equal(out.notices, model.granted, tells),
                    "'{}' tells other waiters than the model", lock::to_string(command));
}

Writer restore_table(lock::Table& table, const lock::Limits& limits) {
    Writer snapshot;
    table.encode(snapshot);
    auto restored = lock::Table::decode(snapshot.bytes(), limits);
    LOCKSTEP_DEMAND(kinds::snapshot_restores_table,
                    restored && restored->state_hash() == table.state_hash(),
                    "a snapshot after entry {} would not restore the table", cite(table.applied()));
    table = *std::move(restored);
    return snapshot;
}

void TableAudit::applied(const raft::Entry& entry, std::uint64_t before, std::uint64_t after) {
    if (entry.index != table_.applied().next() || before != table_.state_hash()) return;
    if (entry.command.empty() || entry.kind == raft::EntryKind::Members) {
        table_.skip(entry.index);
        if (names_) names_->skip(entry.index);
    } else if (const auto settings = lock::decode_settings(entry.command.bytes())) {
        table_.configure(*settings, entry.index);
        model_.configure(settings->limits);
        if (names_) names_->configure(*settings, entry.index);
    } else {
        apply_command(entry);
    }
    LOCKSTEP_DEMAND(kinds::table_follows_model, after == table_.state_hash(),
                    "entry {} changes two equal tables differently", cite(entry.index));
    // The second table doubles the work, and the first entries have enough collisions.
    if (++entries_ == 128) names_.reset();
    if (entries_ % 64 == 0) restore();
    if (entries_ % 8 != 0) return;
    compare_states(table_, model_);
    std::erase_if(model_.sessions, [](const LockModel::Session& session) { return !session.live; });
}

void TableAudit::apply_command(const raft::Entry& entry) {
    lock::Command command;
    const bool intact = lock::decode(entry.command.bytes(), command);
    LOCKSTEP_DEMAND(kinds::table_follows_model, intact, "entry {} cannot be read",
                    cite(entry.index));
    table_.apply(command, entry.index, entry.term, outcome_);
    compare_answers(command, outcome_, model_.apply(command, entry.index, entry.term, &table_),
                    model_);
    for (const lock::Hold& hold : outcome_.granted)
        LOCKSTEP_DEMAND_RULE(kinds::token_is_log_index, hold.token.value == entry.index.value,
                             "entry {} grants a lock with token {}", cite(entry.index),
                             cite(hold.token));
    std::visit(
        [&](const auto& c) {
            if constexpr (requires { c.name; }) check_name(table_, c.name, c.lock);
            if constexpr (requires { c.mark; })
                LOCKSTEP_DEMAND(kinds::table_follows_model, outcome_.answer.lock,
                                "the answer to '{}' names no lock", lock::to_string(command));
        },
        command);
    if (outcome_.answer.lock) compare_lock(table_, model_, outcome_.answer.lock);
    if (names_) names_->applied(std::move(command), entry.term, table_, outcome_.answer);
}

/// Continues with the table's snapshot, so that the model also judges what a restart rebuilds.
void TableAudit::restore() {
    restore_table(table_, {});
    if (names_) names_->restore();
}

}  // namespace lockstep::audit
