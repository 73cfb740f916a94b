// Incidents as users write them. The output must say no more than the runs have shown.
#include "harness/services.hpp"
#include "tests/cli/program.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/effort.hpp"
#include "tests/support/places.hpp"

#include <array>
#include <filesystem>
#include <fstream>
#include <initializer_list>
#include <iterator>
#include <regex>
#include <string>

namespace lockstep::test::program::incidents {
namespace {

struct Incidents : Folder {
    Incidents() { std::filesystem::copy(std::string(places::test_dir) + "/cli/incidents", path()); }

    /// Each pattern must match the output, or not match it if it begins with '!'.
    void expect(const std::string& command, int code,
                std::initializer_list<const char*> patterns) const {
        const Answer answer = lockstep_says(command);
        INFO(command << "\n" << answer.out);
        CHECK(answer.code == code);
        for (const char* pattern : patterns) {
            INFO(pattern);
            const bool is_wanted = *pattern != '!';
            CHECK(std::regex_search(answer.out, std::regex(is_wanted ? pattern : pattern + 1)) ==
                  is_wanted);
        }
    }
};

struct Recipe {
    const char* in_guide;
    const char* toml;
};

constexpr std::array recipes{
    Recipe{R"(`[workload] hold = "60s"`)", "workload = { hold = '60s' }"},
    Recipe{R"(`[workload] kind = "election"` and `hold = "10m"`)",
           "workload = { kind = 'election', hold = '10m' }"},
    Recipe{R"(`period = "10s"` and `hold = "2s"`, with `[resource] kind = "mailer"`)",
           "workload = { kind = 'cron', period = '10s', hold = '2s' }\nresource = { kind = "
           "'mailer' }"},
    Recipe{R"(`[workload] mistake = "never-checks"`)", "workload = { mistake = 'never-checks' }"},
    Recipe{R"(`[resource] fencing = "none"`)", "resource = { fencing = 'none' }"},
    Recipe{R"(`[workload] served_within = "3m"`)", "workload = { served_within = '3m' }"},
    Recipe{R"(`hold = "10m"` and `served_within = "30s"`, with `[cluster] clients = 1`)",
           "workload = { kind = 'election', hold = '10m', served_within = '30s' }\ncluster = { "
           "clients = 1 }"},
    Recipe{R"(`[workload] must_survive = true`)", "workload = { must_survive = true }"}};

}  // namespace

TEST_CASE("incidents: a common key sets a model's own setting") {
    const Incidents in;
    const std::string file = "consul-short-lock-delay.toml";
    in.expect("gate --seeds 2 --corpus 0 --no-shrink " + file, 1, {"!warning"});
    in.expect("run " + file + " --set lease.lock_delay=off", 1, {"!warning"});
    in.expect("run " + file + " --set lease.lock_delay=15s", 0, {"!no effect"});
    in.expect("run " + file + " --set service_settings.lock_delay=15s", 0,
              {"^warning  lease.lock_delay has no effect: service_settings.lock_delay is set"});
    in.expect("run " + file + " --set lease.lock_delay=2m", 2, {"lease.lock_delay: found"});
}

TEST_CASE("incidents: each command begins with a warning if a key has no effect") {
    const Incidents in;
    const char* warning =
        "^warning  lease.hold_max has no effect: the service etcd does not use it";
    in.expect("run etcd-hold-max.toml", 1, {warning});
    in.expect("gate etcd-hold-max.toml --seeds 1 --corpus 0 --no-shrink", 1, {warning});
    in.expect("explore etcd-hold-max.toml --seeds 1 --no-shrink", 1, {warning});
    in.expect("shrink etcd-hold-max.toml --out r.toml", 0, {warning});
    in.expect("replay r.toml", 1, {"!warning"});
    in.expect("replay r.toml --set lease.hold_max=30s", 1, {warning, "!does not prevent"});
    in.expect("run etcd-hold-max.toml --set service=raft", 0, {"!no effect"});
    in.expect("run etcd-hold-max.toml --json - 2>/dev/null", 1, {"^\\{"});
    for (const char* report : first_or_all(1, {"--summary", "--json"}))
        in.expect(std::string("gate etcd-hold-max.toml --seeds 1 --corpus 0 --no-shrink ") +
                      report + " - 2>/dev/null",
                  1, {"max has no effect"});
    in.expect("run cron-no-fault.toml --seed 2 --set resource.fencing=fenced", 1,
              {"^warning  resource.fencing has no effect"});
}

TEST_CASE("incidents: a repair must also repair the scenario that was shrunk") {
    const Incidents in;
    if (wants_all_cases()) {
        const std::string careful = " --set service_settings.careful_client=true";
        in.expect("shrink postgres-restart.toml --out p.toml", 0,
                  {"changed +workload.mistake never-checks to none",
                   "dropped .*FENCE-2 \\(lost update\\)", "!nothing was removed"});
        in.expect("replay p.toml" + careful, 1,
                  {"STILL FAILS.*lost update", "run postgres-restart.toml --set", "!prevents"});
        std::filesystem::remove(in.path() + "/postgres-restart.toml");
        in.expect("replay p.toml" + careful, 0,
                  {"says nothing about the original scenario", "!prevents"});
    }

    in.expect("shrink long-lease-long-pause.toml --out l.toml", 0,
              {"story .*its lease is 10 s, not 15 s", "changed +lease.ttl 15s to 10s"});
    in.expect("replay l.toml --set lease.ttl=30s", 1, {"STILL FAILS", "!prevents"});
    in.expect("replay l.toml --set resource.fencing=fenced", 0,
              {"prevents it here and in 70 runs"});
}

TEST_CASE("incidents: the cause names what the user can change") {
    const Incidents in;
    in.expect("run cron-no-fault.toml --seed 2", 1,
              {"releases job[^]*learns that it holds job", "cause .*wall clock.*100 ms"});
    in.expect("run kubernetes-standby.toml", 1, {"cause .*release_on_cancel"});
    in.expect("run hung-holder.toml", 1,
              {"20\\.157 .*<- decisive", "cause .*its renewals went on"});
    in.expect(
        few_or_all<std::string>("shrink --for 1ms", "shrink") + " hung-holder.toml --out h.toml", 0,
        {"cause .*its renewals went on"});
    in.expect(
        "run consul-agent-cut.toml", 1,
        {"both believe", "cause .*failed the health check", "!lease expired", "!does not know"});
    in.expect("run consul-agent-cut.toml --story", 1, {"!lease expired"});
}

TEST_CASE("incidents: a healthy holder that loses its lock is counted, and can be a failure") {
    const Incidents in;
    const std::string seeds = few_or_all(" --seeds 0 --corpus 1", " --seeds 5 --corpus 0");
    const std::string gate = "gate leader-gives-up.toml --no-shrink" + seeds;
    in.expect(gate, 0,
              {few_or_all("a healthy holder lost its lock in 1 of 1 run",
                          "a healthy holder lost its lock in \\d of 5 runs"),
               "must_survive"});
    in.expect(gate + " --set workload.must_survive=true", 1, {"LIVE-5/healthy-holder-lost"});
    in.expect("shrink leader-gives-up.toml --set workload.must_survive=true --for 2s --out r.toml",
              0, {"cause .*No renewal succeeded in time", "!does not know"});
    in.expect(gate + " --set workload.must_survive=true --set 'fault[1].for=5s'", 0,
              {"!lost its lock"});
    in.expect("gate long-lease-long-pause.toml --set resource.fencing=fenced" + seeds, 0,
              {"!healthy holder"});
}

TEST_CASE("incidents: the guide's recipe for a slow takeover reaches the crash") {
    const Incidents in;
    const std::string run =
        "run kubernetes-standby.toml --set cluster.clients=1 --set workload.hold=10m --set "
        "'fault[1].for=1s'";
    in.expect(run, 1, {"cause .*crashed at 30"});
    in.expect(run + " --set lease.ttl=15s", 0, {});
}

TEST_CASE("incidents: each recipe of the guide passes without faults, with each service",
          "[long]") {
    std::ifstream page(std::string(places::source_dir) + "/docs/write-a-scenario.md");
    const std::string guide{std::istreambuf_iterator<char>(page), std::istreambuf_iterator<char>()};
    const Incidents in;
    for (const Recipe& recipe : recipes) {
        INFO(recipe.in_guide);
        CHECK(guide.find(recipe.in_guide) != std::string::npos);
        for (const harness::ServiceEntry& service : harness::services()) {
            // These are no locks: a pooled advisory lock fails even without a fault.
            if (service.name == "none" || service.name == "adversary" ||
                service.name == "postgres-pooled")
                continue;
            in.write("recipe.toml", "service = '" + service.name + "'\n" + recipe.toml + "\n");
            INFO(service.name);
            in.expect("explore recipe.toml --seeds 10 -j1 --no-out --no-shrink", 0, {"!no effect"});
        }
    }
}

TEST_CASE("incidents: a gate's sentences add up, and do not contradict each other") {
    const Incidents in;
    in.expect("gate chaos --seeds 8 --corpus 2", 0, {"PASSED  10 runs .8 new seeds, 2 fixed"});
    in.expect("gate late-write --seeds 5 --corpus 0 --set resource.fencing=write_only", 0,
              {"late writes refused", "not tested mutual exclusion under fencing",
               "each read and write"});
}

TEST_CASE("incidents: callers of lockstepd release a grant that only their second call got") {
    const Incidents in;
    if (wants_all_cases())
        in.expect(
            "run herd-on-lockstepd --seed 230671542515697 --set service_settings.client=drawn", 0,
            {"!warning"});
    // Here, each new leader starts the lease of a grant again whose answer was lost.
    in.expect("run leaders-before-commit-on-lockstepd --seed 24", 0, {"!warning"});
}

TEST_CASE("incidents: after the crash, the herd leaves no forgotten place in the queue") {
    Incidents().expect("run herd-on-lockstepd --seed 25", 0, {"!warning"});
}

}  // namespace lockstep::test::program::incidents
