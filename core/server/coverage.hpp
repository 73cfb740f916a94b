#pragma once

#include "core/base/flat_map.hpp"
#include "core/base/state_reader.hpp"
#include "core/base/strong.hpp"
#include "core/base/tree_map.hpp"

#include <algorithm>

namespace lockstep::server {

/// Knows which sessions a lease checkpoint covers, from the point of view of one leader. A session
/// is covered as soon as the leader has proposed or inherited a checkpoint that contains it. It
/// stays covered until a ClearCheckpoint entry for it is applied.
///
/// Until a proposed ClearCheckpoint entry is applied, the leader must not put the session into a
/// new checkpoint. That checkpoint would follow the entry in the log and undo the renewal.
class Coverage {
public:
    void cover(SessionId session) { sessions_[session].covered = true; }
    bool covered(SessionId session) const {
        const State* state = sessions_.find(session);
        return state != nullptr && state->covered;
    }
    bool clearing(SessionId session) const {
        const State* state = sessions_.find(session);
        return state != nullptr && state->last_clear;
    }
    /// A ClearCheckpoint entry was proposed at `index`.
    void clear_at(SessionId session, LogIndex index) { sessions_[session].last_clear = index; }
    /// The ClearCheckpoint entry at `index` was applied.
    void cleared(SessionId session, LogIndex index) {
        State* state = sessions_.find(session);
        if (state == nullptr) return;
        state->covered = false;
        if (state->last_clear <= index) sessions_.erase(session);
    }
    void end(SessionId session) { sessions_.erase(session); }
    std::size_t size() const { return sessions_.size(); }

private:
    friend StateReader;

    struct State {
        bool covered = false;
        LogIndex last_clear;  ///< newest proposed ClearCheckpoint entry; zero: none
    };
    TreeMap<SessionId, State> sessions_;
};

}  // namespace lockstep::server
