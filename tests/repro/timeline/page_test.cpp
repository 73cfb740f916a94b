#include "tests/cli/program.hpp"
#include "tests/repro/timeline/timeline_runs.hpp"
#include "tests/repro/timeline/unpacked.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/patterns.hpp"

#include <algorithm>

namespace lockstep::test::timeline {
namespace {

std::string page_of(const Run& run,
                    const repro::TimelineOptions& options = {"title", "command", {}, {}}) {
    return repro::timeline_html(run.outcome, run.settings, options);
}

TEST_CASE("timeline-page: is one page that asks for nothing from anywhere") {
    HandMade made;
    made.grant(1'000, HandMade::a, 5, 33);
    const std::string page = page_of(made.run());
    CHECK(page.contains("<style>"));
    CHECK(page.contains("default-src 'none'"));
    const char* outside =
        "src=|href=(?!\"#)|url\\((?!#)|@import|fetch\\(|XMLHttp|https?://(?!www\\.w3\\.org/2000/"
        "svg)";
    const std::string own = page.substr(0, page.find(data_text(page)));
    const auto script = page.find("<script type=\"module\">");
    REQUIRE(script != std::string::npos);
    for (const std::string& part : {own, page.substr(script)})
        CHECK(test::first_match(part, outside) == test::PatternMatch());
}

TEST_CASE("timeline-page: a run that passes has its story, and opens at the first fault") {
    const json data =
        data_of(page_of(run_of(std::string(places::test_dir) + "/repro/files/four.toml", 1)));
    CHECK(data["story"].dump().contains("a failover from"));
    CHECK(data["cursor"] == 2'000'000);
    CHECK(data["window"][0] == 1'500'000);
    CHECK(data["window"][1] > data["story"].back()[0]);
    CHECK(data["versions"] == false);
    CHECK(data_of(page_of(run_of("calm", 1, {"resource.kind=row"})))["versions"] == true);
}

TEST_CASE("timeline-page: what came from outside cannot leave its place") {
    const std::string evil = "</script><script>alert(1)</script><!-- \" \\ \xff \x01 \xe2\x80\xa8";
    HandMade made;
    made.outcome().process_names[1] = evil;
    made.outcome().lock_names[0] = evil;
    made.outcome().end_detail = evil;
    made.grant(1'000, HandMade::a, 5, 33);
    made.add(1'500, HandMade::a, harness::MessageLine{evil, true});
    made.send(2'000, 1, HandMade::a, HandMade::n1, evil, evil);
    violate(made.outcome(), PropertyId::Lock1, sim::SimTime{3'000'000'000}, evil);
    repro::Explanation why;
    why.property = PropertyId::Lock1;
    why.at = sim::SimTime{3'000'000'000};
    why.harm = why.cause = why.looks_like = why.fencing = evil;
    why.story = {{why.at, HandMade::a, evil, true, 2}};
    why.chain = {0, 2, 3};
    const std::string page = page_of(made.run(), {evil, evil, why, {}});
    CHECK(!page.contains("alert(1)</script>"));
    const json data = data_of(page);
    const std::string safe = data["title"];
    CHECK(safe.starts_with("</script><script>alert(1)</script><!-- \" \\ \uFFFD \x01 "));
    CHECK(data["command"] == safe);
    CHECK(data["processes"][1]["name"] == safe);
    CHECK(data["locks"][0] == safe);
    CHECK(data["violations"][0]["text"] == safe);
    CHECK(data["explanation"]["harm"] == safe);
    CHECK(data["explanation"]["steps"][0][2] == safe);
    CHECK(data["chain"].size() == 2);
    CHECK(data["events"][data["chain"][1].get<std::size_t>()][2] == safe);
    CHECK(data["messages"][data["messageChain"][0].get<std::size_t>()] ==
          json::array({2, 1, 2'000'000, nullptr, 0, safe}));
}

TEST_CASE("timeline-page: a short run is there as a whole") {
    const Run run = run_of("pause-past-lease", 1);
    const std::string page = page_of(run);
    CHECK(page.size() < megabyte);
    const json data = data_of(page);
    const auto end = data["end"].get<std::int64_t>();
    CHECK(data["detail"] == json::array({0, end}));
    CHECK(data["leftOut"] == "");
    const auto sent = std::ranges::count_if(run.outcome.log, [](const auto& l) {
        const auto* line = std::get_if<harness::MessageLine>(&l.what);
        return line != nullptr && !line->is_note;
    });
    CHECK(data["messages"].size() == static_cast<std::size_t>(sent));
    std::int64_t last = 0;
    for (const auto& logged : run.outcome.log)
        if (std::holds_alternative<harness::MessageLine>(logged.what)) last = logged.at.ns / 1'000;
    CHECK(data["messages"].back()[2] == last);
}

/// A run of 600 s with 2,000 events and messages a second.
HandMade long_run() {
    HandMade made;
    made.outcome().simulated = seconds(600);
    std::uint64_t number = 0;
    for (std::int64_t ms = 1; ms < 599'000; ++ms) {
        const auto token = static_cast<std::uint64_t>(ms);
        made.send(ms, ++number, HandMade::a, HandMade::n1, "acquire");
        made.take(ms, number, HandMade::a, HandMade::n1);
        if (ms % 20 == 0) made.grant(ms, HandMade::a, 5, token);
        if (ms % 20 == 5) {
            made.add(ms, HandMade::a,
                     events::ReleaseCalled{HandMade::job, SessionId(5), FencingToken(token - 5)});
            made.add(ms, HandMade::n1,
                     events::Released{HandMade::job, SessionId(5), RequestSeq(1),
                                      FencingToken(token - 5), LogIndex(token)});
        }
        made.add(ms, HandMade::n1, events::CommitAdvanced{LogIndex(token), Term(1), 0, true});
    }
    return made;
}

TEST_CASE("timeline-page: a long run is cut to size around its violation", "[long]") {
    HandMade made = long_run();
    const sim::SimTime at{400'000'000'000};
    violate(made.outcome(), PropertyId::Lock1, at, "two");
    const std::string page = page_of(made.run());
    CHECK(page.size() < megabyte);
    CHECK(page.size() > megabyte / 3);
    const json data = data_of(page);
    const auto violated = at.ns / 1'000;
    CHECK(data["detail"][0] < violated - 4'000'000);
    CHECK(data["detail"][1] > violated + 500'000);
    CHECK(data["messages"].size() < 500'000);
    CHECK(data["leftOut"].get<std::string>().starts_with("messages and everyday events before "));
    for (const char* list : {"beliefs", "grants"}) {
        INFO(list);
        CHECK(data[list].front()[2] <= data["detail"][0]);
        CHECK(data[list].back()[3] >= data["detail"][1]);
    }
}

TEST_CASE("timeline-page: texts without end do not make it larger than a megabyte") {
    HandMade made;
    const std::string much(3 * megabyte, 'x');
    made.outcome().process_names[1] = much;
    made.grant(1'000, HandMade::a, 5, 33);
    for (int i = 0; i < 9'000; ++i)
        made.add(1'500, HandMade::a, harness::MessageLine{much.substr(0, 2'000), true});
    violate(made.outcome(), PropertyId::Lock1, sim::SimTime{3'000'000'000}, much);
    CHECK(page_of(made.run(), {much, much, {}, {}}).size() < megabyte);
}

TEST_CASE("timeline-page: the program writes it, with its explanation", "[long]") {
    const program::Folder folder;
    const auto answer = folder.lockstep_says(
        "run pause-between-check-and-write --set resource.fencing=none --html page.html --perfetto "
        "trace.json");
    CHECK(answer.code == 0);
    const json data = data_of(folder.read("page.html"));
    CHECK(data["title"] == "pause-between-check-and-write");
    CHECK(data["violations"][0]["id"] == "FENCE-2");
    CHECK(data["violations"][0]["expected"] == true);
    CHECK(data["explanation"]["id"] == "FENCE-2");
    CHECK(data["explanation"]["steps"].size() >= 5);
    CHECK(json::parse(folder.read("trace.json"))["traceEvents"].size() > 1'000);
    CHECK(folder.lockstep_says("run calm --html - --perfetto -").code == 2);
    CHECK(folder.lockstep_says("run calm --html page.html --events page.html").code == 2);
}

/// Whatever the script stumbles over is put into the document.
std::string with_trap(std::string page) {
    const std::string trap =
        "<script>for (const kind of ['error', 'unhandledrejection']) addEventListener(kind, (e) => "
        "{"
        "const p = document.createElement('p'); p.textContent = 'TR' + 'AP ' + (e.message || "
        "e.reason);"
        "document.body.prepend(p); });</script>";
    return page.replace(page.find("<script type"), 0, trap);
}

/// Returns the document after its script has run, or "" if there is no browser that works.
std::string in_browser(const std::string& path) {
    const auto dom = program::shell(
        "HOME=/tmp timeout 60 chromium --headless=new --no-sandbox --disable-gpu "
        "--user-data-dir=" +
        path + ".profile --virtual-time-budget=3000 --dump-dom 'file://" + path +
        "#messages=all&rows=all' 2>/dev/null");
    return dom.code == 0 ? dom.out : "";
}

TEST_CASE("timeline-page: late times fit their column, and the headline stands once", "[long]") {
    const program::Folder folder;
    folder.lockstep_says(
        "run fencing-none --set 'fault[1].at=1000s' --set run.faults_for=1100s --html late.html");
    folder.lockstep_says("run calm --set run.slack=1ms --html plain.html");
    const std::string measure = R"(<script>setTimeout(() => {
        const times = [...document.querySelectorAll('.why time')];
        const cut = times.filter((time) => time.scrollWidth > time.clientWidth);
        const lines = [...document.querySelectorAll('.harm, .evidence')].map((p) => p.textContent);
        document.title = `${times.length > 0} ${cut.length} cut, ${lines.length - new Set(lines).size} twice`;
    }, 2000)</script>)";
    for (const std::string name : {"late.html", "plain.html"}) {
        std::string page = folder.read(name);
        page.insert(page.find("<script type"), measure);
        const std::string dom = in_browser(folder.write(name, page));
        if (dom.empty()) return skipped("install chromium to look at the timeline");
        INFO(name);
        CHECK(dom.contains("<title>true 0 cut, 0 twice</title>"));
    }
}

TEST_CASE("timeline-page: no label of a fault crosses the edge of a bar", "[long]") {
    const program::Folder folder;
    folder.lockstep_says("run four-faults --html run.html");
    std::string page = folder.read("run.html");
    page.insert(page.find("<script type"), R"(<script>setTimeout(() => {
        const boxes = (name) => [...document.querySelectorAll(name)].map((e) => e.getBoundingClientRect());
        const crosses = (label, bar) => label.top < bar.bottom - 4 && label.bottom > bar.top + 4 &&
            [bar.left, bar.right].some((edge) => label.left < edge - 1 && label.right > edge + 1);
        const labels = boxes('text.fault-text');
        const crossing = labels.filter((label) => boxes('rect.fault').some((bar) => crosses(label, bar)));
        document.title = `${labels.length > 2} ${crossing.length} cross`;
    }, 2000)</script>)");
    const std::string dom = in_browser(folder.write("run.html", page));
    if (dom.empty()) return skipped("install chromium to look at the timeline");
    CHECK(dom.contains("<title>true 0 cross</title>"));
}

TEST_CASE("timeline-page: its script runs without an error where there is a browser", "[long]") {
    if (program::shell("command -v chromium").code != 0) return;
    const program::Folder folder;
    HandMade guest;  // says nothing but what its clients were told
    guest.add(1'000, HandMade::a,
              events::GrantTold{HandMade::job, SessionId(5), RequestSeq(1), FencingToken(1),
                                LocalTime::never()});
    HandMade nothing;
    nothing.outcome() = {};
    const std::vector<std::pair<std::string, Run>> runs{
        {"chaos", run_of("chaos", 3)}, {"guest", guest.run()}, {"nothing", nothing.run()}};
    for (const auto& [name, run] : runs) {
        INFO(name);
        const std::string dom = in_browser(folder.write(name + ".html", with_trap(page_of(run))));
        if (dom.empty()) return;  // it does not run here
        CHECK(!dom.contains("TRAP"));
        CHECK(dom.contains("simulated ·"));  // the script wrote it
    }
}

}  // namespace
}  // namespace lockstep::test::timeline
