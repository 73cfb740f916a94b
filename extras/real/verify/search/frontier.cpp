#include "extras/real/verify/search/frontier.hpp"

#include "core/base/assert.hpp"

#include <algorithm>
#include <iterator>

namespace lockstep::real::verify {
namespace {

/// Limits the memory of each lane of the rest. So many runs take hours.
constexpr std::size_t longest_queue = 40'000;

/// Faults in other interleavings are many, and most of them repeat what the same fault has shown.
constexpr std::array turns_of_rest{
    Lane::Interleavings, Lane::FurtherFaults, Lane::LookAlikes,           Lane::Interleavings,
    Lane::FurtherFaults, Lane::LookAlikes,    Lane::FaultsInInterleavings};

}  // namespace

bool Frontier::add(Case one) {
    if (keys_.contains(one.key)) return false;
    Queue& queue = queue_of(one.priority.lane);
    if (one.priority.lane > Lane::Groups && queue.cases.size() >= longest_queue) {
        ++queue.unlisted;
        const auto last = std::prev(queue.cases.end());
        if (one.priority.rank >= last->first.first) return true;
        keys_.erase(last->second.key);
        queue.cases.erase(last);
    }
    keys_.insert(one.key);
    one.ticket = ++tickets_;
    put_back(std::move(one));
    return true;
}

void Frontier::put_back(Case one) {
    LOCKSTEP_ASSERT(keys_.contains(one.key), "case {} was never added", one.ticket);
    Queue& queue = queue_of(one.priority.lane);
    const std::pair order(one.priority.rank, one.ticket);
    const bool is_new = queue.cases.insert({order, std::move(one)}).second;
    LOCKSTEP_ASSERT(is_new, "case {} is listed twice", order.second);
}

void Frontier::keep_share(std::size_t first, std::size_t nth) {
    LOCKSTEP_ASSERT(first < nth, "share {} of {}", first, nth);
    std::size_t place = 0;
    for (Queue& queue : queues_) {
        std::erase_if(queue.cases, [&](const auto& /*one*/) { return place++ % nth != first; });
        if (first > 0) queue.unlisted = 0;
    }
}

std::vector<Case> Frontier::take(Lane lane, std::size_t most) {
    std::vector<Case> taken;
    for (auto& cases = queue_of(lane).cases; !cases.empty() && taken.size() < most;)
        taken.push_back(std::move(cases.extract(cases.begin()).mapped()));
    return taken;
}

std::optional<Case> Frontier::take_best(
    Lane last, const std::function<std::optional<std::uint64_t>(const Case&)>& score_of) {
    for (std::size_t lane = 0; lane <= static_cast<std::size_t>(last); ++lane) {
        auto& cases = queues_.at(lane).cases;
        auto best = cases.end();
        std::uint64_t lowest = UINT64_MAX;
        for (auto one = cases.begin(); one != cases.end() && one->first.first < lowest; ++one)
            if (const std::uint64_t score = score_of(one->second).value_or(UINT64_MAX);
                score < lowest) {
                best = one;
                lowest = score;
            }
        if (best != cases.end()) return std::move(cases.extract(best).mapped());
    }
    return std::nullopt;
}

std::vector<Case> Frontier::take_of_rest(std::size_t most) {
    std::vector<Case> taken;
    const auto is_left = [&](Lane lane) { return has(lane); };
    while (taken.size() < most && std::ranges::any_of(turns_of_rest, is_left))
        if (const Lane lane = turns_of_rest.at(turn_++ % turns_of_rest.size()); is_left(lane))
            std::ranges::move(take(lane, 1), std::back_inserter(taken));
    return taken;
}

std::uint64_t Frontier::left(Part part) const {
    std::uint64_t sum = 0;
    for (std::size_t lane = 0; lane < queues_.size(); ++lane)
        if (part_of(static_cast<Lane>(lane)) == part)
            sum += queues_.at(lane).cases.size() + queues_.at(lane).unlisted;
    return sum;
}

}  // namespace lockstep::real::verify
