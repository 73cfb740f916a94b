#include "tools/testing/verify/fault_sweep.hpp"

#include "core/base/format.hpp"
#include "tools/testing/verify/groups.hpp"
#include "tools/testing/verify/ideal_life.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <set>

namespace lockstep::tools::testing {
namespace {

constexpr std::uint64_t least_reach = 80;
constexpr std::uint64_t reaches_of_a_far_look = 50;
constexpr std::uint64_t farthest_look = 50'000;
constexpr std::size_t steps_of_last_rounds = 12;
constexpr std::uint64_t lengths_of_a_delay = 3;
/// The rounds that count as straight code. A search may have narrowed its own.
constexpr std::uint32_t rounds_of_a_sweep = 3;

}  // namespace

FaultSweep::FaultSweep(SearchState& search)
    : search_(search), reach_(std::max(least_reach, 3 * (calls_of_a_turn(search) + 1))) {}

Faults FaultSweep::missing_at(const Step& step) const {
    const auto injected = search_.injected.find(step.place);
    return step.possible & ~(injected == search_.injected.end() ? 0 : injected->second);
}

std::vector<FaultSweep::Step> FaultSweep::open_steps() const {
    std::vector<Step> open;
    std::vector<Step> looping;
    std::set<std::uint64_t> places;
    for (const Step& step : steps_) {
        if (missing_at(step) == 0 || (step.after_stop && step.in_loop) ||
            !places.insert(step.place).second)
            continue;
        (step.in_loop ? looping : open).push_back(step);
    }
    for (std::size_t left = steps_of_last_rounds; left > 0 && !looping.empty(); --left) {
        open.push_back(looping.back());
        looping.pop_back();
    }
    std::ranges::sort(looping, {}, [](const Step& step) { return spread(step.number); });
    open.append_range(looping);
    return open;
}

FaultSweep::Injection FaultSweep::far_look() const {
    return {.step = std::min(farthest_look,
                             reaches_of_a_far_look * reach_ + 2 * search_.pace.calls_to_goals)};
}

std::vector<FaultSweep::Step> FaultSweep::late_steps() const {
    std::vector<Step> late;
    std::set<std::uint64_t> paths;
    for (const Step& step : steps_) {
        if (step.after_stop || !paths.insert(step.path).second || !step.is_late) continue;
        // Faults at its place may have met another path, or a last turn that nobody followed.
        late.emplace_back(step).place = step.path;
    }
    return late;
}

std::vector<FaultSweep::Injection> FaultSweep::injections_at(const Step& step) const {
    std::vector<Injection> injections;
    for (const Fault fault : all_faults) {
        if ((missing_at(step) & only(fault)) == 0) continue;
        const bool is_delay = fault == Fault::Pause || fault == Fault::Late;
        for (std::uint64_t length = 0; length < (is_delay ? lengths_of_a_delay : 1); ++length)
            injections.push_back({step.number, step.after_stop, fault, length});
    }
    return injections;
}

/// A delay ends just after the next holder has begun, in the middle of its turn, or after that
/// turn.
Duration FaultSweep::length_of(const Injection& injection) const {
    if (injection.fault != Fault::Pause && injection.fault != Fault::Late) return {};
    const Duration lease = search_.setting.lease;
    const Duration turn =
        std::max(search_.pace.longest_turn, search_.pace.finishers == 0 ? lease : Duration());
    const std::array<Duration, lengths_of_a_delay> more{milliseconds(1), turn / 2, turn + lease};
    return (injection.fault == Fault::Late ? search_.request_timeout : lease) +
           more.at(injection.length);
}

std::string FaultSweep::name() const {
    return fmt::format("F{}.{}.{}.{}", injection_.step, injection_.after_stop ? 1 : 0,
                       static_cast<int>(injection_.fault), injection_.length);
}

bool FaultSweep::repeat(std::string_view name) {
    std::array<std::uint64_t, 4> numbers{};
    char before = 'F';
    for (std::uint64_t& number : numbers) {
        if (!name.starts_with(std::exchange(before, '.'))) return false;
        const char* end = std::from_chars(name.data() + 1, name.data() + name.size(), number).ptr;
        name.remove_prefix(static_cast<std::size_t>(end - name.data()));
    }
    const auto [step, after_stop, fault, length] = numbers;
    if (!name.empty() || fault > all_faults.size() || length >= lengths_of_a_delay) return false;
    injection_ = {step, after_stop != 0, static_cast<Fault>(fault), length};
    return true;
}

std::uint64_t FaultSweep::rewind() {
    search_.rounds = rounds_of_a_sweep;
    steps_before_stop_ = steps_after_stop_ = 0;
    if (injection_.fault == Fault::None) steps_.clear();
    return 0;
}

void FaultSweep::on_step(const IdealWorld& world, Move& step, bool after_stop) {
    const std::uint64_t number = after_stop ? steps_after_stop_++ : steps_before_stop_++;
    if (injection_.fault == Fault::None) {
        Step& seen = steps_.emplace_back(Step{number, after_stop, step.strand->in_loop,
                                              world.place_of(step), world.path_of(step)});
        seen.is_late = world.end.turns() > 0 || number >= reach_;
        for (const Fault fault : all_faults)
            seen.possible |= world.can_inject(step, fault) ? only(fault) : 0;
    } else if (injection_.step == number && injection_.after_stop == after_stop &&
               world.can_inject(step, injection_.fault)) {
        step.fault = injection_.fault;
        step.lasts = length_of(injection_);
    }
}

bool FaultSweep::steer(IdealWorld& world) {
    world.stop_faults();
    world.after_stop = [this, &world](Move& step) { on_step(world, step, true); };
    // After a fault, the next holder gets a whole turn.
    const std::uint64_t last = reach_ + (injection_.after_stop ? 0 : injection_.step);
    while (steps_before_stop_ < last && !world.has_failed()) {
        const std::vector<Move>& moves = world.moves();
        // Turns without any call make no steps.
        if (moves.empty() || world.end.turns() > last) break;
        Move move = IdealWorld::earliest(moves);
        if (move.what == Move::What::Step) on_step(world, move, false);
        world.play(move);
    }
    return true;
}

}  // namespace lockstep::tools::testing
