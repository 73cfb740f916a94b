// The variants of the catalogue for lockstepd. lockstepd_test.cpp adds that service.
#include "scenarios/format/variants.hpp"

#include "harness/catalogue.hpp"
#include "harness/run.hpp"
#include "harness/services.hpp"
#include "scenarios/format/scenario_toml.hpp"
#include "tests/cli/program.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/effort.hpp"

#include <algorithm>
#include <string>
#include <vector>

namespace lockstep::test::variants {
namespace {

std::string error_of(const std::string& name, const std::vector<std::string>& sets) {
    const auto loaded = harness::load_scenario(name, sets);
    return loaded ? "none" : harness::error_text(loaded.error());
}

}  // namespace

TEST_CASE("variants: each scenario of raft runs with lockstepd, unless lockstepd refuses it") {
    const std::vector<harness::CatalogueFile> all = harness::catalogue_files();
    const auto loaded = test::every_nth_or_all(9, all);
    std::vector<std::string> without;
    for (const harness::CatalogueFile& file : harness::embedded_files("catalogue")) {
        const std::string name(file.name);
        INFO(name);
        CHECK_FALSE(name.ends_with(scenario::variant_suffix));
        scenario::Scenario written = scenario::parse_scenario(file.text, name).value();
        const std::string variant = name + "-on-lockstepd";
        const bool listed = std::ranges::count(all, variant, &harness::CatalogueFile::name) == 1;
        const std::string why = scenario::variant_of(file.text).cannot;
        REQUIRE(listed == (written.service == "raft" && why.empty()));
        if (std::ranges::count(loaded, variant, &harness::CatalogueFile::name) == 1) {
            scenario::Scenario by_set = harness::load_scenario(name, {"service=lockstepd"}).value();
            by_set.name = variant;
            CHECK(by_set == harness::load_scenario(variant, {}).value());
            CHECK(by_set.run.audits);
            CHECK_FALSE(by_set.required_marks.empty());
            CHECK(by_set.faults.size() == written.faults.size());
            CHECK(by_set.expect == written.expect);
        } else if (!why.empty()) {
            without.push_back(name);
            written.service = "lockstepd";
            // lockstepd accepts the settings of `backlog`, but never works that backlog off.
            CHECK(harness::check_service(written).has_value() == (name == "backlog"));
            CHECK(error_of(name, {"service=lockstepd"}).contains(why));
            CHECK(error_of(variant, {}).contains(why));
        }
    }
    CHECK(without == std::vector<std::string>{"backlog", "busy-sessions", "holds-without-margin",
                                              "no-pre-vote-chaos", "one-shard-stops"});
    CHECK(error_of("etcd-trouble-on-lockstepd", {}).starts_with("no scenario is called"));
    CHECK(error_of("calm-on-lockstep", {}).ends_with("did you mean calm-on-lockstepd?"));
}

TEST_CASE("variants: a variant says which marks it cannot reach, and a repro keeps it") {
    const scenario::Scenario variant = harness::load_scenario("storm-on-lockstepd", {}).value();
    CHECK(variant.not_required.front() ==
          "mark 'hold-ended' is not required, because lockstepd never ends a hold");
    const program::Folder folder;
    const auto read = harness::load_scenario(folder.write("a.toml", to_toml(variant)), {}).value();
    CHECK(read.name == "storm-on-lockstepd");
    CHECK(harness::run(read, 1).digest == harness::run(variant, 1).digest);
}

TEST_CASE("variants: the table of a file counts only with lockstepd, and before --set") {
    const program::Folder folder;
    const std::string file = folder.write("a.toml", "[lockstepd]\nset = ['cluster.clients=7']\n");
    const auto clients = [&](const std::vector<std::string>& sets) {
        return harness::load_scenario(file, sets).value().cluster.clients;
    };
    CHECK(clients({}) == scenario::Scenario().cluster.clients);
    CHECK(clients({"service=lockstepd"}) == 7);
    CHECK(clients({"cluster.clients=2", "service=lockstepd"}) == 2);
    CHECK(clients({"service=lockstepd", "service=etcd"}) == clients({}));

    const auto error_for = [&](const std::string& line) {
        const std::string path = folder.write("b.toml", "[lockstepd]\n" + line + "\n");
        return error_of(path, {"service=lockstepd"}).substr(path.size());
    };
    CHECK(error_for("set = ['lease.tll=1s']").starts_with(":2: lockstepd.set lease.tll: unknown"));
    CHECK(error_for("set = ['ttl']").starts_with(":2: lockstepd.set: found \"ttl\""));
    CHECK(error_for("set = 'lease.ttl=1s'").starts_with(":2: lockstepd.set: expected set = ["));
    CHECK(error_for("cannot = ''").starts_with(":2: lockstepd.cannot: expected"));
    CHECK(error_for("clients = 3").starts_with(":2: lockstepd.clients: expected"));
}

}  // namespace lockstep::test::variants
