#include "tests/extras/history/histories.hpp"

#include <map>

/// Histories that consist of several files.
namespace lockstep::test::histories {
namespace {

/// Judges a.jsonl, b.jsonl, ... with these texts.
Result<HistoryReport> merged(const std::vector<std::string>& texts, const Given& given = {}) {
    std::vector<history::HistoryFile> files;
    std::vector<std::FILE*> open;
    for (const std::string& text : texts) {
        open.push_back(std::tmpfile());
        REQUIRE(open.back() != nullptr);
        REQUIRE(std::fwrite(text.data(), 1, text.size(), open.back()) == text.size());
        std::rewind(open.back());
        const auto letter = static_cast<char>('a' + files.size());
        files.push_back({::fileno(open.back()), std::string(1, letter) + ".jsonl"});
    }
    auto result = history::judge_files(files, given);
    for (std::FILE* file : open) std::fclose(file);
    return result;
}

void refused(const std::vector<std::string>& texts, const std::string& file, int at,
             const std::string& because, const Given& given = {}) {
    const auto result = merged(texts, given);
    REQUIRE(!result.has_value());
    INFO(result.error().message);
    CHECK(result.error().file == file);
    CHECK(result.error().line == at);
    CHECK(result.error().message.contains(because));
}

std::string header(const std::string& settings) {
    return R"({"lockstep_history":1,)" + settings + "}\n";
}

/// One process holds the lock from `from` to `to`, in ms.
std::string holds(const std::string& process, std::int64_t from, std::int64_t to) {
    return line(from, process, "acquire", "call", R"("lock":"job")") +
           line(from + 1, process, "acquire", "ok") +
           line(to, process, "release", "call", R"("lock":"job")") +
           line(to + 1, process, "release", "ok");
}

}  // namespace

TEST_CASE("histories: one file for each process gives the verdicts of the whole history") {
    for (const char* fencing : {"fenced", "none"}) {
        const Written run =
            written("pause-past-lease", {std::string("resource.fencing=") + fencing});
        const std::vector<std::string> lines = lines_of_text(run.text);
        std::map<std::string, std::string> of_process;
        for (std::size_t i = 1; i < lines.size(); ++i) {
            const std::size_t from = lines[i].find("\"process\":");
            std::string& text = of_process[lines[i].substr(from, lines[i].find(',', from) - from)];
            if (text.empty()) text = lines.front() + "\n";
            text += lines[i] + "\n";
        }
        REQUIRE(of_process.size() > 2);
        std::vector<std::string> texts;
        for (const auto& [process, text] : of_process) texts.push_back(text);
        const HistoryReport whole = report_of(run.text);
        const auto parts = merged(texts);
        REQUIRE(parts.has_value());
        const HistoryReport& report = parts.value();
        CHECK(report.operations == whole.operations);
        CHECK(report.processes == whole.processes);
        REQUIRE(report.findings.size() == whole.findings.size());
        for (std::size_t i = 0; i < whole.findings.size(); ++i) {
            CHECK(report.findings[i].state == whole.findings[i].state);
            CHECK(report.findings[i].checks == whole.findings[i].checks);
            CHECK(report.findings[i].violation.text == whole.findings[i].violation.text);
        }
        CHECK(in_state(report, State::Violated) ==
              (std::string(fencing) == "none" ? "FENCE-1 FENCE-2" : ""));
    }
}

TEST_CASE("histories: two holders in two files are found, and the evidence names both files") {
    const std::vector<std::string> texts{holds("x", 0, 30), holds("y", 10, 20)};
    const auto result = merged(texts);
    REQUIRE(result.has_value());
    CHECK(state(result.value(), PropertyId::Lock1) == State::Violated);
    const std::string text = history::report_text(result.value(), {});
    CHECK(text.find("2 files  4 operations of 2 processes") == 0);
    CHECK(text.contains("a.jsonl:2  a.jsonl:3  b.jsonl:2"));
    const std::string json = history::report_json(result.value());
    CHECK(json.contains(R"("files":["a.jsonl","b.jsonl"])"));
    CHECK(json.contains(R"("lines":[2,2,3],"files":["a.jsonl","b.jsonl","a.jsonl"])"));
    CHECK(merged({holds("x", 0, 30), holds("y", 40, 50)}).value().any(State::Violated) == false);
}

TEST_CASE("histories: settings of several files must agree") {
    const std::string x = holds("x", 0, 30);
    const std::string y = holds("y", 40, 50);
    refused({header(R"("ttl":5000000)") + x, header(R"("ttl":6000000)") + y}, "b.jsonl", 1,
            "ttl: found 6 ms, but a.jsonl says 5 ms");
    refused({header(R"("drift_ppm":5)") + x, y, header(R"("drift_ppm":6)")}, "c.jsonl", 1,
            "drift_ppm: found 6 ppm, but a.jsonl says 5 ppm");
    refused({x, header(R"("lost":"exact")") + y}, "a.jsonl", 0, "lost: b.jsonl says exact");
    Given given;
    given.ttl = 7'000'000;
    const auto decided =
        merged({header(R"("ttl":5000000)") + x, header(R"("ttl":6000000)") + y}, given);
    REQUIRE(decided.has_value());
    CHECK(decided.value().terms.ttl == 7'000'000);
    // One file speaks for all.
    const auto one = merged({x, header(R"("ttl":6000000,"lost":"told")") + y});
    REQUIRE(one.has_value());
    CHECK(one.value().terms.ttl == 6'000'000);
}

TEST_CASE("histories: errors in one of several files") {
    const std::string x = holds("x", 0, 30);
    refused({x, holds("y", 10, 20) + "oops\n"}, "b.jsonl", 5, "found 'oops'");
    refused({x, line(5, "y", "release", "ok")}, "b.jsonl", 1, "has no open release");
    // Two processes with one name could hold the lock together, and nobody would notice.
    refused({holds("x", 10, 20), x}, "b.jsonl", 3, "process x has lines in a.jsonl at the same");
    CHECK(merged({holds("x", 40, 50), x}).has_value());
    refused({line(0, "x", "acquire", "call"), line(1, "x", "acquire", "call")}, "b.jsonl", 1,
            "the acquire called at line 1 of another file");
    const std::int64_t since_1970 = 1'700'000'000'000;
    refused({holds("y", since_1970, since_1970 + 5), x}, "a.jsonl", 1, "more than a year after");
    refused({"", "\n"}, "a.jsonl", 0, "no operation");
    CHECK(merged({"", x}).has_value());
}

TEST_CASE("histories: a version that is seen before it is written shows that clocks differ") {
    const auto write = [](std::int64_t at, const std::string& process, int version) {
        const std::string from = std::to_string(version - 1);
        return line(at, process, "read", "call", R"("resource":"db")") +
               line(at + 1, process, "read", "ok", R"("version":)" + from) +
               line(at + 2, process, "write", "call", R"("resource":"db","read_version":)" + from) +
               line(at + 3, process, "write", "ok", R"("version":)" + std::to_string(version));
    };
    const auto difference = [&](std::int64_t second, const Given& given = {}) {
        const auto report =
            merged({write(1000, "a", 1) + write(1100, "a", 3), write(second, "b", 2)}, given);
        REQUIRE(report.has_value());
        return report.value().clocks_differ;
    };
    CHECK(!difference(1050));
    const auto slow =
        difference(950);  // b has seen version 1 at 951, and a asks to write it at 1002
    REQUIRE(slow);
    CHECK(slow->at_least == 51'000'000);
    CHECK(slow->evidence.text ==
          "process b had seen version 1 of resource db before process a asked to write it");
    CHECK(slow->evidence.lines.size() == 2);
    const auto fast = difference(1200);  // a has seen version 2 at 1101, and b asks for it at 1202
    REQUIRE(fast);
    CHECK(fast->at_least == 101'000'000);
    Given given;
    given.clock_error = 51'000'000;
    CHECK(!difference(1200, given));
}

}  // namespace lockstep::test::histories
