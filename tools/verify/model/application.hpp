#pragma once

#include "core/base/time.hpp"
#include "sim/fault.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// `lockstep verify`: runs a user's unmodified programs, and lets the user's check judge the data.
namespace lockstep::adapter {

/// The first four strike one request. The others come at a time, and only in random seeds.
enum class Trouble : std::uint8_t { Pause, Kill, Late, LostReply, Cut, ClockStep, Restart };
/// For --faults, in the order of Trouble.
inline constexpr std::array<std::string_view, 7> trouble_names{
    "pause", "kill", "late", "lost-reply", "cut", "clock-step", "restart"};

inline std::string name_of(Trouble trouble) {
    return std::string(trouble_names.at(static_cast<std::size_t>(trouble)));
}

/// Outlasts a lease of a day.
inline constexpr Duration usual_longest_pause = seconds(3'600) * 25;
/// Each is a little shorter than a usual time to live.
inline constexpr std::array shorter_pauses{seconds(3'600) * 5, seconds(60) * 50, seconds(60) * 14,
                                           seconds(60) * 4, seconds(50)};

/// What the first runs without a fault have shown.
struct CalmPace {
    std::uint64_t requests = 0;  ///< of all workers; zero before these runs
    Duration quiet{};            ///< the longest time in which no worker did anything new
    /// A longer one would break the check by itself, because data expires.
    Duration longest_pause = usual_longest_pause;
};

struct Application {
    std::string setup{};  ///< this and the next two are commands of the shell
    std::vector<std::string> commands{};
    std::string check{};
    std::size_t copies = 1;  ///< of each command
    Duration stop_after{};   ///< zero: the workers end by themselves
    std::vector<Trouble> troubles{};
    CalmPace calm{};

    std::size_t workers() const { return commands.size() * copies; }
    const std::string& command_of(std::size_t worker) const { return commands.at(worker / copies); }
    bool allows(Trouble trouble) const { return std::ranges::count(troubles, trouble) > 0; }
};

inline std::string worker_name(std::size_t worker) {
    return std::string("worker-") + static_cast<char>('a' + worker);
}

/// A fault at one request of a worker. Episodes and repros keep it as a sim::Fault with a trigger.
struct Strike {
    Trouble trouble = Trouble::Pause;
    std::size_t worker = 0;
    std::uint32_t request = 1;  ///< counts from 1, through all starts of the worker
    /// False: it strikes as the request leaves. A pause then holds the request, too.
    bool at_reply = false;
    Duration lasts{};  ///< for a kill: until the worker starts again
};

sim::Fault fault_of(const Strike& strike);
/// Returns nothing for any other fault.
std::optional<Strike> strike_in(const sim::Fault& fault);
/// Says why a fault with a trigger is no strike at one of so many workers. Empty if it is.
std::string why_no_strike(const sim::Fault& fault, std::size_t workers);

}  // namespace lockstep::adapter
