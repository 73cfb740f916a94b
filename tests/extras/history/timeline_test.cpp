#include "extras/history/timeline.hpp"

#include "tests/extras/history/histories.hpp"
#include "tests/repro/timeline/unpacked.hpp"

#include <algorithm>

/// The page of `lockstep check --html`.
namespace lockstep::test::histories {
namespace {

using timeline::json;

json page_of(const std::string& text, const std::string& failure = "") {
    std::FILE* file = std::tmpfile();
    REQUIRE(file != nullptr);
    REQUIRE(std::fwrite(text.data(), 1, text.size(), file) == text.size());
    std::rewind(file);
    const auto report = history::judge_file(::fileno(file), "dir/h.jsonl", {});
    REQUIRE(report.has_value());
    std::rewind(file);
    const auto page = history::timeline_page({{::fileno(file), "dir/h.jsonl"}}, report.value(),
                                             "command", failure);
    std::fclose(file);
    REQUIRE(page.has_value());
    return timeline::data_of(page.value());
}

std::string fault(std::int64_t ms, const std::string& process, const std::string& type) {
    return line(ms, process, "fault", type, R"("fault":"pause")");
}

/// Process a is paused for longer than its lease, and then overwrites what b wrote.
std::string late_write() {
    const std::string lease = R"("lock":"job","ttl":1000000000)";
    return line(0, "a", "acquire", "call", lease) + line(10, "a", "acquire", "ok", R"("token":4)") +
           fault(100, "a", "call") + line(1'500, "b", "acquire", "call", lease) +
           line(1'510, "b", "acquire", "ok", R"("token":5)") +
           line(1'600, "b", "write", "call", R"("lock":"job","resource":"db","token":5)") +
           line(1'610, "b", "write", "ok") + fault(1'700, "a", "ok") +
           line(1'800, "a", "write", "call", R"("lock":"job","resource":"db","token":4)") +
           line(1'810, "a", "write", "ok") +
           line(1'900, "a", "release", "call", R"("lock":"job")") +
           line(1'910, "a", "release", "ok");
}

}  // namespace

TEST_CASE("histories: the page names a failure that only the test has seen") {
    const std::string text =
        line(0, "a", "acquire", "call", R"("lock":"job")") + line(10, "a", "acquire", "ok");
    CHECK(page_of(text, "stuck: nobody got the lock")["failure"] == "stuck: nobody got the lock");
    CHECK_FALSE(page_of(text).contains("failure"));
}

TEST_CASE("histories: the page tells how a late write came about") {
    const json page = page_of(late_write());
    CHECK(page["title"] == "h.jsonl");
    CHECK(page["facts"] == "recorded history · 1.91 s · 5 operations of 2 processes");
    CHECK(page["explanation"]["id"] == "FENCE-1");
    std::vector<std::string> story;
    for (const json& step : page["explanation"]["steps"]) {
        const auto process = step[1].get<std::size_t>();
        story.push_back(page["processes"][process - 1]["name"].get<std::string>() + " " +
                        step[2].get<std::string>());
    }
    CHECK(story == std::vector<std::string>{
                       "a learns that it holds job, token 4", "a is hit by a fault: pause",
                       "a should stop using job: its lease expires",
                       "b learns that it holds job, token 5", "b learns that db accepted its write",
                       "a writes to db, token 4", "a learns that db accepted its write"});
    // The lease of a lasts for a second from the call. a learns of the end when it releases.
    REQUIRE(page["beliefs"].size() == 2);
    CHECK(page["beliefs"][0][2] == 10'000);
    CHECK(page["beliefs"][0][3] == 1'000'000);
    CHECK(page["beliefs"][0][6] == 900'000);
    CHECK(page["overlaps"].empty());
    REQUIRE(page["writes"].size() == 2);
    CHECK(page["writes"][0][7] == false);
    CHECK(page["writes"][1][7] == true);
    REQUIRE(page["faults"].size() == 1);
    CHECK(page["faults"][0]["label"] == "pause of a");
    CHECK(page["faults"][0]["to"] == 1'700'000);
    CHECK(page["paused"] == json::parse(R"([[1,100000,1700000,"all"]])"));
}

TEST_CASE("histories: the page marks two holders, and has no tokens if the history has none") {
    const std::string text = line(0, "a", "acquire", "call") + line(10, "a", "acquire", "ok") +
                             line(20, "b", "acquire", "call") + line(30, "b", "acquire", "ok") +
                             line(50, "a", "release", "call") + line(60, "a", "release", "ok") +
                             line(70, "b", "write", "call");
    const json page = page_of(text);
    CHECK(page["tokens"] == false);
    CHECK(page["overlaps"] == json::parse("[[1,1,2,30000,50000]]"));
    CHECK(page["explanation"]["id"] == "LOCK-1");
    CHECK(page["locks"][0] == "the lock");
    CHECK(page["events"].back()[2] == "writes to the resource");
}

TEST_CASE("histories: the page does not call an undecidable history good") {
    const std::string text = line(0, "a", "acquire", "call") + line(10, "a", "acquire", "ok") +
                             line(20, "a", "release", "call") + line(30, "a", "release", "no") +
                             line(40, "b", "acquire", "call") + line(50, "b", "acquire", "ok");
    CHECK(page_of(text)["undecided"].get<std::string>().starts_with("LOCK-1: the release of"));
    CHECK(page_of(text)["violations"].empty());
    CHECK(page_of(with(text, "\"no\"", "\"ok\""))["undecided"] == "");
}

TEST_CASE("histories: of a long history, the page shows the part around the first violation") {
    // a holds the lock all the time, and b gets it in the middle.
    std::string text = line(0, "a", "acquire", "call", R"("lock":"job")") +
                       line(0, "a", "acquire", "ok", R"("token":1)");
    constexpr std::int64_t reads = 60'000;
    for (std::int64_t i = 1; i <= reads; ++i) {
        if (i == reads / 2)
            text += line(i, "b", "acquire", "call", R"("lock":"job")") +
                    line(i, "b", "acquire", "ok", R"("token":2)");
        text += line(i, "a", "read", "call", R"("resource":"db")") + line(i, "a", "read", "ok");
    }
    const json page = page_of(text);
    CHECK(page["end"] == reads * 1'000);
    CHECK(page["explanation"]["at"] == reads / 2 * 1'000);
    CHECK(page["events"].size() > 30'000);
    CHECK(page["events"].size() < 70'000);
    CHECK(page["events"][0][0] > 5'000'000);
    CHECK(page["leftOut"].get<std::string>().find("everything before") != std::string::npos);
    // The belief of a began long before the part that is shown.
    REQUIRE(page["beliefs"].size() == 2);
    CHECK(page["beliefs"][0][2] == 0);
}

TEST_CASE("histories: lines about faults have no effect on the verdicts") {
    const std::string with_faults = late_write();
    std::string without;
    for (const std::string& each : lines_of_text(with_faults))
        if (!each.contains("fault")) without += each + "\n";
    const HistoryReport a = report_of(with_faults);
    const HistoryReport b = report_of(without);
    CHECK(a.operations == b.operations);
    CHECK(a.processes == b.processes);
    for (std::size_t i = 0; i < a.findings.size(); ++i) {
        CHECK(a.findings[i].state == b.findings[i].state);
        CHECK(a.findings[i].checks == b.findings[i].checks);
    }
    const auto refused = [&](const std::string& bad, const std::string& because) {
        const auto result = judged(with_faults + bad);
        REQUIRE(!result.has_value());
        CHECK(result.error().message.contains(because));
    };
    refused(line(2'000, "a", "fault", "call"), "'fault' is missing");
    refused(fault(2'000, "a", "no"), "expected call when the fault begins");
    refused(line(2'000, "a", "read", "call", R"("fault":"pause")"), "only with op fault");
}

}  // namespace lockstep::test::histories
