// Histories as real services and their clients make them: tests/extras/history/cases, one a file.
// The first line of each says what must be said of it.
#include "tests/extras/history/histories.hpp"

#include <algorithm>
#include <filesystem>
#include <sstream>

namespace lockstep::test::histories {
namespace {

/// What the first line says under that name; nothing if it does not have it.
std::string expected(const std::string& text, const std::string& name) {
    const std::string first = text.substr(0, text.find('\n'));
    const std::size_t at = first.find("\"" + name + "\": \"");
    if (at == std::string::npos) return "";
    const std::size_t from = at + name.size() + 5;
    return first.substr(from, first.find('"', from) - from);
}

std::vector<std::filesystem::path> files_in(const std::filesystem::path& folder) {
    std::vector<std::filesystem::path> files;
    for (const auto& entry : std::filesystem::directory_iterator(folder))
        files.push_back(entry.path());
    std::ranges::sort(files);
    return files;
}

}  // namespace

TEST_CASE("histories: each case is judged as its first line says") {
    const auto files = files_in(std::string(places::test_dir) + "/extras/history/cases");
    CHECK(!files.empty());
    for (const auto& file : files) {
        const std::string text = read_bytes(file.string());
        INFO(file.filename().string());
        const HistoryReport report = report_of(text);
        INFO(history::report_text(report, {}));
        CHECK(in_state(report, State::Violated) == expected(text, "_violated"));
        CHECK(in_state(report, State::Undecidable) == expected(text, "_undecidable"));
        const std::string held = " " + in_state(report, State::Held) + " ";
        std::istringstream codes(expected(text, "_held"));
        for (std::string code; codes >> code;) {
            INFO(code);
            CHECK(held.contains(" " + code + " "));
        }
    }
}

TEST_CASE("histories: a release that was called after the second grant explains nothing") {
    const std::string text = read_bytes(std::string(places::test_dir) +
                                        "/extras/history/cases/release-after-second-grant.jsonl");
    CHECK(of(report_of(text), PropertyId::Lock1).notes.empty());
    // One that was called before it does.
    const std::string before = line(0, "a", "acquire", "call") + line(1, "a", "acquire", "ok") +
                               line(2, "a", "release", "call") +
                               line(3, "a", "release", "unknown") +
                               line(4, "b", "acquire", "call") + line(5, "b", "acquire", "ok");
    CHECK(of(report_of(before), PropertyId::Lock1).notes.size() == 1);
}

TEST_CASE("histories: a late write is in doubt where the clocks leave it so") {
    // a and b were granted the lock 200 ms apart; b used the resource 100 ms before a wrote.
    const std::string text =
        line(0, "a", "acquire", "call", R"("ttl":1000000000)") + line(1'400, "a", "acquire", "ok") +
        line(1'500, "b", "acquire", "call", R"("ttl":1000000000)") +
        line(1'600, "b", "acquire", "ok") +
        line(1'700, "b", "write", "call", R"("resource":"db")") + line(1'800, "b", "write", "ok") +
        line(1'900, "a", "write", "call", R"("resource":"db")") + line(2'000, "a", "write", "ok");
    const auto with_error = [&](std::int64_t ms) {
        Given given;
        given.clock_error = ms * 1'000'000;
        return state(report_of(text, given), PropertyId::Fence1);
    };
    CHECK(with_error(0) == State::Violated);
    CHECK(with_error(49) == State::Violated);
    CHECK(with_error(51) == State::Undecidable);
    CHECK(with_error(150) == State::Undecidable);
}

}  // namespace lockstep::test::histories
