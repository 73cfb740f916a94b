// Logs whose lines are not one event each: gauges, replicas, totals, and servers without a warning.
#include "tests/extras/advisor/logs/meaning.hpp"
#include "tests/extras/advisor/logs/read_text.hpp"
#include "tests/lease/lease_program.hpp"

namespace lockstep::test::meaning {
namespace {

/// Returns the answer to a range query, with samples 15 s apart. A '-' is a missing sample.
std::string range_answer(const std::string& labels, const std::vector<std::string>& servers) {
    nlohmann::json result = nlohmann::json::array();
    for (const std::string& samples : servers) {
        nlohmann::json values = nlohmann::json::array();
        for (std::size_t i = 0; i < samples.size(); ++i)
            if (samples[i] != '-') values.push_back({1'772'400'000 + 15 * i, samples.substr(i, 1)});
        result.push_back({{"metric", nlohmann::json::parse(labels)}, {"values", values}});
    }
    return nlohmann::json{{"data", {{"resultType", "matrix"}, {"result", result}}}}.dump();
}

/// Returns a table with a row for each digit, 15 s apart.
std::string sampled_table(const std::string& column, const std::string& digits) {
    std::string table = "Time," + column + "\n";
    for (std::size_t i = 0; i < digits.size(); ++i)
        table += fmt::format("{},{} s\n", 1'772'400'000 + 15 * i, digits[i]);
    return table;
}

std::string outcome_of_case(const std::string& file,
                            const lockstep::logs::ReadOptions& options = {}) {
    return outcome_of(lockstep::logs::read_series(
        {std::string(places::test_dir) + "/extras/advisor/cases/" + file}, options));
}

}  // namespace

TEST_CASE("data: a gauge that holds its maximum reports one pause") {
    CHECK(outcome_of_case("grafana-max.csv") == "12.4 . 0h ");
    expect_outcomes({
        {sampled_table("max pause", "0777300770"), "7 3 7 ."},
        {sampled_table("web-1", "000777000"), "7 ."},
        {sampled_table("pause", "7773"), "7 7 7 3 ."},
        {"time,max_pause_s\n@,7\n@,7", "7 7 ."},
        {sampled_table("max pause", "0000"), ". 0h"},
        {range_answer(R"({"__name__":"jvm_gc_pause_seconds_max"})", {"07770", "00770"}), "7 7 ."},
    });
    const auto doubtful = lockstep::logs::read_text("log", sampled_table("pause", "7773"), {});
    CHECK(doubtful.value().at(0).notes.back().starts_with("equal values in a row"));
}

TEST_CASE("data: a service is down only while too few of its servers are up") {
    CHECK(outcome_of_case("up-rolling-restart.json") == ". 0h ");
    const std::string etcd = R"({"__name__":"up","job":"etcd"})";
    const std::string api = R"({"__name__":"up","job":"apiserver"})";
    expect_outcomes({
        {range_answer(etcd, {"100111", "111001", "111111"}), ". 0h"},
        {range_answer(etcd, {"100011", "110001", "111111"}), "30 ."},
        // Half of the servers are no majority.
        {range_answer(etcd, {"100111", "111111"}), "30 ."},
        {range_answer(etcd, {"100011", "110001", "111111", "111111"}), "30 ."},
        {range_answer(etcd, {"100011", "110001", "111111", "111111", "111111"}), ". 0h"},
        {range_answer(api, {"100111", "111111"}), ". 0h"},
        {range_answer(api, {"100011", "110001", "111111"}), ". 0h"},
        {range_answer(api, {"100011", "110001", "111011"}), "15 ."},
        // The second server replaces the first, and does not hide its outage.
        {range_answer(api, {"100---", "----11"}), "45 ."},
        {range_answer(api, {"11----", "--1001"}), "30 ."},
        {range_answer(etcd, {"111000", "111111", "111111"}), ". 0h"},
        {range_answer(etcd, {"111000", "111100", "111111"}), "?1 ."},
    });
}

TEST_CASE("data: the zeros and repeats of a gauge do not count, wherever they stand") {
    lockstep::logs::ReadOptions options;
    options.where = {"Counter Name=dotnet.gc.pause.time (s / 1 sec)"};
    CHECK(outcome_of_case("dotnet-counters.csv", options) == "0.25 . 0h ");
    expect_outcomes({
        {sampled_table("web-1", "0700"), "7 ."},
        {sampled_table("web-1", "77733000"), "7 3 ."},
        {"time,pause_s\n@,0\n@,0\n@,7\n@,0", "7 . 3h"},
        {"max_pause_s\n0\n7\n0", "7 . untimed"},
    });
}

TEST_CASE("data: a length of 0 is no pause and no outage") {
    lockstep::logs::ReadOptions pattern;
    pattern.pattern = R"(stalled (\d+s))";
    expect_outcomes({
        {sampled_table("pause", "07"), "7 ."},
        {"time,pause_s\n0,0\n1,0\n3,0.25\n4,0\n6,0\n7,0.1", "0.25 0.1 ."},
        {"pause_s\n0\n7\n0", "7 . untimed"},
        {"start,end\n@,^\n@,@", "3600 . 2h"},
        {"stalled 0s\nstalled 7s", "7 .", pattern},
    });
}

TEST_CASE("data: a gap in a range query is neither an outage nor a pause") {
    CHECK(outcome_of_case("up-with-gap.json") == "60 . 24h ");
    const std::string etcd = R"({"__name__":"up","job":"etcd"})";
    const std::string total = R"({"__name__":"gc_seconds_total"})";
    lockstep::logs::ReadOptions cumulative;
    cumulative.cumulative = "yes";
    expect_outcomes({
        // An outage continues over a gap of up to 5 minutes.
        {range_answer(etcd, {"100-001"}), "75 ."},
        {range_answer(etcd, {"100" + std::string(20, '-') + "001"}), "360 ."},
        {range_answer(etcd, {"100" + std::string(21, '-') + "001"}), "30 30 ."},
        {range_answer(etcd, {"100-001", "1000-01", "1111111"}), "75 ."},
        {range_answer(etcd, {"10------11", "10------11", "11------11"}), "15 ."},
        {range_answer(etcd, {"10------11", "10------11", "1111111111"}), "15 ."},
        {range_answer(etcd, {"11------01"}), "15 ."},
        {range_answer(total, {"012-----899"}), "1 1 1 .", cumulative},
    });
    const auto replaced =
        lockstep::logs::read_text("log", range_answer(etcd, {"10------", "------11"}), {});
    CHECK(replaced.value().at(0).points.at(0).length < seconds(30));
    CHECK(replaced.value().at(0).notes.back().starts_with("samples are missing"));
}

TEST_CASE("data: the times of a table may count from a start") {
    CHECK(outcome_of_case("seconds-since-start.csv") == "0.029 0.077 5.9 . 2h ");
    lockstep::logs::ReadOptions column;
    column.column = "pause_ms";
    lockstep::logs::ReadOptions selected;
    selected.where = {"kind=full"};
    expect_outcomes({
        {"time,pause_ms\n7200,5\n0,7", "0.007 0.005 . 2h", column},
        {"timestamp_ms,pause_ms\n0,5\n7200000,7", "0.005 0.007 . 2h"},
        {"time (s);pause_ms\n0,5;5\n10,25;9\n7200,5;7", "0.005 0.009 0.007 . 2h"},
        {"time,kind,pause_ms\n1,full,5\n7200,young,7", "0.005 . 2h", selected},
        {"time,pause_ms\n3.35E+00,5\n7.2E+03,7", "0.005 0.007 . 2h"},
        {"time,pause_ms\n20260301,5\n20260302,7", "2: found '20260301'; expected a time"},
        {"time,pause_ms\n1,5\nnoon,7", "3: found 'noon'; expected a time"},
        {"threads,elapsed_ms\n4,5\n2,7\n8,9", "0.005 0.007 0.009 . untimed"},
    });
    for (const std::string name : {"elapsed", "elapsed_s", "t", "start", "offset_s", "seconds"})
        expect_outcomes({{name + ",pause_ms\n12.5,9\n900,5\n7200,7", "0.009 0.005 0.007 . 2h"}});
    const auto unknown = lockstep::logs::read_text("log", "x,pause_ms\n12.5,9\n900,5\n7200,7", {});
    CHECK(unknown.value().at(0).notes.front().ends_with("name it timestamp_s"));
}

TEST_CASE("data: a refusal names its cause, and a way out") {
    const auto names = [](const std::string& text, const char* words) {
        const std::string outcome =
            outcome_of(lockstep::logs::read_text("log", with_times(text), {}));
        INFO(outcome);
        CHECK(outcome.contains(words));
    };
    CHECK(
        outcome_of_case("ping-german.txt").starts_with("2: this output of ping is not in English"));
    for (const std::string answer :
         {"64 Bytes von a: icmp_seq=1 ttl=64 Zeit=45.0 ms",
          "64 字节，来自 a: icmp_seq=1 ttl=64 时间=45.0 毫秒\n来自 a icmp_seq=2 目标主机不可达",
          "64 バイト応答 送信元 a: icmp_seq=1 ttl=64 時間=45.0ミリ秒",
          "64 bytes from a: icmp_seq=1 ttl=64 время=45,0 мс",
          "Réponse de a : octets=32 temps=45 ms TTL=117",
          "Ответ от a: число байт=32 время=45мс TTL=117"}) {
        const std::string refusal = outcome_of(lockstep::logs::read_text("log", answer, {}));
        const std::string option = "--unit ms --pattern '";
        INFO(refusal);
        REQUIRE(refusal.contains(option));
        lockstep::logs::ReadOptions as_advised;
        as_advised.unit = "ms";
        as_advised.pattern = refusal.substr(refusal.find(option) + option.size());
        as_advised.pattern.pop_back();
        expect_outcomes({{answer, "0.045 .", as_advised}});
    }
    names("64 octets de a : icmp_seq=1 ttl=64 temps=12,3 ms", "LC_ALL=C");
    names("Antwort von 10.0.0.1: Bytes=32 Zeit<1ms TTL=64", "not in English");
    names("PING a (a) 56 bytes\n3 packets transmitted, 3 received, time 2003ms", "without -q");
    names("PING a (a) 56 bytes\n3 packets transmitted, 0 received, time 2003ms", "--as outage");
    names("start,end\n2026-03-01 10:00,2026-03-01 09:00", "end before they start: correct them");
    names("time,pause_ms\nMar 1 10:00:00,5", "remove column 'time'");
    names("time,pause_s\n@,9000000", "--unit");
    names("nr_throttled 1\nthrottled_usec 5\nnr_throttled 2\nthrottled_usec 9", "date +%s.%N");
}

TEST_CASE("data: a server's log without a warning shows a calm time") {
    CHECK(outcome_of_case("cassandra-quiet.log") == ". 168h ");
    expect_outcomes({
        {"[2026-03-01T00:00:00,000][INFO ][o.e.n.Node] [a] started\n"
         "[2026-03-02T00:00:00,000][INFO ][o.e.c.s.MasterService] [a] joined",
         ". 24h"},
        {"@,000 INFO util.JvmPauseMonitor: Starting JVM pause monitor\n@,000 INFO up", ". 1h"},
        {"INFO  [main] @,000 CassandraDaemon.java:1 - up\nWARN @,000 host froze for 48s", "?2 ."},
    });
    const lease_program::Cases cases;
    const auto advice = cases.lease("--pauses cassandra-quiet.log --html page.html");
    CHECK(advice.says("pauses: 0 in 7 days"));
    CHECK(advice.lease_s() == 12);
    CHECK(cases.lease("--outages up-rolling-restart.json").lease_s() == 15);
}

TEST_CASE("data: local pauses of Cassandra, and uptimes since 1970") {
    CHECK(outcome_of_case("cassandra-local-pause.log") == "0.31 9.5 . 168h ");
    CHECK(outcome_of_case("uptime-is-epoch.log") == "0.0125 0.014 . 0h ");
    const std::string detector = "WARN @,000 Not marking nodes down due to local pause of ";
    expect_outcomes({
        {detector + "9500000000ns > 5000000000ns", "9.5 ."},
        {detector + "9500000000 > 5000000000\n" + detector + "95", "9.5 ?2 ."},
        {"[1772359200.000s][info][gc] GC(7) Pause Young 5.0ms\n"
         "[1772366400.000s][info][gc] GC(8) Pause Young 7.0ms",
         "0.005 0.007 . 2h"},
    });
}

TEST_CASE("data: growing values are events, unless they are samples or named as a total") {
    CHECK(outcome_of_case("sorted-pauses.csv") == "0.12 0.18 0.24 0.9 1.3 2.1 6.4 14 . untimed ");
    std::string leak = "time,pause_s\n";
    std::string ranked = "host,pause_s\n";
    for (int i = 1; i <= 8; ++i) {
        leak += fmt::format("{},{}\n", 1'772'400'000 + (10 << i), i);
        ranked += fmt::format("web,{}\n", i);
    }
    expect_outcomes({{leak, "1 2 3 4 5 6 7 8 ."},
                     {ranked, "1 2 3 4 5 6 7 8 ."},
                     {"total_pause_s\n1\n2\n3\n4", "2: column 'total_pause_s' only grows"}});
}

TEST_CASE("data: an application's timeout in a GC log gets a note, and does not stop the advice") {
    const auto advice = lease_program::Cases().lease("--pauses gc-with-app-line.log");
    CHECK(advice.code == 0);
    CHECK(advice.says("gc-with-app-line.log:7 names a timeout or wait of 30 s"));
}

TEST_CASE("data: a pattern that is slow for many short lines is refused early") {
    lockstep::logs::ReadOptions options;
    options.pattern = R"(^(?:a+)+ (\d+ms))";
    const std::string outcome = outcome_of_case("pattern-slow.log", options);
    CHECK(outcome.contains("--pattern takes too long"));
    CHECK(std::stoi(outcome) < 10);
}

TEST_CASE("data: a Jepsen history whose acquires name a number is refused, not misjudged") {
    const lease_program::Cases cases;
    const program::Answer refused = cases.lockstep_says("check jepsen-value-is-lock.edn");
    CHECK(refused.code == 2);
    CHECK(program::says(refused, "write :lock 1"));
    const std::string named = "sed 's/:value/:lock/' jepsen-value-is-lock.edn";
    REQUIRE(program::shell(fmt::format("cd {0} && {1} >two.edn && {1} | sed 's/:lock 2/:lock 1/' "
                                       ">one.edn",
                                       cases.path(), named))
                .code == 0);
    CHECK(cases.lockstep_says("check two.edn").code == 0);
    CHECK(cases.lockstep_says("check one.edn").code == 1);
}

TEST_CASE("data: the number in the call of a Jepsen acquire may be its token") {
    const lease_program::Cases cases;
    using Turn = std::pair<const char*, const char*>;  // the ends of the call and of the answer
    const auto code_of = [&cases](std::initializer_list<Turn> turns) {
        std::string history;
        int time = 0;
        const auto add = [&](const char* type, const char* op, const char* value) {
            history += fmt::format("{{:time {}, :process {}, :type :{}, :f :{}, :value {}}}\n",
                                   time + 1, time / 4, type, op, value);
            ++time;
        };
        for (const auto& [call, answer] : turns) {
            add("invoke", "acquire", call);
            add("ok", "acquire", answer);
            add("invoke", "release", "nil");
            add("ok", "release", "nil");
        }
        cases.write("history.edn", history);
        return cases.lockstep_says("check history.edn").code;
    };
    CHECK(code_of({{"7", "7"}, {"8", "8"}}) == 0);
    CHECK(code_of({{"8", "8"}, {"7", "7"}}) == 1);
    CHECK(code_of({{"7", "7, :token 7"}, {"8", "nil, :token 8"}}) == 0);
    CHECK(code_of({{"0", "7"}, {"0", "8"}}) == 0);
    CHECK(code_of({{"7", "nil"}, {"8", "{:fence 8}"}}) == 0);
    CHECK(code_of({{"1", "7"}, {"2", "8"}}) == 2);
    CHECK(code_of({{"1", "1, :token 7"}, {"1", "1, :token 8"}}) == 2);
}

}  // namespace lockstep::test::meaning
