// Incidents as users write them. The output must say no more than the runs have shown.
#include "harness/services.hpp"
#include "tests/cli/program.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/effort.hpp"
#include "tests/support/patterns.hpp"
#include "tests/support/places.hpp"

#include <array>
#include <filesystem>
#include <fstream>
#include <initializer_list>
#include <iterator>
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
            CHECK(contains_match(unwrapped(answer.out), is_wanted ? pattern : pattern + 1) ==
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
    Recipe{R"(`hold = "10m"` and `work_within = "30s"`)",
           "workload = { kind = 'election', hold = '10m', work_within = '30s' }"},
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
                  {"simplified +workload.mistake never-checks to none",
                   "dropped .*FENCE-2 \\(lost update\\)", "!nothing was removed"});
        in.expect("replay p.toml" + careful, 1,
                  {"STILL FAILS.*lost update", "run postgres-restart.toml --set", "!prevents"});
        std::filesystem::remove(in.path() + "/postgres-restart.toml");
        in.expect("replay p.toml" + careful, 0,
                  {"says nothing about the original scenario", "!prevents"});
    }

    in.expect("shrink long-lease-long-pause.toml -j1 --out l.toml", 0,
              {"story .*its lease is 10 s, not 15 s", "simplified +lease.ttl 15s to 10s"});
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
              {few_or_all("a healthy holder's lock ended in 1 of 1 run",
                          "a healthy holder's lock ended in \\d of 5 runs"),
               "must_survive"});
    in.expect(gate + " --set workload.must_survive=true", 1, {"LIVE-5/healthy-holder-lost"});
    in.expect("shrink leader-gives-up.toml --set workload.must_survive=true --for 2s --out r.toml",
              0, {"cause .*No renewal succeeded in time", "!does not know"});
    in.expect(gate + " --set workload.must_survive=true --set 'fault[1].for=5s'", 0,
              {"!had to give up its lock"});
    in.expect("gate long-lease-long-pause.toml --set resource.fencing=fenced" + seeds, 0,
              {"!healthy holder"});
}

TEST_CASE("incidents: new leaders restart a dead holder's lease, and the cause says so") {
    const Incidents in;
    const char* cause = "cause .*a dead holder's lease that each new leader restarts";
    const std::string limit = " --set workload.served_within=off --set workload.work_within=30s";
    const std::string gate =
        "gate takeover.toml --seeds 0 -j1 --corpus " + std::to_string(few_or_all(2, 20));
    in.expect("run takeover.toml --seed 1", 1, {cause, "lease again +<- decisive"});
    in.expect("run takeover.toml --set cluster.clients=1 --set 'fault[1].for=2s'", 1, {cause});
    in.expect("run takeover.toml" + limit, 1,
              {cause, "no work was done", "lease.checkpoint_every"});
    in.expect("run takeover.toml --set workload.work_within=10s", 1,
              {"no work was done", "cause .*Its lease is 15 s", "!each new leader"});
    in.expect(gate + " --no-shrink" + limit, 1, {"LIVE-5/too-long-without-work"});
    in.expect(gate + limit + " --set lease.checkpoint_every=2s", 0, {"!_within"});
    in.expect(gate + " --set cluster.clients=1", 0, {"warning .*served_within was not exercised"});
    in.expect(
        gate + " --set cluster.clients=1 --set 'fault[1].for=2s' --set lease.checkpoint_every=2s",
        0, {"!warning"});
    in.expect("shrink takeover.toml --for 2s -j1 --out r.toml" + limit, 0, {});
    CHECK(in.read("r.toml").contains("work_within"));
    in.expect("replay r.toml", 1, {"no work was done"});
}

