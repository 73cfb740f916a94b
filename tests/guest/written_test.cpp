// Every repro that is written can be read again, and gives the same run.
#include "core/base/format.hpp"
#include "harness/catalogue.hpp"
#include "harness/services.hpp"
#include "harness/services/built_in.hpp"
#include "harness/verdict/describe.hpp"
#include "scenarios/format/scenario_fields.hpp"
#include "scenarios/format/scenario_toml.hpp"
#include "scenarios/services/lockstepd/lockstepd_service.hpp"
#include "tests/cli/program.hpp"
#include "tests/guest/post.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/effort.hpp"
#include "tools/repro/cause_finder.hpp"
#include "tools/repro/every_fault.hpp"
#include "tools/repro/narrator.hpp"
#include "tools/repro/shrink/shrunk_failure.hpp"

#include <algorithm>
#include <optional>
#include <string>
#include <variant>
#include <vector>

namespace lockstep::test::written_repros {
namespace {

using harness::Outcome;
using repro::Fingerprint;
using repro::Repro;
using scenario::Scenario;

Scenario parsed(const std::string& text) {
    auto scenario = scenario::parse_scenario(text, "test.toml", {"raft", harness::check_service});
    if (!scenario) FAIL(scenario.error().message << "\n" << text);
    return std::move(scenario).value();
}

/// Includes `lockstepd`, and `post` as a user's own service.
std::vector<std::string> all_services() {
    harness::add_built_in(services::lockstepd_entry());
    post::add();
    std::vector<std::string> names;
    for (const auto& service : harness::services())
        if (service.name == service.built_in_as || service.name == "post")
            names.push_back(service.name);
    return names;
}

/// Careless clients and a store without fencing: every lock fails with some seed.
Scenario careless(const std::string& service, bool patterns) {
    const auto& face = harness::find_service(service)->face;
    Scenario scenario = parsed(
        fmt::format(R"(service = "{}"
        cluster = {{ servers = {}, clients = 3 }}
        lease.ttl = "2s"
        raft = {{ election_timeout_min = "300ms", election_timeout_max = "600ms" }}
        resource.fencing = "none"
        workload = {{ mistake = "never-checks", hold = "500ms..3s", think = "10ms" }}
        run = {{ faults_for = "12s", budget = "unlimited" }}
        swarm = {{ patterns = {}, break_clocks = true }})",
                    service, std::clamp(3U, face.least_servers, face.most_servers), patterns));
    if (face.recovery == nullptr) return scenario;
    // This lock stays taken for long after its lease, so few drawn pauses outlast it.
    scenario.run.faults_for = seconds(30);
    scenario.faults =
        parsed("fault = [{kind='pause', aim='trigger', for='25s', when.point='before-write'}]")
            .faults;
    return scenario;
}

Repro through_a_file(const Repro& repro) {
    const program::Folder folder;
    auto read = repro::load_repro(folder.write("r.toml", repro::to_toml(repro)));
    if (!read) FAIL(read.error().message);
    return std::move(read).value();
}

Repro repro_of(const Scenario& scenario, std::uint64_t seed) {
    Outcome outcome;
    outcome.seed = seed;
    return repro::make_repro(scenario::pinned(scenario, harness::resolve(scenario, seed)), outcome,
                             {properties::PropertyId::Fence2, "lost-update"});
}

void keeps_the_plan(const Scenario& scenario, std::uint64_t seed) {
    INFO(scenario.service << " seed " << seed);
    const auto drawn = harness::resolve(scenario, seed);
    const Repro repro = repro_of(scenario, seed);
    CHECK(harness::resolve(repro.scenario, seed).plan == drawn.plan);
    const auto read = harness::resolve(through_a_file(repro).scenario, seed);
    CHECK(read.plan == drawn.plan);
    CHECK(read.operations == drawn.operations);
    CHECK(read.renew_every == drawn.renew_every);
}

/// True if the explanation has a step at the fault's start, or names the fault in its cause.
bool tells(const repro::Explanation& why, const Outcome& outcome, const sim::FaultPlan& plan,
           std::uint32_t fault) {
    if (why.cause.contains(harness::Names(outcome, plan).fault_at(fault, {}))) return true;
    for (const harness::LoggedEvent& logged : outcome.log) {
        const auto* event = std::get_if<sim::WorldEvent>(&logged.what);
        const auto* started = event != nullptr ? std::get_if<sim::FaultStarted>(event) : nullptr;
        if (started == nullptr || started->fault != fault) continue;
        return std::ranges::any_of(why.story, [&](const repro::ExplainedStep& step) {
            return step.at == logged.at && step.process == logged.process;
        });
    }
    return false;
}

/// Returns the first failing seed whose plan has a trigger.
std::pair<std::uint64_t, Fingerprint> failing_seed(const Scenario& scenario) {
    for (std::uint64_t seed = 1; seed <= 400; ++seed) {
        const auto plan = harness::resolve(scenario, seed).plan;
        if (plan.size() > 30 || std::ranges::none_of(plan, [](const auto& f) {
                return f.trigger && f.trigger->on == sim::Trigger::On::Event;
            }))
            continue;
        auto found = repro::fingerprints(harness::run(scenario, seed));
        if (found.empty()) continue;
        repro::add_causes(found, scenario, seed);
        return {seed, found.front()};
    }
    FAIL("no seed fails");
    return {};
}

}  // namespace

