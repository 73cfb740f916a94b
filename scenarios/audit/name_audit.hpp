#pragma once

#include "core/lock/table.hpp"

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
