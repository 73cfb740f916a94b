#pragma once

#include "core/base/time.hpp"
#include "extras/real/engine/engine.hpp"
#include "extras/real/engine/setup.hpp"
#include "extras/real/engine/verdict.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace lockstep::real::live {

class Stage;

/// What a client does while one of its messages is disturbed.
enum class Phase : std::uint8_t {
    Acquire,  ///< it takes the free lock
    Check,
    Renew,  ///< it holds, and is not asked
    Hold,   ///< the same, but it need not send anything
    Release,
    Wait,      ///< it asks for the lock of a holder that stays
    Handover,  ///< the same messages, but the holder releases during the fault
    Wake,      ///< it has waited, and the holder has released
    Takeover,  ///< it asks when the lease of a dead holder is over
};
inline constexpr std::array all_phases{Phase::Acquire,  Phase::Check,   Phase::Renew,
                                       Phase::Hold,     Phase::Release, Phase::Wait,
                                       Phase::Handover, Phase::Wake,    Phase::Takeover};

/// One message of a client, such as the second one while it acquires.
struct Target {
    Phase phase = Phase::Acquire;
    std::size_t number = 1;

    bool is_of_waiter() const { return phase >= Phase::Wait; }
    bool operator==(const Target&) const = default;
};
/// The most messages of one phase and direction that are disturbed, and the most calls on files.
inline constexpr std::size_t most_messages = 16;
inline constexpr std::size_t most_file_calls = 48;
inline std::size_t most_steps(const Setup& setup) {
    return setup.servers() == 0 ? most_file_calls : most_messages;
}
/// "acquire-2"
std::string name_of(const Target& target);
std::optional<Target> target_named(std::string_view name);

/// What an undisturbed client does. Some situations need to know that first.
struct Survey {
    /// How many messages there are, by Phase and Direction.
    std::array<std::array<std::size_t, 2>, all_phases.size()> messages{};
    Duration takeover;   ///< for how long a dead holder kept the lock; zero if nobody got it
    Duration hand_over;  ///< from a release to the next grant; zero if a release frees nothing
    bool outlives_connection = false;  ///< see Setup

    void apply_to(Setup& setup) const;
};

/// What a situation needs besides a lock.
enum class Needs : std::uint8_t { Nothing, Server, Cluster, Leader, Votes, Clock, Readers, Steps };

/// What a situation is about. The advice depends on it.
enum class Topic : std::uint8_t { Holder, Waiter, Outage, Cluster, Clock, Readers };

/// What happens to a client right after a step: a request that the server has carried out, or a
/// call on a shared file.
enum class Mishap : std::uint8_t { None, Pause, Kill, ShutDown, GiveUp };

struct Situation {
    const char* name;
    const char* title;
    Topic topic;
    Needs needs;
    std::size_t clients;  ///< that run from the beginning
    bool needs_survey;
    /// Returns what the script itself has seen. Whether clients overlapped is judged afterwards.
    Verdict (*script)(Stage& stage);
    /// Given instead of a script: the situation runs once for each message, with this trap.
    std::optional<Trap> trap = {};
    Mishap mishap = Mishap::None;  ///< None: the trap itself is the fault

    bool has_fault() const;
    /// True if it has a trap, and sets it in this phase.
    bool disturbs(Phase phase) const;
};

const std::vector<Situation>& situations();
/// Returns null if there is no such situation.
const Situation* situation_named(std::string_view name);
std::string title_of(const Situation& situation, bool is_wrapper);
/// Names what the setup lacks for the situation, and how to get it. Empty if it can be run.
std::string what_is_missing(const Situation& situation, const Setup& setup);
/// The messages that a situation with a trap disturbs, one after another.
std::vector<Target> targets_in(const Survey& survey, const Situation& situation,
                               const Setup& setup);
/// True if these are not all, because a phase has too many.
bool has_more_messages(const Survey& survey, const Situation& situation, const Setup& setup);

/// One way to play a situation.
struct Play {
    const Situation* situation = nullptr;    ///< null: the survey
    std::optional<Target> target = {};       ///< given if the situation has a trap
    std::optional<std::size_t> reader = {};  ///< the client that reads; the others write
    /// Also cuts off the client whose message is delayed, because the delay alone moved no lock.
    /// If the message is lost instead, the client's next request is the one that is delayed.
    bool is_forced = false;
    /// Runs the client with the wrong clock in the same way, but with the right time.
    bool is_control = false;
    std::size_t first_command = 0;  ///< see Setup::command_of()
};

/// The clients that read, in turn, when the situation tests a lock with readers and writers.
std::vector<std::size_t> readers_in(const Situation& situation);
/// Starts the servers and clients of the play, and returns when they are ready.
void begin(Stage& stage, const Play& play);
/// Both need begin(). The survey is the play without a situation.
Survey take_survey(Stage& stage);
Verdict perform(Stage& stage, const Play& play);

}  // namespace lockstep::real::live
