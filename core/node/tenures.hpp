#pragma once

#include "core/lock/table.hpp"

#include <map>
#include <utility>

namespace lockstep::node {

/// What this member knows about the grants of one group, beyond what the table says: since when
/// they last, and whether a caller may have learned of them. A restart forgets it.
class Tenures {
public:
    struct Tenure {
        LocalTime since;          ///< the grant was made by then
        bool exact = false;       ///< and not earlier, because this member made it
        Term unnamed_in{};        ///< this member made it in this term, and no read has named it
        Term abandoned_in{};      ///< this member has proposed to take it back, in this term
        LogIndex abandoned_by{};  ///< that entry; a grant that outlasts it stays
    };

    /// Call this for each event of the group. `leads_in` is zero unless this member leads.
    void note(const events::Event& event, const lock::Table& table, Term leads_in, LocalTime now);
    /// The grant must be in the table.
    Tenure& of(lock::Hold hold);

private:
    /// Ordered by token, so that new grants go to the end.
    using Key = std::pair<FencingToken, LockId>;

    void forget_some(const lock::Table& table);

    std::map<Key, Tenure> tenures_;  ///< also of some grants that have ended
    Key looked_at_;
    LogIndex applied_;
    Term applied_term_;
    Tenure in_snapshot_;  ///< stands for all grants whose entries this member has not applied
};

}  // namespace lockstep::node
