#pragma once

#include "sim/types.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>

namespace lockstep::repro {

/// What had to go wrong for a run to fail: the last trouble without which the run does not fail in
/// this way. CauseFinder finds it.
///
/// A pause, a cut link, a lost message, a late copy of a message and a slow disk are one cause. The
/// other processes cannot tell them apart, so the same bug shows with each of them.
struct Cause {
    enum class Trouble : std::uint8_t {
        None,      ///< the run fails without faults, too
        Delay,     ///< a message, a process or a disk was late, or the message was lost
        Failover,  ///< another server became the leader
        Restart,   ///< a process restarted, and a pause would not have been enough
        Clock,     ///< a clock jumped, stopped, or ran at a wrong rate
        Disk,      ///< a disk was full, reported errors or lost data
    };
    Trouble trouble = Trouble::None;
    std::optional<sim::ProcessKind> whose = std::nullopt;  ///< only if has_owner(trouble)

    bool operator==(const Cause&) const = default;
};

/// See packed().
inline auto members_of(Cause& cause) {
    return std::tie(cause.trouble, cause.whose);
}

/// True for a restart, a clock and a disk: it matters whose it was.
constexpr bool has_owner(Cause::Trouble trouble) {
    return trouble == Cause::Trouble::Restart || trouble == Cause::Trouble::Clock ||
           trouble == Cause::Trouble::Disk;
}

/// Returns text such as "failover" or "server-restart".
std::string to_string(const Cause& cause);
/// Parses what to_string() returns. Returns std::nullopt if there is no such cause.
std::optional<Cause> parse_cause(std::string_view text);
/// Returns a clause for people, such as "another server became the leader".
std::string meaning(const Cause& cause);

}  // namespace lockstep::repro
