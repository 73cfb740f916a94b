#include "properties/audit/name_audit.hpp"

#include "properties/audit/audit_violation.hpp"

#include <cstdint>
#include <span>
#include <string>
#include <utility>
#include <variant>

namespace lockstep::audit {
namespace {

/// The names of locks 1 and 2 have the greatest length, and differ only in their last byte.
std::string invented_name(LockId lock) {
    const bool is_long = lock.value == 1 || lock.value == 2;
    return std::string(is_long ? wire::max_lock_name - 1 : 0, 'x') + std::to_string(lock.value);
}

Blob invented_blob(LockId lock) {
    const std::string name = invented_name(lock);
    return Blob::copy_of(std::as_bytes(std::span(name)));
}

/// No number, one that all ask for, or the number that the table would choose for another name.
LockId colliding_number(LogIndex index) {
    const auto choice = static_cast<std::uint32_t>(index.value % 5);
    if (choice < 2) return LockId(choice);
    return LockId(static_cast<std::uint32_t>(invented_blob(LockId(choice - 1)).hash()));
}

}  // namespace

void NameAudit::applied(lock::Command command, Term term, const lock::Table& plain,
                        const wire::RequestReply& answer) {
    const LogIndex index = plain.applied();
    LockId meant;
    const auto rename = [&](auto& c) {
        if constexpr (requires { c.name; }) {
            c.name = invented_blob(c.lock);
            meant = std::exchange(c.lock, colliding_number(index));
        } else if constexpr (requires { c.lock; }) {
            meant = std::exchange(c.lock, named_.number_of(invented_name(c.lock)));
        }
    };
    std::visit(rename, command);
    named_.apply(command, index, term, outcome_);
    const LockId number = named_.number_of(invented_name(meant));
    const bool same = outcome_.answer.status == answer.status &&
                      outcome_.answer.token == answer.token && named_.size() == plain.size() &&
                      named_.holder(number) == plain.holder(meant) &&
                      named_.delayed(number) == plain.delayed(meant) &&
                      named_.waiters(number) == plain.waiters(meant);
    LOCKSTEP_DEMAND(kinds::names_never_share_a_lock, same,
                    "entry {} would have another effect with colliding lock numbers: {}",
                    cite(index), lock::to_string(command));
}

void NameAudit::restore() {
    Writer out;
    named_.encode(out);
    auto restored = lock::Table::decode(out.bytes());
    LOCKSTEP_DEMAND(
        kinds::snapshot_restores_table, restored && restored->state_hash() == named_.state_hash(),
        "a snapshot after entry {} would not restore locks with names", cite(named_.applied()));
    named_ = *std::move(restored);
}

}  // namespace lockstep::audit
