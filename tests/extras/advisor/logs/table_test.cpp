// Tables, range queries and unanswered pings, one form in each row.
#include "core/base/format.hpp"
#include "extras/advisor/logs/series/read.hpp"
#include "tests/extras/advisor/logs/read_text.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/places.hpp"

#include <initializer_list>
#include <string>
#include <utility>

namespace lockstep::test::tables {
namespace {

struct Case {
    const char* text;
    /// The lengths in seconds, "?LINE" for unreadable lines, and a full stop. After it may come the
    /// observed days. For a refusal, "LINE: " and the beginning of the message.
    const char* expected;
    const char* column = "";
    const char* unit = "";
    const char* notation = "";  ///< for --decimal or --dates
};

lockstep::logs::ReadOptions options_of(const Case& one) {
    return {"", one.column,   one.unit,    lockstep::logs::Measure::Outage,
            {}, one.notation, one.notation};
}

void expect(const Case& one, const Result<std::vector<lockstep::logs::Series>>& read) {
    std::string got;
    if (read) {
        const lockstep::logs::Series& series = read.value().front();
        for (const lockstep::logs::Point& point : series.points)
            got += fmt::format("{:g} ", static_cast<double>(point.length.ns) / 1e9);
        for (const lockstep::logs::Skipped& skipped : series.skipped)
            if (skipped.unreadable) got += fmt::format("?{} ", skipped.first_line);
        got += fmt::format(". {}d", series.observed.ns / seconds(86'400).ns);
    } else {
        got = fmt::format("{}: {}", read.error().line, read.error().message);
    }
    INFO(one.text << "\nexpected " << one.expected << "\ngot " << got);
    CHECK(got.starts_with(one.expected));
}

/// Each '@' in a text becomes a time, one day after the one before.
void expect_all(std::initializer_list<Case> cases, const std::string& before = "",
                const std::string& after = "") {
    for (const Case& one : cases) {
        std::string text;
        int day = 0;
        for (const char c : fmt::format("{}{}{}", before, one.text, after))
            text += c == '@' ? fmt::format("2026-03-{:02} 10:00:00", ++day) : std::string(1, c);
        expect(one, lockstep::logs::read_text("table", text, options_of(one)));
    }
}

}  // namespace

TEST_CASE("tables: exported files are read whole") {
    for (const Case& one : std::initializer_list<Case>{
             {"thousands-comma.csv", "0.04 18.4 0.9 ."},
             {"thousands-tab.tsv", "0.0405 18.4 0.9 ."},
             {"thousands-unit.csv", "0.04 18.4 0.9 ."},
             {"typed-lengths.csv", "5 45 120 90 190 3600 ."},
             {"no-header.csv", "90 2 3 . 20d", "2"},
             {"no-header.csv", "90 2 3 . 20d"},
             {"newest-first.csv", "5 5 5 . 20d"},
             {"start-end.csv", "30 5 . 1d", "", "ms"},
             {"start-end-iso.csv", "30 5 . 8d"},
             {"date-only.csv", "5 30 . 8d"},
             {"one-column.csv", "0.04 18.4 ."},
             {"note-words.csv", "5 30 4 ."},
             {"grafana-sep.csv", "0.005 0.03 0.004 ."},
             {"grafana-excel.csv", "0.005 0.03 0.004 ."},
             {"grafana-series.csv", "0.005 0.005 0.005 0.005 0.005 0.005 . 20d", "Value", "ms"},
             {"prometheus-range.json", "0.5 2 ."},
             {"ping-outage.txt", "60 ."}})
        expect(one, lockstep::logs::read_series(
                        {std::string(places::test_dir) + "/extras/advisor/logs/tables/" + one.text},
                        options_of(one)));
}

TEST_CASE("tables: lengths as Grafana formats them and as people type them") {
    expect_all({{"1.50 mins", "1 90 ."},
                {"1.25 hours", "1 4500 ."},
                {"2 days", "1 172800 ."},
                {"1 week", "1 604800 ."},
                {"500 µs", "1 0.0005 ."},
                {"1 minute, 30 seconds", "1 90 ."},
                {"01m:30s:500ms", "1 90.5 ."},
                {"1 d 00:00:05", "1 86405 ."},
                {"1 day, 0:00:05", "1 86405 ."},
                {"PT1M30S", "1 90 ."},
                {"2 Min.", "1 120 ."},
                {"~5 min", "1 300 ."},
                {"1 hr and 5 mins", "1 3900 ."},
                {"1,5 s", "1 1.5 ."},
                {"03:10.5", "1 190.5 ."},
                {"1.84E+04 ms", "1 18.4 ."},
                {"1,18,400 ms", "1 118.4 ."},
                {"0", "1 ."},
                {"3:10", "3: '3:10' is ambiguous; add --unit m"},
                {"3:10", "1 190 .", "", "m"},
                {"3:10", "1 11400 .", "", "h"},
                {"90", "3: the numbers have no unit"},
                {"null", "1 ."},
                {"ongoing", "1 ?3 ."},
                {"5-10 min", "1 ?3 ."},
                {">5 min", "1 ?3 ."},
                {"18.4 K", "1 ?3 ."},
                {"1h30", "1 ?3 ."},
                {"P1M", "1 ?3 ."},
                {"#VALUE!", "1 ?3 ."},
                {"1 month", "1 ?3 ."},
                {"12:01:30 AM", "1 ?3 ."}},
               "time,outage\n@,1s\n@,\"", "\"\n");
}

TEST_CASE("tables: the whole column decides what marks and dates mean") {
    expect_all({{"time;ms\n@;18.400\n@;0,5", "18.4 0.0005 ."},
                {"time;ms\n@;18.400\n@;0.5", "0.0184 0.0005 ."},
                {"time;ms\n@;18.400\n@;40", "18.4 0.04 ."},
                {"time;ms\n@;18,400\n@;40", "2: '18,400' is ambiguous"},
                {"time;ms\n@;18.400\n@;1.250", "2: '18.400' is ambiguous"},
                {"time;ms\n@;18.400\n@;1.250", "18.4 1.25 .", "", "", "comma"},
                {"time;s\n@;1.5\n@;1.250\n@;2,5", "3: '1.250' is ambiguous"},
                {"time;s\n@;1.5\n@;2,5", "1.5 ?3 .", "", "", "point"},
                {"time\tms\n@\t18.437\n@\t40", "2: '18.437' is ambiguous"},
                {"ms\n40\n18,400\n900", "0.04 18.4 0.9 ."},
                {"seconds\n1,5\n2,5", "1.5 2.5 ."},
                {"time,ms\n@,40\n@,18,400", "3: 3 fields, but"},
                {"time,ms,note\n@,40,\n@,18,400,", "3: 4 fields, but"},
                {"date,s\n01/02/2026,1\n13/02/2026,2", "1 2 . 12d"},
                {"date,s\n01/02/2026,1\n01/13/2026,2", "1 2 . 11d"},
                {"date,s\n01/02/2026,1\n01/03/2026,2", "2: '01/02/2026' is ambiguous"},
                {"date,s\n01/02/2026,1\n01/03/2026,2", "1 2 . 28d", "", "", "dmy"},
                {"date,s\n2026-02-01,1\n2026-02-30,2", "3: found '2026-02-30'"}});
}

TEST_CASE("tables: titles, totals, series, starts and ends") {
    expect_all({{"Outages,\nExported,2026-04-01\n,\ntime,minutes\n@,1\n@,2\nTotal,3\nMade by ops",
                 "60 120 ."},
                {"#,time,s\n#1,@,1\n#2,@,2\n# a comment", "1 2 ."},
                {"cause,duration\ndb,unknown\nnet,5s\ndns,6s", "5 6 ?2 ."},
                {"time,outage\n,(min)\n@,1", "60 ."},
                {"sep=,\nseconds\n９０\n1", "90 1 ."},
                {">5 min\n5s\n6s", "5 6 ?1 ."},
                {"date,s\n46082,1\n46090.5,2", "1 2 . 8d"},
                {"time,s\n46082,1\n46090.5,2", "2: found '46082'"},
                {"Date,Start,Time to recover\n2026-03-01,10:00,00:03:10", "190 ."},
                {"90 scs\n5s\n6s", "5 6 ?1 ."},
                {"time,s,note\n@,1,\"a,\n\"\"b\"\"\"\n@,2,5\" disk\n@,3", "1 2 3 ."},
                {"time,s,note\n@,1,\n@,2,\"a\n@,3,b", "3: a quote"},
                {"time,s,note\n@,1,\"a\n@,90,b\n@,3,c\"", "1 ?2 ."},
                {"| time | s |\n|---|---|\n| @ | 1 |\n| @ | 2 |", "1 2 . 1d"},
                {"Time,api,worker\n@,1 s,\n@,2 s,1.50 mins", "1 2 90 ."},
                {"Time,pod-1,pod-2\n@,1,2", "1 2 .", "", "s"},
                {"Time,a_s,b_ms\n@,1,2", "1 0.002 .", "all"},
                {"Time,a_s\n@,1\n\nTime,b_ms\n@,2", "1 0.002 ."},
                {"time,duration,timeout_s\n@,90,5", "1: it is not clear"},
                {"time,rtt_min\n@,1", "2: the numbers have no unit"},
                {"timestamp_ms,pause_ns\n1772359200000,1800000000", "1.8 ."},
                {"id,time,durationMs\n7,@,1500", "1.5 ."},
                {"Date,Time,s\n2026-03-01,23:00,1\n2026-03-01,9:00 AM,2", "2 1 ."},
                {"Date,Start,End\n2026-03-01,23:59,00:01", "120 ."},
                {"start,end,users\n@,@,5\n@,,6", "86400 ?3 ."},
                {"start,end,seconds\n@,@,5\n@,@,", "5 ?3 ."},
                {"from,to\n2026-03-29 01:59:00 CET,2026-03-29T03:01:00+02:00", "120 ."}});
}

TEST_CASE("tables: no header, comment or second column hides a long value") {
    expect_all(
        {{"Cause,Duration\nPower outage,half an hour\nnet,4s\ndns,5s", "4 5 ?2 ."},
         {"Date,Duration,Notes\ntbd,two hours,outage\n@,4s,x\n@,5s,y", "2: found 'tbd'"},
         {"ID,Duration\n#INC-1,5s\n#INC-2,90s\nINC-3,4s", "5 90 4 ."},
         {"ID,Title,Start,Duration\n#12345678,x,@,90s\n#2,y,@,5s", "90 5 ."},
         {"time,s\n@,1\n#@,90\n#1772359200,90\n# old,90", "1 ."},
         {"Time,api,node\n@,1 s,3 s\n@,2 s,90 s", "1 3 2 90 ."},
         {"Time,api,db\n@,1 s,n/a\n@,1 s,n/a\n@,2 s,90 s", "1 1 2 90 ?2 ."},
         {"time,unit,value\n@,s,5\n@,min,2", "5 120 .", "", "s"},
         {"time,duration,note,duration_unit\n@,5,x,s\n@,2,y,min", "5 120 .", "", "s"},
         {"time,duration,\n@,5,s\n@,2,min", "5 120 ."},
         {"time,seconds,business unit\n@,5,ops", "5 ."},
         {"time,up\n@,1\n@,0", "1: column 'up' has states", "", "s"},
         {"Zeit\tms\n01.03.2026\t18.400\n02.03.2026\t1.250", "2: '18.400' is ambiguous"},
         {"Created,Start,End\n2026-03-01 10:01:00,@,2026-03-01 10:01:30", "90 ."},
         {"Start date,End date,Start time,End time\n2026-03-01,2026-03-02,10:00,10:01", "86460 ."},
         {"Start time,Start date,End time,End date\n10:00,2026-03-01,10:01,2026-03-02", "86460 ."},
         {"_start,_stop,_time,_value\n@,@,@,90", "90 .", "", "s"},
         {"Time,outage\n", "1: the table has a header, but no rows"}});
}

TEST_CASE("tables: starts and ends without dates, or beside other numbers") {
    expect_all({{"Start,End\n10:00:00,10:01:30\n23:59,00:01\n11:00,", "90 120 ?4 ."},
                {"start_ms,end_ms,users\n1000,91000,7\n9000,8000,7", "90 ?3 ."},
                {"start,end\n100,190.5", "90.5 .", "", "s"},
                {"start,end\n100,190", "2: the numbers have no unit"},
                {"Start,End,Duration (min:sec)\n10:00,10:02,1:30", "90 ."},
                {"Detected,Mitigated,Sev\n@,2026-03-01 10:01:30,3", "90 .", "", "s"},
                {"Time,Severity,How long\n@,1,a while\n@,2,unknown\n@,2,90s", "1: it is not clear",
                 "", "s"}});
}

TEST_CASE("tables: times as other programs write them") {
    expect_all({{"20260301T100000Z", "90 ."},
                {"20260301_100000", "90 ."},
                {"Sun Mar  1 11:00:00 CET 2026", "90 ."},
                {"01/Mar/2026:11:00:00 +0100", "90 ."},
                {"2026-03-01T11:00+01:00[Europe/Berlin]", "90 ."},
                {"2026-03-01 10am", "90 ."}},
               "start,end\n", ",2026-03-01 10:01:30\n");
}

TEST_CASE("tables: a short result in the frame of an SQL client") {
    expect_all(
        {{"+---+---+\n| start | seconds |\n+---+---+\n| @ | 90 |\n| @ | 2 |\n+---+---+\n"
          "2 rows in set (0.00 sec)",
          "90 2 ."}});
}

TEST_CASE("tables: range queries of Prometheus") {
    expect_all(
        {{R"({},"values":[[1772359200.5,"2"],[1772359260,"NaN"],[1772359320,"+Inf"]])", "2 ?1 ."},
         {R"({},"values":[[1772359260,"2"]]},{"metric":{},"values":[[1772359200,"3"]])", "3 2 ."},
         {R"({"__name__":"pause_ms_max"},"values":[[1772359200,"1500"]])", "1.5 ."},
         {R"({"__name__":"up"},"values":[[1772359200,"0"],[1772359215,"0"],[1772359230,"1"]])",
          "30 ."},
         {R"({},"values":[[1772359200,"0"],[1772359230,"1"]])", "1: all values are 0 or 1"},
         {R"({},"values":[[1772359200,"0"],[1772359230,"1"]])", "30 .", "up"},
         {R"({"__name__":"gc_seconds_sum"},"values":[[1772359200,"9"]])",
          "1: gc_seconds_sum is a counter"},
         {R"({},"values":[[1772359200,"0.5"],[1772359215,"0"],[1772359230,"1"]])", "15 ?1 .", "up"},
         {R"({},"value":[1772359200,"9"])", "1: found an instant query"},
         {"{},\n[", "2: invalid"}},
        R"({"status":"success","data":{"resultType":"matrix","result":[{"metric":)", "}]}}");
}

TEST_CASE("tables: unanswered pings are outages") {
    expect_all(
        {{"64 bytes from a: icmp_seq=4 time=1 ms", "5 ."},
         {"64 bytes from a: icmp_seq=40000 time=1 ms", "40001 ."},
         {"Request timeout for icmp_seq 65535\nRequest timeout for icmp_seq 0", "2 ."},
         {"no answer yet for icmp_seq=65535\nFrom a icmp_seq=65535 Destination Host Unreachable",
          "1 ."},
         {"64 bytes from a: icmp_seq=4 time=1 ms\n64 bytes from a: icmp_seq=3 time=1100 ms", "4 ."},
         {"11 packets transmitted, 1 received, 90% packet loss, time 2000ms", "2 ."}},
        "64 bytes from a: icmp_seq=65534 time=1 ms\n", "\n");
    expect_all({{"PING a (192.0.2.1) 56(84) bytes of data.\n64 bytes from a: icmp_seq=31 time=1 ms",
                 "30 ."},
                {"Pinging a\nRequest timed out.\nRequest timed out.\nReply from a: bytes=32 "
                 "time=1ms TTL=6",
                 "10 ."},
                {"2026-03-01T10:00:00Z 64 bytes from a: seq=0 time=1 ms\n"
                 "2026-03-01T10:00:30Z 64 bytes from a: seq=3 time=1 ms",
                 "20 ."}});
}

TEST_CASE("tables: ping of Windows with the times of a script") {
    // The last answer before an outage, and the first after it.
    const std::initializer_list<std::pair<const char*, const char*>> stamps{
        {"3/14/2026 11:59:50 AM - ", "3/14/2026 12:00:21 PM - "},
        {"3/1/2026 11:59:50 PM - ", "3/2/2026 12:00:21 AM - "},
        {"01/03/2026 23:59:50 ", "02/03/2026 00:00:21 "},
        {"03/03/2026 23:59:50 ", "03/04/2026 00:00:21 "},
        {"Sun 03/01/2026  9:59:50.12 ", "Sun 03/01/2026 10:00:21.12 "},
        {"01.03.2026 10:00:00,50: ", "01.03.2026 10:00:31,50: "},
        {"[2026-03-01 10:00:00] ", "[2026-03-01 10:00:31] "},
        {"2026-03-01T10:00:00.0000000+01:00 - ", "2026-03-01T10:00:31.0000000+01:00 - "},
        {"Sun Mar  1 10:00:00 UTC 2026: ", "Sun Mar  1 10:00:31 UTC 2026: "},
        {"23:59:50 ", " 0:00:21 "}};
    for (const auto& [before, after] : stamps) {
        const std::string text =
            fmt::format("{0}Pinging a\r\n{0}{2}\r\n{0}Request timed out.\r\n{1}{2}\r\n", before,
                        after, "Reply from 192.0.2.1: bytes=32 time=1ms TTL=6");
        expect_all({{text.c_str(), "30 . 0d"}});
    }
}

}  // namespace lockstep::test::tables
