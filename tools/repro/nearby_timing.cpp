#include "tools/repro/nearby_timing.hpp"

#include "core/base/hash.hpp"
#include "core/base/prng.hpp"
#include "scenarios/plan/moves.hpp"

#include <algorithm>
#include <vector>

namespace lockstep::repro {
namespace {

/// Draws the shifts of one timing.
class TimeShifts {
public:
    /// A fault grows by at most a quarter of a lease. A much longer one could break a lock that
    /// rightly survives the repro.
    TimeShifts(const scenario::Scenario& scenario, Prng& draws)
        : draws_(draws),
          widest_(std::min(scenario.raft.election_max.max, scenario.lease.ttl.min / 8)),
          reach_(draws.below(4) == 0 ? widest_ / 16 : widest_),
          common_(draws.below(2) == 0 ? up_to(reach_ * 2) - reach_ : Duration()) {}

    void shift(sim::Fault& fault) {
        const Duration earlier = mostly_outwards();
        const Duration later = mostly_outwards();
        fault.start = std::max(Duration(), fault.start + common_ - earlier);
        if (fault.duration > Duration())
            fault.duration = std::max(fault.duration + earlier + later, fault.duration / 2);
    }
    void shift(scenario::Operation& operation) {
        operation.at = std::max(Duration(), operation.at + common_ + up_to(reach_ * 2) - reach_);
    }
    /// Leaves room for the largest shift, and for a failure that now comes a few timeouts later.
    Duration later_end() { return reach_ * 3 + up_to(widest_ * 8); }

private:
    Duration up_to(Duration most) {
        return microseconds(draws_.between(Duration(), most).ns / 1'000);
    }
    /// Shrinking has made each fault as short as it could be, so a shorter one rarely helps.
    Duration mostly_outwards() {
        const Duration length = up_to(reach_);
        return draws_.below(4) == 0 ? -length : length;
    }

    Prng& draws_;
    Duration widest_;
    Duration reach_;  ///< wide shifts find most failures; narrow ones keep the races between faults
    Duration common_;  ///< moves everything together, which keeps its order
};

void shift_times(scenario::Scenario& scenario, Prng& draws) {
    TimeShifts shifts(scenario, draws);
    for (sim::Fault& fault : scenario.faults) shifts.shift(fault);
    for (scenario::Operation& operation : scenario.operations) shifts.shift(operation);
    scenario.run.faults_for = scenario.run.faults_for + shifts.later_end();
}

/// The adversary's time is the number of messages and syncs between its moves. The variant of a
/// move decides their order.
void shift_move(scenario::Move& move, Prng& draws) {
    constexpr std::uint64_t few_steps = 8;
    if (draws.below(3) == 0) {
        move.variant = static_cast<std::uint32_t>(draws.below(1'000));
    } else if (move.steps == scenario::Move::all) {
        move.steps = static_cast<std::uint32_t>(draws.below(few_steps * 4));
    } else {
        const auto by = static_cast<std::uint32_t>(1 + draws.below(1 + draws.below(few_steps)));
        move.steps = draws.below(2) == 0 ? move.steps + by : move.steps - std::min(move.steps, by);
    }
}

/// Returns false if the scenario lists no moves.
bool shift_moves(scenario::Scenario& scenario, Prng& draws) {
    for (auto& [key, text] : scenario.service_settings) {
        if (key != scenario::moves_setting) continue;
        auto parsed = scenario::parse_moves(text);
        if (!parsed || parsed.value().empty()) return false;
        std::vector<scenario::Move>& moves = parsed.value();
        for (std::uint64_t left = 1 + draws.below(3); left > 0; --left)
            shift_move(moves[draws.below(moves.size())], draws);
        text = scenario::moves_text(moves);
        return true;
    }
    return false;
}

}  // namespace

std::optional<scenario::Scenario> nearby_timing(const scenario::Scenario& scenario,
                                                std::uint64_t number) {
    Prng draws(hash_words(number, hash_name("nearby timing")));
    scenario::Scenario nearby = scenario;
    if (!shift_moves(nearby, draws)) shift_times(nearby, draws);
    if (nearby == scenario || !scenario::check(nearby)) return std::nullopt;
    return nearby;
}

void let_run_on(scenario::Scenario& scenario) {
    if (scenario.run.budget != scenario::Budget::Unlimited) return;
    const Duration more = std::max(seconds(30), scenario.lease.ttl.max * 3);
    scenario.run.faults_for = std::min(scenario.run.faults_for + more, scenario::limits::longest);
}

}  // namespace lockstep::repro
