#pragma once

#include "core/base/time.hpp"
#include "extras/real/engine/protocol.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

/// What happened in one situation. All times are those of Engine::now(): a
/// question has the time just before it was sent, and an answer the time just after it was read.
namespace lockstep::real {

using Time = std::int64_t;
inline constexpr Time never = INT64_MAX;

/// Scripts lead up to three clients, and as many new ones may follow. With several permits, each
/// further client takes one of them and keeps it, so that the scripts are about the last permit.
inline constexpr std::size_t scripted_clients = 6;

/// "client-a" for number 0.
inline std::string client_name(std::size_t client) {
    return std::string("client-") + static_cast<char>('a' + client);
}

struct Call {
    std::size_t client = 0;
    Verb verb = Verb::Check;
    Time asked = 0;
    Time answered = never;
    Answer answer = Answer::Unknown;
};

/// From an `acquire ok` until the client has stopped relying on it.
struct Hold {
    enum class Ending : std::uint8_t { None, Released, Told, Died };

    std::size_t client = 0;
    Time asked = 0;
    Time granted = 0;
    std::optional<std::uint64_t> token = {};
    std::vector<Call> confirmations = {};  ///< the checks that were answered ok before `ended`
    Time ended = never;
    Ending ending = Ending::None;
    bool is_in_doubt = false;  ///< the last check was answered, but not with ok
    bool is_shared = false;
    Time wanted = 0;              ///< when the first of its attempts began
    bool is_unasked = false;      ///< since then, the client has sent nothing to a server
    bool has_time_limit = false;  ///< its client has a LOCK_WAIT_MS
    /// When the client said `lost` after it was asked to release, and before its next grant. Of
    /// several such times, the last one before `asked_again`.
    Time late_loss = never;
    Time asked_again = never;  ///< for its next grant
};

struct Fault {
    enum class Kind : std::uint8_t {
        Pause,
        Cut,
        Kill,
        KillWrapper,
        ShutDown,  ///< SIGTERM
        Reset,
        Delay,
        Loss,
        ClockStep,  ///< of its wall clock. A library has to cope with that
        Drift,      ///< more than a lease can allow for
        // These hit all clients.
        Restart,  ///< of a server that may forget its locks
        ServerKill,
        ServerPause,
        ServerLink,  ///< between servers
        ServerClock  ///< the clock by which leases expire jumps ahead, or drifts too much
    };

    Kind kind = Kind::Pause;
    std::size_t client = 0;  ///< means nothing for a fault of a server
    Time from = 0;
    Time to = never;
    /// Some answers still come while the fault lasts: late, or from other servers.
    bool is_partial = false;
    /// The servers may replace a leader, which then does what Trace::old_leader_limit says.
    bool may_unseat = false;
    bool is_durable = false;  ///< the killed server is known to keep its counters
    Duration downtime = {};   ///< of a server, before its Restart
    /// While it lasts, nothing that the client sends reaches a server.
    bool stops_requests = false;
    bool is_back_off = false;  ///< a Delay that TCP may add after a cut
    Time exited = never;       ///< when the client was gone after a ShutDown, if that is known

    bool is_of_server() const { return kind >= Kind::Restart; }
    bool hits(std::size_t one) const { return is_of_server() || client == one; }
};

struct Trace {
    std::vector<Hold> holds;     ///< in the order of their grants
    std::vector<Call> calls;     ///< all releases, and the acquires without a grant
    std::vector<Fault> faults;   ///< in the order of their starts
    std::vector<Time> give_ups;  ///< of waiters
    std::string first_error;     ///< the first answer `unknown` to an acquire or a release
    /// When a release was let through whose client had lost the lock to another one.
    Time stale_release = never;
    /// When a leader came back that is known to give the lock to a second client, and how it does.
    Time old_leader_back = never;
    std::string old_leader_limit;
    Time script_ended = never;         ///< see aftermath.hpp
    bool needs_force = false;          ///< see Play::is_forced
    std::vector<std::string> caveats;  ///< see Verdict
    Time end = 0;
    /// The longest time for which the machine did not let the test run.
    Duration stall;
};

/// Asserts what the judges rely on, so that a bug of Lockstep is not taken for the library's.
void assert_sound(const Trace& trace);

}  // namespace lockstep::real
