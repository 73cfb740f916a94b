#pragma once

#include "core/base/time.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

namespace lockstep::real {

/// The result of a situation. If several apply, the last of them counts.
enum class Outcome : std::uint8_t {
    NoSuchMessage,  ///< the client never sent or got the message that was to be disturbed
    Passed,
    Blocks,       ///< safe, but only because the lock has no lease, and all others wait
    ServerLimit,  ///< two holders, but by the server's doing
    NotTested,    ///< the fault cannot be caused for this client
    DidNotHit,
    LeftUnused,
    LostWithoutNeed,
    Stuck,
    Crashed,
    BadToken,
    ToldLate,
    NeverTold,
    TwoHolders,
    ReleasedAnothers,
    CheckFailed,  ///< this and the next one: only of an application
    AssertionFailed,
};

inline bool is_failure(Outcome outcome) {
    return outcome > Outcome::DidNotHit;
}
/// True if two clients could have written, or one with the wrong token.
inline bool is_unsafe(Outcome outcome) {
    return outcome >= Outcome::BadToken;
}
/// For people: "never told".
std::string_view words_of(Outcome outcome);
/// For options and JSON: "never-told".
std::string_view name_of(Outcome outcome);
std::optional<Outcome> outcome_named(std::string_view name);

/// What the evidence says about the reason for a failure. The advice follows from it.
enum class Cause : std::uint8_t {
    Unknown,
    // The trace shows these.
    NoMessage,      ///< a grant came without any message to a server
    NoExclusion,    ///< the first holder kept nobody out
    Race,           ///< two acquires overlapped, and no lease ended between their grants
    LateGrant,      ///< an acquire stalled for so long that its entry could expire
    FailedRequest,  ///< a request of an acquire failed, or got no answer
    LateRelease,    ///< a disturbed client released while the next one held the lock
    WaiterLeft,
    ForeignChange,  ///< a holder lost the lock when another client was disturbed
    Unrenewed,      ///< an undisturbed hold ended after one lease
    CountsWait,     ///< it ended one lease after its wait began
    NoDeadline,     ///< a holder went on without renewals
    Deaf,           ///< it went on although the server could have told it
    Orphan,         ///< a job went on without its wrapper
    FreedAtShutDown,
    ShortFault,
    NotFreed,       ///< a first attempt after a release failed
    MissedRelease,  ///< a waiter slept beside a free lock
    LossAfterRelease,
    NoAnswer,
    ServerForgot,
    ServerDown,
    // A new client shows these.
    UsedClient,    ///< it got the lock that an older client could not get
    EndlessWait,   ///< it got the lock while an acquire of an older client did not return
    LockTaken,     ///< it did not get the lock
    WaiterBlocks,  ///< it did once the waiters were dead
    KeptAlive,     ///< it did once all older clients were dead
    Immortal,      ///< not even then
    // A second trial or round with one difference shows these.
    RenewalAtRelease,
    GrantAtTimeout,
    WallClock,
    TimeZones,
    ProcessIds,
    HostNames,
};

struct Verdict {
    Outcome outcome = Outcome::Passed;
    std::string text = {};     ///< one line
    std::string details = {};  ///< more lines, such as the last ones of a client that crashed
    Cause cause = Cause::Unknown;
    /// Whether the holder kept its lock through a fault that left it time to renew, if it met one.
    std::optional<bool> survived = {};
    /// What weakens a pass, each in one sentence.
    std::vector<std::string> caveats = {};
    /// The failure of a race counts even if a second try misses that race.
    bool is_race = false;
    /// True if the run is inconclusive only because the lock never passed to another client while
    /// the faults were active.
    bool lacks_hand_over = false;
    /// True if `details` holds only the last output lines of a hanging client. These lines rarely
    /// explain the hang, so only verbose reports print them.
    bool has_idle_details = false;

    /// Keeps the worse one, or this one if they are equally bad.
    void add(const Verdict& other) {
        if (other.outcome > outcome) *this = other;
    }
};

/// See lockstep::packed().
inline auto members_of(Verdict& verdict) {
    auto& [outcome, text, details, cause, survived, caveats, is_race, lacks_hand_over,
           has_idle_details] = verdict;
    return std::tie(outcome, text, details, cause, survived, caveats, is_race, lacks_hand_over,
                    has_idle_details);
}

/// Like text::span_text, with as few digits as a measured time deserves.
std::string rough_text(Duration span);

}  // namespace lockstep::real
