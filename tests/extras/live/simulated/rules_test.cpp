// The rules that hold in all situations and seeds, and the advice that follows from their evidence.
#include "core/base/format.hpp"
#include "extras/real/sandbox/world.hpp"
#include "tests/cli/program.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/places.hpp"

#include <nlohmann/json.hpp>

#include <filesystem>
#include <string>
#include <vector>

namespace lockstep::test::program::rules {
namespace {

std::string on(const std::string& server, const std::string& file, const std::string& lock) {
    return server + " --adapter '/usr/bin/python3 -SB " + places::source_dir +
           "/tests/extras/live/adapter/" + file + "_locks.py " + lock + "' ";
}

std::string on_redis(const std::string& lock) {
    return on("redis", "redis", lock);
}

std::string background(const std::string& flaw) {
    return on("redis", "stateful", "background " + flaw);
}

std::string timed(const std::string& flaw) {
    return on("redis", "stateful", "timed " + flaw);
}

std::string own_redis(const std::string& first, const std::string& options) {
    return "--server-command '" + first + "redis-server --bind {host} --port {port} --dir {dir} " +
           options + "'";
}

bool can_run() {
    std::string why = sandbox::why_unavailable();
    if (shell("/usr/bin/python3 -S -c 'import socket' && command -v redis-server").code != 0)
        why = "Python or Redis is missing";
    if (!why.empty()) skipped(why);
    return why.empty();
}

/// Each situation must have the result, and each of the words in its text or its advice.
void require_rows(const std::string& options, const std::string& situations,
                  const std::string& result, const std::vector<std::string>& words = {}) {
    const Folder folder;
    const Answer answer = folder.lockstep_says(
        "live " + options + " --simulate --json r.json --situation " + situations);
    INFO(options << '\n' << answer.out);
    if (says(answer, "is not installed")) {
        skipped(answer.out);
        return;
    }
    CHECK(answer.code == (result == "passed" ? 0 : result == "did-not-hit" ? 4 : 1));
    const auto report = nlohmann::json::parse(folder.read("r.json"));
    CHECK_FALSE(report.at("situations").empty());
    for (const auto& row : report.at("situations")) {
        CHECK(row.at("result") == result);
        CHECK(std::filesystem::exists(folder.path() + "/" + row.at("timeline").get<std::string>()));
        const auto said = row.at("text").get<std::string>() + row.at("advice").get<std::string>();
        for (const std::string& word : words) CHECK(said.contains(word));
    }
}

void require_seeds_find(const std::string& options, const std::string& words) {
    const Answer answer = Folder().lockstep_says(
        "live " + options + " --simulate --seeds 60 --jobs 1 --fail-fast --no-shrink");
    INFO(answer.out);
    CHECK(answer.code == 1);
    CHECK(says(answer, words));
}

}  // namespace

TEST_CASE("rules: afterwards, the disturbed client must work again") {
    if (!can_run()) return;
    require_rows(background("renewer-dies"), "holder-cut-off,request-lost:renew-1",
                 "lost-without-need", {"afterwards", "only one lease"});
    require_rows(background(""), "holder-cut-off,request-lost:renew-1", "passed");
    require_rows(on_redis("mutex no-reconnect"), "waiter-reset", "stuck", {"the fault has broken"});
}

TEST_CASE("rules: neither an exit nor a slow hand-over hides what a fault has broken", "[long]") {
    if (!can_run()) return;
    require_rows(background("renewer-dies exits"), "connection-reset", "lost-without-need");
    require_rows(background("stops-releasing"), "connection-reset", "left-unused");
    require_rows(on_redis("semaphore exits") + "--permits 2", "outage-cut-off", "passed");
    require_rows(on("redis", "stateful", "tired") + "--permits 2", "holder-cut-off",
                 "lost-without-need", {"afterwards"});
}

TEST_CASE("rules: new clients show why a waiter is stuck", "[long]") {
    if (!can_run()) return;
    require_rows(on_redis("queue litters"), "calm", "stuck", {"waiters had been killed"});
    require_rows(on_redis("queue sleeps-on"), "waiter-paused", "stuck", {"never returned"});
    require_rows(on_redis("mutex extends-any"), "holder-killed", "stuck",
                 {"waiters had been killed"});
}

TEST_CASE("rules: a refused release shows that another client has changed the entry") {
    if (!can_run()) return;
    require_rows(on_redis("one-lease overwrites") + "--no-renewal", "step-paused:acquire-1",
                 "lost-without-need", {"could not release"});
}

TEST_CASE("rules: a client that cannot work under libfaketime is not blamed", "[long]") {
    if (!can_run()) return;
    const Answer answer = Folder().lockstep_says("live " + on_redis("mutex two-clocks") +
                                                 "--patience 6s --situation clock-behind");
    INFO(answer.out);
    if (says(answer, "install libfaketime")) {
        skipped(answer.out);
        return;
    }
    CHECK(answer.code == 4);
    CHECK(says(answer, "add --simulate"));
}

TEST_CASE("rules: a row with several causes names each", "[long]") {
    if (!can_run()) return;
    const Answer answer = Folder().lockstep_says(
        "live " + on_redis("one-lease looks-then-takes two-step-release no-timeout") +
        "--no-renewal --simulate --situation request-delayed");
    INFO(answer.out);
    CHECK(says(answer, "request-delayed:acquire-2"));
    CHECK(says(answer, "request-delayed:release-2"));
}

TEST_CASE("rules: a fault is blamed only if the lock works without it", "[long]") {
    if (!can_run()) return;
    require_rows(on("redis", "stateful", "used-up"), "long-hold,clock-ahead", "stuck",
                 {"cannot acquire again", "the deadline has passed", "no fault is needed"});
    require_rows(on_redis("one-lease"), "holder-paused", "lost-without-need",
                 {"also fails without a fault", "--no-renewal"});
    require_rows(on_redis("by-client-clock"), "clock-ahead", "two-holders", {"wall clocks"});
}

TEST_CASE("rules: two holders get the advice that their trace shows", "[long]") {
    if (!can_run()) return;
    require_rows(on_redis("one-lease looks-then-takes") + "--no-renewal",
                 "request-delayed:acquire-2", "two-holders", {"one atomic step"});
    require_rows(on_redis("one-lease counts-from-reply no-timeout") + "--no-renewal",
                 "reply-delayed:acquire-1", "two-holders", {"An acquire stalled"});
    require_rows(on("postgres", "other", "cached"), "calm,holder-killed", "two-holders",
                 {"without any message"});
}

TEST_CASE("rules: a client is killed, shut down, or gives up after each step", "[long]") {
    if (!can_run()) return;
    require_rows(on_redis("mutex late-expiry"), "step-killed:acquire-1", "stuck",
                 {"outlived all its clients"});
    require_rows(background("works-on"), "step-shut-down:renew-1", "two-holders", {"SIGTERM"});
    require_rows(background("leaks-renewer"), "step-gives-up:acquire-1", "stuck",
                 {"keeps an entry alive"});
    require_rows(background(""),
                 "step-killed:acquire-1,step-shut-down:renew-1,step-gives-up,step-paused:release-1",
                 "passed");
}

TEST_CASE("rules: a release that is repeated after a lost reply meets the next holder") {
    if (!can_run()) return;
    for (int seed = 1; seed <= 4; ++seed)
        require_rows(on_redis("mutex forces-release") + "--seed " + std::to_string(seed),
                     "reply-lost:release-1", "released-anothers-lock");
    require_rows(on_redis("mutex forces-release backs-off"), "reply-lost:release-1",
                 "released-anothers-lock");
    require_rows(on_redis("mutex repeats-release"), "reply-lost:release-1", "passed");
}

TEST_CASE("rules: calls that are too short to take over do not make a lock stuck") {
    if (!can_run()) return;
    // In this seed, each client gives up after less than a lease.
    const auto replay = [](const std::string& flaw) {
        const Folder folder;
        folder.write("r.toml", fmt::format(R"([live]
format = 1
service = "redis"
adapter = "/usr/bin/python3 -S {}/tests/extras/live/adapter/redis_locks.py watching {}"
ttl = "2s"
folder = "."
[repro]
kind = "stuck"
version = "0.4.0"
digest = "0000000000000000"
[episode]
seed = 156
clients = 2
length = "10s"
[[fault]]
kind = "crash-kill"
aim = "holder"
at = "3s"
for = "1s"
)",
                                           places::source_dir, flaw));
        return folder.lockstep_says("replay r.toml");
    };
    for (const std::string flaw : {"", "only-watches", "stays-cancelled"}) {
        const Answer answer = replay(flaw);
        INFO(flaw << '\n' << answer.out);
        CHECK(answer.code == (flaw.empty() ? 0 : 1));
        CHECK(says(answer, flaw.empty() ? "HELD" : "stuck: "));
    }
}