TEST_CASE("incidents: of several locks, only one that is refused again is without work") {
    const Incidents in;
    const std::string short_waits =
        "lease.ttl = '60s'\nworkload = { wait_max = '1s', work_within = '20s' }\n";
    in.write("wide.toml",
             short_waits +
                 "cluster.locks = 30\nfault = [{ kind = 'failover', at = '10s', for = '3s' }]");
    in.expect("explore wide.toml --seeds 5 -j1 --set lease.ttl=10s", 0, {});
    in.write("dead.toml", short_waits +
                              "cluster.locks = 3\nfault = [{ kind = 'crash-kill', aim = 'holder', "
                              "at = '10s', for = '1s' }]");
    in.expect("run dead.toml", 1, {"no work was done"});
}

TEST_CASE(
    "incidents: a limit on work names an outage, and a failover that delays nobody tests none") {
    const Incidents in;
    const std::string limit = "lease.ttl = '10s'\nworkload.work_within = '20s'\n";
    in.write(
        "down.toml",
        limit + "fault = [{ kind = 'crash-kill', aim = ['n1', 'n2'], at = '10s', for = '50s' }]");
    in.expect("run down.toml --set service=etcd", 1, {"cause .*a service without a majority"});
    in.write("cut.toml",
             limit +
                 "cluster.locks = 3\nrun.exact_times = true\nfault = [{ kind = 'partition', aim = "
                 "'clients', peers = ['servers'], at = '0s', for = '50s' }]");
    in.expect("run cut.toml", 1, {"cause .*during a fault"});
    in.write("calm.toml",
             "lease.ttl = '60s'\nworkload = { kind = 'election', hold = '10m', work_within = '15s' "
             "}\nfault = [{ kind = 'crash-kill', aim = 'leader', at = '20s', for = '3s' }]");
    in.expect("gate calm.toml --seeds 0 --corpus 2 -j1", 0, {"warning .*work_within"});
}

TEST_CASE("incidents: a key that outlasts the period skips ticks") {
    const Incidents in;
    const std::string gate = "gate stale-key.toml --seeds 0 --no-shrink -j1 --corpus " +
                             std::to_string(few_or_all(3, 20));
    const std::string repair = " --set lease.ttl=60s";
    const std::string limit = " --set workload.work_within=15m";
    in.expect(gate, 0, {"warning .*ticks in a row were skipped.*work_within"});
    in.expect(gate + repair, 0, {"!warning"});
    in.expect("gate cron-on-lockstepd etcd-restore-lowers-tokens --seeds 0 --corpus 17 -j1", 0,
              {"!warning"});
    in.expect(gate + repair + " --set 'fault[1].at=25m'", 0, {"!warning"});
    in.expect(gate + limit, 1, {"LIVE-5/too-long-without-work"});
    in.expect(gate + limit + repair, 0, {"!warning"});
    in.expect("run stale-key.toml" + limit, 1, {"cause .*crashed at.*lease.ttl"});
}

TEST_CASE("incidents: work_within leaves out the workload's own times, and nothing else") {
    const Incidents in;
    const std::string crash =
        "lease.ttl = '20s'\ncluster.clients = 3\nfault = [{ kind = 'crash-kill', aim = 'holder', "
        "at = "
        "'20s', when.event = 'grant-told', for = '1s' }]\n";
    in.write("calm.toml", "cluster.clients = 3\n");
    in.write("crash.toml", crash);
    for (const char* workload : first_or_all(
             4, {"hold=9s --set workload.think=20s", "wait_max=100ms",
                 "think=1s --set cluster.locks=3",
                 ("kind=cron --set workload.period=5s --set workload.hold=1s --set "
                  "resource.kind=mailer"),
                 "kind=herd --set workload.period=8s", "kind=append --set workload.hold=5s",
                 "kind=many_locks --set cluster.locks=3", "kind=drain",
                 "kind=payments --set resource.kind=endpoint"})) {
        const std::string sets = std::string(" --set workload.") + workload;
        in.expect("run calm.toml --set workload.work_within=4s" + sets, 0,
                  {"warning .*work_within was not exercised"});
        in.expect("run crash.toml --set workload.work_within=4s" + sets, 1,
                  {"no work was done", "cause .*stays taken after its holder has stopped"});
        in.expect("run crash.toml --set workload.work_within=30s" + sets, 0,
                  {"!warning .*work_within"});
    }
}

