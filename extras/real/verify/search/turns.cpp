#include "extras/real/verify/search/turns.hpp"

#include "core/base/assert.hpp"
#include "core/base/overloaded.hpp"
#include "extras/real/verify/search/ranks.hpp"

#include <array>
#include <utility>

namespace lockstep::real::verify {
namespace {

constexpr std::size_t batch_of_infrastructure = 8;

constexpr auto kinds_of_opening = [] {
    using enum FaultKind;
    return std::array{Kill,        Pause,   Outage, LostReply, ClockAhead, Failover,
                      LostRequest, Restart, Vanish, Forget,    Replace,    Late,
                      KillBefore,  Deploy,  Cut,    ClockStep};
}();
static_assert(kinds_of_opening.size() == optional_kinds);

/// The round-robin order of the fault kinds.
/// - Kill and Pause are missing, because they already run from the top-priority queue.
/// - Outage and Failover appear several times, because they have many variants.
/// - Overlap also stands for the test cases that add no fault.
constexpr auto kinds_of_round = [] {
    using enum FaultKind;
    return std::array{Outage,      Failover, Overlap,    Outage, ClockAhead, LostReply, Outage,
                      LostRequest, Restart,  Vanish,     Outage, Failover,   Forget,    Replace,
                      Late,        Outage,   KillBefore, Deploy, Cut,        ClockStep};
}();

std::optional<FaultKind> kind_of(const Case& one) {
    using Kind = std::optional<FaultKind>;
    return std::visit(
        Overloaded{[](const FaultAt& what) -> Kind { return family_of(what.fault.kind); },
                   [](const EarlyEnd& what) -> Kind {
                       return family_of(what.from->episode.choices.faults.back().kind);
                   },
                   [](const RandomSeed& what) { return what.kind; },
                   [](const auto& /*what*/) -> Kind { return FaultKind::Overlap; }},
        one.what);
}

/// Orders the test cases that have the same kind of fault; lower values run first. In the queue
/// Lane::Groups, faults at reads run later, because faults at writes do more harm.
std::uint64_t rank_in_its_kind(const Case& one) {
    const auto* const at = std::get_if<FaultAt>(&one.what);
    const bool is_read = at != nullptr && at->hint != nullptr && !at->hint->changes;
    return std::uint64_t{one.priority.rank} +
           (is_read && one.priority.lane == Lane::Groups ? second_choice : 0);
}

std::optional<Case> first_of(std::vector<Case> cases) {
    return cases.empty() ? std::nullopt : std::optional(std::move(cases.front()));
}

}  // namespace

std::optional<Case> Turns::best_of(FaultKind kind, Lane last) {
    return frontier_.take_best(last, [&](const Case& one) {
        return kind_of(one) == kind ? std::optional(rank_in_its_kind(one)) : std::nullopt;
    });
}

std::vector<Case> Turns::opening() {
    std::vector<Case> taken;
    for (const FaultKind kind : kinds_of_opening)
        if (std::optional<Case> one = best_of(kind, Lane::LookAlikes))
            taken.push_back(*std::move(one));
    // Also take the fault-free run in which one worker starts early. That run shows where to inject
    // infrastructure faults. Overlap selects it, because kind_of() returns Overlap for such runs.
    if (std::optional<Case> ahead = best_of(FaultKind::Overlap, Lane::Infrastructure))
        taken.push_back(*std::move(ahead));
    return taken;
}

std::optional<Case> Turns::for_breadth(const Room& room) {
    if (room.of_groups == 0) return std::nullopt;
    const Lane last = is_only_infrastructure_ ? Lane::Infrastructure : Lane::Groups;
    for (std::size_t i = 0; i < kinds_of_round.size(); ++i)
        if (std::optional<Case> one =
                best_of(kinds_of_round.at(kinds_asked_++ % kinds_of_round.size()), last))
            return one;
    LOCKSTEP_ASSERT(!frontier_.has(Lane::Infrastructure), "{} cases never get a turn",
                    frontier_.left(Part::Infrastructure));
    return std::nullopt;
}

std::optional<Case> Turns::for_depth(const Room& room) {
    if (frontier_.has(Lane::Likeliest)) return first_of(frontier_.take(Lane::Likeliest, 1));
    if (is_only_infrastructure_ && frontier_.has(Lane::Infrastructure) && room.of_groups > 0)
        return std::nullopt;
    if (frontier_.has(Lane::Groups) && room.of_groups > 0)
        return first_of(frontier_.take(Lane::Groups, 1));
    return first_of(frontier_.take_of_rest(room.of_rest > 0 ? 1 : 0));
}

std::vector<Case> Turns::next(std::size_t most, Room room) {
    std::vector<Case> taken;
    // Keep batches of infrastructure faults small, and free of other test cases. Their results
    // often suggest promising new cases, which then need not wait behind a long batch.
    if (is_only_infrastructure_ && frontier_.has(Lane::Infrastructure) && room.of_groups > 0) {
        most = std::min<std::size_t>(most, batch_of_infrastructure);
        room.of_groups = std::min(room.of_groups, frontier_.left(Part::Infrastructure));
        room.of_rest = 0;
    }
    for (int misses = 0; taken.size() < most && misses < 2;) {
        std::optional<Case> one = std::exchange(is_turn_of_depth_, !is_turn_of_depth_)
                                      ? for_depth(room)
                                      : for_breadth(room);
        misses = one ? 0 : misses + 1;
        if (!one) continue;
        if (const Lane lane = one->priority.lane; lane != Lane::Likeliest)
            --(lane <= Lane::Groups ? room.of_groups : room.of_rest);
        taken.push_back(*std::move(one));
    }
    return taken;
}

}  // namespace lockstep::real::verify
