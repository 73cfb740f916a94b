#include "scenarios/moves.hpp"
#include "tests/cli/program.hpp"
#include "tests/support/catch.hpp"
#include "tools/gate/turns.hpp"

#include <nlohmann/json.hpp>

#include <array>
#include <chrono>
#include <string>

namespace lockstep::test::gate_adversary {
namespace {

using program::says;

void explore_each_layer(const std::string& seeds) {
    const auto said = program::Folder().lockstep_says(
        "explore adversary-raft adversary-server adversary-node --no-out --seeds " + seeds);
    INFO(said.out);
    CHECK(said.code == 0);
    CHECK_FALSE(says(said, "is not required"));
}

TEST_CASE("adversary: each layer of the core keeps its promises, and they are at stake") {
    explore_each_layer("50");
}

TEST_CASE("adversary: the core keeps its promises under thousands of schedules", "[long]") {
    explore_each_layer("1000");
}

TEST_CASE("adversary: drawn moves can be written down and read back") {
    for (const auto layer : {scenario::Layer::Raft, scenario::Layer::Node}) {
        const auto moves = scenario::draw_moves(7, layer, 3, 200);
        CHECK(scenario::parse_moves(scenario::moves_text(moves)).value() == moves);
    }
    CHECK(scenario::parse_moves("none").value().empty());
    for (const char* wrong : {"", "elect", "jump n1 0 0", "elect n0 0 0", "elect n1 -1 0",
                              "elect n1 all 0 0", "elect n1 all 99999999999"})
        CHECK_FALSE(scenario::parse_moves(wrong));
}

TEST_CASE("adversary: listed moves are played and told, and faults are refused") {
    const program::Folder folder;
    const std::string start = "service = \"adversary\"\n[service_settings]\n";
    folder.write("two.toml", start + "moves = \"elect n2 all 0; propose leader all 0\"\n");
    const auto played = folder.lockstep_says("run two.toml --verbose");
    INFO(played.out);
    CHECK(played.code == 0);
    CHECK(says(played, "leads term 1"));
    CHECK(says(played, "commits the log up to entry 2"));
    folder.write("wrong.toml", start + "moves = \"elect n2 all 0; jump\"\n");
    const auto wrong = folder.lockstep_says("run wrong.toml");
    CHECK(wrong.code == 2);
    CHECK(says(wrong, "move 2"));
    const auto faults = folder.lockstep_says("run two.toml --set swarm.patterns=true");
    CHECK(faults.code == 2);
    CHECK(says(faults, "leave the faults out"));
}

TEST_CASE("gate: the random search has had half of the time wherever the budget ends") {
    using harness::Lane;
    using enum harness::Turns::Work;
    for (const auto adversary : {None, Optional}) {
        const harness::Turns::Open open{adversary, Optional, Needed};
        harness::Turns turns(std::chrono::seconds(2));
        std::array<int, harness::lane_count> taken{};
        for (int turn = 1; turn <= 100; ++turn) {
            const Lane lane = turns.next(open).value_or(Lane::Fixed);
            turns.took(lane, open, std::chrono::seconds(1));
            ++taken.at(static_cast<std::size_t>(lane));
            CHECK(2 * taken.back() <= turn);
            if (turn == 2) CHECK(taken.front() == (adversary == None ? 0 : 2));
        }
        CHECK(taken.back() > 30);
    }
}

TEST_CASE("gate: with too little random search, it is undecided") {
    const program::Folder folder;
    const std::string gate = "gate adversary-raft --corpus 0 --min-seeds 0 --twice 0 ";
    const auto little = folder.lockstep_says(gate + "--budget 1ms");
    INFO(little.out);
    CHECK(little.code == 3);
    CHECK(says(little, "too little random search"));
    CHECK(folder.lockstep_says(gate + "--adversary-seeds 5").code == 0);
}

TEST_CASE("gate: the adversary is a stage of the default gate, unless --seeds is given", "[long]") {
    const auto first_stage = [](const std::string& options) {
        const program::Folder folder;
        folder.lockstep_says("gate --budget 1ms --twice 0 --json g.json " + options);
        const auto report = nlohmann::json::parse(folder.read("g.json"));
        return report.at("summary").at("stages").at(0).at("stage").get<std::string>();
    };
    CHECK(first_stage("") == "adversary");
    CHECK(first_stage("--seeds 50") == "corpus");
}

}  // namespace
}  // namespace lockstep::test::gate_adversary
