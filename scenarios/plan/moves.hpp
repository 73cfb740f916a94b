#pragma once

#include "core/base/result.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

/// The moves of the service `adversary` (docs/adversary.md). They take the place of a fault plan.
/// Any list of moves can be played, so a shrinker may remove or change each one.
namespace lockstep::scenario {

/// The part of the core that the adversary plays against. Embedded and Node each contain Server.
enum class Layer : std::uint8_t { Raft, Server, Embedded, Node, Client };

struct Move {
    enum class Kind : std::uint8_t {
        Tick,
        Elect,
        Wait,
        PowerLoss,
        Kill,
        Late,
        Drop,
        Cut,
        Mute,
        Stall,
        Pause,
        Heal,
        Reset,
        Members,
        Transfer,
        // Only Layer::Raft has these.
        Propose,
        Confirm,
        Compact,
        // Callers make these.
        Open,
        Acquire,
        Renew,
        Release,
        Cancel,
        Close,
        Repeat,
        // Only Layer::Node and Layer::Client have these.
        Read,
        Revoke,
        Stop,
        Watch,
        // All layers have these.
        Lag,
        Calm,
        // Only Layer::Client has these.
        Forget,
        Slow,
        // The steps of a coup. All layers have these.
        Split,
        Strand,
        Echo,
        Usurp,
        Win,
        // The what-ifs. Only Layer::Embedded and Layer::Client have these.
        Takeover,
        Healing,
        Twin,
    };
    static constexpr std::uint32_t all = 9'999;  ///< as `steps`: until nothing is left to do

    Kind kind = Kind::Tick;
    std::uint32_t server = 0;  ///< 0: a server that leads
    std::uint32_t steps = 0;   ///< how many messages arrive and syncs finish after the move
    /// Seeds all further choices of the move. With 0, each choice takes its plainest value.
    std::uint32_t variant = 0;

    bool operator==(const Move&) const = default;
};

enum class MoveGroup : std::uint8_t {
    Cluster,    ///< time, elections, faults and their ends
    Operation,  ///< an operator changes the members or the leader
    Request,    ///< a caller uses a session or a lock
    Lag,
    Calm,
    Coup,
    WhatIf,
    Other,  ///< each layer plays these in its own way
};
MoveGroup group_of(Move::Kind kind);

/// True for a move that plays a future on a copy of the run, and changes nothing in the run.
inline bool is_what_if(Move::Kind kind) {
    return group_of(kind) == MoveGroup::WhatIf;
}
/// False for the calls of clients, and for the moves that only let time pass or end faults.
bool disturbs(Move::Kind kind);

/// The setting that lists the moves, and its value if the seed draws them.
inline constexpr const char* moves_setting = "moves";
inline constexpr const char* drawn_moves = "drawn";

/// Each seed also draws how often each kind comes, and leaves some kinds out. `with_coups` puts
/// chains of moves between the others, whose faults coincide.
std::vector<Move> draw_moves(std::uint64_t seed, Layer layer, std::uint32_t servers,
                             std::uint64_t count, bool with_coups);
/// Puts chains of moves between the others. In each, a leader that is cut off changes the members,
/// and then learns of a log without that change.
void add_lost_changes(std::uint64_t seed, Layer layer, std::uint32_t servers,
                      std::vector<Move>& moves);
/// Puts what-ifs between the moves.
void add_what_ifs(std::uint64_t seed, std::vector<Move>& moves);

/// Returns "elect n2 all 0; kill leader 3 17", or "none".
std::string moves_text(const std::vector<Move>& moves);
/// Reads what moves_text() returns. The error says what was expected.
Result<std::vector<Move>> parse_moves(std::string_view text);

}  // namespace lockstep::scenario
