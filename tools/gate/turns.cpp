#include "tools/gate/turns.hpp"

#include <utility>

namespace lockstep::gate {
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
    if (work(lane) == Turns::Work::Early) return random_weight;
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

}  // namespace lockstep::gate
