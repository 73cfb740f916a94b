// Warnings of servers about pauses and disks, alone and beside the log of a collector.
#include "core/base/prng.hpp"
#include "support/input/words.hpp"
#include "tests/cli/program.hpp"
#include "tests/extras/advisor/logs/meaning.hpp"
#include "tests/extras/advisor/logs/read_text.hpp"

#include <algorithm>

namespace lockstep::test::meaning {
namespace {

std::string monitor_line(const std::string& time, const std::string& length) {
    return time +
           " WARN util.JvmPauseMonitor: Detected pause in JVM or host machine (eg GC): pause of "
           "approximately " +
           length + "\n";
}

std::string inspector_line(const std::string& message) {
    return "INFO  [Service Thread] @,000 GCInspector.java:1 - " + message + "\n";
}

std::string elastic_line(const std::string& message, const std::string& time = "@") {
    return "[" + time + ",000][WARN ][o.e.m.j.JvmGcMonitorService] [a] [gc]" + message + "\n";
}

std::string collector_line(const std::string& decoration, std::int64_t ms) {
    return fmt::format("[{}][info][gc] GC(1) Pause Full (x) 9M->1M(9M) {}.000ms\n", decoration, ms);
}

/// "2026-03-01T00:00:00.000" and later.
std::string march_time(std::int64_t ms) {
    std::string text = input::wall_time_text(WallTime{} + milliseconds(1'772'323'200'000 + ms));
    text[10] = 'T';
    return text.substr(0, text.size() - 1);
}

/// The logs of one JVM, and the pauses that it had.
struct JvmLogs {
    std::string collector;
    std::string monitor;
    std::string both;
    std::vector<std::int64_t> pauses;  ///< in milliseconds, as the better report has them
};

JvmLogs drawn_jvm_logs(Prng& prng) {
    const std::int64_t zone = std::array{0, 60, -480, 330}.at(prng.below(4)) * 60'000LL;
    const bool uptime = prng.below(3) == 0;
    JvmLogs logs;
    std::int64_t now = 86'400'000;
    const std::uint64_t count = 3 + prng.below(40);
    for (std::uint64_t i = 0; i < count; ++i) {
        const bool host = i > 0 && i + 1 < count && prng.below(5) == 0;
        const std::int64_t length = i == 0 || host || prng.below(2) == 0
                                        ? prng.between(1'600, 40'000)
                                        : prng.between(1, 900);
        now += length + prng.between(5'000, 4'000'000);
        std::string collector, monitor;
        if (!host)
            collector = collector_line(
                uptime ? fmt::format("{}ms", now) : march_time(now) + "+0000", length);
        const std::int64_t seen = host ? length : length - prng.between(0, 500);
        for (std::uint64_t copies = 1 + prng.below(2); seen > 1'000 && copies > 0; --copies)
            monitor +=
                monitor_line(march_time(now + zone + prng.between(0, 30)),
                             fmt::format("{}ms", seen)) +
                (host ? "No GCs detected\n"
                      : fmt::format("GC pool 'G1' had collection(s): count=1 time={}ms\n", length));
        logs.collector += collector;
        logs.monitor += monitor;
        logs.both += collector + monitor;
        logs.pauses.push_back(length);
    }
    return logs;
}

}  // namespace

TEST_CASE("data: JvmPauseMonitor in its versions") {
    const std::string start = "@,000 INFO started\n";
    expect_outcomes({
        {start + monitor_line("@,000", "4000ms") +
             "GC pool 'A' had collection(s): count=1 time=4400ms\n" + start,
         "4 . 2h"},
        {monitor_line("@,000", "4000 ms, total pause: info level: 1, warn level: 0"), "4 ."},
        {monitor_line("@,000", "2500000000ns. No GCs detected."), "2.5 ."},
        {monitor_line("@,000", "48,000ms"), "48 ."},
        {"@ WARN Detected pause in JVM or host machine approximately 1.250s without any GCs.",
         "1.25 ."},
        {monitor_line("26/03/01 10:00:00", "2000ms") + "26/03/01 13:00:00 INFO done", "2 . 3h"},
        {monitor_line("Mar  1 10:00:00 a java[7]:", "2000ms") + "Mar  1 15:00:00 a java[7]: done",
         "2 . 5h"},
        {monitor_line("", "2000ms") + monitor_line("", "2000ms"), "2 2 . untimed"},
        {monitor_line("@,000", "2000ms") + "Caused by: expires 2036-01-01 00:00:00\n" + start,
         "2 . 1h"},
        {monitor_line("@,000", "2000ms") + monitor_line("@,000", "4800m"), "2 ?2 ."},
        {monitor_line("@,000", "2000ms") + monitor_line("@,000", "48"), "2 ?2 ."},
        {monitor_line("@,000", "9000ms") + monitor_line("^,020", "9300ms") +
             "^,010 WARN Sleeper: We slept 11000ms instead of 3000ms, this is likely due to a long "
             "garbage collecting pause\n" +
             monitor_line("2026-03-01 00:00:03,000", "2400ms"),
         "9.3 2.4 ."},
    });
}

TEST_CASE("data: Cassandra, Elasticsearch, ZooKeeper and etcd in their versions") {
    const std::string old =
        "[old][7][2] duration [9.5s], collections [1]/[9.9s], total [9.5s]/[2.1h]";
    const std::string gossip =
        "WARN  [GossipTasks:1] ^,000 Not marking nodes down due to local pause of ";
    expect_outcomes({
        {inspector_line("G1 Young Generation GC in 264ms.  G1 Eden Space: 9 -> 0") +
             inspector_line("GC for ParNew: 9866 ms for 8 collections, 9 used; max is 99") +
             inspector_line("GC for ParNew: 300 ms, 5 reclaimed leaving 9 used; max is 99") +
             inspector_line("ZGC Cycles GC in 60000ms.  ZHeap: 9 -> 1"),
         "0.264 9.866 0.3 . 3h"},
        {inspector_line("ParNew GC in 9000ms.") + gossip + "9900000000 > 5000000000", "9.9 ."},
        {inspector_line("ParNew GC in 9000ms.") + gossip + "49000000000ns > 5000000000ns", "49 ."},
        {elastic_line(old) +
             elastic_line("[7] overhead, spent [9.6s] collecting in the last [9.9s]", "^") +
             elastic_line("[90] overhead, spent [1.2m] collecting in the last [1.2m]"),
         "9.5 72 . 1h"},
        {elastic_line("[young][7][9] duration [800ms], collections [1]/[6s]") +
             elastic_line("[7] overhead, spent [5.3s] collecting in the last [6s]", "^"),
         "5.3 ."},
        {elastic_line("[young][7][9] duration [2s], collections [1]/[12s]") +
             elastic_line(old, "^"),
         "2 9.5 ."},
        {elastic_line(old) + "[^,001][WARN ][o.e.t.ThreadPool] [a] timer thread slept for "
                             "[9.6s/9650ms] on absolute clock",
         "9.65 ."},
        {R"({"type": "server", "timestamp": "@,000Z", "message": "[gc])" + old + "\"}\n" +
             R"({"timestamp":"@.000Z","log.level":"INFO","message":"stopped"})",
         "9.5 . 1h"},
        {"@,000 INFO maxSessionTimeout set to 40000\n@,000 [myid:1] - WARN fsync-ing the write "
         "ahead "
         "log in SyncThread:1 took 2500ms which will adversely effect operation latency.\n"
         "@,000 INFO Expiring session 0x1, timeout of 30000ms exceeded",
         "2.5 . 2h"},
        {"@.000000 I | etcdmain: etcd Version: 3.3.1\n"
         "@.000000 W | wal: sync duration of 1m11.5s, expected less than 1s\n"
         "@.000000 W | etcdserver: read-only range request \"a\" took too long (2m3s) to execute\n"
         "@.000000 W | wal: sync duration of 1m",
         "71.5 ?4 . 3h"},
        {"Mar  1 10:00:00 a etcd[9]: sync duration of 1.5s, expected less than 1s", "1.5 ."},
        {"@Z\twarn\twal/wal.go:1\tslow fdatasync\t{\"took\": \"2s\", \"expected-duration\": "
         "\"1s\"}",
         "2 ."},
        {"start,seconds,note\n@,90,GCInspector: ParNew GC in 300ms\n", "90 ."},
    });
}

TEST_CASE("data: a pause that contains other pauses counts once") {
    const auto gc = [](const char* clock, std::int64_t ms) {
        return collector_line(fmt::format("2026-03-01T{}.000+0000", clock), ms);
    };
    const std::string monitor = monitor_line("2026-03-01 10:00:10,000", "9800ms");
    expect_outcomes({
        {gc("09:00:00", 5) + gc("10:00:04", 4'000) + gc("10:00:10", 6'000) + monitor,
         "0.005 9.8 . 1h"},
        {gc("09:00:00", 5) + gc("10:00:10", 30'000) + monitor, "0.005 30 . 1h"},
        {gc("08:00:10", 9'800) + monitor + "No GCs detected\n", "9.8 9.8 . 2h"},
        {monitor + "INFO  [Service Thread] 2026-03-01 10:00:10,005 GCInspector.java:1 - ParNew GC "
                   "in 9900ms.\n",
         "9.9 . 0h"},
        {"a-1  | " + gc("10:00:10", 9'900) + "b-1  | " + monitor, "9.9 9.8 ."},
    });
}

TEST_CASE("data: a monitor beside a collector's log adds only the pauses of the host") {
    const program::Folder folder;
    for (std::uint64_t seed = 1; seed <= 300; ++seed) {
        Prng prng(seed);
        const JvmLogs logs = drawn_jvm_logs(prng);
        std::vector<std::string> files{folder.write("both.log", logs.both)};
        if (seed % 3 > 0)
            files = {folder.write("gc.log", logs.collector), folder.write("app.log", logs.monitor)};
        if (seed % 3 > 1) std::swap(files[0], files[1]);
        INFO("seed " << seed << "\n" << logs.both.substr(0, 2'000));
        const auto read = lockstep::logs::read_series(files, {});
        REQUIRE(read.has_value());
        REQUIRE(read.value().size() == 1);
        std::vector<std::int64_t> found;
        for (const lockstep::logs::Point& point : read.value()[0].points)
            found.push_back(point.length.ns / 1'000'000);
        REQUIRE(found == logs.pauses);
        const auto alone = lockstep::logs::read_text("gc.log", logs.collector, {});
        REQUIRE(read.value()[0].observed - alone.value()[0].observed < seconds(1));
        REQUIRE(lockstep::logs::summarise(files, {}).value()[0].histogram.count() == found.size());
    }
}

TEST_CASE("data: logs of warnings are replicas, copies or a rotated set") {
    const program::Folder folder;
    const auto read = [&](const std::string& first, const std::string& second) {
        return outcome_of(lockstep::logs::read_series(
            {folder.write("a.log", with_times(first)), folder.write("a.log.1", with_times(second))},
            {}));
    };
    const std::string log = "@ INFO up\n" + monitor_line("@", "2000ms") + "@ INFO up\n";
    CHECK(read(log, log) == "2 . 2h ");
    CHECK(read(log, "@ INFO up\n" + monitor_line("@", "7000ms") + "@ INFO up\n") == "2 7 . 4h ");
    CHECK(read(log, "2026-03-02 00:00:00 INFO up\n2026-03-02 05:00:00 INFO up\n") == "2 . 7h ");
}

}  // namespace lockstep::test::meaning
