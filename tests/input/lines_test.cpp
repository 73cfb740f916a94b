#include "support/input/document.hpp"
#include "support/input/file.hpp"
#include "support/input/log_lines.hpp"
#include "support/input/words.hpp"
#include "tests/cli/program.hpp"
#include "tests/input/forms.hpp"
#include "tests/support/catch.hpp"

namespace lockstep::test::file_forms {
namespace {

/// Each line as "source|time|text", or only its text. A failure is the last line.
TextLines lines_read(const std::string& bytes, bool with_origin = false) {
    input::LineSource source(bytes);
    input::LogLines lines(source);
    TextLines out;
    for (input::LogLine line; lines.next(line);) {
        const std::string time = line.time ? input::wall_time_text(*line.time).substr(5, 11) : "";
        out.push_back(with_origin ? fmt::format("{}|{}|{}", line.source, time, line.text)
                                  : std::string(line.text));
    }
    if (const auto& failure = lines.failure()) out.push_back(*failure);
    return out;
}

}  // namespace

TEST_CASE("input: the same lines come out of every form of file and stack of wrappers") {
    const TextLines clean{"[1.0s][info][gc] GC(1) Pause Young 90M->20M 12.0ms",
                          "",
                          ", 0.0200 secs]",
                          "2026-03-01T10:00:00.000+0000: 1.0: [GC pause",
                          "   [Times: user=0.1]",
                          "Application time: 0.5 seconds",
                          R"({"msg":"a \"b\""})"};
    for (std::uint64_t seed = 0; seed < 300; ++seed) {
        Prng random(seed);
        TextLines lines = clean;
        for (std::uint64_t i = 0; i < seed % 4; ++i) lines = in_wrapper(lines, random);
        INFO("seed " << seed << ": " << lines.front());
        CHECK(lines_read(stored(lines, random)) == clean);
    }
}

TEST_CASE("input: wrappers give their source and time") {
    const std::vector<std::pair<const char*, const char*>> cases{
        {"2026-03-01T10:00:00Z x", "|03-01 10:00|x"},
        {"[pod/a/b] 2026-03-01T10:00:00.5Z x", "pod/a/b|03-01 10:00|x"},
        {"web.1.k3@node | x", "web.1.k3@node||x"},
        {"<30>Mar 01 10:00:00 host app: x", "host app|03-01 10:00|x"},
        {"Mar 01 10:00:00.123456 app[7]: x", "app[7]|03-01 10:00|x"},
        {"2026-03-01T11:00:00.123456+01:00 host app: x", "host app|03-01 10:00|x"},
        {"Sun 2026-03-01 10:00:00 UTC host app[7]: x", "host app[7]|03-01 10:00|x"},
        {"1772359200.000000 host app[7]: x", "host app[7]|03-01 10:00|x"},
        {"[   12.000000] host app[7]: x", "host app[7]||x"},
        {R"(<14>1 2026-03-01T10:00:00Z h a 7 - [i k="\]"][j] x)", "h a[7]|03-01 10:00|x"},
        {R"({"MESSAGE":[120],"_HOSTNAME":"h","SYSLOG_IDENTIFIER":"a","_PID":"7",)"
         R"("__REALTIME_TIMESTAMP":"1772359200000000"})",
         "h a[7]|03-01 10:00|x"}};
    for (const auto& [line, expected] : cases) CHECK(lines_read(line, true) == TextLines{expected});
    for (const char* bare : {"2026-03-01T10:00:00Z , 12", "2026-03-01 10:00:00 12", "INFO | x",
                             "[1772359200.000000] 64 bytes from h: icmp_seq=1", R"({"log":"cut)"})
        CHECK(lines_read(bare) == TextLines{bare});
}

TEST_CASE("input: partial lines are joined by stream, and none is lost") {
    std::string log;
    for (const char* part : {"stdout P 1 \xC2", "stderr F other", "stdout F \xB5s", "stdout P cut"})
        log += fmt::format("2026-03-01T10:00:00Z {}\n", part);
    CHECK(lines_read(log) == TextLines{"other", "1 µs", "cut"});
    CHECK(lines_read("{\"log\":\"a\"}\n{\"log\":\"b\"}\n") == TextLines{"a", "b"});
}

TEST_CASE("input: times without a year go on over New Year and February") {
    std::string log;
    for (const char* day : {"Dec 31", "Jan  1", "Dec 31", "Feb 28", "Mar  1"})
        log += fmt::format("{} 10:00:00 host app[7]: x\n", day);
    input::LineSource source(log);
    input::LogLines lines(source);
    std::vector<std::int64_t> days;
    for (input::LogLine line; lines.next(line);)
        days.push_back(line.time.value_or(WallTime{}).ns / input::ns_per_s / 86'400 - 1'095);
    CHECK(days == std::vector<std::int64_t>{0, 1, 0, 59, 60});
}

TEST_CASE("input: characters and line ends may span two blocks") {
    for (std::size_t size = 32'762; size < 32'769; ++size)
        CHECK(lines_read(std::string(size, 'x') + "🔒\r\nµ") ==
              TextLines{std::string(size, 'x') + "🔒", "µ"});
    const std::string after_zeros = std::string(3'000'000, '\0') + "a\n";
    CHECK(lines_read(after_zeros) == TextLines{"a"});
    CHECK(lines_read(gzipped(after_zeros)) == TextLines{"a"});
}

TEST_CASE("input: a line keeps its stray bytes, also inside a wrapper") {
    for (const char* line : {"caf\xe9 \x96", "app-1  | caf\xe9 \x96",
                             "{\"log\":\"caf\xe9 \x96\\n\"}", "{\"MESSAGE\":\"caf\xe9 \x96\"}"})
        CHECK(lines_read(line) == TextLines{"caf\xe9 \x96"});
}

TEST_CASE("input: a file past a limit is refused with the reason") {
    std::string streams;
    for (std::size_t i = 0; i <= input::limits::partial_lines; ++i)
        streams += fmt::format("app-{} | 2026-03-01T10:00:00Z stdout P x\n", i);
    const std::vector<std::pair<std::string, const char*>> cases{
        {std::string(input::limits::line + 1, 'x') + "\n", "longer than 16 MiB"},
        {gzipped(std::string(6 * input::limits::mebibyte, 'x')), "more than 500 times"},
        {gzipped("a\nb\n").substr(0, 14), "cut off"},
        {"PK\x03\x04 sheet", "save the sheet as CSV"},
        {streams, "in the middle of a line"}};
    for (const auto& [bytes, reason] : cases) {
        INFO(reason);
        CHECK(input::after(lines_read(bytes).back(), reason));
    }
    CHECK(input::after(input::read_document("/dev/zero").error().message, "zero bytes"));
    CHECK(input::check_json_nesting("\n" + std::string(65, '[')).error_or(Error{}).line == 2);
    CHECK(input::check_json_nesting(std::string(64, '[') + R"("\"[[")"));
}

TEST_CASE("input: lists and patterns name each file once") {
    const program::Folder folder;
    const std::string log = folder.write("gc.log", "");
    const std::string older = folder.write("gc.log.1", "");
    const std::string odd = folder.write("a,b[1]", "");
    CHECK(input::expand_paths({log + "*", older, odd}) == TextLines{log, older, odd});
    CHECK(input::expand_paths({log + ",missing"}) == TextLines{log, "missing"});
}

}  // namespace lockstep::test::file_forms
