#pragma once

#include "scenarios/format/moves.hpp"
#include "scenarios/format/resolve.hpp"
#include "scenarios/world/guest_settings.hpp"
#include "sim/types.hpp"

#include <cstdint>
#include <functional>
#include <string_view>
#include <vector>

/// What the harness must know about the service `adversary`. It needs no code of that service.
namespace lockstep::services::adversary {

inline constexpr const char* service_name = "adversary";

inline constexpr world::Choice<scenario::Layer, 4> layer{
    "layer",
    scenario::Layer::Raft,
    "raft: replicas and their log files; server: with the lock table; node: with HTTP; "
    "client: with the logic of the C++ client and of lockstepctl",
    {"raft", "server", "node", "client"}};
inline constexpr world::Setting<std::uint64_t> length{"length", 400, "how many moves a seed draws",
                                                      1, 100'000};
inline constexpr world::Setting<bool> coups{
    "coups", false, "a seed also draws chains of moves that replace a leader as fast as possible"};

/// Returns the moves that the scenario lists, or else those that the seed draws.
inline std::vector<scenario::Move> moves_of(const scenario::Resolved& settings) {
    for (const auto& [key, text] : settings.service_settings)
        if (key == scenario::moves_setting && text != scenario::drawn_moves)
            return scenario::parse_moves(text).value();
    return scenario::draw_moves(settings.seed, layer.in(settings), settings.first_servers(),
                                length.in(settings), coups.in(settings));
}

/// A service that schedules its own messages, syncs and clocks, and judges its own run. Of the
/// simulated world, it uses only the time and the names of the processes.
class Scheduler {
public:
    /// Lets the simulated time pass. Returns false if the run must end before that time.
    using Advance = std::function<bool(sim::SimTime)>;

    virtual ~Scheduler() = default;
    /// Plays the whole run, or up to the first broken promise. It writes to the recorder's ledger.
    virtual void play(const Advance& advance) = 0;
    virtual std::uint64_t digest() const = 0;
    virtual std::uint64_t steps() const = 0;
};

}  // namespace lockstep::services::adversary
