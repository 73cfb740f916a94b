// Scenarios as a new user writes them: plain faults, and no key that the incident does not name.
#include "tests/cli/program.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/effort.hpp"
#include "tests/support/patterns.hpp"

#include <string>

namespace lockstep::test::program {
namespace {

constexpr const char* long_pause = R"(
lease = { ttl = "10s" }
resource = { fencing = "none" }
fault = [{ kind = "pause", aim = "holder", at = "5s..25s", for = "30s" }]
)";

constexpr const char* slow_clock = R"(
resource = { fencing = "none" }
workload = { kind = "election", hold = "60s" }
fault = [{ kind = "clock-drift", aim = "holder", rate = "-5%", at = "3s", for = "50s" },
         { kind = "cut", aim = "holder", peers = ["servers"], at = "10s", for = "30s" },
         { kind = "disk-slow", aim = "n2", extra = "1ms", at = "1s", for = "2s" }]
)";

/// Runs a command on a file with this text. `FILE` in the command stands for the file.
Answer about_file(const std::string& text, std::string command, const char* name = "mine.toml") {
    const Folder folder;
    folder.write(name, text);
    return folder.lockstep_says(command.replace(command.find("FILE"), 4, name));
}

bool has_match(const Answer& answer, const char* pattern) {
    INFO(answer.out);
    return contains_match(answer.out, pattern);
}

std::string cause_in(const Answer& answer) {
    const std::string out = unwrapped(answer.out);
    const std::size_t begin = out.find("\ncause ");
    REQUIRE(begin != std::string::npos);
    return out.substr(begin, out.find('\n', begin + 1) - begin);
}

}  // namespace

TEST_CASE("first-scenario: a plain pause loses an update in half of the seeds") {
    const std::string gate = few_or_all("gate FILE --seeds 0 --corpus 2 --no-shrink", "gate FILE");
    CHECK(about_file(long_pause, gate).code == 1);
    CHECK(about_file(long_pause, gate + " --set resource.fencing=fenced").code == 0);
    const int seeds = few_or_all(2, 20);
    int failed = 0;
    for (int seed = 1; seed <= seeds; ++seed) {
        const Answer answer = about_file(long_pause, "run FILE --seed " + std::to_string(seed));
        INFO(answer.out);
        failed += answer.code == 1 ? 1 : 0;
        CHECK(says(answer,
                   answer.code == 1 ? "between its check and its write" : "no write came late"));
    }
    CHECK(failed >= seeds / 2);
    CHECK(failed < seeds);
}

TEST_CASE("first-scenario: the place of a strike can be pinned") {
    CHECK(says(about_file(long_pause, "run FILE"),
               R"(when = { point = "before-write", at = "holder" })"));
    CHECK(
        about_file(long_pause, "run FILE --seed 2 --set 'fault[1].when.point=before-write'").code ==
        1);
    const Answer exact = about_file(long_pause, "gate FILE --set run.exact_times=true");
    CHECK(exact.code == 0);
    CHECK(says(exact, "warning"));
    CHECK(says(about_file(long_pause, "run FILE --set run.exact_times=true --set 'fault[1].at=9s'"),
               "     9.000  FAULT"));
}

TEST_CASE("first-scenario: a fault strikes even if its worker never writes") {
    const Answer answer = about_file(R"(
workload = { kind = "election", hold = "10m" }
fault = [{ kind = "pause", aim = "worker-a", at = "10s", for = "30s" }]
)",
                                     "run FILE");
    CHECK(has_match(answer, "12\\.000  FAULT +pause of worker-a for 30 s, while it waits"));
}

TEST_CASE("first-scenario: a long fault lengthens the run, unless its length is set") {
    CHECK(says(about_file(long_pause, "run FILE --set 'fault[1].for=2m'"), "paused for 120.000 s"));
    CHECK(says(about_file(with_matches_replaced(long_pause, "\"30s\"", "\"2m\""), "run FILE"),
               "paused for 120.000 s"));
    CHECK(says(lockstep_says("run fencing-none --set 'fault[1].for=2m'"), "paused for 120.000 s"));
    CHECK(
        about_file(R"(fault = [{ kind = "reset", aim = "leader", at = "5m" }])", "run FILE").code ==
        0);
    for (const Answer& answer :
         {about_file(long_pause, "run FILE --set 'fault[1].for=2m' --set run.faults_for=60s"),
          about_file(std::string("run = { faults_for = \"60s\" }") + long_pause,
                     "run FILE --set 'fault[1].for=2m'")}) {
        CHECK(answer.code == 2);
        CHECK(says(answer, "run.faults_for"));
    }
}