TEST_CASE("rules: a release meets a renewal, and no loss may follow a clean release") {
    if (!can_run()) return;
    const std::string meets = "release-meets-renewal";
    require_rows(timed("overtaken"), meets, "lost-without-need",
                 {"overtook a renewal", "reported a loss"});
    require_rows(timed(""), meets, "passed", {"3 releases met a renewal"});
}

TEST_CASE("rules: a release and a renewal meet in each order", "[long]") {
    if (!can_run()) return;
    const std::string meets = "release-meets-renewal";
    require_rows(timed("rearms"), meets, "lost-without-need", {"before the reply to a renewal"});
    require_rows(timed("cancels-late"), meets, "lost-without-need", {"due during the release"});
    require_rows(timed("revives"), meets, "left-unused", {"stayed taken"});
    require_rows(timed("never-cancels echoes"), "long-hold," + meets, "lost-without-need");
    require_rows(timed("echoes"), "calm," + meets, "passed");
    require_rows(on_redis("mutex"), meets, "passed", {"no timer"});
    require_seeds_find(timed("overtaken"), "reported a loss");
}

TEST_CASE("rules: a grant that meets the end of a wait must not leave the lock taken") {
    if (!can_run()) return;
    const std::string meets = "grant-meets-timeout";
    require_rows(on_redis("impatient drops-late-grant"), meets, "left-unused",
                 {"ran out of time", "The same delay does no harm"});
    require_rows(on_redis("impatient"), meets, "passed", {"met the end of a wait of 1 s"});
}

