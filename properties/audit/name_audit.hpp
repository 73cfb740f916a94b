#pragma once

#include "core/lock/table.hpp"
#include "properties/facts/violation_kind.hpp"

namespace lockstep::kinds {
inline const ViolationKind names_never_share_a_lock{
    Audit1,
    "names-never-share-a-lock",
    {.looks_like = "a lock table that mixes up the names of locks and their numbers",
     .harm = harms::wrong_table}};
inline const ViolationKind snapshot_restores_table{
    Audit1,
    "snapshot-restores-table",
    {.looks_like = "a part of the lock table that its snapshot does not write or read back",
     .harm = harms::disagree}};
}  // namespace lockstep::kinds

namespace lockstep::audit {

/// Checks that names alone say which lock is meant. It gives a second table the same commands, but
/// each lock has a name there, and requests carry numbers that collide.
class NameAudit {
public:
    /// `first` is the index after which the log begins.
    explicit NameAudit(LogIndex first) : named_(lock::Table::after(first)) {}

    void skip(LogIndex index) { named_.skip(index); }
    void configure(const lock::Configure& settings, LogIndex index) {
        named_.configure(settings, index);
    }
    /// `plain` has applied the command, with this `answer`.
    void applied(lock::Command command, Term term, const lock::Table& plain,
                 const wire::RequestReply& answer);
    /// Continues with the snapshot of its table.
    void restore();

private:
    lock::Table named_;
    lock::Outcome outcome_;
};

}  // namespace lockstep::audit
