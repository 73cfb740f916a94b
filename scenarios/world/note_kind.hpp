#pragma once

#include <cstdint>

namespace lockstep::world {

/// What a note is about. Stories choose notes by their kind, and never by their words.
enum class NoteKind : std::uint8_t {
    Plain,
    Detail,      ///< a single message or sync
    Answer,      ///< what the service told a caller, or what its log decided
    Call,        ///< what a caller or an operator asked for
    Leadership,  ///< a new leader, or other members
    Decision,    ///< what a server decided by itself
    Fault,
    Milestone,   ///< rare, and the point of its run, such as a restore from a backup
    Breach,      ///< a check has found that this process breaks a promise
    Objection,   ///< a check in this process has failed, but any process may be the cause
    Lag,         ///< a server reads a message an election timeout after it arrived, or later
    Standstill,  ///< the state of a server at the end of a run that got stuck
    Eviction,    ///< why the session in the next event ends, if its lease has not expired
    Snapshot,    ///< a server takes or installs one
    Restart,     ///< a fault after which a server builds its state from its disk
};

constexpr bool is_objection(NoteKind kind) {
    return kind == NoteKind::Breach || kind == NoteKind::Objection;
}

}  // namespace lockstep::world