TEST_CASE("incidents: work_within names other causes, or says why it cannot fail") {
    const Incidents in;
    in.write("s.toml",
             "workload = { kind = 'election', hold = '10m', work_within = '15s' }\n"
             "fault = [{ kind = 'crash-kill', aim = 'holder', at = '10s', for = '40s' }]\n");
    in.expect("run s.toml", 0, {"!warning"});
    in.expect("run s.toml --set cluster.clients=1 --set lease.ttl=3s", 1,
              {"cause .*each worker was down"});
    in.expect("run s.toml --set lease.lock_delay=30s --set lease.ttl=3s", 1,
              {"cause .*a lock delay"});
    in.expect("run s.toml --set 'fault[1].kind=stall-fiber'", 1, {"cause .*work hangs"});
    in.expect("run s.toml --set 'fault[1].aim=servers'", 1, {"cause .*without a leader"});
    in.expect("run s.toml --set 'fault[1].aim=store'", 1,
              {"no work was done", "cause .*kill of store"});
    in.expect("run s.toml --set workload.work_within=1h --set run.quiet=60s", 0,
              {"warning .*work_within. Set run.quiet"});
    in.expect("run s.toml --set 'fault[1].aim=follower'", 0,
              {"warning .*work_within was not exercised"});
    in.expect("run adversary-server --set workload.work_within=5s", 2,
              {"workload.work_within: leave it out"});
}

TEST_CASE("incidents: a run lasts until served_within can fail, or says why not") {
    const Incidents in;
    const std::string run = "run wait-limit-beyond-run.toml --set cluster.servers=1 ";
    for (const char* more :
         {"", "--set run.faults_for=1s", "--set run.budget=unlimited", "--set workload.think=5m"})
        in.expect(run + more, 1, {"violated +LIVE-5"});
    in.expect(run + "--set workload.hold=170s", 0, {"!warning"});
    in.expect(run + "--set run.faults_for=60s --set run.quiet=40s", 0,
              {"warning .*served_within. Set run.quiet"});
    in.expect(run + "--set cluster.clients=1", 0, {"warning .*no rival and no fault"});
    in.expect(run +
                  "--set workload.kind=cron --set resource.kind=mailer --set workload.hold=1s "
                  "--set workload.period=5s",
              0, {"warning .*give up each wait"});
    const std::string scenario = in.read("wait-limit-beyond-run.toml");
    in.write("paused.toml",
             scenario + "[[fault]]\nkind = 'pause'\naim = 'clients'\nat = '190s'\nfor = '1ms'\n");
    in.expect("run paused.toml --set run.quiet=40s", 1, {"violated +LIVE-5"});
}

TEST_CASE("incidents: a run that is too short for must_survive says so") {
    const Incidents in;
    in.write("s.toml",
             "run = { budget = 'unlimited', quiet = '1s', faults_for = '60s' }\n"
             "workload = { must_survive = true, kind = 'election', hold = '10m' }\n"
             "fault = [{ kind = 'reset', aim = 'holder', peers = ['servers'], at = '59s' }]\n");
    in.expect("run s.toml", 0, {"warning .*too soon"});
    in.expect("run s.toml --set run.quiet=auto", 0, {"!too soon"});
}

TEST_CASE("incidents: must_survive sees a loss that only the servers know of") {
    const Incidents in;
    const std::string run = "run postgres-connection-reset.toml ";
    in.expect(run, 1, {"violated +LIVE-5", "cause .*frees the lock"});
    in.expect(
        "gate postgres-connection-reset.toml --seeds 0 --corpus 1 --set "
        "workload.must_survive=false --set workload.work_within=1m",
        0, {"a healthy holder's lock ended"});
    in.expect(run + "--set service=redis", 0, {"!must_survive"});
    const std::string restart =
        "run chubby-grace.toml --set cluster.clients=1 --set 'fault[1].for=10ms' --set service=";
    in.expect(restart + "postgres --set cluster.servers=1", 1, {"service had dropped it"});
    for (const char* service : {"redis --set cluster.servers=1", "redis-failover", "redlock"}) {
        in.expect(restart + service, 1, {"violated +LIVE-5"});
        in.expect(restart + service + " --set service_settings.appendonly=yes", 0,
                  {"!not exercised, because"});
    }
    in.expect(restart + "redlock --set 'fault[1].aim=n1'", 0, {});
}

