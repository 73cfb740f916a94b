// Writes the same pauses in many forms, and expects the same result.
#include "core/base/format.hpp"
#include "tests/cli/program.hpp"
#include "tests/extras/advisor/logs/program_logs.hpp"

#include <random>
#include <sstream>

namespace lockstep::test::program_logs {
namespace {

/// {0}: uptime in seconds, {1}: wall time, {2}: number, {3}: length in ms, {4}: in s, {5}: in ns.
constexpr std::array pause_forms{
    "[{0}.000s][info][gc] GC({2}) Pause Young (Normal) 9M->1M(9M) {3}ms\n",
    "[{1}+0000] GC({2}) Pause Full (x)\n[{1}+0000] GC({2}) Pause Full (x) 9M->1M(9M) {3}ms\n",
    "[{0}000ms][info][safepoint] Safepoint \"A\", Time since last: 1 ns, Total: {5} ns\n",
    "[{0}.000s][info][gc] Allocation Stall (main) {3}ms\n",
    "{0}.000: Total time for which application threads were stopped: {4} seconds\n",
    "{1}+0000: {0}.000: #{2}: [GC (x) [PSYoungGen: 9K->1K(9K)] 9K->1K(9K), {4} secs]\n",
    "{0}.000: [Full GC (x) {0}.001: [GC concurrent-mark-end, 99.0 secs]\n{0}.002: [GC "
    "concurrent-mark-start]\n 9M->1M(9M), {4} secs]\n",
    "{0},000: [GC[YG occupancy: 1 K (9 K)]\n{0},000: [GC [ParNew\n: 9K->1K(9K), 0,0001 secs], "
    "0,0002 secs]\n[Rescan, 0,0001 secs], {4} secs]\n",
    "{0}.000: [Pause Final Mark, {3} ms]\n",
    "<exclusive-start id=\"{2}\">\n<exclusive-end timestamp=\"{1}\" durationms=\"{3}\" />\n",
    "[7:0x10] {0}000 ms: Scavenge 9.0 (9.0) -> 1.0 (9.0) MB, pooled: 0 MB, {3} / 0.00 ms  task\n",
    "[7:0x10] {0}000 ms: pause={3} mutator=1.0 gc=s\n",
    "gc {2} @{0}.000s 1%: {3}+99+0 ms clock, 1+1/1/1+1 ms cpu\n",
};

/// {0}: the line, {1}: wall time, {2}: time of day, {3}: the process. The last three name it.
constexpr std::array line_wrappers{
    "{0}\n",
    "{0} \r\n",
    "{1}000000Z {0}\n",
    "{1}000000Z stdout F {0}\n",
    "app-{3}  | {0}\n",
    "[pod/web-{3}/app] {1}000000Z {0}\n",
    "Mar  1 {2} host app[{3}]: {0}\n",
};

constexpr std::array program_output{
    "INFO served a request", "[main] Pause consumer for 50000ms",
    "[15ms] GET /",          "[2020-01-01 00:00:00,000] INFO [GC Daemon] ready",
    "{\"msg\":\"ok\"}",
};

/// The lines of pause number `i`. Pauses are ten minutes apart.
std::vector<std::string> pause_lines(const char* form, const char* wrapper, std::size_t i,
                                     std::int64_t us, int process = 1,
                                     const std::string& before = "") {
    const std::string clock = fmt::format("{:02}:{}0:00", i / 6, i % 6);
    const std::string wall = "2026-03-01T" + clock + ".000";
    std::istringstream text(
        before + fmt::format(fmt::runtime(form),
                             600 * i + 5'000 * static_cast<std::size_t>(process), wall, i,
                             fmt::format("{}.{:03}", us / 1'000, us % 1'000),
                             fmt::format("{}.{:06}", us / 1'000'000, us % 1'000'000), us * 1'000));
    std::vector<std::string> lines;
    for (std::string line; std::getline(text, line);)
        lines.push_back(fmt::format(fmt::runtime(wrapper), line, wall, clock, process));
    return lines;
}

std::string text_of(const std::vector<std::string>& lines) {
    std::string text;
    for (const std::string& line : lines) text += line;
    return text;
}

Micros drawn_pauses(std::mt19937& random) {
    Micros all(2 + random() % 20);
    for (std::int64_t& us : all) us = static_cast<std::int64_t>(1'000 + random() % 9'000'000);
    return all;
}

unsigned form_seeds() {
    return std::getenv("LOCKSTEP_LONG_TESTS") != nullptr ? 2'000 : 182;
}

}  // namespace

TEST_CASE("data: the form, the wrapper and other output do not change the pauses") {
    for (unsigned seed = 0; seed < form_seeds(); ++seed) {
        std::mt19937 random(seed);
        const Micros pauses = drawn_pauses(random);
        std::string text;
        for (std::size_t i = 0; i < pauses.size(); ++i)
            text += text_of(
                pause_lines(pause_forms[seed % pause_forms.size()],
                            line_wrappers[seed % line_wrappers.size()], i, pauses[i], 1,
                            std::string(program_output[random() % program_output.size()]) + "\n"));
        INFO("seed " << seed << "\n" << text.substr(0, 600));
        const auto series = series_in(text);
        REQUIRE(micros_of(series) == pauses);
        REQUIRE(minutes_of(series) == 10 * (std::ssize(pauses) - 1));
        REQUIRE(unreadable_line(series) == 0);
    }
}

TEST_CASE("data: containers whose lines alternate keep their own records and clocks") {
    for (unsigned seed = 0; seed < form_seeds(); ++seed) {
        std::mt19937 random(seed);
        const char* form = pause_forms[seed % pause_forms.size()];
        const char* wrapper = line_wrappers[line_wrappers.size() - 1 - seed % 3];
        Micros pauses = drawn_pauses(random);
        const std::size_t each = pauses.size() / 2;
        pauses.resize(2 * each);
        std::string text;
        for (std::size_t i = 0; i < each; ++i) {
            const auto first = pause_lines(form, wrapper, i, pauses[i], 1);
            const auto second = pause_lines(form, wrapper, i, pauses[each + i], 2);
            for (std::size_t line = 0; line < first.size(); ++line)
                text += first[line] + second[line];
        }
        INFO("seed " << seed << "\n" << text.substr(0, 600));
        const auto series = series_in(text);
        REQUIRE(std::ranges::is_permutation(micros_of(series), pauses));
        REQUIRE(minutes_of(series) == 10 * (std::ssize(pauses) - 2));
        REQUIRE(series.files.size() == 1);
    }
}

TEST_CASE("data: rotated files may be given in any order") {
    const program::Folder folder;
    for (unsigned seed = 0; seed < form_seeds() / 2; ++seed) {
        std::mt19937 random(seed);
        const Micros pauses = drawn_pauses(random);
        std::array<std::string, 5> texts;
        for (std::size_t i = 0; i < pauses.size(); ++i)
            texts[i * 4 / pauses.size()] +=
                text_of(pause_lines(pause_forms[seed % pause_forms.size()],
                                    line_wrappers[seed % line_wrappers.size()], i, pauses[i]));
        std::vector<std::string> files;
        for (const std::string& text : texts) {
            files.push_back(folder.write(fmt::format("gc.log.{}", files.size()), text));
            std::swap(files.back(), files[random() % files.size()]);
        }
        INFO("seed " << seed);
        REQUIRE(micros_of(single(lockstep::logs::read_series(files, {}))) == pauses);
    }
}

TEST_CASE("data: the quiet files of a rotated set get one note, without advice") {
    const program::Folder folder;
    std::vector<std::string> files{folder.write(
        "gc.log",
        "[9.0s][info][gc] GC(1) Pause Young (Normal) (G1 Evacuation Pause) 9M->2M(64M) 40.0ms\n")};
    for (const char* name : {"gc.log.00", "gc.log.01", "gc.log.02"})
        files.push_back(folder.write(name, "[0.1s][info][gc] Using G1\n"));
    const std::vector<std::string> notes = single(lockstep::logs::read_series(files, {})).notes;
    const auto notes_with = [&notes](const char* words) {
        return std::ranges::count_if(notes,
                                     [&](const std::string& note) { return note.contains(words); });
    };
    CHECK(notes_with("and 2 more have no measurements") == 1);
    CHECK(notes_with("nothing was found") == 0);
}

TEST_CASE("data: a pause that is cut off near its length is read or reported") {
    for (const char* form : pause_forms) {
        const std::string first = text_of(pause_lines(form, "{0}\n", 0, 1'000));
        const std::string last = text_of(pause_lines(form, "{0}\n", 1, 87'654'321));
        for (std::size_t size = last.rfind("87"); size < last.size(); ++size) {
            INFO(last.substr(0, size));
            const auto series = series_in(first + last.substr(0, size));
            CHECK((micros_of(series).back() == 87'654'321 || unreadable_line(series) > 0));
        }
    }
}

}  // namespace lockstep::test::program_logs
