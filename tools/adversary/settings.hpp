#pragma once

#include "scenarios/format/resolve.hpp"
#include "scenarios/plan/moves.hpp"
#include "scenarios/world/guest_settings.hpp"

#include <cstdint>
#include <string_view>
#include <vector>

/// The settings that say which moves the adversary plays. Stories and the shrinker need them, too.
namespace lockstep::adversary {

inline constexpr const char* service_name = "adversary";

inline constexpr world::Choice<scenario::Layer, 5> layer{
    "layer",
    scenario::Layer::Raft,
    "raft: replicas and their log files; server: with the lock table; embedded: with core/client; "
    "node: servers with HTTP; "
    "client: with the logic of the C++ client and of lockstepctl",
    {"raft", "server", "embedded", "node", "client"}};
inline constexpr world::Setting<std::uint64_t> length{"length", 400, "how many moves a seed draws",
                                                      1, 100'000};
inline constexpr world::Setting<bool> coups{
    "coups", false, "a seed also draws chains of moves that replace a leader as fast as possible"};
inline constexpr world::Setting<bool> lost_changes{
    "lost_changes", false,
    "a seed also draws changes of members that a new leader or a snapshot replaces"};
inline constexpr world::Setting<bool> what_ifs{
    "what_ifs", false, "a seed also draws moves that play a bad future on a copy of the run"};

/// Returns the moves that the scenario lists, or else those that the seed draws.
inline std::vector<scenario::Move> moves_of(const scenario::Resolved& settings) {
    for (const auto& [key, text] : settings.service_settings)
        if (key == scenario::moves_setting && text != scenario::drawn_moves)
            return scenario::parse_moves(text).value();
    std::vector<scenario::Move> moves =
        scenario::draw_moves(settings.seed, layer.in(settings), settings.first_servers(),
                             length.in(settings), coups.in(settings));
    if (lost_changes.in(settings))
        scenario::add_lost_changes(settings.seed, layer.in(settings), settings.first_servers(),
                                   moves);
    if (what_ifs.in(settings)) scenario::add_what_ifs(settings.seed, moves);
    return moves;
}

}  // namespace lockstep::adversary
