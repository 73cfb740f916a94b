#include "tools/gate/turns.hpp"

#include "tests/cli/program.hpp"

#include <nlohmann/json.hpp>

#include <array>
#include <chrono>
#include <map>
#include <string>

namespace lockstep::test::gate_turns {
namespace {

using namespace std::chrono_literals;

TEST_CASE("gate: the early runs of the swarms get twice the adversary's time") {
    using gate::Lane;
    using enum gate::Turns::Work;
    const gate::Turns::Open open{Optional, Early, Needed};
    gate::Turns turns(0s);
    std::array<int, gate::lane_count> taken{};
    for (int turn = 0; turn < 130; ++turn) {
        const Lane lane = turns.next(open).value_or(Lane::Fixed);
        turns.took(lane, open, 6s);
        ++taken.at(static_cast<std::size_t>(lane));
    }
    CHECK(taken == std::array{30, 60, 40});
}

TEST_CASE("gate: the default plan gives the cheap adversaries more runs") {
    const program::Folder folder;
    folder.lockstep_says("gate --budget 1ms --twice 0 --json g.json");
    const auto report = nlohmann::json::parse(folder.read("g.json"));
    std::map<std::string, int> least;
    for (const auto& search : report.at("summary").at("random_search"))
        least[search.at("of")] = search.at("least");
    CHECK(least == std::map<std::string, int>{{"adversary-client", 500},
                                              {"adversary-embedded", 500},
                                              {"adversary-node", 700},
                                              {"adversary-raft", 2'000},
                                              {"adversary-server", 2'000},
                                              {"the swarms", 1'000}});
}

TEST_CASE("gate: further seeds of a scenario that draws nothing wait for all other work") {
    using gate::Lane;
    using enum gate::Turns::Work;
    gate::Turns turns(0s);
    turns.took(Lane::Swarms, {None, Optional, Last}, 1h);
    CHECK(turns.next({None, Optional, Last}) == Lane::Swarms);
    CHECK(turns.next({None, Optional, Optional}) == Lane::Fixed);
    CHECK(turns.next({None, None, Last}) == Lane::Fixed);
}

}  // namespace
}  // namespace lockstep::test::gate_turns