TEST_CASE("first-scenario: the cause names a slow clock, and no harmless fault") {
    const Answer answer = about_file(slow_clock, "run FILE");
    INFO(answer.out);
    CHECK(says(answer, "FAULT: clock of worker-b 5% slow"));
    CHECK(cause_in(answer).contains("It needs 2 faults: clock of worker-b 5% slow for 50 s; cut"));
    CHECK_FALSE(says(answer, "ppm"));
    CHECK(says(about_file(slow_clock, "shrink FILE --seed 1"), "(client-clock)"));
    CHECK(cause_in(lockstep_says("run clock-slow-beyond-bound --set resource.fencing=none"))
              .contains("clock"));
}

TEST_CASE("first-scenario: downtime is the time in which no leader can commit") {
    const Answer answer = about_file(R"(
workload = { kind = "election", hold = "60s" }
fault = [{ kind = "crash-power", aim = ["n1", "n2"], at = "10s", for = "30s" }]
)",
                                     "run FILE");
    CHECK(has_match(answer, "41\\.109 +n3 +is elected leader"));
    CHECK(has_match(answer, "downtime +up to 31\\.109 s .*\\(from 10\\.000\\)"));
    CHECK_FALSE(says(
        about_file(R"(fault = [{ kind = "pause", aim = "follower", for = "30s" }])", "run FILE"),
        "downtime"));
}

TEST_CASE("first-scenario: a name means nothing") {
    CHECK_FALSE(says(about_file("[swarm]", "explore FILE --seeds 2", "adversary-of-mine.toml"),
                     "adversary's moves"));
    CHECK(
        says(about_file("service = \"adversary\"", "explore FILE --seeds 2"), "adversary's moves"));
}

TEST_CASE("first-scenario: a green story shows how the promise was kept") {
    CHECK(has_match(lockstep_says("run leader-crash-after-grant"),
                    "token 47\\) has survived the failover\n.*worker-a releases job, token 47"));
    const char* herd = few_or_all("run herd --set cluster.sessions=2", "run herd");
    const std::string wakes = few_or_all("wakes 1 of 39 waiters", "wakes 1 of 499 waiters");
    CHECK(has_match(lockstep_says(herd), ("releases job.*\n.*" + wakes).c_str()));
    const Answer zone = lockstep_says("run zone-loss");
    CHECK(has_match(zone, "loss of zone-1 for 10 s: n1 and n4 lose power\n.*is elected leader"));
    CHECK(has_match(zone, "downtime +up to 1\\.\\d+ s"));
    CHECK(says(zone, "3 lost zones"));
    CHECK(says(lockstep_says("run one-shard-stops"), "(group 1), while group 0 has no leader"));
    CHECK(has_match(lockstep_says("run lockstepd-restore"), "from a backup[^]*grants job"));
    const Answer crowd = about_file("cluster = { clients = 20, sessions = 25 }", "run FILE");
    CHECK(has_match(crowd, "in all, \\d+ grants"));
    CHECK_FALSE(says(crowd, "opens a session"));
}

TEST_CASE("first-scenario: a story uses the words of its own lock and job") {
    const Answer cron = lockstep_says("run cron-runs-twice");
    CHECK(says(cron, "a job that ran twice reproduced"));
    CHECK_FALSE(says(cron, "lost update"));
    for (const char* name : {"redis-failover-loses-lock", "redis-paused-holder", "redis-power-loss",
                             "redlock-clock-jumps", "redlock-paused-holder-repaired"})
        CHECK_FALSE(has_match(lockstep_says(std::string("run --story ") + name), "token \\d"));
    CHECK(has_match(lockstep_says("run redis-paused-holder --set 'fault[1].for=1ms'"),
                    "INCONCLUSIVE: [a-z ]*lost update[a-z ]* not reproduced; [^:]*$"));
}

