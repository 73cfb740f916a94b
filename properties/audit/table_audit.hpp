#pragma once

#include "core/raft/types.hpp"
#include "properties/audit/lock_model.hpp"
#include "properties/audit/name_audit.hpp"

#include <cstdint>
#include <optional>
#include <utility>

namespace lockstep::audit {

/// Each checks that the table agrees with the model, after both have applied the same commands.
void compare_states(const lock::Table& table, const LockModel& model);
void compare_answers(const lock::Command& command, const lock::Outcome& out,
                     const LockModel::Told& told, const LockModel& model);

/// Replaces the table by what its snapshot restores, which must be equal. Returns the snapshot.
Writer restore_table(lock::Table& table, const lock::Limits& limits);

/// Applies the committed log of a cluster to a lock table and to the model, and compares them.
class TableAudit {
public:
    /// `first` is the index after which the log begins.
    explicit TableAudit(LogIndex first = {})
        : table_(lock::Table::after(first)), names_(std::in_place, first) {}

    /// A server has applied the entry. `before` and `after` are the hashes of its table. Ignores
    /// entries that were audited already, and those of another history, as after a loss of data.
    void applied(const raft::Entry& entry, std::uint64_t before, std::uint64_t after);

private:
    void apply_command(const raft::Entry& entry);
    void restore();

    lock::Table table_;
    lock::Outcome outcome_;
    LockModel model_;
    std::optional<NameAudit> names_;
    std::uint64_t entries_ = 0;
};

}  // namespace lockstep::audit
