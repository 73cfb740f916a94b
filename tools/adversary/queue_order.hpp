#pragma once

#include "tools/adversary/stage.hpp"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

namespace lockstep::adversary::kinds {
inline const Promise overtaken{Lock4, "overtaken", harms::as_evidence,
                               "a waiter that does not keep its place in the queue"};
}  // namespace lockstep::adversary::kinds

namespace lockstep::adversary {

/// Throws Broken if one entry has changed the order of those who stay in the queue, or has given
/// the lock to one who was not the first of them. `served` is the new holder, if there is one.
template <class Waiter, class NameOf>
void check_queue_order(const std::string& lock, const std::vector<Waiter>& before,
                       const std::vector<Waiter>& after, const Waiter* served,
                       const NameOf& name_of) {
    const auto is_served = [&](const Waiter& one) { return served != nullptr && one == *served; };
    const auto move_of = [&](const Waiter& one) {
        const auto place_in = [&](const std::vector<Waiter>& queue) {
            const auto found = std::ranges::find(queue, one);
            return found == queue.end() ? std::string("no place")
                                        : fmt::format("place {}", found - queue.begin() + 1);
        };
        return fmt::format("{} had {}, and now {}", name_of(one), place_in(before),
                           is_served(one) ? "holds the lock" : "has " + place_in(after));
    };
    const Waiter* due = served;
    auto next = after.begin();
    for (const Waiter& waiter : before) {
        if (!is_served(waiter) && !std::ranges::contains(after, waiter)) continue;
        if (due == nullptr && next == after.end()) return;  // the waiter had two places
        const Waiter& first = due != nullptr ? *std::exchange(due, nullptr) : *next++;
        if (first == waiter) continue;
        throw Broken(kinds::overtaken,
                     fmt::format("{} overtakes {} in the queue of {}", name_of(first),
                                 name_of(waiter), lock),
                     {fmt::format("In the queue, {}; {}.", move_of(first), move_of(waiter))});
    }
}

}  // namespace lockstep::adversary
