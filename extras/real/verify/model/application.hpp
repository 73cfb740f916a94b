#pragma once

#include "core/base/time.hpp"
#include "extras/real/verify/model/faults.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

/// `lockstep verify`: runs a user's unmodified programs, and lets the user's check judge the data.
namespace lockstep::real::verify {

/// Outlasts a lease of a day.
inline constexpr Duration usual_longest_pause = seconds(3'600) * 25;
inline constexpr Duration usual_longest_outage = seconds(300);
inline constexpr Duration usual_clock_error = seconds(45);
/// A leader that is cut off lives on for so long: not until its peers have given it up, or until
/// long after that, when a client has also stopped waiting for a replica.
inline constexpr Duration short_life_after_cut = milliseconds(1'500);
inline constexpr Duration long_life_after_cut = seconds(12);
/// After a planned failover, clients stay connected to the old primary for this long.
inline constexpr Duration life_as_replica = seconds(3);
/// Each is a little shorter than a usual time to live.
inline constexpr std::array shorter_pauses{
    seconds(3'600) * 5, seconds(60) * 50, seconds(60) * 14, seconds(60) * 4,   seconds(50),
    seconds(25),        seconds(8),       seconds(4),       milliseconds(700), milliseconds(100)};
/// A request that takes so much longer is merely slow. A longer delay is the fault `late`.
inline constexpr Duration longest_hiccup = milliseconds(250);
/// The setup and the check have a machine, too, and the machines have letters.
inline constexpr std::size_t most_programs = 25;

/// What the first runs without a fault have shown.
struct CalmPace {
    std::uint64_t requests = 0;  ///< of all programs; zero before these runs
    Duration quiet{};            ///< the longest time in which no program did anything new
    /// A longer one would break the check by itself, because data expires.
    Duration longest_pause = usual_longest_pause;
    std::uint64_t endless = 0;  ///< a bit for each program that ran until its SIGTERM
};

/// One machine of a server.
struct ServerTraits {
    bool restarts =
        true;  ///< false if it is the user's, and a control run has shown that it forgets
    bool has_leader = false;
    bool is_redis = false;  ///< and no sentinel
    std::size_t part = 0;   ///< see Setup::parts
    bool has_peers = false;
    bool ends_idle_connections = false;  ///< as MariaDB does after 8 hours (wait_timeout)

    bool meets(FaultKind kind) const {
        if (is_total(kind)) return has_peers;
        if (kind == FaultKind::Vanish) return true;
        if (kind == FaultKind::PlannedFailover) return has_leader && is_redis;
        return kind == FaultKind::Failover ? has_leader
               : kind == FaultKind::Forget ? is_redis
                                           : restarts;
    }
};

/// The programs are numbered: first the copies of each worker, and then those of the service.
struct Application {
    std::string setup{};  ///< this and the next three are commands of the shell
    std::vector<std::string> commands{};
    std::string service{};
    std::string check{};
    std::size_t copies = 1;  ///< of each command, and of the service
    Duration stop_after{};   ///< zero: the workers end by themselves
    std::vector<std::string> fail_on{};
    std::vector<FaultKind> kinds{};  ///< that the user allows
    std::uint16_t service_port = 0;
    CalmPace calm{};
    bool has_own_longest_pause = false;  ///< the user has given it
    Duration longest_outage =
        usual_longest_outage;  ///< control runs may lower this and the next one
    Duration clock_error = usual_clock_error;
    bool has_own_longest_outage = false;
    std::optional<Duration> own_longest_recovery{};
    std::vector<ServerTraits> servers{};

    std::size_t workers() const { return commands.size() * copies; }
    std::size_t programs() const { return workers() + (service.empty() ? 0 : copies); }
    bool is_service(std::size_t program) const { return program >= workers(); }
    const std::string& command_of(std::size_t program) const {
        return is_service(program) ? service : commands.at(program / copies);
    }
    bool allows(FaultKind kind) const {
        return kind == FaultKind::Overlap || std::ranges::contains(kinds, family_of(kind));
    }
    bool allows_waits() const { return allows(FaultKind::Pause) || allows(FaultKind::Late); }
    Duration longest_recovery() const { return own_longest_recovery.value_or(calm.longest_pause); }
    /// For how long a request may be held back to get an interleaving.
    Duration longest_hold() const {
        return allows(FaultKind::Late) ? std::max(calm.longest_pause, longest_hiccup)
                                       : longest_hiccup;
    }
};

/// "worker-a", "worker-b" and so on, and then "service-a" and so on. Has at most 26 of each.
std::vector<std::string> program_names(std::size_t workers, std::size_t services);

}  // namespace lockstep::real::verify