TEST_CASE("written: a repro keeps whatever a swarm draws, with every service", "[long]") {
    for (const std::string& service : all_services())
        for (const bool patterns : {false, true})
            for (std::uint64_t seed = 1; seed <= 6; ++seed)
                keeps_the_plan(careless(service, patterns), seed);
    for (const char* name : {"lockstepd-chaos", "members-chaos", "shards-chaos", "wide-storm"})
        for (std::uint64_t seed = 1; seed <= 4; ++seed)
            keeps_the_plan(harness::load_scenario(name, {}).value(), seed);
}

TEST_CASE("written: a repro keeps drawn values that nobody may write by hand") {
    const auto some_seed_draws = [](const std::string& text, const std::string& refused) {
        INFO(text);
        const Scenario scenario = parsed(text);
        for (std::uint64_t seed = 1; seed <= 200; ++seed) {
            const auto checked = scenario::check(repro_of(scenario, seed).scenario);
            if (!checked && checked.error().message.contains(refused))
                return keeps_the_plan(scenario, seed);
        }
        FAIL("no seed draws: " << refused);
    };
    some_seed_draws(R"(fault = [{kind="cut", aim="any-server", peers=["n2"], for="1s"}])",
                    "also the aim");
    some_seed_draws(R"(fault = [{kind="stall-fiber", aim="servers", for="1s"}])", "no workers");
    some_seed_draws("run.faults_for = '4ms'\nswarm.kinds = ['reset']", "when all faults end");
    some_seed_draws("network.connection_timeout = '1ms'\nswarm.kinds = ['clock-step']", "found 0s");
    some_seed_draws("network.client_links = 'drawn'\nworkload.mistake = 'stops-when-disconnected'",
                    "datagram links");
    if (wants_all_cases())
        some_seed_draws("run.faults_for = '1h'\nswarm.kinds = ['crash-kill']", "faults; expected");
}

TEST_CASE("written: the shrunk repro of every service replays, and tells each of its faults",
          "[long]") {
    for (const std::string& service : all_services()) {
        INFO(service);
        const Scenario scenario = careless(service, true);
        const auto [seed, why] = failing_seed(scenario);
        // With the shortest budget, the repro keeps the faults that the swarm drew.
        for (const int budget : {1, 300}) {
            repro::ShrinkOptions options;
            options.budget = std::chrono::milliseconds(budget);
            const auto told = repro::shrink_and_explain({&scenario, {}, seed, why}, options);
            CHECK(told.facts.doubt == "");
            const auto again = repro::replay(through_a_file(told.repro));
            CHECK(again.result == repro::Replay::Result::FailsAgain);
            CHECK(again.same_digest);
            CHECK_FALSE(again.edited);
            const auto& explanation = told.facts.explanation;
            const auto plan = harness::resolve(told.repro.scenario, told.repro.seed).plan;
            for (std::uint32_t i = 0; i < plan.size(); ++i) {
                INFO(plan[i].label() << "\n" << repro::failure_report(told.facts));
                CHECK(tells(explanation, told.outcome, plan, i));
            }
            CHECK(std::ranges::is_sorted(explanation.story, {}, &repro::ExplainedStep::at));
            CHECK(std::ranges::is_sorted(explanation.chain));
        }
    }
}

TEST_CASE("written: a trigger that a user's service may not name does not stop the shrinking") {
    post::add();
    Scenario scenario = parsed(R"(service = "post"
        cluster.servers = 1
        service_settings.twice = true
        run.faults_for = "5s"
        fault = [{kind="pause", aim="n1", for="1s"}, {kind="pause", aim="n1", for="1s"},
                 {kind="cut", aim="n1", at="4s", for="1ms"}])");
    scenario.faults[0].trigger = sim::Trigger{sim::Trigger::On::Event, "recovered", {}, 1};
    scenario.faults[1].trigger = sim::Trigger{sim::Trigger::On::Event, "truncated", {}, 1};
    REQUIRE(!harness::check_service(scenario));
    const auto why = repro::fingerprints(harness::run(scenario, 1)).at(0);
    const auto shrunk = repro::shrink(scenario, 1, why);
    CHECK(shrunk.minimal);
    CHECK(shrunk.after.faults == 0);
}

