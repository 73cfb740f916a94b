#include "core/node/routes.hpp"
#include "scenarios/plan/moves.hpp"
#include "tests/cli/program.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/effort.hpp"
#include "tools/gate/turns.hpp"

#include <nlohmann/json.hpp>

#include <array>
#include <chrono>
#include <map>
#include <sstream>
#include <string>

namespace lockstep::test::gate_adversary {
namespace {

using program::says;

void explore_each_layer(const std::string& seeds) {
    const auto said = program::Folder().lockstep_says(
        "explore adversary-raft adversary-server adversary-embedded adversary-node "
        "adversary-client --no-out "
        "--seeds " +
        seeds);
    INFO(said.out);
    CHECK(said.code == 0);
    CHECK_FALSE(says(said, "is not required"));
}

TEST_CASE("adversary: each layer of the core keeps its promises, and they are at stake") {
    explore_each_layer(few_or_all("10", "50"));
}

TEST_CASE("adversary: each layer with locks tells when a grant begins") {
    for (const std::string layer : {"server", "embedded", "node", "client"}) {
        CAPTURE(layer);
        const auto said = program::Folder().lockstep_says("run --verbose adversary-" + layer);
        CHECK(says(said, "makes the grant of "));
    }
}

TEST_CASE("adversary: a minimum time may end otherwise in each twin") {
    const program::Folder folder;
    folder.write("s.toml", R"(service = "adversary"
cluster = { servers = 5, clients = 3, locks = 3 }
lease = { ttl = "10s", lock_delay = "826ms" }
raft.snapshot_every = 7
[service_settings]
colliding_names = true
joiners = 1
layer = "client"
shards = 2
moves = """acquire n1 all 26969; acquire n4 all 39525; kill n3 all 0; acquire n1 all 55516; \
  acquire leader 26 66843; elect n2 0 20524; kill n3 3 0; acquire n1 8 73421; \
  acquire leader all 0; stall n3 all 0; acquire n5 all 11119; kill n2 all 0; mute n2 all 0; \
  power-loss n1 all 0; elect n4 2 0; acquire n3 all 13506; wait n1 all 56076; \
  release n5 all 1180; wait n2 all 0; release n2 all 21735; twin leader all 0"""
)");
    const auto said = folder.lockstep_says("run s.toml --seed 700322 --verbose");
    CHECK(says(said, "after its minimum times"));
    CHECK(said.code == 0);
}

TEST_CASE("adversary: the core keeps its promises under thousands of schedules", "[long]") {
    explore_each_layer("1000");
}

/// True if the target has the route's path.
bool follows(const node::Route& route, const std::string& target) {
    std::istringstream path(target.substr(1, target.find('?') - 1));
    std::size_t place = 0;
    for (std::string segment; std::getline(path, segment, '/'); ++place)
        if (place == route.path.size() ||
            (route.path.at(place) != "*" && route.path.at(place) != segment))
            return false;
    return place == route.path.size() || route.path.at(place).empty();
}

/// Appends the text of each successful call in the output to that of its route.
void add_successes(const std::string& output, std::map<const node::Route*, std::string>& sent) {
    std::map<std::string, std::string> calls;  // by number
    std::istringstream lines(output);
    for (std::string line; std::getline(lines, line);) {
        std::istringstream words(line);
        std::array<std::string, 7>
            head;  // TIME WHO makes call N at SERVER, or ... answers call N: STATUS
        for (std::string& word : head) words >> word;
        if (head[2] == "makes") std::getline(words, calls[head[4] + ":"]);
        if (head[2] != "answers" || head[5] != "200") continue;
        std::string method;
        std::string target;
        std::istringstream(calls[head[4]]) >> method >> target;
        for (const node::Route& route : node::routes)
            if (route.method == method && follows(route, target)) sent[&route] += calls[head[4]];
    }
}

TEST_CASE("adversary: each call of the parser's table succeeds with each of its members") {
    const program::Folder folder;
    std::map<const node::Route*, std::string> sent;
    for (int seed = 1; seed <= few_or_all(12, 25); ++seed)
        add_successes(
            folder.lockstep_says("run adversary-node --verbose --seed " + std::to_string(seed)).out,
            sent);
    for (const node::Route& route : node::routes) {
        INFO(route.method << " /" << route.path[0] << "/" << route.path[1] << "/" << route.path[2]);
        CHECK(sent.contains(&route));
        for (const std::string_view member : route.members) {
            INFO(member);
            const std::string name(member);
            const std::string& text = sent[&route];
            CHECK((name.empty() || text.contains(name + "=") || text.contains('"' + name + "\":")));
        }
    }
}

TEST_CASE("adversary: a transfer stops half-way, and a majority must recover before the rest") {
    const program::Folder folder;
    folder.write("lag.toml",
                 "service = \"adversary\"\n[raft]\nsnapshot_piece = 64\ntail_entries = "
                 "0\n[service_settings]\n"
                 "moves = \"elect n2 all 0; lag n1 0 0; kill n1 0 0; calm n1 0 3\"\n");
    const std::string out = folder.lockstep_says("run lag.toml --verbose --seed 2").out;
    INFO(out);
    const std::size_t killed = out.find("is killed");
    CHECK(out.find("receives from n2: snapshot") < killed);
    const std::size_t minority_hangs = out.find("; all other faults end, and time passes");
    CHECK(killed < minority_hangs);
    CHECK(minority_hangs < out.find("all faults end"));
    CHECK(killed < out.find("installs a snapshot"));
    CHECK(out.contains("installs a snapshot"));
}

std::string story_of(const std::string& moves) {
    const program::Folder folder;
    folder.write("coup.toml",
                 "service = \"adversary\"\ncluster.servers = 3\n[service_settings]\nmoves = \"" +
                     moves + "\"\n");
    const auto played = folder.lockstep_says("run coup.toml --verbose");
    INFO(played.out);
    CHECK(played.code == 0);
    return played.out;
}

TEST_CASE("adversary: in a coup, the old leader is asked after its successor was elected") {
    const std::string out = story_of("win n1 all 0; strand leader all 0; usurp leader all 0");
    INFO(out);
    const std::size_t asked = out.find("is asked whether it still leads");
    REQUIRE(asked != std::string::npos);
    CHECK(out.find("is cut off") < out.find("leads term 2"));
    CHECK(out.find("leads term 2") < asked);
}

TEST_CASE("adversary: a server that is elected again gets the messages of its first term") {
    const std::string out = story_of("win n1 all 0; win n1 all 0; echo n1 all 0");
    INFO(out);
    const std::size_t again = out.find("leads term 2");
    REQUIRE(again != std::string::npos);
    CHECK(out.find("receives an old message from n2: append-reply term=1", again) !=
          std::string::npos);
}

TEST_CASE("adversary: drawn moves can be written down and read back") {
    for (const auto layer :
         {scenario::Layer::Raft, scenario::Layer::Node, scenario::Layer::Client}) {
        const auto moves = scenario::draw_moves(7, layer, 3, 200, true);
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
    using gate::Lane;
    using enum gate::Turns::Work;
    for (const auto adversary : {None, Optional}) {
        const gate::Turns::Open open{adversary, Optional, Needed};
        gate::Turns turns(std::chrono::seconds(2));
        std::array<int, gate::lane_count> taken{};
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
    CHECK(says(folder.lockstep_says(gate + "--budget 1ms --min-random-runs 777"), "of 777 runs"));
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
