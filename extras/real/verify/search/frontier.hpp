#pragma once

#include "extras/real/verify/search/case.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

namespace lockstep::real::verify {

/// The cases that are left, in their order. A case leaves it only to be tried.
class Frontier {
public:
    /// Does nothing if a case with this key was added before, so add the best priority first.
    /// Returns false in that case.
    bool add(Case one);
    /// Counts cases that are too many to list. They stay left.
    void add_unlisted(Lane lane, std::uint64_t count) { queue_of(lane).unlisted += count; }
    /// Keeps every nth case, from the one at `first`. The others belong to other shards.
    void keep_share(std::size_t first, std::size_t nth);

    bool has(Lane lane) const { return !queue_of(lane).cases.empty(); }
    std::vector<Case> take(Lane lane, std::size_t most);
    /// Removes and returns the test case with the lowest score from the first queue (Lane) that has
    /// an eligible case. Queues after `last` are ignored.
    ///
    /// `score_of` returns std::nullopt if a case is not eligible. It must never return less than
    /// the case's Priority::rank, because the scan relies on that to stop early.
    std::optional<Case> take_best(
        Lane last, const std::function<std::optional<std::uint64_t>(const Case&)>& score_of);
    /// The lanes after Lane::Groups take turns.
    std::vector<Case> take_of_rest(std::size_t most);
    /// For a case that was taken, and not tried. It may have got another priority.
    void put_back(Case one);
    std::uint64_t left(Part part) const;

private:
    struct Queue {
        std::map<std::pair<std::uint32_t, std::uint64_t>, Case> cases;  ///< by rank and ticket
        std::uint64_t unlisted = 0;
    };

    Queue& queue_of(Lane lane) { return queues_.at(static_cast<std::size_t>(lane)); }
    const Queue& queue_of(Lane lane) const { return queues_.at(static_cast<std::size_t>(lane)); }

    std::array<Queue, static_cast<std::size_t>(Lane::FaultsInInterleavings) + 1> queues_;
    std::set<std::uint64_t> keys_;
    std::uint64_t tickets_ = 0;
    std::size_t turn_ = 0;
};

}  // namespace lockstep::real::verify
