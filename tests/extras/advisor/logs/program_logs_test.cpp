#include "tests/extras/advisor/logs/program_logs.hpp"

#include "tests/cli/program.hpp"

namespace lockstep::test::program_logs {
namespace {

std::string sample(const std::string& name) {
    return std::string(places::test_dir) + "/extras/advisor/logs/samples/programs/" + name;
}

struct Case {
    const char* about;
    const char* text;
    Micros lengths;
    std::uint32_t unreadable = 0;
};

void check_cases(std::initializer_list<Case> cases) {
    for (const Case& one : cases) {
        INFO(one.about);
        const auto series = series_in(one.text);
        CHECK(micros_of(series) == one.lengths);
        CHECK(unreadable_line(series) == one.unreadable);
    }
}

constexpr std::int64_t day_minutes = 1'440;

}  // namespace

TEST_CASE("data: samples of programs' logs have their pauses and their length") {
    struct Sample {
        const char* file;
        Micros lengths;
        std::int64_t minutes;
    };
    const Micros java{12'000, 9'000'000};
    for (const Sample& one : std::initializer_list<Sample>{
             {"jdk17-kubectl.log", java, 60},
             {"jdk17-docker.log", java, 60},
             {"jdk17-journal.log", java, 60},
             {"jdk17-compose.log", java, 60},
             {"jdk17-powershell.log", java, 60},
             {"rotated.log*", java, 60},
             {"go-docker.log", {50, 50'030}, 60},
             {"go-compose.log", {50, 50'030}, 60},
             {"zgc-stall.log", {100, 12'000'000, 100}, 60},
             {"safepoints-later.log", {12'000, 9'000'000, 100}, 118},
             {"g1-full-interleaved.log", {20'000, 15'000'000}, 0},
             {"cms-remark-nested.log", {4'000'000}, 0},
             {"jdk8-gcid.log", Micros(10, 20'000), 150},
             {"shenandoah8.log", {2'000, 4'000'000}, 0},
             {"openj9.xml", {4'000'000}, 0},
             {"node.log", {400'000}, 0},
             {"controller-mixed.log", {0, 0, 0}, 30 * day_minutes + 600},
             {"controller-epoch.log", {0}, 30 * day_minutes},
         }) {
        INFO(one.file);
        const auto series = single(lockstep::logs::read_series({sample(one.file)}, {}));
        CHECK(micros_of(series) == one.lengths);
        CHECK(minutes_of(series) == one.minutes);
        CHECK(unreadable_line(series) == 0);
    }
}

TEST_CASE("data: records of JDK 8 that are mixed or damaged") {
    check_cases({
        {"the file begins within a collection",
         ": 9K->1K(9K), 2.0 secs] 9K->1K(9K), 3.0 secs]\n",
         {3'000'000}},
        {"the process is killed",
         "1.0: [GC 9K->1K(9K), 0.1 secs]\n2.0: [Full GC (x) 2.0: [CMS",
         {100'000},
         2},
        {"only a phase ends",
         "1.0: [GC [ParNew: 9K->1K(9K), 2.0 secs][CMS\n9.0: [GC 9K->1K(9K), 0.1 secs]\n",
         {2'000'000, 100'000},
         1},
        {"a damaged number",
         "1.0: [Full GC 9K->1K(9K), 1#.5 secs]\n30.0: [GC 9K->1K(9K), 0.1 secs]\n",
         {100'000},
         1},
        {"a stop has the length of a damaged collection",
         "1.0: [Full GC 9K\n3.0: Total time for which application threads were stopped: 2.0 "
         "seconds\n",
         {2'000'000}},
        {"the last stop is missing",
         "1.0: Total time for which application threads were stopped: 0.2 seconds\n2.0: [Full GC "
         "9K->1K(9K), 18.0 secs]\n",
         {200'000, 18'000'000}},
        {"a concurrent phase is longer than the pause",
         "9.0: [GC pause (young)9.0: [GC concurrent-mark-end, 8.0 secs]\n, 0.1 secs]\n   [GC "
         "Worker Start (ms): 1.0]\n",
         {100'000}},
        {"brackets that never close",
         "1.0: [Full GC [Class Histogram:\n   1:   20   640  [C\n, 1.0 secs] eden [0x10, 0x20)\n "
         "9K->1K(9K), 5.0 secs]\n",
         {5'000'000}},
        {"a remark without details",
         "1.0: [GC (CMS Final Remark) {Heap\n1.0: [GC (CMS Final Remark) 9K->1K(9K), 0.1 secs]\n "
         "1K(9K), 2.0 secs]\n",
         {2'000'000}},
        {"Shenandoah with details",
         "1.0: [Concurrent marking\n, 900.0 ms]\n2.0: [Pause Final Mark, start]\n2.1: [Pause Final "
         "Mark, 3.0 ms]\n",
         {3'000}},
    });
}

TEST_CASE("data: records of later JDKs that are mixed or damaged") {
    check_cases({
        {"a full collection within a young one",
         "[5.0s] GC(3) Pause Full (x) 2000.0ms\n[5.0s] GC(2) Pause Young (x) 2100.0ms\n",
         {2'100'000}},
        {"two collections in one safepoint, and one after the last safepoint",
         "[1.1s] GC(1) Pause Young 100.0ms\n[2.1s] GC(2) Pause Full 1000.0ms\n[2.1s] Safepoint "
         "\"A\", Total: 1200000000 ns\n[20.0s] GC(3) Pause Full 9000.0ms\n",
         {1'200'000, 9'000'000}},
        {"threads stall together",
         "[9.0s] Allocation Stall (a (1) 5ms) 3000.0ms\n[9.0s] Allocation Stall (b) "
         "4000.0ms\n[9.1s] Relocation Stall (a) 1.0ms\n",
         {4'000'000, 1'000}},
        {"output without line ends",
         "working[1.0s] GC(1) Pause Young 1.0ms[9.0s] GC(2) Pause Full 2.0ms done\n",
         {1'000, 2'000}},
        {"a damaged number",
         "[1.0s] GC(1) Pause Young 1.0ms\n[30.0s] GC(2) Pause Full 18,400.0ms\n",
         {1'000},
         2},
        {"the process is killed",
         "[1.0s] GC(1) Pause Young 1.0ms\n[3.0s] GC(2) Pause Full (x)\n",
         {1'000},
         2},
        {"and starts again",
         "[3.0s] GC(2) Pause Full (x)\n[0.1s] Using G1\n[1.0s] GC(0) Pause Young 1.0ms\n",
         {1'000},
         1},
        {"the end of a full collection is missing",
         "[3.0s] GC(2) Pause Full (x)\n[90.0s] GC(3) Pause Young 1.0ms\n",
         {1'000},
         1},
        {"a safepoint in the JSON of a log service",
         R"({"message":"[9.0s][info][safepoint] Safepoint \"A\", Total: 8000000000 ns"})",
         {8'000'000}},
        {"lines that were copied from a web page",
         "[1.0s] GC(1) Pause Young 1.0ms\n[9.0s]\u00a0GC(2)\u00a0Pause\u00a0Full\u00a08000.0ms\n",
         {1'000, 8'000'000}},
        {"statistics",
         "[1.0s] GC(1) Pause Init Mark 1.0ms\n[1.0s][info][gc,stats] Pause Init Mark (G) 1100 us\n",
         {1'000}},
    });
}

TEST_CASE("data: signs of a longer stop than any in the log are named") {
    const auto names = [](const std::string& text, std::string_view words) {
        const auto series = series_in(text);
        return std::ranges::any_of(
            series.notes, [words](const std::string& note) { return note.contains(words); });
    };
    const std::string young = "1.0: [GC 9K->1K(9K), 0.1 secs]";
    const std::string times = " [Times: user=0.10 sys=0.00, real=9.00 secs]\n";
    CHECK(names(young + times, "line 1 took 9 s of real time"));
    CHECK_FALSE(names(young + "\n2.0: [CMS-concurrent-mark: 1.0/9.0 secs]" + times, "real time"));
    const std::string pause = "[1.0s] GC(1) Pause Remark 1.0ms\n";
    const std::string cpu = "[9.0s] GC(1) User=0.10s Sys=0.00s Real=8.00s\n";
    CHECK(names(pause + cpu, "line 2 took 8 s of real time"));
    CHECK_FALSE(names(pause + "[9.0s] GC(1) Concurrent Sweep 8000.0ms\n" + cpu, "real time"));
    CHECK(series_in(pause + "[9.0s][warning][] 12 messages dropped due to async logging\n")
              .skipped.at(0)
              .why.ends_with("pauses may be missing"));
    CHECK(
        names("```json\n"
              R"({"data":{"resultType":"matrix","result":[{"metric":{"__name__":"up"},"values":)"
              R"([[1772359200,"0"],[1772359210,"1"],[1772359250,"1"]]}]}})"
              "\n```\n",
              "samples are missing for 30 s"));
}

TEST_CASE("data: OpenJ9, Node and etcd") {
    check_cases({
        {"the time to stop the threads counts",
         "<exclusive-start id=\"1\">\n<response-info timems=\"700.0\" />\n<exclusive-end "
         "durationms=\"5.0\" />\n<exclusive-start id=\"3\">\n",
         {705'000},
         4},
        {"Metronome", "<verbosegc>\n<quanta quantumCount=\"9\" maxTimeMs=\"3.5\" />\n", {3'500}},
        {"a long step of marking",
         "[7:0x1] 900 ms: Mark-sweep 9 (9) -> 2 (3) MB, 4.0 / 0.0 ms  (+ 90.0 ms in 3 steps since "
         "start of marking, biggest step 70.0 ms)\n",
         {70'000}},
        {"the report of a crash",
         "[7:0x1] 900 ms: Scavenge 9 (9) -> 2 (3) MB, 4.0 / 0.0 ms task\n<--- Last few GCs "
         "--->\n[7:0x1] 900 ms: Scavenge 9 (9) -> 2 (3) MB, 4.0 / 0.0 ms\n",
         {4'000}},
        {"a slow sync that is cut off",
         R"({"level":"warn","caller":"a","msg":"slow fdatasync","took":"2s"})"
         "\n"
         R"({"level":"warn","caller":"a","msg":"slow fdatasync","took":"3)",
         {2'000'000},
         2},
    });
}

TEST_CASE("data: a controller's lines may have any format and order") {
    std::vector<std::string> lines{
        "2025/12/20 00:00:00 starting\n",
        "E1231 23:59:59.900000 1 leaderelection.go:1] \"Failed to renew lease\"\n",
        "1.7672256e+09\tERROR\tleader election lost\n",
        "time=\"2026-01-10T00:00:00Z\" msg=\"leaderelection lost\"\n",
        "{\"ts\": 1768780800000.5, \"msg\": \"done\"}\n",
    };
    std::ranges::sort(lines);
    do {
        const std::string text = lines[0] + lines[1] + lines[2] + lines[3] + lines[4];
        INFO(text);
        const auto series = series_in(text);
        CHECK(series.points.size() == 2);
        CHECK(minutes_of(series) == 30 * day_minutes);
    } while (std::ranges::next_permutation(lines).found);
    const auto zoned = series_in(
        "I0301 15:30:00.000000 1 a.go:1] failed to renew lease "
        "a\n2026-03-01T15:30:00+05:30\tERROR\tleader election lost\n");
    CHECK(zoned.points.size() == 1);
    CHECK(minutes_of(zoned) == 0);
}

TEST_CASE("data: a format may begin after many other lines, also in a pipe") {
    for (const std::string other : {"INFO served a request", "2026-03-01 00:00:00,123,GET,200"}) {
        const auto answer = program::shell(
            "(yes '" + other + "' | head -30000; cat " + sample("controller-mixed.log") + " " +
            sample("rotated.log.0") + ") | " + places::program + " data -");
        INFO(answer.out);
        CHECK(program::says(answer, "3 in 30 days"));
        CHECK(program::says(answer, "2 in 1 h"));
    }
    CHECK(series_in("time,seconds,why\n1772352000,5,leader election lost\n").format == "csv");
}

TEST_CASE("data: a rotated file without a pause keeps its time and its damage") {
    const program::Folder folder;
    const auto start = folder.write("gc.log.0", "[0.0s] Using G1\n[600.0s] GC(1) Pause Full (x)\n");
    const auto end = folder.write("gc.log.1", "[609.0s] GC(1) Pause Full (x) 9000.0ms\n");
    const auto cut = folder.write("gc.log.2", "[700.0s] GC(2) Pause Full (x) 90");
    const auto whole =
        single(lockstep::logs::read_series({folder.write("gc.log", ""), end, start,
                                            folder.write("gc.log.3", "GET,200,1\nGET,200,2\n")},
                                           {}));
    CHECK(micros_of(whole) == Micros{9'000'000});
    CHECK(minutes_of(whole) == 10);
    CHECK(unreadable_line(whole) == 0);
    CHECK(unreadable_line(single(lockstep::logs::read_series({cut, end}, {}))) == 1);
    CHECK_FALSE(lockstep::logs::read_series({start, cut}, {}).has_value());
    CHECK_FALSE(
        lockstep::logs::read_series({end, folder.write("other.txt", "bye\n")}, {}).has_value());
}

}  // namespace lockstep::test::program_logs