TEST_CASE("written: a repro that would not replay is not promised") {
    const Scenario scenario = harness::load_scenario("fencing-none", {}).value();
    const Outcome outcome = harness::run(scenario, 1);
    const Repro good = repro::make_repro(scenario::pinned(scenario, harness::resolve(scenario, 1)),
                                         outcome, repro::fingerprints(outcome).at(0));
    const auto doubt = [&](auto change) {
        Repro repro = good;
        change(repro);
        return repro::replay_doubt(repro);
    };
    CHECK(doubt([](Repro& r) { r.scenario.story = "the tested code says \x01\xff"; }) == "");
    CHECK(doubt([](Repro& r) { ++r.digest; }).contains("another run"));
    CHECK(doubt([](Repro& r) { r.scenario.faults.clear(); }).contains("does not fail"));
    CHECK(doubt([](Repro& r) { r.scenario.faults[0].aim.name = "n9"; }).contains("cannot be read"));
    repro::FailureFacts facts;
    facts.keep = "lockstep accept r.toml";
    facts.doubt = "the repro cannot be read";
    CHECK(repro::failure_report(facts).contains(facts.doubt));
    CHECK(!repro::failure_report(facts).contains(facts.keep));
}

TEST_CASE("written: shrinking says that it removed nothing, and why") {
    repro::Shrunk shrunk;
    shrunk.before = shrunk.after = {22, 3, 3, 1, seconds(5)};
    CHECK(shrinking_remark(shrunk) ==
          "not minimal: the time limit was reached before anything was removed");
    shrunk.minimal = true;
    CHECK(shrinking_remark(shrunk) == "the failure needs each fault and process");
    shrunk.after.clients = 2;
    CHECK(shrinking_remark(shrunk) == "no fault was removed: the failure needs each one");
    shrunk.after.faults = 2;
    CHECK(shrinking_remark(shrunk) == "");
    const auto calm = repro::shrink(harness::load_scenario("calm", {}).value(), 1,
                                    {properties::PropertyId::Fence2, "lost-update"});
    CHECK(repro::reduction_text(calm).contains("nothing was removed: the run did not fail again"));
}

TEST_CASE("written: a repro begins with its faults, and still has every setting") {
    const Repro repro = repro_of(harness::load_scenario("fencing-none", {}).value(), 1);
    const std::string text = repro::to_toml(repro);
    INFO(text);
    CHECK(text.find("\n[[fault]]") == text.find("\n["));
    CHECK(text.find("fencing = \"none\"") < text.find("[defaults]"));
    CHECK(text.find("tail_entries = 10000") > text.find("[defaults]"));
    const program::Folder folder;
    const auto keys = scenario::load_settings(folder.write("r.toml", text)).value();
    for (const scenario::Field& field : scenario::fields(repro.scenario))
        CHECK(std::ranges::count_if(keys, [&](const scenario::Setting& key) {
                  return key.field.key == field.key || key.field.key == "defaults." + field.key;
              }) == 1);
    // The file decides, even if the program has another default.
    CHECK(parsed("defaults.raft.tail_entries = 7").raft.tail_entries == 7);
    CHECK(parsed("raft.tail_entries = 8\ndefaults.raft.tail_entries = 7").raft.tail_entries == 8);
    CHECK(scenario::parse_scenario("\ndefaults.cluster.servers = 0", "a.toml").error().line == 2);
}

TEST_CASE("written: harmless renewals are not among the causes of a lost update") {
    const Scenario scenario = harness::load_scenario("fencing-none", {}).value();
    const Outcome outcome = harness::run(scenario, 1, {.keep_log = true, .keep_messages = true});
    const auto* violation = violation_of(outcome, repro::fingerprints(outcome).at(0));
    const auto why = repro::explain(outcome, harness::resolve(scenario, 1), *violation);
    CHECK(why.chain.size() > why.story.size());
    for (const std::size_t place : why.chain)
        if (const auto* message = std::get_if<harness::MessageLine>(&outcome.log[place].what))
            CHECK_FALSE(message->kind.starts_with("keep-alive"));
}

}  // namespace lockstep::test::written_repros