TEST_CASE("first-scenario: the JSON of a run says which intended violation is missing") {
    const Answer missed = lockstep_says("run fencing-none --set lease.ttl=60s --json -");
    CHECK(missed.code == 4);
    CHECK(has_match(missed, R"("doubt": "[a-z ]*lost update[a-z ]* not reproduced)"));
    CHECK(says(lockstep_says("run fencing-none --json -"), R"("doubt": "")"));
    CHECK_FALSE(says(lockstep_says("run fencing-none --until 1s --json -"), "not reproduced"));
}

TEST_CASE(
    "first-scenario: faults that belong together strike together, from either end of a link") {
    const std::string unfenced = "resource.fencing = 'none'\nworkload.hold = '20s'\n";
    for (const std::string faults : first_or_all(
             2,
             {"{kind='delay', aim='store', peers=['holder'], at='10s', for='30s', extra='30s'}",
              "{kind='stall-fiber', aim='holder', at='10s', for='30s'}, {kind='cut', aim='holder', "
              "peers=['servers'], at='10s', for='30s'}",
              "{kind='cut', aim='holder', peers=['servers'], at='10s', for='30s'}, {kind='pause', "
              "aim='holder', at='10s', for='30s'}"})) {
        INFO(faults);
        std::string scenario = unfenced;
        scenario.append("fault = [").append(faults).append("]");
        const char* gate =
            few_or_all("gate FILE --seeds 0 --corpus 4 --no-shrink", "gate FILE --seeds 6");
        CHECK(says(about_file(scenario, gate), "FENCE-2/lost-update"));
    }
}

TEST_CASE("first-scenario: a long cut or delay that made no write late says so") {
    for (const std::string rest :
         {"fault = [{kind='cut', aim='holder', at='5s..25s', for='30s'}]",
          "workload.hold = '60s'\nrun.faults_for = '60s'\nfault = [{kind='delay', aim='holder', "
          "peers=['resources'], at='10s', for='30s', extra='30s'}]"}) {
        INFO(rest);
        CHECK(says(about_file("resource.fencing = 'none'\n" + rest, "gate FILE --seeds 6"),
                   "no write came late"));
    }
}

TEST_CASE("first-scenario: a fault is not blamed for a wait that is too long without it") {
    const Answer answer = about_file(
        "workload = { kind = 'election', hold = '10m', served_within = '60s' }\n"
        "fault = [{kind='stall-fiber', aim='holder', at='10s', for='300s'}]",
        "run FILE");
    CHECK(cause_in(answer).ends_with("It needs no fault."));
}

TEST_CASE("first-scenario: a service gets a number of servers that it can work with") {
    for (const std::string service : {"redis", "postgres", "redlock"})
        CHECK(about_file("service = '" + service + "'", "run FILE").code == 0);
    const Answer three = about_file("service = 'redis'\ncluster.servers = 3", "run FILE");
    CHECK(three.code == 2);
}

TEST_CASE("first-scenario: a usual wrong word gets the right one") {
    const auto hint_for = [](const std::string& kind) {
        return about_file("[[fault]]\nkind = \"" + kind + "\"\naim = \"holder\"", "run FILE");
    };
    CHECK(says(hint_for("gc"), R"(use "pause")"));
    CHECK(says(hint_for("crash"), R"(use "crash-kill")"));
    CHECK(says(hint_for("leader-failover"), R"(use "failover")"));
    CHECK(says(hint_for("gremlins"), R"("stall-fiber", "cut")"));
    refuses("run chaos --lease 5s", "--set lease.ttl=");
    refuses("explore chaos --fencing none", "--set resource.fencing=");
    refuses("replay chaos --seed 5", "lockstep run SCENARIO --seed N");
    refuses("replay chaos", "lockstep run chaos --seed N");
    refuses("gate chaos --seed 5", "lockstep run SCENARIO --seed N");
}

TEST_CASE("first-scenario: explain knows the words of the output") {
    CHECK(says(lockstep_says("explain excused"), "only after an event that excuses it"));
    CHECK(says(lockstep_says("explain mutual-exclusion"), "- BELIEF-1 "));
    CHECK(says(lockstep_says("explain 'no lost grant'"), "- GRANT-1 "));
    CHECK(says(lockstep_says("explain clock-rate"), "drift bound"));
    CHECK(says(lockstep_says("explain stall-fiber"), "A kind of fault"));
    refuses("explain excusd", "did you mean excused?");
}

TEST_CASE("first-scenario: explain knows a word as the output prints it") {
    const auto headings_for = [](const std::string& word) {
        const Answer answer = lockstep_says("explain " + word);
        CHECK(answer.code == 0);
        return "\n" + answer.out;
    };
    const std::pair<const char*, const char*> terms[] = {
        {"minimums", "minimum"},   {"stories", "story"},          {"unseen expiries", "unseen"},
        {"allowance", "unseen"},   {"not exercised", "property"}, {"undecided", "undecided"},
        {"pinned", "pin"},         {"decisive", "decisive"},      {"idle lock", "idle lock"},
        {"contrasts", "contrast"}, {"situations", "situation"},   {"turns", "turn"},
        {"delay", "delay"},        {"delay", "fault class"},      {"losses", "expiry"},
        {"expiries", "expiry"},    {"rude", "rude client"}};
    for (const auto& [word, term] : terms) {
        INFO(word);
        CHECK(headings_for(word).contains("\n" + std::string(term) + "\n"));
    }
    CHECK(!headings_for("losses").contains("\nloss\n"));
}

}  // namespace lockstep::test::program
