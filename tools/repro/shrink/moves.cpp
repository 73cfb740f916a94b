// Shrinks a run of the adversary.
#include "scenarios/plan/moves.hpp"

#include "core/base/prng.hpp"
#include "harness/services.hpp"
#include "scenarios/format/scenario_fields.hpp"
#include "tools/adversary/settings.hpp"
#include "tools/repro/shrink/search.hpp"

#include <algorithm>
#include <array>
#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <utility>

namespace lockstep::repro {
namespace {

using scenario::Move;
using Moves = std::vector<Move>;

/// So many lists are tried in one child process.
constexpr std::size_t lists_at_once = 32;
/// Shrinking ends after so many changes at random in a row that were of no use.
constexpr std::size_t vain_guesses = 6'000;

Scenario with_moves(Scenario scenario, const Moves& moves) {
    const std::string key = std::string("service_settings.") + scenario::moves_setting;
    (void)scenario::set_value(scenario, key, scenario::moves_text(moves));
    return scenario;
}

Moves without_range(Moves moves, std::size_t from, std::size_t count) {
    const auto first = moves.begin() + static_cast<std::ptrdiff_t>(from);
    moves.erase(first, first + static_cast<std::ptrdiff_t>(std::min(count, moves.size() - from)));
    return moves;
}

/// A move often only lets messages flow. Then the move before it can do that, too.
Moves merged_into_previous(Moves moves, std::size_t place, bool until_quiet) {
    if (place > 0)
        moves[place - 1].steps =
            until_quiet ? Move::all
                        : std::min(moves[place - 1].steps + moves[place].steps, Move::all);
    return without_range(std::move(moves), place, 1);
}

/// Removes a move, and changes others at random to make up for it.
Moves guessed(Moves moves, std::uint32_t servers, Prng& prng) {
    const std::size_t removed = prng.below(moves.size());
    moves = merged_into_previous(std::move(moves), removed, prng.below(2) == 0);
    for (auto left = 1 + prng.below(3); left > 0 && !moves.empty(); --left) {
        const std::size_t near = std::min(removed + prng.below(4), moves.size()) - 1;
        Move& move =
            moves[prng.below(2) == 0 && near < moves.size() ? near : prng.below(moves.size())];
        const std::uint64_t what = prng.below(5);
        if (what < 2) move.steps = what == 0 ? Move::all : std::uint32_t(prng.below(16));
        if (what == 2 || what == 3) move.variant = std::uint32_t(prng.below(1'000));
        if (what == 4) move.server = std::uint32_t(prng.below(servers + 1));
    }
    return moves;
}

void with_smaller_cluster(Candidates& to) {
    for (const auto count :
         {&scenario::Cluster::servers, &scenario::Cluster::clients, &scenario::Cluster::locks}) {
        // Fewer HTTP callers would save no move, and the story could not tell them apart.
        if (count == &scenario::Cluster::clients &&
            scenario::value_of(to.origin(), "service_settings.layer") == "node")
            continue;
        Scenario changed = to.origin();
        if (--(changed.cluster.*count) > 0) to.offer(std::move(changed), "a smaller cluster", true);
    }
    for (const auto& [name, value] : to.origin().service_settings) {
        Scenario changed = to.origin();
        std::erase(changed.service_settings, std::pair(name, value));
        if (name != scenario::moves_setting && name != adversary::layer.name)
            to.offer(std::move(changed), name + " as by default");
    }
}

}  // namespace

/// Holds the shortest list that still fails.
class Search::MoveList {
public:
    explicit MoveList(Search& search)
        : search_(search),
          moves_(adversary::moves_of(harness::resolve(search.current_, search.seed_))),
          prng_(search.seed_) {
        search.current_ = with_moves(search.current_, moves_);
    }

    // Each returns true if it has changed the list.
    bool remove();
    bool simplify();
    bool guess();

private:
    bool try_each(const std::function<std::optional<Moves>(std::size_t)>& list);
    bool try_each_move(const std::function<Moves(std::size_t)>& change) {
        return try_each([&](std::size_t i) {
            return i < moves_.size() ? std::optional(change(i)) : std::nullopt;
        });
    }

    Search& search_;
    Moves moves_;
    Prng prng_;
};

/// Tries list(0), list(1) and so on. After a shorter list was taken, it tries its number again.
bool Search::MoveList::try_each(const std::function<std::optional<Moves>(std::size_t)>& list) {
    bool any = false;
    for (std::size_t next = 0; !search_.over();) {
        std::deque<Scenario> scenarios;
        std::vector<Moves> lists;
        std::vector<Trial> trials;
        while (lists.size() < lists_at_once) {
            auto one = list(next + lists.size());
            if (!one) break;
            trials.push_back(
                {&scenarios.emplace_back(with_moves(search_.current_, *one)), search_.seed_});
            lists.push_back(*std::move(one));
        }
        if (lists.empty()) break;
        const auto taken = search_.take_first(trials);
        next += taken.value_or(lists.size());
        if (!taken) continue;
        if (lists[*taken].size() == moves_.size()) ++next;
        any = any || lists[*taken] != moves_;
        moves_ = std::move(lists[*taken]);
    }
    return any;
}

bool Search::MoveList::remove() {
    bool any = false;
    for (std::size_t size = (moves_.size() + 1) / 2; size > 0; size /= 2)
        any |= try_each([&](std::size_t i) {
            const std::size_t end = moves_.size() - std::min(i * size, moves_.size());
            const std::size_t from = end - std::min(size, end);
            return end > 0 ? std::optional(without_range(moves_, from, end - from)) : std::nullopt;
        });
    for (const bool until_quiet : {true, false})
        any |= try_each_move(
            [&](std::size_t i) { return merged_into_previous(moves_, i, until_quiet); });
    return any;
}

bool Search::MoveList::simplify() {
    bool any = false;
    for (const auto& plain : {std::pair(&Move::variant, 0U), std::pair(&Move::steps, Move::all)})
        any |= try_each_move([&](std::size_t i) {
            Moves changed = moves_;
            changed[i].*plain.first = plain.second;
            return changed;
        });
    return any;
}

bool Search::MoveList::guess() {
    const std::size_t size = moves_.size();
    return try_each([&](std::size_t i) -> std::optional<Moves> {
        if (i >= vain_guesses || moves_.size() < size || size < 2) return std::nullopt;
        return guessed(moves_, search_.current_.cluster.servers, prng_);
    });
}

void Search::shrink_moves() {
    MoveList moves(*this);
    for (bool any = true; any && !over();) {
        any = moves.remove();
        any |= moves.simplify();
        const Scenario before = current_;
        descend(std::array<Stage, 2>{with_smaller_cluster, with_plainer_settings});
        any = any || before != current_ || moves.guess();
    }
}

}  // namespace lockstep::repro
