#pragma once

#include "core/events/lock_events.hpp"
#include "sim/types.hpp"

#include <map>
#include <optional>
#include <tuple>

namespace lockstep::properties {

/// Follows a leader that commits old entries, and finds those that only repeat a request.
///
/// Events do not say what an entry contains. But a leader answers a request when it applies the
/// request's entry. So an entry is a copy if an earlier entry has led to the same answer.
class Backlog {
public:
    using Answer = std::tuple<SessionId, RequestSeq, events::Operation, events::AnswerStatus>;
    struct Copy {
        Duration took;          ///< its share of the time since the commit before
        sim::SimTime original;  ///< when the same answer was last given
    };

    /// `is_old`: the entry has waited for long. The backlog ends with the first one that has not.
    void committed(sim::SimTime now, LogIndex index, bool is_old) {
        if (is_old || exists_) follow(now, index, is_old);
        commit_ = index;
        committed_at_ = now;
    }
    void applied(sim::SimTime now) { applied_at_ = now; }
    /// Returns the entry that was just applied, if this is its first answer and it is a copy.
    std::optional<Copy> answered(sim::SimTime now, const Answer& answer);
    bool exists() const { return exists_; }

private:
    void follow(sim::SimTime now, LogIndex index, bool is_old);

    bool exists_ = false;
    LogIndex commit_;
    sim::SimTime committed_at_;
    Duration per_entry_;                               ///< of the last commit
    sim::SimTime applied_at_ = sim::SimTime::never();  ///< of an entry that has no answer yet
    std::map<Answer, sim::SimTime> answered_at_;
};

}  // namespace lockstep::properties