TEST_CASE("rules: the end of a wait is met for waiters that poll, and in seeds", "[long]") {
    if (!can_run()) return;
    const std::string meets = "grant-meets-timeout";
    require_rows(on_redis("impatient polls drops-late-grant"), meets, "left-unused");
    require_rows(on_redis("impatient polls"), meets, "passed");
    require_rows(on_redis("impatient polls hasty"), meets, "passed", {"a little late"});
    require_rows(on_redis("impatient hasty drops-late-grant"), meets, "left-unused");
    require_rows(on_redis("impatient polls-rarely drops-late-grant"), meets, "did-not-hit",
                 {"no reply met"});
    require_rows(on_redis("mutex slow-start"), "release-meets-renewal", "passed");
    require_rows(on_redis("listening oversleeps"), meets, "did-not-hit", {"LOCK_WAIT_MS"});
    require_seeds_find(on_redis("impatient renews-late-grant"), "stuck");
}

TEST_CASE("rules: the hand-over after a lost release is timed") {
    if (!can_run()) return;
    const std::string lost = "request-lost:release-1";
    const std::string wrong = on_redis("mutex releases-once") + "--ttl 6s";
    require_rows(wrong, lost, "passed", {"the lock stayed taken"});
    require_rows(wrong + " --max-idle 2s", lost, "left-unused", {"stayed taken"});
    require_rows(on_redis("mutex") + "--ttl 6s --max-idle 2s", lost, "passed");
}

