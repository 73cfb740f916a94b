// How the results of seeds add up. Nothing here needs the sandbox.
#include "extras/real/episodes/programs.hpp"
#include "extras/real/live/seeds/merge_json.hpp"
#include "extras/real/live/seeds/seeds_report.hpp"
#include "tests/cli/program.hpp"
#include "tests/support/catch.hpp"

#include <cstdint>
#include <cstdlib>
#include <filesystem>
#include <optional>
#include <sstream>
#include <string>
#include <vector>

namespace lockstep::real::live {
namespace {

using harness::ExitCode;

Played run_with(Outcome outcome, std::uint64_t grants = 9, std::uint64_t fired = 2) {
    Played played;
    played.result.verdict = {outcome, "the verdict"};
    played.result.grants = grants;
    played.result.faults = {{"pause", 3, fired, 3 - fired}};
    if (played.failed()) {
        played.result.kind = real::name_of(outcome);
        played.repeats = true;
    }
    return played;
}

SeedsReport report_of(const std::vector<Played>& runs, const std::vector<std::string>& known = {},
                      std::optional<harness::Shard> shard = {}) {
    Subject subject;
    subject.known = known;
    SeedsReport report = empty_report({}, subject, {1, runs.size()}, shard);
    for (std::uint64_t i = 0; i < report.seeds.count; ++i) {
        const std::uint64_t seed = report.seeds.first + i;
        report.add({seed, 2, seconds(1)}, runs[seed - 1]);
    }
    return report;
}

bool summary_has(const SeedsReport& report, const std::string& text) {
    std::istringstream words(summary_text(report, {}));
    std::string unwrapped;
    for (std::string word; words >> word;) unwrapped += word + " ";
    return unwrapped.contains(text);
}

}  // namespace

TEST_CASE("seeds: only seeds that exercised the lock pass") {
    const Played good = run_with(Outcome::Passed);
    CHECK(report_of({good, good}).exit_code() == ExitCode::AsExpected);
    CHECK(summary_has(report_of({good, good}), "4 of 6 fired: 4 pause"));
    CHECK(summary_has(report_of({good}), "cut, delay, reset"));
    CHECK(report_of({}).exit_code() == ExitCode::Undecided);

    const Played still = run_with(Outcome::Passed, 1);
    const Played calm = run_with(Outcome::Passed, 9, 0);
    for (const auto& runs : {std::vector{still}, std::vector{calm}, std::vector{still, calm},
                             std::vector{run_with(Outcome::DidNotHit)}}) {
        CHECK(report_of(runs).exit_code() == ExitCode::Inconclusive);
        CHECK(report_junit(report_of(runs)).contains("<error"));
    }
    CHECK(report_of({still, still}, {}, {{1, 2}}).exit_code() == ExitCode::Inconclusive);
    CHECK(summary_has(report_of({good, run_with(Outcome::ServerLimit)}), "server-limit in seed 2"));
}

TEST_CASE("seeds: reports keep the reasons of doubtful seeds, and the missing calls") {
    Played missed = run_with(Outcome::DidNotHit);
    missed.result.lacks = {"python3 called frob"};
    const SeedsReport report = report_of({run_with(Outcome::Passed), missed, missed});
    CHECK(summary_has(report, "2 seeds: the verdict"));
    CHECK(report_json(report).contains(
        R"("did_not_hit":[{"text":"the verdict","seeds":2}],"lacks":[{)"));
    CHECK(report_junit(report).contains("python3 called frob"));
    CHECK(report.command_for(2).contains(" --ttl 2s "));
}

TEST_CASE("seeds: a repro names a file of the project, and hashes what the commands use") {
    const test::program::Folder folder;
    const std::string module = std::filesystem::canonical(folder.write("module.py", "pass"));
    Setup setup;
    setup.command = "python3 -m module $SHLVL";
    const auto before = std::filesystem::current_path();
    std::filesystem::current_path(folder.path());
    ::setenv("SHLVL", "7", 1);
    const Programs one = programs_of(setup, {module});
    ::setenv("SHLVL", "8", 1);
    const Programs other = programs_of(setup, {module});
    std::filesystem::current_path(before);
    CHECK(one.hashes.contains("./module.py"));
    CHECK(one.environment != other.environment);
}

TEST_CASE("seeds: a seed without a verdict is never a pass") {
    const Played good = run_with(Outcome::Passed);
    Played broken;
    broken.result.error = "it spins";
    CHECK(report_of({good, broken}).exit_code() == ExitCode::BadInput);
    CHECK(report_of({broken, run_with(Outcome::Stuck)}).exit_code() == ExitCode::Violated);
    CHECK(report_of({good, {.result = {}, .timed_out = true}}).exit_code() == ExitCode::Undecided);
}

TEST_CASE("seeds: an expected failure passes alone, and has to come") {
    const Played good = run_with(Outcome::Passed);
    const Played late = run_with(Outcome::ToldLate);
    CHECK(report_of({good, late}).exit_code() == ExitCode::Violated);
    CHECK(report_of({good, late}, {"told-late"}).exit_code() == ExitCode::AsExpected);
    CHECK(report_of({run_with(Outcome::TwoHolders), late}, {"told-late"}).failed() == 1);
    CHECK(report_of({good, good}, {"told-late"}).exit_code() == ExitCode::Inconclusive);
    CHECK(report_of({good, good}, {"told-late"}, {{1, 2}}).exit_code() == ExitCode::AsExpected);
}

TEST_CASE("seeds: the example of a failure is the first seed that repeats") {
    Played once = run_with(Outcome::TwoHolders);
    once.repeats = false;
    const Played twice = run_with(Outcome::TwoHolders);
    const SeedsReport report = report_of({once, once, twice, twice});
    REQUIRE(report.findings.size() == 1);
    CHECK(report.findings.front().run == 3);
    CHECK(report.failed() == 4);
    CHECK(report_of({once}).findings.front().again.empty());
}

TEST_CASE("seeds: merged shards give the report of one machine") {
    const test::program::Folder folder;
    const Played good = run_with(Outcome::Passed);
    const Played bad = run_with(Outcome::TwoHolders);
    const auto shard_file = [&](const std::vector<Played>& runs, std::uint64_t index) {
        return folder.write(std::to_string(runs.size()) + "-" + std::to_string(index) + ".json",
                            report_json(report_of(runs, {"stuck"}, {{index, 2}})));
    };
    const std::vector runs{good, bad, run_with(Outcome::ServerLimit), bad, good};
    const std::string first = shard_file(runs, 1);
    const std::string second = shard_file(runs, 2);
    const auto merged = merged_report({second, first}, false);
    REQUIRE(merged);
    CHECK(report_json(merged.value()) == report_json(report_of(runs, {"stuck"})));
    CHECK(folder.lockstep_says("merge 5-1.json 5-2.json").code == 1);
    folder.write("one.JSON", folder.read("5-1.json"));
    folder.write("two", folder.read("5-2.json"));
    CHECK(folder.lockstep_says("merge one.JSON two").code == 1);

    const auto error_of = [](const std::vector<std::string>& paths) {
        const auto result = merged_report(paths, false);
        return result ? "" : result.error().message;
    };
    const std::string other = shard_file({good, good}, 2);
    CHECK(error_of({first}).starts_with("found 1 of 2 parts"));
    CHECK(error_of({first, first}).starts_with("part 1 is given twice"));
    CHECK(error_of({first, other}).starts_with("found another command"));
    CHECK(
        error_of({folder.write("c.json", "{\"exploration\": 1}")}).starts_with("found no report"));
    SeedsReport early = report_of(runs, {"stuck"}, {{2, 2}});
    early.rows.pop_back();
    const std::string unfinished = folder.write("early.json", report_json(early));
    CHECK(error_of({first, unfinished}).starts_with("found results of 4 of 5 seeds"));
    CHECK(merged_report({first, unfinished}, true));
    // No shard has the expected failure, and only the whole can tell.
    shard_file({good, good}, 1);
    CHECK(folder.lockstep_says("merge 2-1.json 2-2.json").code == 4);
}

TEST_CASE("seeds: a merged report still says what its kind of lock was not tested for") {
    const test::program::Folder folder;
    const bool is_wrapper = GENERATE(false, true);
    SeedsReport shard = report_of({run_with(Outcome::Passed)});
    shard.subject.setup.is_wrapper = is_wrapper;
    const auto merged = merged_report({folder.write("a.json", report_json(shard))}, false);
    REQUIRE(merged);
    CHECK(summary_has(merged.value(), "dies without its job") == is_wrapper);
}

}  // namespace lockstep::real::live
