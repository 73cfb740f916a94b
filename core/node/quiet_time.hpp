#pragma once

#include "core/server/server.hpp"

namespace lockstep::node {

/// Measures the quiet time of one restored group, across restarts and changes of the leader.
///
/// The quiet time is the delay of `quiet_lock`, which each new leader would begin again. So leaders
/// write the time that is left into the log. Such a note stays true for ever, committed or not: at
/// most that much is left when a member reads it. Each member counts on from there on its monotonic
/// clock, and the leader ends the delay when nothing is left. Time in which no server runs does not
/// count, because only a wall clock could measure it.
///
/// A note is an order that changes nothing, so every release can apply it. A leader that does not
/// know notes, or has lost them to a snapshot, waits longer.
class QuietTime {
public:
    /// Call this after each step of the server. It may step the server again.
    void follow(server::Server& server, LocalTime now, server::Effects& effects);
    /// In whole milliseconds. Zero only if the group is not quiet.
    Duration left(LocalTime now) const;

private:
    void begin(const lock::Table& table, LocalTime now);
    void read_notes(const raft::Log& log, LocalTime now);
    void lead(server::Server& server, LocalTime now, server::Effects& effects);

    bool over_ = false;     ///< then the group is never quiet again
    lock::Hold delayed_{};  ///< of `quiet_lock`; zero until the table shows it
    LocalTime ends_at_;
    LogIndex read_;   ///< the log has been searched for notes up to here
    Term read_term_;  ///< of that entry
    Duration note_every_;
    LocalTime note_at_;
    Term ended_in_;  ///< the last term in which this member has proposed the end
};

}  // namespace lockstep::node