TEST_CASE("rules: a waiter that oversleeps does not make the lease look long", "[long]") {
    if (!can_run()) return;
    require_rows(on_redis("listening oversleeps"), "holder-killed", "left-unused",
                 {"a lock that nobody held"});
    require_rows(on_redis("listening"), "holder-killed,two-waiters,waiter-reset", "passed");
    require_seeds_find(on_redis("listening oversleeps"), "left-unused");
    const Folder folder;
    folder.lockstep_says("live " + on_redis("listening oversleeps") +
                         "--simulate --seeds 1 --no-shrink --json r.json");
    CHECK(nlohmann::json::parse(folder.read("r.json")).at("lease_ns") < 2'500'000'000);
}

TEST_CASE("rules: the hand-over from a silent or terminated holder is timed", "[long]") {
    if (!can_run()) return;
    const std::string situations = "holder-paused,holder-cut-off,step-shut-down:hold-1";
    require_rows(on_redis("listening oversleeps"), situations, "left-unused", {"client-b waited"});
    require_rows(on_redis("listening"), situations, "passed");
}

TEST_CASE("rules: the advice for a lock that never expires guesses no cause") {
    if (!can_run()) return;
    const Answer answer = Folder().lockstep_says("live " + on_redis("mutex renews-in-seconds") +
                                                 "--simulate --situation holder-killed");
    INFO(answer.out);
    CHECK(says(answer, "holder-killed: stuck"));
    CHECK(says(answer, "outlived all its clients by"));
    CHECK_FALSE(says(answer, "atomic"));
}

TEST_CASE("rules: a step that never comes is no pass") {
    if (!can_run()) return;
    require_rows(on_redis("mutex"), "step-killed:acquire-9,reply-lost:release-9", "did-not-hit");
}

TEST_CASE("rules: calls on a shared file are steps", "[long]") {
    if (!can_run()) return;
    const std::string steps = "step-paused:acquire-4,step-paused:acquire-5";
    require_rows(on("file", "other", "unguarded") + "--no-renewal", steps, "two-holders",
                 {"one atomic step"});
    require_rows(on("file", "other", "guarded") + "--no-renewal", steps, "passed");
    require_rows(on("file", "other", "unlinks"), "step-paused:wait-1", "two-holders");
    require_rows(on("file", "other", "flock"), "step-paused", "passed");
    require_seeds_find(on("file", "other", "unguarded") + "--no-renewal", "two-holders");
}

TEST_CASE("rules: clients differ in their time zones, and not in their process IDs", "[long]") {
    if (!can_run()) return;
    require_rows(on_redis("by-client-clock local-time"), "calm", "two-holders", {"use UTC"});
    require_rows(on_redis("mutex named-by-pid"), "late-release", "released-anothers-lock",
                 {"process IDs"});
}

TEST_CASE("rules: a row says whether the holder survived, and users can demand that", "[long]") {
    if (!can_run()) return;
    const std::string hangs = "request-delayed:renew-1";
    require_rows(background("slow-request"), hangs, "passed", {"hanging renewal cost the lock"});
    require_rows(background("slow-request") + "--must-survive", hangs, "lost-without-need",
                 {"left time for another renewal"});
    require_rows(background("") + "--must-survive", hangs + ",connection-reset,holder-stalls",
                 "passed", {"still held the lock"});
    refuses("live file --adapter cat --must-survive --no-renewal", "expected only one");
}

TEST_CASE("rules: a holder that outstays its lease does not pass by luck", "[long]") {
    if (!can_run()) return;
    // The waiter asks so rarely that it often comes after the holder has stopped.
    for (const char* seed : {"1", "2", "3"})
        require_rows(background("outstays backs-off") + "--seed " + seed, "holder-cut-off",
                     "told-late", {"own clock"});
}

TEST_CASE("rules: a durable server must keep its grants, and each server must come back",
          "[long]") {
    if (!can_run()) return;
    const std::string restart = "server-restarted";
    for (const std::string& lock :
         {on("", "redis", "one-lease") + "--no-renewal", on("", "redis", "mutex")}) {
        require_rows(own_redis("", "") + lock, restart, "passed", {"--durable"});
        require_rows(own_redis("", "") + lock + " --durable", restart, "two-holders",
                     {"The server lost"});
        require_rows(own_redis("", "--appendonly yes") + lock + " --durable", restart, "passed");
    }
    require_rows(on("postgres", "other", "unlogged") + "--no-renewal", restart, "two-holders",
                 {"The server lost"});
    require_rows(on("postgres", "other", "table") + "--no-renewal", restart, "passed");
    require_rows(on("postgres", "other", "keepalive"), restart, "passed");
    require_rows(on(own_redis("sleep 2; ", "--appendonly yes"), "redis", "mutex") + "--durable",
                 restart, "did-not-hit", {"raise --ttl"});
    const std::string once = on(own_redis("mkdir {dir}/once && ", ""), "redis", "mutex");
    require_rows(once, restart, "stuck", {"did not come back"});
    require_seeds_find(once, "did not come back");
}

TEST_CASE("rules: a durable server also keeps renewals, and the token of a free lock", "[long]") {
    if (!can_run()) return;
    const auto forgets = [](const std::string& what) {
        return on(own_redis("", "--appendonly yes"), "stateful", "forgetful " + what) + "--durable";
    };
    require_rows(forgets("renewals"), "server-restarted", "two-holders", {"The server lost"});
    require_rows(forgets("idle-token"), "server-restarted", "bad-token", {"The server lost"});
    require_seeds_find(on(own_redis("", ""), "redis", "redlock") + "--durable", "after a restart");
}

TEST_CASE("rules: a release must free the lock after a long hold, and after a loss", "[long]") {
    if (!can_run()) return;
    require_rows(on("redis", "stateful", "clinging long-hold"), "long-hold", "left-unused");
    require_rows(on("redis", "stateful", "clinging loss"), "holder-paused", "left-unused");
    require_rows(on_redis("mutex lazy-release"), "holder-paused", "passed");
    require_seeds_find(on("redis", "stateful", "clinging long-hold"), "left-unused");
    require_seeds_find(on_redis("semaphore lazy-release") + "--permits 2", "left-unused");
}

TEST_CASE("rules: a holder that sends nothing is shut down, too") {
    if (!can_run()) return;
    const std::string holding = "step-shut-down:hold-1";
    require_rows("file --wrapper 'flock --close {file} {job}'", holding, "two-holders",
                 {"SIGTERM"});
    require_rows("file --wrapper 'flock {file} {job}'", holding, "passed");
}

TEST_CASE("rules: seeds judge what the situations judge", "[long]") {
    if (!can_run()) return;
    require_seeds_find(on_redis("mutex lazy-release"), "left-unused");
    require_seeds_find(background("renewer-dies"), "lost-without-need");
    require_seeds_find(on("redis", "stateful", "used-up"), "cannot acquire again");
    require_seeds_find(on_redis("by-client-clock local-time"), "use UTC");
    require_seeds_find(on("redis", "stateful", "closed"), "FAIL seed 1  stuck");
}

TEST_CASE("rules: a seed shuts a client down, and so does its repro", "[long]") {
    if (!can_run()) return;
    const Folder folder;
    const std::string seed = "--simulate --first-seed 27 --seeds 1";
    const Answer answer = folder.lockstep_says("live " + background("works-on") + seed);
    INFO(answer.out);
    CHECK(says(answer, "gets SIGTERM"));
    CHECK(says(answer, "The work went on after SIGTERM"));
    CHECK(folder.lockstep_says("replay .lockstep/repros/*.toml").code == 1);
    CHECK(folder.lockstep_says("live " + background("") + seed).code == 0);
}

}  // namespace lockstep::test::program::rules
