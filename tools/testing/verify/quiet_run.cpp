#include "tools/testing/verify/quiet_run.hpp"

#include <algorithm>
#include <bit>

namespace lockstep::own {
namespace {

constexpr std::uint64_t turns_of_each_worker = 12;
constexpr std::uint64_t most_quiet_steps = 5'000;

}  // namespace

QuietRun::QuietRun(const Plan& plan, const Setting& setting, const Conditions& conditions)
    : token_step_(conditions.token_step),
      ground_{.plan = plan, .setting = setting, .wanted = 0, .cast = conditions.cast} {
    world_.contest = conditions.contest;
    world_.clocks_ahead = conditions.clocks_ahead;
    world_.ids = conditions.ids_before;
    const auto cast = static_cast<std::size_t>(std::popcount(conditions.cast));
    const std::uint64_t turns = turns_of_each_worker * std::min(plan.turns.size(), cast);
    Actor doomed = nobody;
    for (std::uint64_t step = 0; step < most_quiet_steps && world_.end.turns() < turns; ++step) {
        const std::vector<Move>& moves = world_.moves();
        if (moves.empty()) break;
        Move move = IdealWorld::earliest(moves);
        if (move.what == Move::What::Step && move.worker == doomed) {
            move.fault = Fault::Crash;
            doomed = nobody;
        } else if (conditions.fault != Fault::None && step == conditions.struck_step) {
            move.fault = conditions.fault;
            doomed = move.worker;
        }
        world_.play(move);
        steps_.resize(world_.requests.size(), step);
    }
}

}  // namespace lockstep::own
