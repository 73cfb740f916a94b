#include "tools/real/verify/search/turns.hpp"

#include "core/base/assert.hpp"
#include "core/base/overloaded.hpp"
#include "tools/real/verify/search/ranks.hpp"

#include <array>
#include <utility>

namespace lockstep::verify {
namespace {

constexpr std::size_t batch_of_infrastructure = 8;

constexpr auto kinds_of_opening = [] {
    using enum FaultKind;
    return std::array{Kill,        Pause,   Outage, LostReply, ClockAhead, Failover,
                      LostRequest, Restart, Vanish, Forget,    Replace,    Late,
                      KillBefore,  Deploy,  Cut,    ClockStep};
}();
static_assert(kinds_of_opening.size() == optional_kinds);

/// The order in which the kinds of faults take turns. Kills and pauses are left out, because they
/// already run as the likeliest cases. Outages and failovers appear several times, because they
/// have many variants. Fault-free cases have no kind of their own, so they run in Overlap's turn.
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

/// Returns the rank of a case among those with the same kind of fault; lower runs first. Reads in
/// Lane::Groups get a penalty, because faults do most harm at writes.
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
    // Also take the fault-free run in which one worker has a head start. That run reveals good
    // places for infrastructure faults. kind_of() returns Overlap for all fault-free runs.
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
    // Run infrastructure cases in small, separate batches. Their results add more promising cases,
    // which should run soon.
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

}  // namespace lockstep::verify
