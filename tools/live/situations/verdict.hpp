#pragma once

#include "core/base/time.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>

namespace lockstep::adapter {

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

struct Verdict {
    Outcome outcome = Outcome::Passed;
    std::string text = {};     ///< one line
    std::string details = {};  ///< more lines, such as the last ones of a client that crashed

    /// Keeps the worse one, or this one if they are equally bad.
    void add(const Verdict& other) {
        if (other.outcome > outcome) *this = other;
    }
};

/// See live::packed().
inline auto members_of(Verdict& verdict) {
    auto& [outcome, text, details] = verdict;
    return std::tie(outcome, text, details);
}

/// Like harness::span_text, with as few digits as a measured time deserves.
std::string rough_text(Duration span);

}  // namespace lockstep::adapter
