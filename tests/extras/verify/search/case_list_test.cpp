#include "extras/real/verify/search/case_list.hpp"

#include "tests/extras/verify/search/made_up_runs.hpp"
#include "tests/support/catch.hpp"

#include <set>

namespace lockstep::real::verify {
namespace {

/// Plays all cases but those in other interleavings, and returns their keys.
std::set<std::uint64_t> cases_with(const Application& application, std::size_t most_faults,
                                   std::uint64_t hints) {
    const made_up::Sends sends{2, 1};
    const Observed first = made_up::with_hints(made_up::run_of(sends), hints);
    Frontier frontier;
    CaseList list(application, first, most_faults, frontier);
    list.add_first(40, {1, 0});
    std::set<std::uint64_t> keys;
    for (std::size_t before = SIZE_MAX; std::exchange(before, keys.size()) != keys.size();)
        for (const Lane lane : {Lane::Likeliest, Lane::Infrastructure, Lane::Groups,
                                Lane::LookAlikes, Lane::FurtherFaults})
            for (const Case& one : frontier.take(lane, SIZE_MAX)) {
                keys.insert(one.key);
                const Episode episode = list.episode_of(one, 1);
                list.add_after(
                    one, episode,
                    made_up::with_hints(made_up::run_of(sends, episode), hints * keys.size()));
            }
    return keys;
}

}  // namespace

TEST_CASE("cases: each order of the requests is listed once") {
    // These are multinomial coefficients.
    for (const auto& [sends, expected] :
         {std::pair<made_up::Sends, std::size_t>{{2, 2}, 6}, {{6, 6}, 924}, {{3, 3, 3}, 1'680}}) {
        const Application application = made_up::subject_with(sends.size(), {}).application;
        const Observed first = made_up::run_of(sends);
        Frontier frontier;
        CaseList list(application, first, 1, frontier);
        list.add_first(40, {1, 0});
        std::set<std::vector<std::size_t>> orders;
        std::size_t runs = 0;
        for (; frontier.has(Lane::Interleavings); ++runs) {
            const Case one = frontier.take(Lane::Interleavings, 1).front();
            const Episode episode = list.episode_of(one, 1);
            const Observed run = made_up::run_of(sends, episode);
            std::vector<std::size_t> order;
            order.reserve(run.steps.size());
            for (const std::size_t step : run.steps) order.push_back(run.places[step].program);
            orders.insert(order);
            list.add_after(one, episode, run);
        }
        CHECK(runs == expected);
        CHECK(orders.size() == expected);
    }
}

TEST_CASE("cases: hints never change the set of cases") {
    using enum FaultKind;
    using Row = std::pair<std::vector<FaultKind>, std::size_t>;
    for (const auto& [kinds, most_faults] :
         {Row{{Pause, Kill, Late, LostReply, LostRequest, KillBefore, Deploy}, 1},
          Row{{Outage, Restart, Failover, ClockAhead, Forget, Replace, Vanish}, 1},
          Row{{Pause, Late}, 2}, Row{{Kill, Forget}, 2}, Row{{Restart}, 1}}) {
        const Application application = made_up::subject_with(2, kinds).application;
        const auto plain = cases_with(application, most_faults, 0);
        CHECK(plain.size() > 10);
        for (std::uint64_t hints = 1; hints <= 20; ++hints) {
            INFO(traits_of(kinds.back()).name << " with hints " << hints);
            REQUIRE(cases_with(application, most_faults, hints) == plain);
        }
    }
}

TEST_CASE("cases: a full queue keeps the best, and counts what it drops") {
    constexpr std::uint32_t added = 41'000;
    Frontier frontier;
    for (std::uint32_t i = 0; i < added; ++i)
        frontier.add({RandomSeed{i}, {Lane::LookAlikes, i % 2 == 0 ? added - i : added}, i});
    CHECK(frontier.left(Part::LookAlikes) == added);
    const std::vector<Case> kept = frontier.take(Lane::LookAlikes, SIZE_MAX);
    CHECK(kept.size() < added);
    CHECK(kept.front().key == added - 2);
    CHECK(frontier.left(Part::LookAlikes) == added - kept.size());
}

}  // namespace lockstep::real::verify
