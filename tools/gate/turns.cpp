#include "tools/gate/turns.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::harness {
namespace {

constexpr std::int64_t random_weight = 60;
/// The adversary's part of `random_weight`. Most runs of lockstepd and its clients are its own, but
/// only the swarms have the connections between servers, failing disks and real timing.
constexpr std::int64_t adversary_weight = 30;
constexpr std::int64_t needed_weight = 40;
/// Further seeds of a scenario with listed faults seldom show anything new.
constexpr std::int64_t optional_weight = 6;

std::int64_t weight_of(Lane lane, const Turns::Open& open) {
    const auto work = [&](Lane which) { return open.at(static_cast<std::size_t>(which)); };
    if (lane == Lane::Fixed)
        return work(lane) == Turns::Work::Needed ? needed_weight : optional_weight;
    if (work(Lane::Adversary) == Turns::Work::None || work(Lane::Swarms) == Turns::Work::None)
        return random_weight;
    return lane == Lane::Adversary ? adversary_weight : random_weight - adversary_weight;
}

}  // namespace

std::optional<Lane> Turns::next(const Open& open) const {
    const auto rank = [&](std::size_t lane) {
        return std::pair(open[lane] == Work::Last, used_[lane]);
    };
    std::optional<std::size_t> next;
    for (std::size_t lane = 0; lane < lane_count; ++lane)
        if (open[lane] != Work::None && (!next || rank(lane) < rank(*next))) next = lane;
    return next ? std::optional(static_cast<Lane>(*next)) : std::nullopt;
}

void Turns::took(Lane lane, const Open& open, std::chrono::microseconds time) {
    if (lane == Lane::Adversary && head_start_.count() > 0)
        head_start_ -= time;
    else
        used_.at(static_cast<std::size_t>(lane)) += 1 + time.count() / weight_of(lane, open);
}

AdversaryTurn next_adversary(std::span<const AdversaryUse> uses, std::uint64_t required) {
    const auto cost_of_run = [](const AdversaryUse& use) {
        return 1 +
               static_cast<std::uint64_t>(use.time.count()) / std::max<std::uint64_t>(use.runs, 1);
    };
    std::uint64_t allowed = 0;  // microseconds that further runs may take
    std::uint64_t spent = 0;    // microseconds that they have taken
    bool all_have_enough = true;
    for (const AdversaryUse& use : uses) {
        const std::uint64_t needed = std::min(use.runs, required);
        allowed += needed * cost_of_run(use) / 10;
        spent += (use.runs - needed) * cost_of_run(use);
        all_have_enough = all_have_enough && use.runs >= required;
    }
    AdversaryTurn next{0, 0};
    for (std::size_t i = 0; i < uses.size(); ++i) {
        std::uint64_t runs = UINT64_MAX;
        if (uses[i].runs < required)
            runs = required - uses[i].runs;
        else if (!all_have_enough)
            runs = (allowed - std::min(spent, allowed)) / cost_of_run(uses[i]);
        if (runs > 0 && (next.most_runs == 0 || uses[i].time < uses[next.adversary].time))
            next = {i, runs};
    }
    return next;
}

}  // namespace lockstep::harness
