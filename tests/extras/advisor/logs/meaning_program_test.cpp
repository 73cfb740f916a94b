// What `data` and `lease` say about files whose lines are easy to misread.
#include "tests/cli/program.hpp"

#include <filesystem>
#include <initializer_list>
#include <string>

namespace lockstep::test::meaning_program {
namespace {

struct Call {
    std::string arguments;
    int code;
    std::initializer_list<const char*> says;
};

std::string repeated(const std::string& line, int times) {
    std::string text;
    while (times-- > 0) text += line;
    return text;
}

void expect_answers(std::initializer_list<Call> calls) {
    const program::Folder folder;
    std::filesystem::copy(std::string(places::test_dir) + "/extras/advisor/logs/meaning",
                          folder.path());
    const std::string row = "2026-03-01T10:00:00Z,2026-03-01T10:00:20Z,";
    const std::string long_row = row + "\"" + repeated("line\n", 250) + "\"\n";
    folder.write("long-cell.csv", "start,end,why\n" + long_row);
    folder.write("later-long-cell.csv", "start,end,why\n" + row + "dns\n" + long_row);
    for (const int titles : {25, 450})
        folder.write("titles-" + std::to_string(titles) + ".csv",
                     repeated("A report\n", titles) + "time,pause_ms\n2026-03-01T10:00:00Z,5\n");
    const std::string gc = "[info][gc] GC(0) Pause Young (Normal) 24M->4M(256M) 5.000ms";
    const std::string left_out = R"({"__REALTIME_TIMESTAMP":"1772359300000000","MESSAGE":null})";
    folder.write("null.json", left_out + "\n");
    const auto gc_at = [&gc](const std::string& time_us) {
        return R"({"__REALTIME_TIMESTAMP":")" + time_us + R"(","MESSAGE":")" + gc + "\"}\n";
    };
    folder.write("journal.json",
                 gc_at("1772359200000000") + left_out + "\n" + gc_at("1772368200000000"));
    folder.write("stall.log",
                 "[1.0s]" + gc + "\nWARN event loop stalled for 48s\n[9000.0s]" + gc + "\n");
    for (const Call& call : calls) {
        const program::Answer answer = folder.lockstep_says(call.arguments);
        INFO(call.arguments << "\n" << answer.out.substr(0, 3'000));
        CHECK(answer.code == call.code);
        for (const char* words : call.says) {
            INFO(words);
            CHECK(program::says(answer, words));
        }
    }
}

}  // namespace

TEST_CASE("data: lines and rows count by their meaning") {
    const std::string uptime = "data uptime-up-and-down.csv --as outage --column Duration";
    expect_answers({
        {"data host-pause-beside-gc.log --json",
         0,
         {R"("count":4)", R"("longest_ns":48000000000)"}},
        {"data hdfs-retry.log", 2, {"no known format", "--pattern"}},
        {"data hdfs-retry.log --format leader-election --json", 0, {R"("count":0)"}},
        {uptime, 2, {"column 'Event' has 'Up', 'Down'", "--where Event=Down"}},
        {uptime + " --where Event=Down --json",
         0,
         {R"("count":2)", R"("longest_ns":120000000000)"}},
        {"data pause-monitor.log --json",
         0,
         {R"("count":2)", R"("longest_ns":48000000000,"total_ns":57100000000)",
          R"("measure":"disk")", R"("longest_ns":2500000000)"}},
        {"data pause-monitor.log", 0, {"leaves out values shorter than 1 s"}},
        {"data pause-monitor.log --unit s", 0, {"--unit has no effect"}},
        {"data etcd-slow-requests.log",
         2,
         {"an etcd log without slow fdatasync", "2 slow requests"}},
        {"data pagerduty.csv --as outage --column seconds_to_resolve --json",
         0,
         {R"("longest_ns":90000000000,"total_ns":130000000000)"}},
        {"data long-cell.csv", 2, {"long-cell.csv:2:", "200 lines, the limit for one row"}},
        {"data later-long-cell.csv", 2, {"cell.csv:3:", "200 lines, the limit for one row"}},
        {"data titles-25.csv", 2, {"the limit is 20 title rows", "tail -n +26"}},
        {"data titles-450.csv", 2, {"the limit is 20 title rows", "tail -n +451"}},
        {"data rate-short.csv", 0, {"2 in 1.9 s: 3,789.47 an hour"}},
        {"data journal-short-full-dst.log", 0, {"2 in 20 min"}},
        {"data journal.json", 3, {"unreadable", "add --all"}},
        {"data null.json", 2, {"add --all"}},
    });
}

TEST_CASE("lease-files: the advice rests on what the lines mean") {
    const std::string quick = "lease --lease 15s --span 1h --without-defaults -j1 --json - ";
    const std::string uptime = "--outages uptime-up-and-down.csv --column Duration";
    expect_answers({
        {quick + "--pauses host-pause-beside-gc.log", 0, {"longest 48 s"}},
        {quick + "--pauses stall.log", 3, {"a longer stop (48 s", R"("unreadable": 1)"}},
        {quick + "--pauses stall.log --skip-unreadable", 0, {"longest 5 ms"}},
        {quick + "--pauses stall.log --pattern 'stalled for (\\S+)'",
         0,
         {"longest 48 s", "--pattern 'stalled for"}},
        {quick + "--pauses 'stall.log pattern in (\\d+)|for (\\d+s)' --disk pause-monitor.log",
         0,
         {"longest 48 s", "longest 2.5 s"}},
        {quick + "--pauses journal.json", 3, {"add --all"}},
        {quick + uptime, 2, {"column 'Event'"}},
        {quick + uptime + " --where Event=Down", 0, {"longest 120 s", "--where Event=Down"}},
        {quick + "--outages 'uptime-up-and-down.csv column Duration where Event=Down'",
         0,
         {"longest 120 s"}},
        {quick + "--pauses pause-monitor.log --where Event=Down", 2, {"applies only to tables"}},
    });
}

}  // namespace lockstep::test::meaning_program
