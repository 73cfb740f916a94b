#pragma once

#include "core/base/time.hpp"

#include "live/adapter/proxy.hpp"
#include "live/adapter/verdict.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace lockstep::adapter {

class Stage;

/// What a client does while one of its messages is disturbed. `Renew`: it holds, and is not asked.
enum class Phase : std::uint8_t { Acquire, Check, Renew, Release };
inline constexpr std::array all_phases{Phase::Acquire, Phase::Check, Phase::Renew, Phase::Release};

/// One message of a client, such as the second one while it acquires.
struct Target {
    Phase phase = Phase::Acquire;
    std::size_t number = 1;

    bool operator==(const Target&) const = default;
};
/// "acquire-2"
std::string name_of(const Target& target);
std::optional<Target> target_named(std::string_view name);

/// What an undisturbed client does. Some situations need to know that first.
struct Survey {
    /// How many messages there are, by Phase and Direction.
    std::array<std::array<std::size_t, 2>, all_phases.size()> messages{};
    Duration takeover;  ///< from the death of a holder to the next grant; zero if none came
};
Survey take_survey(Stage& stage);
/// The messages to disturb, one after another.
std::vector<Target> targets_in(const Survey& survey, Direction direction);

struct Situation {
    const char* name;
    const char* title;
    std::size_t clients;  ///< that run from the beginning
    bool needs_survey;
    /// Returns what the script itself has seen. Whether clients overlapped is judged afterwards.
    Verdict (*script)(Stage& stage);
    /// Given instead of a script: the situation runs once for each message, with this trap.
    std::optional<Trap> trap = {};
};

const std::vector<Situation>& situations();
/// Returns null if there is no such situation.
const Situation* situation_named(std::string_view name);
std::string title_of(const Situation& situation, bool is_wrapper);

/// The script of the situations that have a trap.
Verdict disturb_message(Stage& stage, Trap trap, const Target& target);

}  // namespace lockstep::adapter