TEST_CASE("incidents: must_survive fails if a holder keeps its lock and stays idle") {
    const Incidents in;
    in.expect("run consul-idle-holder.toml", 0, {"warning .*no work .*workload.must_survive"});
    for (const char* more :
         {"", "--set service=raft", "--set workload.kind=counter --set workload.hold=2m",
          "--set workload.kind=many_locks --set workload.hold=30s"}) {
        const std::string run = std::string(
                                    "run consul-idle-holder.toml --set workload.must_survive=true "
                                    "--set 'fault[1].aim=servers' --set 'fault[1].for=1s' ") +
                                more;
        in.expect(run, 1, {"violated +LIVE-5", "cause .*no longer works"});
        in.expect(run + " --set workload.mistake=none", 0, {"!not exercised, because"});
    }
}

TEST_CASE("incidents: a long wait does not hide the idle holder that causes it") {
    Incidents().expect(
        "run consul-idle-holder.toml --set workload.must_survive=true --set 'fault[1].aim=servers' "
        "--set 'fault[1].for=1s' --set workload.served_within=5s",
        1, {"LIVE-5/wait-too-long", "LIVE-5/holder-stays-idle"});
}

TEST_CASE("incidents: the output says why must_survive could not fail") {
    const Incidents in;
    const char* untested = "warning .*must_survive was not exercised";
    in.expect("run chubby-grace.toml --set 'fault[1].aim=holder' --set 'fault[1].kind=pause'", 0,
              {untested});
    // The successor holds the lock for most of this pause.
    in.expect(
        "run chubby-grace.toml --set 'fault[1].aim=holder' --set 'fault[1].kind=pause' "
        "--set 'fault[1].for=60s'",
        0, {untested});
    in.expect("gate dynamodb-slow-answers.toml --seeds 0 --corpus 1 --set workload.hold=1s", 4,
              {"INCONCLUSIVE .*must_survive was not exercised"});
    in.expect("run postgres-connection-reset.toml --set service=none", 0, {"no lock to lose"});
}

TEST_CASE("incidents: models keep the locks that their real clients keep, and no others",
          "[long]") {
    const Incidents in;
    const std::string explore =
        std::string("explore -j1 --no-out --no-shrink --set workload.hold=150s --seeds ") +
        few_or_all<const char*>("2 ", "8 ");
    for (const char* kept :
         {"kubernetes-refused.toml", "etcd-lonely-follower.toml", "dynamodb-slow-answers.toml",
          "chubby-grace.toml", "dynamodb-heartbeat-hangs.toml --set service_settings.timeout=1s",
          "etcd-lonely-follower.toml --set service=dynamodb --set lease.ttl=20s",
          "etcd-lonely-follower.toml --set service=kubernetes --set lease.ttl=15s --set "
          "service_settings.real_connections=false",
          "dynamodb-slow-answers.toml --set service=etcd --set 'fault[1].extra=5s' --set "
          "'fault[1].for=60s'",
          "dynamodb-slow-answers.toml --set service=chubby --set 'fault[1].extra=5s' --set "
          "'fault[1].for=90s'"})
        in.expect(explore + kept, 0, {" 0 holders were interrupted", "!not exercised, because"});
    for (const char* lost :
         {"kubernetes-refused.toml --set 'fault[1].for=80s'", "dynamodb-heartbeat-hangs.toml",
          "chubby-grace.toml --set 'fault[1].for=60s'",
          "etcd-lonely-follower.toml --set service=kubernetes --set lease.ttl=15s",
          "dynamodb-heartbeat-hangs.toml --set service=chubby --set 'fault[1].for=25s'"})
        in.expect(std::string("run ") + lost, 1, {"violated +LIVE-5", "!BELIEF-1", "!ACT-1"});
    in.expect("run etcd-lonely-follower.toml --set lease.ttl=3s --seed 2", 1,
              {"cause .*it asked n1, which was cut off from n2 and n3"});
}

