// Tables whose rows are of several kinds, and columns that only grow.
#include "tests/extras/advisor/logs/meaning.hpp"
#include "tests/extras/advisor/logs/read_text.hpp"

namespace lockstep::test::meaning {
namespace {

lockstep::logs::ReadOptions for_outages(std::vector<std::string> where = {}) {
    lockstep::logs::ReadOptions options;
    options.as = lockstep::logs::Measure::Outage;
    options.where = std::move(where);
    return options;
}

lockstep::logs::ReadOptions as_cumulative(const char* answer) {
    lockstep::logs::ReadOptions options;
    options.cumulative = answer;
    return options;
}

}  // namespace

TEST_CASE("tables: rows of several kinds are refused with their column") {
    struct Kinds {
        const char* column;
        const char* first;
        const char* second;
    };
    for (const Kinds& one :
         std::initializer_list<Kinds>{{"Event", "Up", "Down"},
                                      {"x", "monitor is UP", "monitor is DOWN"},
                                      {"Reason", "OK", "Timeout"},
                                      {"status", "200", "503"},
                                      {"is_up", "1", "0"},
                                      {"check", "pass", "fail"},
                                      {"link", "connected", "disconnected"},
                                      {"http_code", "200", "503"},
                                      {"reason", "OK", "Connection refused"},
                                      {"message", "Monitor is UP", "Bad Gateway"},
                                      {"Verlauf", "triggered", "resolved"},
                                      {"Incident State", "a", "b"},
                                      {"metric", "gc_pause", "request_latency"},
                                      {"__name__", "a_ms", "b_ms"},
                                      {"name", "gc", "deploy"},
                                      {"Series", "gc p50", "gc p99"},
                                      {"quantile", "0.5", "0.99"},
                                      {"type", "outage", "maintenance"},
                                      {"phase", "Pause Young", "Concurrent Mark"},
                                      {"x", "gc", "backup"},
                                      {"x", "gc_pause", "heap_used"}}) {
        const std::string table = fmt::format("time,{},seconds\n@,{},7\n@,{},5\n@,{},3\n",
                                              one.column, one.first, one.second, one.first);
        expect_outcomes({
            {table, fmt::format("3: the rows are of several kinds: column '{}'", one.column),
             for_outages()},
            {table, "5 . 2h", for_outages({fmt::format("{}={}", one.column, one.second)})},
            {table, "7 3 . 2h", for_outages({fmt::format("2!={}", one.second)})},
            {table, "7 5 3 . 2h", for_outages({"all"})},
        });
    }
    std::string late = "status,seconds\n";
    for (int row = 0; row < 300; ++row) late += "down,5\n";
    expect_outcomes({
        {late + "up,9000", "302: the rows are of several kinds", for_outages()},
        {"time,x,value\n@,a,1s\n@,b,9s\n@,a,2s", "3: the rows are of several kinds: column 'x'"},
        {"time,event,pause_ms\n@,gc,1\n@,deploy,9", "3: the rows are of several kinds"},
        {"@,Up,900s\n@,Down,5s", "2: the rows are of several kinds: column 2", for_outages()},
        {"start,end,state\n@,@,down\n@,@,up", "3: the rows are of several kinds", for_outages()},
        {"time,state,seconds\n@,up,900", "2: the rows are not outages", for_outages()},
        {"time,state,duration\n@,up,99 days\n@,down,5s", "3: the rows are of several",
         for_outages()},
        {"Time,gc pause,latency\n@,1 s,2 s", "1: it is not clear which column"},
        {"Time,pause_s\n@,1\n\nTime,latency_s\n@,2", "4: this header begins another metric"},
        {"time,metric,value\n@,gc_seconds,2\n@,heap_bytes,9e9", "2 . 1h",
         for_outages({"metric=gc_seconds"})},
        {"time,type,s\n@,a,1\n@,b,2\n@,c,3", "1 3 .", for_outages({"type=A,c"})},
        {"time,type,s\n@,a,1", "0: no row that --where selects", for_outages({"type=b"})},
        {"time,type,s\n@,a,1", "1: no column is called 'sort'", for_outages({"sort=b"})},
        {"time,type,s\n@,a,1", "1: --where: found 'type'", for_outages({"type"})},
    });
}

TEST_CASE("tables: a refusal advises the rows that are down") {
    const auto expect_advice = [](const char* column, const char* up, const char* down,
                                  const char* advice) {
        const std::string table = fmt::format(
            "time,{0},seconds\n@,{1},86000\n@,{2},30\n@,{1},70000\n@,{2},45\n", column, up, down);
        const std::string got =
            outcome_of(lockstep::logs::read_text("log", with_times(table), for_outages()));
        INFO(got);
        CHECK(got.contains(advice));
    };
    expect_advice("is_up", "1", "0", "is_up=0");
    expect_advice("is_down", "false", "true", "is_down=true");
    expect_advice("http_code", "200", "503", "http_code=503");
    // Only the lengths show that these are two kinds.
    expect_advice("role", "leader", "none elected", "role=none elected");
    expect_advice("loss", "0%", "100%", "loss=100%");
    expect_advice("job", "uptime", "gc_pause", "job=gc_pause");
}

TEST_CASE("tables: labels of one kind of row are not refused") {
    expect_outcomes({
        {"time,status,seconds\n@,resolved,7\n@,closed,5", "7 5 .", for_outages()},
        {"time,status,seconds\n@,triggered,\n@,resolved,5", "5 . 1h", for_outages()},
        {"time,name,seconds\n@,Database failover,7\n@,DNS was slow,5", "7 5 .", for_outages()},
        {"time,cause,seconds\n@,disk filled up,7\n@,timeout,5", "7 5 .", for_outages()},
        {"time,type,downtime_s\n@,network,7\n@,power,5", "7 5 .", for_outages()},
        {"time,type,duration_s\n@,Young,7\n@,Full GC,5", "7 5 ."},
        {"time,pod,severity,seconds\n@,web,high,7\n@,db,low,5", "7 5 ."},
        {"time,metric,s\n@,gc{pod=a},7\n@,gc{pod=b},5", "7 5 ."},
        {"time,host,seconds\n@,web,1\n@,db,900\n@,web,2\n@,db,800", "1 900 2 800 ."},
        {"time,http_code,seconds\n@,502,7\n@,503,5", "7 5 .", for_outages()},
        {"time,minutes_down\n@,2", "120 ."},
        {"ms_since_epoch,seconds\n1772359200000,2", "2 ."},
    });
}

TEST_CASE("tables: a column that only grows needs --cumulative") {
    const std::string growing = "time,gc_seconds\n@,10\n@,11\n@,11\n@,15\n@,17\n@,20\n";
    std::string pods = "time,pod,gc_seconds\n";
    for (int i = 1; i <= 4; ++i) pods += fmt::format("@,a,{}\n^,b,{}\n", i * i, 100 + i);
    const std::string refusal =
        "2: column 'gc_seconds' only grows, like a running total; add --cumulative yes";
    expect_outcomes({
        {growing, refusal},
        {growing, "1 4 2 3 . 5h", as_cumulative("yes")},
        {growing, "10 11 11 15 17 20 .", as_cumulative("no")},
        {growing + "@,2\n@,3\n@,5\n@,9\n", refusal},
        {growing + "@,2\n@,3\n", "1 4 2 3 2 1 .", as_cumulative("yes")},
        {growing + "@,19\n", "10 11 11 15 17 20 19 ."},
        {pods, refusal},
        {pods, "3 1 5 1 7 1 . 3h", as_cumulative("yes")},
        {"date,gc_seconds\n2026-03-05,9\n2026-03-04,7\n2026-03-03,6\n2026-03-02,2\n2026-03-01,1",
         refusal},
        {"date,s\n2026-03-03,1\n2026-03-01,2\n2026-03-05,6\n2026-03-02,7\n2026-03-04,9",
         "2 7 1 9 6 ."},
        {"time,total_pause_ms\n@,1\n@,2\n@,4", "2: column 'total_pause_ms' only grows"},
        {"time,gcTimeMs\n@,1\n@,2\n@,4\n@,5", "2: column 'gcTimeMs' only grows"},
        {"time,total_pause_s\n@,3\n@,2\n@,4", "3 2 4 ."},
        {"time,gc_seconds_total\n@,100\n@,104\n@,140\n@,75\n@,80",
         "2: column 'gc_seconds_total' only grows"},
        {"time,gc_seconds_total\n@,5", "2: column 'gc_seconds_total' only grows"},
        {"1s\n2s\n3s\n4s\n5s\n6s", "1 2 3 4 5 6 ."},
        {R"({"data":{"resultType":"matrix","result":[{"metric":{},"values":[[1772359200,"2"],)"
         R"([1772359260,"3"],[1772359320,"5"],[1772359380,"6"],[1772359440,"9"]]}]}})",
         "1: the value only grows"},
    });
}

}  // namespace lockstep::test::meaning
