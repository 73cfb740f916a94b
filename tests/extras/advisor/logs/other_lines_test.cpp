// Lines of no known format: those that a pattern reads, and those that name a longer stop.
#include "tests/extras/advisor/logs/meaning.hpp"
#include "tests/extras/advisor/logs/read_text.hpp"

namespace lockstep::test::meaning {
namespace {

lockstep::logs::ReadOptions with_pattern(const std::string& pattern, const std::string& unit = "") {
    lockstep::logs::ReadOptions options;
    options.pattern = pattern;
    options.unit = unit;
    return options;
}

/// Puts the line between two pauses of 100 ms, in the logs of two JDKs.
void expect_beside_pauses(const std::string& line, const std::string& outcome) {
    const std::string unified =
        "[2026-03-01T00:30:00.000+0000][info][gc] GC(1) Pause Young 100.0ms\n";
    const std::string jdk8 = "1.0: [GC 9K->1K(9K), 0.1 secs]\n";
    expect_outcomes(
        {{unified + line + "\n" + unified, outcome}, {jdk8 + " " + line + "\n" + jdk8, outcome}});
}

}  // namespace

TEST_CASE("data: a skipped line that says that the process stood still for longer is unreadable") {
    for (const char* line : {
             "WARN Possible too long JVM pause: 48000 milliseconds.",
             "INFO config.Watchdog: process was paused for 48.5 s",
             "a 48s GC pause was detected",
             R"({"level":"warn","event":"stall","pause_ms":48000})",
             "Thread main has been blocked for 5000 ms, time limit is 2000 ms",
             "request timed out after 60s because the JVM was paused for 48s",
             "WARN stalled for 48s",
             "the process stood still for 48s",
             "watchdog: BUG: soft lockup - CPU#1 stuck for 22s!",
             "INFO: task java:7 blocked for more than 120 seconds.",
             "Thread starvation or clock leap detected (housekeeper delta=1m12s345ms).",
             "Full GC took 12 seconds",
             "GC pause exceeded threshold: 48000ms",
             "VM was suspended for 3 min",
             "Long GC pause (48 s), will rejoin the cluster",
             "jvm pause: 48000ms, session will expire",
             "Session will expire: jvm pause of 48000ms",
             "Long pause of 2m detected",
             "Detected pause of 00:00:48",
             "Pause of PT48S detected",
             "[2026-03-01T00:30:00.000+0000][WARN][app] host froze for 48s",
         })
        expect_beside_pauses(line, "0.1 0.1 ?2 .");
}

TEST_CASE("data: a timeout, or a wait of something else, only gets a note") {
    for (const std::string line : {
             "Client session timed out, have not heard from server in 26,667ms for sessionid 0x1",
             "Expiring session 0x1, timeout of 30000ms exceeded",
             "java.net.SocketTimeoutException: 60000 millis timeout while waiting for channel",
             "request timed out after 1m30s, retrying in 5s",
             "ERROR read timeout after 2 minutes",
             "INFO consumer paused for 60s",
             "INFO Paused partition orders-3 for 30s",
             "INFO Circuit breaker open, pause of 30s",
             "WARN download was stalled for 30s",
         }) {
        INFO(line);
        expect_beside_pauses(line, "0.1 0.1 .");
        const auto read =
            lockstep::logs::read_text("log", "[1.0s] GC(1) Pause Young 1.0ms\n" + line, {});
        CHECK(read.value().at(0).notes.back().starts_with("log:2 names a timeout or wait"));
    }
}

TEST_CASE("data: settings, plans and shorter stops raise no alarm") {
    for (const char* line : {
             "Initiating client connection, connectString=a:2181 sessionTimeout=30000 watcher=x",
             "WARN client sessionTimeout=30000ms",
             "Session establishment complete, negotiated timeout = 40000",
             "JVM arguments: -Xmx512m -XX:MaxGCPauseMillis=500 -XX:GCPauseIntervalMillis=900",
             "Starting JVM Pause Monitor with infoThresholdMs:1000 warnThresholdMs:10000",
             "jvm.pause.warn-threshold.ms=10000",
             "pause target 200ms, max pause 2s",
             "Pauses longer than 10s will be logged",
             "Will warn about a pause of 10s",
             "A GC pause must not exceed 2s",
             "GC pause at 00:10:48",
             "Using a connection timeout of 30 s",
             "read_request_timeout=5000ms; gc_warn_threshold=1000ms",
             "request timeout: 30s",
             "Pause consumer for 50000ms",
             "connection timed out, retrying in 30s",
             "total GC pause time 900 s",
             "Total Pauses (G) = 48.20 s (a = 1205 us) (n = 40000)",
             "Pause Init Mark (G) = 48.20 s (a = 12 us) (n = 40000) (lvls, us = 1, 2, 3, 4, 5)",
             "INFO metrics: gc.pause.count=900 gc.pause.time=48000ms",
             "INFO GC time so far: 48s of pauses",
             "Pause Degenerated GC (G)          130000 us",
             "[2026-03-01T00:30:00.000+0000][159.268s] Leaving safepoint region",
             "jvm_gc_pause_seconds_sum 48.2",
             "Accumulated GC pause time of this process is 48 s",
             "the JVM was paused for 48 s in total",
             "GC pauses: 48 s since start",
             "last pause was 5 minutes ago",
             "next GC in 30s",
             "address blocked for 3600 seconds",
             "installed in 48s",
             "GC pause, heap 512m of 24M",
             "process was paused for 90ms",
         })
        expect_beside_pauses(line, "0.1 0.1 .");
    expect_outcomes({{"time,seconds\n@,5\n# the host paused for 48 s\n@,2", "5 2 ?3 ."}});
}

TEST_CASE("data: a pattern reads the time and the length") {
    const std::string log =
        "@,000 INFO up\n@,000 WARN lag 1500ms\n@,000 WARN lag 48000ms\n@,000 INFO up\n";
    expect_outcomes({
        {log, "1.5 48 . 3h", with_pattern(R"(lag (\S+))")},
        {log, "1.5 48 . 3h", with_pattern(R"(lag (\d+)ms)")},
        {log, "1.5 48 . 3h", with_pattern(R"((\S+ \S+) WARN lag (\d+)(ms|s))")},
        {log, "1.5 48 . 3h", with_pattern(R"((?P<time>\S+ \S+) (WARN|ERROR) lag (?<length>\w+))")},
        {"2026-03-01T10:00:00Z lag=2\n2026-03-01T12:00:00Z lag=3", "2 3 . 2h",
         with_pattern(R"((\S+Z) lag=(\d+))", "s")},
        {"lag 2 at 01/03/2026 10:00\nlag 3 at 14/03/2026 10:00", "2 3 . 312h",
         with_pattern(R"(lag (?<seconds>\d+) at (?<time>.*))")},
        {"lag 2 at 01/03/2026 10:00", "1: '01/03/2026 10:00' is ambiguous",
         with_pattern(R"(lag (?<s>\d+) at (?<time>.*))")},
        {"t=0 lag 2s\nt=7200 lag 3s", "2 3 . 2h", with_pattern(R"(t=(?<time>\d+) lag (\S+))")},
        {"Mar  1 10:00:00 a b[7]: lag 2s\nMar  1 12:00:00 a b[7]: up", "2 . 2h",
         with_pattern(R"((\w+ +\d+ \S+) .*lag (\S+))")},
        {"gone from @ to @.", "3600 . 1h", with_pattern(R"(from (?<start>.*) to (?<end>.*)\.)")},
        {"lag 2s\nlag long\nlag 1,5s", "2 1.5 ?2 . untimed", with_pattern(R"(lag (\S+))")},
        {"[2026-03-01T00:00:00.000+0000][info][gc] GC(1) Pause Full 2000.0ms\n@ lag 1900ms\n@ lag "
         "9s",
         "2 9 . 1h", with_pattern(R"(lag (\S+))")},
        {"lag 1m50s\nlag 2.5s\nlag 1 min 5 s\nlag 2s, 30ms allowed", "110 2.5 65 2 .",
         with_pattern(R"(lag ([\d.]+))")},
        {"lag 1m50s\nlag 2.5s", "110 2.5 .", with_pattern(R"((\d+)s)")},
        {"lag 2s\nhost froze for 48s", "2 ?2 .", with_pattern(R"(lag (\S+))")},
    });
}

TEST_CASE("data: a pattern that cannot work is refused", "[long]") {
    const std::string long_line = std::string(2'000'000, '7') + " lag 2s";
    expect_outcomes({
        {"lag 2", "1: '2' has no unit", with_pattern(R"(lag (\d+))")},
        {"lag 2s", "1: it is not clear which part", with_pattern("lag")},
        {"lag 2s of 3s", "1: it is not clear which part", with_pattern(R"((\d+s) of (\d+s))")},
        {"lag 2s", "0: --pattern: missing closing parenthesis", with_pattern("lag (")},
        {"lag 2s", "1: --pattern matches no line", with_pattern("stall (.*)")},
        {"[1.0s] GC(1) Pause Young 1.0ms", "0: --pattern matches no line",
         with_pattern("stall (.*)")},
        {"soon lag 2s", "1: --pattern found the time 'soon'",
         with_pattern(R"((?<time>\w+) lag (\S+))")},
        {"lag 99999h", "1: a length of", with_pattern(R"(lag (\S+))")},
        {long_line, "2 .", with_pattern(R"(lag (\S+))")},
        {long_line, "1: --pattern takes too long", with_pattern(R"((\d+)s$)")},
        {std::string(60, 'a') + "!b", "1: --pattern takes too long", with_pattern("(a+)+b")},
    });
}

TEST_CASE("data: a lost lease needs evidence of a loss") {
    const auto klog = [](const char* clock, const std::string& message) {
        return fmt::format("I0301 {}.000000 1 leaderelection.go:1] {}\n", clock, message);
    };
    const std::string waiting = klog("08:00:00", "attempting to acquire leader lease a/b...");
    const std::string leading = waiting + klog("08:00:01", "successfully acquired lease a/b");
    const std::string signal = "I0301 09:59:59.000000 1 main.go:1] Received SIGTERM, exiting\n";
    const std::string lost = "F0301 10:00:00.000000 1 main.go:1] leaderelection lost\n";
    const std::string stopping = "2026-03-01T10:00:00Z\tINFO\tStopping and waiting for caches\n";
    const std::string manager =
        "2026-03-01T10:00:00Z\tERROR\tproblem running manager\t{\"error\": \"leader election "
        "lost\"}\n";
    const auto failed = [&](const std::string& why) {
        return klog("10:00:00", "failed to renew lease a/b: " + why);
    };
    const std::string late =
        klog("10:00:00", "error retrieving resource lock a/b: context deadline exceeded");
    const std::string graceful = klog("09:59:58", "starting graceful shutdown");
    const std::string gave_up = failed("timed out waiting for the condition");
    expect_outcomes({
        {leading + lost, "0 ."},
        {leading + klog("10:00:00", "leader election lost, starting graceful shutdown"), "0 ."},
        {leading + klog("09:59:58", "pod a/web-1 began its graceful shutdown") + gave_up + lost,
         "0 ."},
        {leading + graceful + late + gave_up + lost, "0 . 2h"},
        {leading + graceful + gave_up + lost, ". 2h"},
        {leading + failed("timed out waiting for the condition") + stopping + lost, "0 ."},
        {leading + stopping + manager + "Error: leader election lost\n", "0 ."},
        {leading + signal + failed("context deadline exceeded") + lost, "0 ."},
        {signal + klog("09:59:59", "successfully acquired lease a/b") + lost, "0 ."},
        {"[pod/a/c] " + signal + "[pod/b/c] " + lost, "0 ."},
        {R"({"ts":"@Z","msg":"Failed to renew lease","lock":"a/b","err":"context deadline exceeded"})",
         "0 ."},
        {leading + signal + lost, ". 2h"},
        {leading + signal + failed("timed out waiting for the condition") + lost, ". 2h"},
        {leading + failed("context canceled") + lost, ". 2h"},
        {leading + stopping + lost, ". 2h"},
        {waiting + lost, ". 2h"},
        {leading +
             R"(time=@Z level=ERROR msg="error received after stop sequence was engaged" err="leader election lost")",
         ". "},
        {leading + failed("timeout; will retry"), ". 2h"},
        {leading +
             klog("10:00:00", "error retrieving resource lock a/b: context deadline exceeded"),
         ". 2h"},
        {"@ ERROR vault: failed to renew lease database/creds/app/x1: context deadline exceeded",
         "1: no known format"},
    });
}

}  // namespace lockstep::test::meaning