TEST_CASE("incidents: models survive a refused connection, a lonely server and slow answers") {
    const Incidents in;
    for (const std::string name :
         {"kubernetes-refused", "etcd-lonely-follower", "dynamodb-slow-answers"})
        in.expect("run " + name + ".toml --seed 2", 0, {"!not exercised, because"});
    in.expect("run dynamodb-heartbeat-hangs.toml", 1, {"violated +LIVE-5"});
}

TEST_CASE("incidents: Chubby's holder rests in its grace period, and goes on with its lock") {
    const Incidents in;
    in.expect("run chubby-grace.toml --history h.jsonl", 0,
              {"goes on with the same lock", "grants +1,", "waited up to 1\\d\\."});
    const std::string history = in.read("h.jsonl");
    const auto writes_in = [&](const std::string& second) {
        return contains_match(history, "\"time\":" + second + "\\d{9},.*\"write\".*\"token\":2,");
    };
    CHECK_FALSE(writes_in("3[0-8]"));
    CHECK(writes_in("45"));
    in.expect("check h.jsonl", 0, {});
}

TEST_CASE("incidents: only Lockstep's own clients must renew after a third of the lease") {
    const Incidents in;
    in.expect("run renew-at-half.toml", 0, {"!warning"});
    in.expect("run renew-at-half.toml --set lease.renew_every=30s", 2, {"!a third"});
    for (const std::string service : {"raft", "lockstepd", "adversary"})
        in.expect("run renew-at-half.toml --set service=" + service, 2, {"at most a third"});
}

TEST_CASE("incidents: a version lets a late write in, as the claim says") {
    Incidents().expect(
        "run dynamodb-version --set workload.hold=15s --set 'fault[1].for=14s' --story", 0,
        {"prevents lost updates, but not late writes", "refuses worker-.'s write"});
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
        CHECK(guide.contains(recipe.in_guide));
        for (const harness::ServiceEntry& service : harness::services()) {
            // Skips the services that are no locks, and the locks that fail even without a fault.
            if (service.name == "none" || service.name == "adversary" ||
                service.name == "postgres-pooled" || service.name == "redlock-with-tokens")
                continue;
            in.write("recipe.toml", "service = '" + service.name + "'\n" + recipe.toml + "\n");
            INFO(service.name);
            in.expect("explore recipe.toml --seeds 10 -j1 --no-out --no-shrink", 0, {"!no effect"});
        }
    }
}

// A token is the highest count among the granting servers. Worker A's token comes from a server
// that is ahead. Worker B wins the other two, whose counts have just reached the same number.
TEST_CASE("incidents: Redlock's servers count apart without a fault, and repeat a token") {
    const Incidents in;
    in.write("calm.toml", "service = 'redlock-with-tokens'\nworkload = { served_within = '3m' }\n");
    in.expect("run calm.toml --seed 9", 1, {"violated +LIN-1", "also to session", "faults +none"});
    in.expect("run calm.toml --seed 9 --set service=redlock", 0, {});
}

TEST_CASE("incidents: a gate's sentences add up, and do not contradict each other") {
    const Incidents in;
    in.expect("gate chaos --seeds 8 --corpus 2", 0, {"PASSED  13 runs .8 new seeds, 5 fixed"});
    in.expect("gate late-write --seeds 5 --corpus 0 --set resource.fencing=write_only", 0,
              {"late writes refused", "not exercised\n +mutual exclusion under fencing",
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
