// Whole Rafts in the kit's scenarios.
#include "harness/bound_rafts.hpp"
#include "tests/raft_kit/puppet.hpp"
#include "tests/raft_kit/replica_binding.hpp"
#include "tests/raft_kit/toy_raft.hpp"

#include <cstdint>
#include <set>

namespace lockstep::test::designs {
namespace {

void add_rafts() {
    if (harness::find_service("replica") != nullptr) return;
    add_replica();
    add_toy_rafts();
}

scenario::Scenario with_service(std::string_view text, const std::string& service) {
    add_rafts();
    const auto parsed =
        scenario::parse_scenario(text, "kit.toml", {service, harness::check_service});
    INFO((parsed ? "" : harness::error_text(parsed.error())));
    REQUIRE(parsed.ok());
    return parsed.value();
}

/// Returns the properties that held in some run.
std::set<std::string_view> pass(const std::string& service, std::uint64_t seeds) {
    add_rafts();
    std::set<std::string_view> held;
    for (const harness::CatalogueFile& file : harness::bound_raft(service)->scenarios) {
        const scenario::Scenario scenario = with_service(file.text, service);
        for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
            const harness::Outcome outcome = harness::run(scenario, seed);
            INFO(service << " " << file.name << " seed " << seed);
            CHECK(violations_in(outcome) == "");
            for (const properties::Report& report : outcome.reports)
                if (report.verdict == properties::Verdict::Held)
                    held.insert(properties::code_of(report.id));
        }
    }
    return held;
}

harness::Outcome with_flaw(const std::string& flaw, const std::string& more = "") {
    const std::string text = R"(
        [lease]
        ttl = "1s"
        [raft]
        election_timeout_min = "200ms"
        election_timeout_max = "400ms"
        heartbeat = "50ms"
        [run]
        faults_for = "15s"
        [service_settings]
        flaw = ")";
    return harness::run(with_service(text + flaw + "\"\n" + more, "toy-boasting"), 1);
}

std::string refusal_of(const std::string& service, const std::string& text) {
    add_rafts();
    const auto parsed =
        scenario::parse_scenario(text, "kit.toml", {service, harness::check_service});
    return parsed ? "accepted" : harness::error_text(parsed.error());
}

}  // namespace

TEST_CASE("designs: correct Rafts pass, and each is judged") {
    for (const std::string service :
         {"replica", "toy-joint", "toy-at-commit", "toy-from-snapshot"}) {
        const auto held = pass(service, 6);
        for (const char* code :
             {"RAFT-1", "RAFT-2", "RAFT-3", "RAFT-4", "RAFT-5", "RAFT-6", "RAFT-7", "RAFT-8",
              "RAFT-9", "QUORUM-1", "LOCK-1", "LOCK-3", "GRANT-1", "BELIEF-1", "LIN-1", "AVAIL-1",
              "AVAIL-3", "AVAIL-4", "LIVE-4"}) {
            INFO(service << " " << code);
            CHECK(held.contains(code));
        }
        CHECK(held.contains("AVAIL-2") == (service == "replica"));
    }
}

TEST_CASE("designs: correct Rafts pass many seeds", "[long]") {
    for (const std::string service : {"replica", "toy-joint", "toy-at-commit", "toy-from-snapshot"})
        pass(service, 200);
}

TEST_CASE("designs: a run depends only on scenario and seed") {
    add_rafts();
    const auto roles = with_service(harness::bound_scenario("kit-roles")->text, "toy-joint");
    const harness::Outcome told =
        harness::run(roles, 3, {.keep_log = true, .keep_messages = true, .wire_codec = 1});
    CHECK(told.digest == harness::run(roles, 3).digest);
}

TEST_CASE("designs: a bug of the Raft shows as what it costs the lock") {
    const harness::Outcome outcome = with_flaw("commits-alone", R"(
        [workload]
        hold = "6s"
        [[fault]]
        kind = "cut"
        aim = ["leader", "holder"]
        at = "2s"
        for = "8s")");
    for (const char* code : {"QUORUM-1/", "RAFT-5/", "LOCK-1/", "GRANT-1/", "BELIEF-1/", "LIN-1/"})
        expect_in(outcome, code);
}

TEST_CASE("designs: availability is judged") {
    CHECK(violations_in(with_flaw("none")) == "");
    expect_in(with_flaw("refuses-work"), "AVAIL-1/open-unanswered");
    expect_in(with_flaw("resigns"), "AVAIL-2/healthy-leader-replaced");
    const std::string crash =
        "[[fault]]\nkind = 'crash-kill'\naim = 'leader'\nat = '7s'\nfor = '8s'";
    expect_in(with_flaw("oversleeps", crash), "AVAIL-3/elections-too-long");
    expect_in(with_flaw("starves-one"), "AVAIL-4/follower-lags");
}

TEST_CASE("designs: elections that fail by design are no bad luck") {
    for (const char* cluster : {"[cluster]\nservers = 2", "[cluster]\nservers = 3"}) {
        INFO(cluster);
        expect_in(with_flaw("draws-nothing", cluster), "too many for random timeouts");
        const harness::Outcome outcome = with_flaw("grants-no-vote", cluster);
        for (const char* code : {"AVAIL-3/", "LIVE-1/no-leader", "LIVE-4/lock-never-granted"})
            expect_in(outcome, code);
    }
}

TEST_CASE("designs: availability follows the voters") {
    // Two of four servers are left, but they are all the voters.
    const std::string shrunk = R"(
        [cluster]
        servers = 4
        [[operation]]
        kind = "remove"
        aim = "n4"
        at = "1s"
        [[operation]]
        kind = "remove"
        aim = "n3"
        at = "1s"
    )";
    const harness::Outcome sound = with_flaw("none", shrunk);
    CHECK(violations_in(sound) == "");
    CHECK(sound.reports.at(static_cast<std::size_t>(properties::PropertyId::Avail1)).checks > 0);
    expect_in(with_flaw("refuses-work", shrunk), "AVAIL-1/");
}

TEST_CASE("designs: scenarios that the library or the lock would ignore are refused") {
    play([](Puppet&) {});
    const std::string transfer = "[[operation]]\nkind = 'transfer'\naim = 'n2'\nat = '1s'\n";
    const std::string add = "[[operation]]\nkind = 'add'\nat = '1s'\n";
    const std::string roles = "[service_settings]\nchange_every = '1s'\n";
    const auto says = [](const std::string& refusal, const char* words) {
        INFO(refusal);
        CHECK(refusal.find(words) != std::string::npos);
    };
    says(refusal_of("replica", transfer + add), "accepted");
    says(refusal_of("puppet", transfer), "does not transfer leadership");
    says(refusal_of("puppet-files", add), "does not change its members");
    says(refusal_of("replica", roles), "set cluster.spares = 1");
    says(refusal_of("replica", roles + add), "could undo the operations");
    says(refusal_of("replica", "[lease]\nlock_delay = '1s'"), "only plain leases");
    says(refusal_of("replica", "[cluster]\nshards = 2"), "have shards");
    CHECK(harness::bound_raft("puppet-files")->scenarios.size() == 4);
}

}  // namespace lockstep::test::designs
