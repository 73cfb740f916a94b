#pragma once

#include "core/base/format.hpp"
#include "core/base/hash.hpp"
#include "properties/facts/mentions.hpp"

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <utility>

namespace lockstep::world {

/// What a note is about. Stories choose notes by their kind, and never by their words.
enum class NoteKind : std::uint8_t {
    Plain,
    Detail,       ///< a single message or sync
    Answer,       ///< what the service told a caller, or what its log decided
    Call,         ///< what a caller or an operator asked for
    Members,      ///< a leader changes them
    Vote,         ///< cites its candidate, term and group
    Elected,      ///< cites its term and group
    SteppedDown,  ///< cites its group
    Decision,     ///< what a server decided by itself
    Fault,
    Healing,     ///< faults end
    Milestone,   ///< rare, and the point of its run, such as a restore from a backup
    Breach,      ///< a check has found that this process breaks a promise
    Objection,   ///< a check in this process has failed, but any process may be the cause
    Misreading,  ///< a server reads a frame or an entry otherwise than another version does
    BadRecord,   ///< a server writes what its recovery would refuse; its topic is the reason
    Refusal,     ///< recovery refuses the log file; likewise
    Erased,      ///< a store removes the record of a hold, or a client asks for that
    Lag,         ///< a server reads a message an election timeout after it arrived, or later
    Standstill,  ///< the state of a server at the end of a run that got stuck
    Eviction,    ///< why the session in the next event ends, if its lease has not expired
    Snapshot,    ///< a server takes or installs one
    Restart,     ///< a fault after which a server builds its state from its disk
};

/// A line for stories. Its text is only printed.
struct Note {
    NoteKind kind = NoteKind::Plain;
    std::string text{};
    properties::Mentions about{};
    /// Equal for the notes that one place in the code writes. For an objection, it is the
    /// topic_of() the name of its ViolationKind.
    std::uint64_t topic = 0;
    std::string brief{};  ///< a shorter text, if `text` quotes a whole message
};

inline std::uint64_t topic_of(std::string_view name) {
    return hash_bytes(std::as_bytes(std::span(name)));
}

template <class... Args>
Note note_of(NoteKind kind, fmt::format_string<Args...> format, Args&&... args) {
    const fmt::string_view words = text_of_format(format);
    return {kind,
            fmt::format(format, std::forward<Args>(args)...),
            {},
            topic_of({words.data(), words.size()})};
}

}  // namespace lockstep::world
