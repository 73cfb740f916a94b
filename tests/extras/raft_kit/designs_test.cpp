// Whole Rafts in the kit's scenarios.
#include "harness/services/bound_rafts.hpp"
#include "scenarios/format/scenario_fields.hpp"
#include "tests/extras/raft_kit/puppet.hpp"
#include "tests/extras/raft_kit/replica_binding.hpp"
#include "tests/extras/raft_kit/toy_raft.hpp"
#include "tools/repro/fingerprint.hpp"
#include "tools/repro/narrator.hpp"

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
    REQUIRE(parsed.has_value());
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

scenario::Scenario of_kit(const char* name, const std::string& flaw = "none") {
    add_rafts();
    scenario::Scenario scenario = with_service(harness::bound_scenario(name)->text, "toy-joint");
    REQUIRE(!scenario::set_value(scenario, "service_settings.flaw", flaw));
    return scenario;
}

/// Returns the explanation of the first run with this kind of violation, or "".
std::string hunt(const scenario::Scenario& scenario, std::string_view kind) {
    for (std::uint64_t seed = 1; seed <= 150; ++seed)
        for (const properties::Report& report : harness::run(scenario, seed).reports) {
            if (!report.first || report.first->kind != kind) continue;
            const repro::Explanation told = repro::explain(
                harness::run(scenario, seed, {.keep_log = true, .keep_messages = true}),
                harness::resolve(scenario, seed), *report.first);
            return told.harm + ". " + told.cause;
        }
    return "";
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
        pass(service, 60);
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

TEST_CASE("designs: the kit's scenarios find and explain each broken promise") {
    struct Planted {
        const char* flaw;
        const char* scenario;
        const char* kind;
        const char* words;
    };
    for (const Planted& bug : std::initializer_list<Planted>{
             {"votes-early", "kit-calm", "vote-sent-before-durable", "is not on its disk"},
             {"votes-twice", "kit-storm", "second-vote-sent", "although it had voted for"},
             {"votes-blindly", "kit-storm", "vote-for-older-log", "is not up to date"},
             {"erases-vote", "kit-crowd", "vote-erased", "takes back its term or its vote"},
             {"lowers-term", "kit-storm", "term-lowered", "takes back its term or its vote"},
             {"acknowledges-early", "kit-calm", "acknowledged-before-durable",
              "is not on its disk"},
             {"acknowledges-all", "kit-transfers", "other-entry-acknowledged",
              "differ from its leader's"},
             {"cuts-what-agrees", "kit-crowd", "acknowledged-entry-removed", "had acknowledged"},
             {"answers-stranger", "kit-slow-writes", "message-to-unknown-server",
              "sent appended to an id that no server ever had"}}) {
        const std::string told = hunt(of_kit(bug.scenario, bug.flaw), bug.kind);
        INFO(bug.flaw << ": " << told);
        CHECK(told.contains(bug.words));
    }
}

TEST_CASE("designs: a command must not take effect after its write has failed") {
    const std::string broken =
        "[cluster]\nservers = 1\n[[fault]]\nkind = 'disk-full'\naim = 'n1'\nat = '2s'\nfor = '1s'";
    CHECK(violations_in(with_flaw("none", broken)) == "");
    const harness::Outcome outcome = with_flaw("ignores-failed-sync", broken);
    expect_in(outcome, "QUORUM-1/commit-without-quorum: server n1 applied entry");
}

TEST_CASE("designs: the kit draws quick restarts, lasting losses and late copies") {
    const scenario::Scenario chaos = of_kit("kit-chaos");
    std::string drawn;
    for (std::uint64_t seed = 1; seed <= 30; ++seed)
        for (const std::string& line : harness::resolve(chaos, seed).drawn) drawn += line;
    for (const char* pattern : {"quick restarts", "is lost for long", "late copies"})
        CHECK(drawn.contains(pattern));
}

TEST_CASE("designs: workers get the lock in the storms") {
    for (const char* name : {"kit-storm", "kit-transfers", "kit-roles"}) {
        const scenario::Scenario storm = of_kit(name);
        for (std::uint64_t seed = 1; seed <= 20; ++seed) {
            INFO(name << " " << seed);
            CHECK(!harness::run(storm, seed).exercise.no_grant);
        }
    }
}

TEST_CASE("designs: a stuck group tells its state, and each state has its fingerprint") {
    const auto ending = [](const std::string& flaw) {
        const auto scenario = with_service(
            "[run]\nfaults_for = '2s'\n[[operation]]\nkind = 'remove'\naim = 'n3'\nat = "
            "'1s'\n[service_settings]\nflaw = '" +
                flaw + "'",
            "toy-joint");
        const harness::Outcome outcome = harness::run(scenario, 1, {.keep_log = true});
        const repro::Fingerprint why = repro::fingerprints(outcome).at(0);
        CHECK(repro::covers({std::nullopt, "stuck"}, why));
        std::string text = to_string(why) + "\n";
        for (const auto& step : repro::last_steps(outcome, harness::resolve(scenario, 1)).story)
            text += step.text + "\n";
        return text;
    };
    const std::string refused = ending("refuses-changes");
    const std::string leaderless = ending("grants-no-vote");
    INFO(refused << leaderless);
    CHECK(refused.starts_with("end/stuck-the-leader-refuses\n"));
    CHECK(refused.contains("the leader declines"));
    CHECK(leaderless.starts_with("end/stuck-no-leader\n"));
    for (const char* words : {"is in term", "its log is empty", "counts on n1, n2, n3", ": vote"})
        CHECK(leaderless.contains(words));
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
        CHECK(refusal.contains(words));
    };
    says(refusal_of("replica", transfer + add), "accepted");
    says(refusal_of("puppet", transfer), "does not transfer leadership");
    says(refusal_of("puppet-files", add), "does not change its members");
    says(refusal_of("replica", roles), "set cluster.spares = 1");
    says(refusal_of("replica", roles + add), "could undo the operations");
    says(refusal_of("replica", "[lease]\nlock_delay = '1s'"), "only plain leases");
    says(refusal_of("replica", "[cluster]\nshards = 2"), "have shards");
    CHECK(harness::bound_raft("puppet-files")->scenarios.size() == 6);
}

}  // namespace lockstep::test::designs
