// Tests what the gate reports when it compares a change with its base commit. upgrades_test.py
// tests the gate with real builds of two versions.
#include "harness/catalogue.hpp"
#include "harness/services.hpp"
#include "harness/verdict/verdict_of_runs.hpp"
#include "properties/facts/decide.hpp"
#include "scenarios/services/lockstepd/version.hpp"
#include "scenarios/world/base_calls.hpp"
#include "scenarios/world/base_events.hpp"
#include "scenarios/world/upgrade_plan.hpp"
#include "tests/cli/program.hpp"
#include "tests/support/settled.hpp"
#include "tools/gate/changed_code.hpp"
#include "tools/gate/comparison.hpp"
#include "tools/gate/gate.hpp"
#include "tools/gate/mixed_runs.hpp"
#include "tools/gate/needed_budget.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <array>
#include <chrono>
#include <filesystem>
#include <string>
#include <variant>
#include <vector>

namespace lockstep::test::gate_change {
namespace {

using gate::GateFailure;
using gate::Standing;
using program::says;

TEST_CASE("change: only a large shift in nearly all seeds is clear") {
    const auto shift = [](auto after, std::int64_t least = 0) {
        std::vector<gate::FigurePair> pairs;
        pairs.reserve(20);
        for (std::int64_t seed = 0; seed < 20; ++seed)
            pairs.emplace_back(1'000 + seed, after(1'000 + seed));
        return gate::clear_shift(pairs, least);
    };
    CHECK(shift([](auto before) { return before * 2; }) == gate::FigurePair(1'009, 2'019));
    CHECK(shift([](auto before) { return before - 200; }));
    CHECK_FALSE(shift([](auto before) { return before; }));
    CHECK_FALSE(shift([](auto before) { return before + 50; }));
    CHECK_FALSE(shift([](auto before) { return before + 200; }, 300));
    CHECK_FALSE(shift([](auto before) { return before % 2 == 0 ? before * 3 : before / 2; }));
    CHECK_FALSE(shift([](auto before) { return before == 1'000 ? before * 100 : before; }));
}

TEST_CASE("change: the baseline gets the same seeds, and an old one is named") {
    const program::Folder folder;
    const auto gate = [&](const std::string& more, const std::string& filter) {
        const std::string file = folder.write(
            "base", "#!/bin/sh\n" + std::string(places::program) + " \"$@\" " + more + filter);
        std::filesystem::permissions(file, std::filesystem::perms::owner_all);
        const auto said = folder.lockstep_says(
            "gate holder-dies-at-the-end-of-trouble --seeds 1 --corpus 0 --baseline ./base --json "
            "g.json --summary g.md");
        INFO(said.out);
        CHECK(said.code == 0);
        return nlohmann::json::parse(folder.read("g.json")).at("compared");
    };
    const auto old = gate("", "| sed s/takeover/other/");
    CHECK(old.at("runs") == 20);
    CHECK(old.at("different") == 0);
    CHECK(old.at("not_compared").at(0) ==
          "takeover, because the baseline does not give this figure");
    CHECK(says({0, folder.read("g.md")}, "no run differs"));

    const auto shifts = gate("--set raft.heartbeat=200ms", "").at("shifts");
    CHECK(shifts.at(0).at("figure") == "messages");
    CHECK(shifts.at(0).at("before") < shifts.at(0).at("after"));
    CHECK(gate("", "| sed 's/\"plan_epoch\": /&9/'").at("runs") == 0);
}

TEST_CASE("change: adjacent statements that never ran are one annotation, and block nothing") {
    nlohmann::json list{{"not_measured", {"core/a.hpp:3 (a header)"}}};
    for (const int line : {10, 11, 12, 20})
        list["statements"].push_back({{"file", "core/a.cpp"},
                                      {"first", line},
                                      {"last", line},
                                      {"function", "f"},
                                      {"follows", line == 11 || line == 12}});
    gate::GateReport report{{}, nothing_settled()};
    const auto text = [&](std::array<unsigned char, 4> ran) {
        report.change.changed = gate::changed_code(list.dump(), ran);
        return program::Answer{0, gate::gate_result_text(report, {.paint = {}, .verbose = true}) +
                                      gate::gate_annotations(report)};
    };
    CHECK(says(text({1, 1, 1, 1}), "does not mean that it is tested"));
    const auto said = text({1, 0, 0, 0});
    CHECK(says(said, "4 statements in core/; 3 never ran: core/a.cpp:11-12, core/a.cpp:20"));
    CHECK(says(said, "not measured: core/a.hpp:3 (a header)"));
    CHECK(says(said, "::warning file=core/a.cpp,line=11,endLine=12,title=never ran::"));
    CHECK(exit_code(gate::verdict_of(report)) ==
          exit_code(gate::verdict_of(gate::GateReport{{}, nothing_settled()})));

    if (report.change.changed) gate::forget_never_ran(*report.change.changed);
    const program::Answer early{0, gate::gate_result_text(report, {.paint = {}, .verbose = true}) +
                                       gate::gate_annotations(report)};
    CHECK(says(early, "stopped early, before 3 of them had run"));
    CHECK_FALSE(says(early, "never ran"));
}

TEST_CASE("change: a changed file is named if mixed runs leave out its part") {
    CHECK(gate::files_left_out(
              {"core/holder/http.cpp", "core/node/greeting.cpp", "core/raft/wal.cpp"})
              .empty());
    for (const std::string file :
         {"core/holder/session.cpp", "core/node/links.hpp", "serve/daemon/connections/peers.cpp"})
        CHECK(gate::files_left_out({file}).at(0).starts_with(file));
    const std::vector<std::string> many(8, "serve/daemon/main.cpp");
    CHECK(gate::files_left_out(many).at(0).contains(" and 3 more ("));
}

TEST_CASE("change: no failure is called pre-existing if old processes share changed code") {
    using Files = std::vector<std::string>;
    const Files files{"core/holder/http.cpp", "core/node/greeting.cpp", "core/raft/wal.cpp"};
    CHECK(gate::files_shared_with_old(files, true) == Files{files[1]});
    CHECK(gate::files_shared_with_old(files, false) == Files{files[0], files[1]});

    gate::GateReport report{{}, nothing_settled()};
    GateFailure& failure = report.failures.emplace_back();
    failure.versions = GateFailure::Versions::Old;
    failure.shared_files = files[1];
    gate::set_standings(report, {}, 20290101);
    CHECK(failure.standing == Standing::Unclear);
    CHECK(gate::baseline_words(failure).ends_with("with the new ones: core/node/greeting.cpp"));
}

TEST_CASE("change: an equal core is no second version") {
    gate::GateReport report{{}, nothing_settled()};
    report.change.upgrades = {
        .base = "abcdef012345", .least = 100, .runs = 100, .has_same_core = true};
    const program::Answer said{0, gate::gate_result_text(report, {.paint = {}, .verbose = true})};
    CHECK(says(said, "no second version"));
    CHECK_FALSE(says(said, "both versions"));
    CHECK(gate::verdict_of(report).texts(harness::Status::Inconclusive) ==
          gate::verdict_of(gate::GateReport{{}, nothing_settled()})
              .texts(harness::Status::Inconclusive));
}

TEST_CASE("change: if mixed runs use up the budget, the advice goes by their speed") {
    gate::GateReport report{{}, nothing_settled()};
    report.budget = report.elapsed = std::chrono::seconds(40);
    report.searches = {{.name = "random faults", .least = 5'000}};
    report.change.upgrades = {.base = "abcdef012345", .least = 100};
    CHECK(gate::needed_budget(report).count() == 0);
    report.change.upgrades = {.base = "abcdef012345", .least = 100, .runs = 96, .wall_ms = 9'600};
    CHECK(gate::needed_budget(report) > 5'100 * std::chrono::milliseconds(100));
    CHECK(gate::needed_budget(report) < std::chrono::minutes(30));
}

/// events::Applied, as another commit might have had it.
struct FormerApplied {
    static constexpr const char* name = "applied";
    std::uint32_t term = 7;
    std::uint32_t dropped = 8;
    std::uint64_t index = 9;
    void visit(auto&& f) const {
        f("term", term);
        f("dropped", dropped);
        f("index", index);
    }
};
struct FormerKind {
    static constexpr const char* name = "no-longer-known";
    void visit(auto&& /*f*/) const {}
};

TEST_CASE("change: the fields of an old server's events arrive by name") {
    const world::BaseEvents former(
        base_calls::shapes_of(std::variant<FormerKind, FormerApplied>()));
    const FormerApplied sent;
    const auto read = former.read(1, {reinterpret_cast<const char*>(&sent), sizeof sent});
    const auto applied = std::get<events::Applied>(read.value_or(events::Event()));
    CHECK((applied.index == LogIndex(9) && applied.term == Term(7) && applied.state_hash == 0));
    CHECK_FALSE(former.read(0, ""));
    CHECK(former.gaps() == std::vector<std::string>{"no-longer-known", "applied.state_hash"});
    CHECK(world::BaseEvents(base_calls::shapes_of(events::Event())).gaps().empty());
}

TEST_CASE("change: the measured limits are the documented ones") {
    using services::lockstepd::Version;
    constexpr std::uint64_t year_ms = 365ULL * 86'400'000;
    CHECK(Version().limits() == Version::Sizes{1'024, 256, 1'024, 256, year_ms, year_ms, 4'096});
}

TEST_CASE("change: an intended difference excuses only the mixed runs with its base") {
    using enum GateFailure::Versions;
    const program::Folder folder;
    const auto load = [&](const std::string& base) {
        return gate::load_known(folder.write(
            "known.toml",
            "[\"RAFT-5/differ\"]\nlink = \"x\"\nowner = \"y\"\nexpires = 2030-01-01\n" + base));
    };
    const auto standing = [&](GateFailure::Versions versions, const std::string& base,
                              gate::Day today = 20290101) {
        gate::GateReport report{{}, nothing_settled()};
        report.change.upgrades = {.base = "abcdef012345"};
        report.failures.emplace_back().why = {properties::PropertyId::Raft5, "differ"};
        report.failures.back().versions = versions;
        gate::set_standings(report, load(base).value(), today);
        return report.failures.back().standing;
    };
    const std::string ours = R"(base = "abcdef0")";
    CHECK(standing(Both, ours) == Standing::Known);
    CHECK(standing(Both, R"(base = ["1234567", "abcdef0123456789"])") == Standing::Known);
    CHECK(standing(Both, ours, 20300102) == Standing::Expired);
    CHECK(standing(Both, R"(base = "abcdef1")") == Standing::Blocks);
    CHECK(standing(Both, "") == Standing::Blocks);
    CHECK(standing(New, ours) == Standing::Blocks);
    CHECK(standing(NotMixed, ours) == Standing::Blocks);
    CHECK(standing(New, "") == Standing::Known);
    CHECK(standing(Old, "", 20300102) == Standing::PreExisting);
    for (const char* bad : {R"(base = "main")", R"(base = "abc")", R"(base = "")", "base = []"})
        CHECK_FALSE(load(bad));
}

TEST_CASE("change: an intended difference does not excuse two holders or a crash after it") {
    using enum properties::PropertyId;
    using Ids = std::vector<properties::PropertyId>;
    properties::Ledger ledger;
    // Make up five violations at times 1 to 5. The second, RAFT-5, means that the replicas differ.
    for (const auto& [id, moment] :
         {std::pair(Raft1, 1), {Raft5, 2}, {Lock1, 3}, {Belief1, 4}, {Act1, 5}})
        ledger.open().violated(id, "kind", {sim::SimTime{moment}, {}, 0}, [] { return ""; });
    const auto crashed_run = [&](const std::vector<gate::KnownFailure>& known) {
        harness::Outcome run;
        run.reports =
            decide(ledger, {.is_known_difference = [&](const auto&) { return !known.empty(); }});
        run.end = harness::End::Crashed;
        gate::drop_echoes(run, known);
        return run;
    };
    const auto left = [](const harness::Outcome& outcome) {
        Ids ids;
        for (const repro::Fingerprint& why : repro::fingerprints(outcome))
            if (why.property) ids.push_back(*why.property);
        CHECK(std::ranges::count_if(outcome.reports,
                                    [](const auto& one) { return one.first.has_value(); }) == 5);
        return ids;
    };
    const harness::Outcome unknown = crashed_run({});
    CHECK((left(unknown) == Ids{Raft1, Raft5}));
    CHECK((unknown.end == harness::End::Finished));

    const harness::Outcome run =
        crashed_run({{.fingerprint = {Raft5, "kind"}, .link = "", .owner = ""}});
    CHECK((left(run) == Ids{Raft1, Raft5, Belief1, Act1}));
    CHECK(
        (run.reports.at(static_cast<std::size_t>(Lock1)).verdict == properties::Verdict::Excused));
    CHECK((run.end == harness::End::Crashed));
}

TEST_CASE("change: runs with one version, or that the base fails alone, do not make a pass") {
    const auto doubts = [](std::uint64_t upgraded, std::uint64_t failed_with_old) {
        gate::GateReport report{{}, nothing_settled()};
        report.change.upgrades = {.base = "abcdef012345",
                                  .planned = 100,
                                  .least = 100,
                                  .runs = 100,
                                  .upgraded = upgraded};
        report.failures.emplace_back().versions = GateFailure::Versions::Old;
        report.failures.back().runs = failed_with_old;
        return std::ranges::count_if(
            gate::verdict_of(report).texts(harness::Status::Inconclusive),
            [](const std::string& doubt) { return doubt.contains("tested an upgrade"); });
    };
    CHECK(doubts(90, 5) == 0);
    CHECK(doubts(10, 0) == 1);
    CHECK(doubts(90, 80) == 1);
}

TEST_CASE("change: each course of an upgrade ends as it says, before the faults do") {
    const std::string course = GENERATE("complete", "rollback", "partial");
    for (std::uint64_t seed = 1; seed <= 20; ++seed) {
        auto settings = harness::resolve(harness::load_scenario("calm", {}).value(), seed);
        settings.service_settings = {{"upgrade", course}};
        int old_at_end = 0;
        for (sim::ProcessId server(1); server.value <= 3; server = server.next()) {
            world::PlannedLife life = world::life_from(settings, server, {});
            CHECK(life.is_old);
            while (life.ends != sim::SimTime::never()) {
                REQUIRE(life.ends.ns < settings.faults_for.ns);
                const bool was_old = life.is_old;
                life = world::life_from(settings, server, life.ends);
                REQUIRE(life.is_old != was_old);
            }
            old_at_end += life.is_old ? 1 : 0;
        }
        CHECK((old_at_end == 0 ? "complete" : old_at_end == 3 ? "rollback" : "partial") == course);
    }
}

TEST_CASE("change: a program without a base refuses old servers, and says what to type") {
    const auto said = program::lockstep_says(
        "run lockstepd-chaos-mixed --set service_settings.base=abcdef012345");
    CHECK(said.code == 2);
    CHECK(says(said, "script/gate abcdef012345 --exec"));
    CHECK(program::lockstep_says("gate calm --mixed-runs 5").code == 2);
    CHECK(program::lockstep_says("run lockstepd-chaos-mixed --set service_settings.versions=new")
              .code == 0);
}

}  // namespace
}  // namespace lockstep::test::gate_change
