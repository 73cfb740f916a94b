// The report of the situations for people. Nothing here starts a program.
#include "extras/real/live/adapter/report.hpp"
#include "tests/support/catch.hpp"

#include <algorithm>
#include <functional>
#include <sstream>
#include <string>
#include <string_view>

namespace lockstep::real::live {
namespace {

/// Each situation for one server has one trial, which `fill` completes.
std::string text_of_all(const std::function<void(std::string_view, FinishedTrial&)>& fill,
                        bool is_verbose = false) {
    Setup setup;
    setup.ttl = setup.lease = seconds(2);
    setup.can_shift_clocks = true;
    Plan plan;
    Results results;
    for (const Situation& situation : situations()) {
        if (!what_is_missing(situation, setup).empty()) continue;
        FinishedTrial& one = results.trials.emplace_back();
        one.trial.play = {&situation, situation.trap ? std::optional(Target{}) : std::nullopt};
        one.choice = plan.choices.size();
        fill(situation.name, one);
        plan.choices.push_back({&situation});
        results.is_complete.push_back(true);
    }
    Report report{"a server", setup, "logs", rows_of(plan, setup, results, {}, "live")};
    report.faults = {"cuts", "pauses"};
    return report_text(report, {.paint = {}, .verbose = is_verbose});
}

void require_one_screen(const std::string& text) {
    CHECK(std::ranges::count(text, '\n') <= 30);
    std::istringstream lines(text);
    for (std::string line; std::getline(lines, line);) CHECK(line.size() <= 110);
}

bool tells(const std::string& text, std::string_view part) {
    return text.contains(part);
}

}  // namespace

TEST_CASE("adapter-report: one bug is explained once, with the names for --expect") {
    const auto fill = [](std::string_view name, FinishedTrial& one) {
        if (name == "calm") return;
        one.verdict = {Outcome::LostWithoutNeed, "lost it", "", Cause::Unrenewed};
        if (name != "long-hold") one.also_in = situation_named("long-hold");
    };
    const std::string text = text_of_all(fill);
    INFO(text);
    require_one_screen(text);
    CHECK(text.starts_with("FAILED  34 of 35 situations\n"));
    CHECK(text.find("reproduce") == text.rfind("reproduce"));
    for (const char* part : {"\nlong-hold: lost-without-need\n", "outage-paused",
                             "--expect long-hold=lost-without-need"})
        CHECK(tells(text, part));
    CHECK(tells(text_of_all(fill, true), "--situation outage-paused"));
}

TEST_CASE("adapter-report: many causes fit on a screen, and each failure is named") {
    int cause = 0;
    const std::string text = text_of_all([&](std::string_view, FinishedTrial& one) {
        if (one.trial.play.situation->has_fault())
            one.verdict = {Outcome::TwoHolders, "two", "", static_cast<Cause>(++cause % 12)};
    });
    INFO(text);
    require_one_screen(text);
    for (const Situation& situation : situations())
        if (situation.has_fault() && situation.needs <= Needs::Server)
            CHECK(tells(text, situation.name));
}

TEST_CASE("adapter-report: a pass names its faults, and all that weakens it") {
    const std::string text = text_of_all([](std::string_view name, FinishedTrial& one) {
        if (name == "request-lost") one.verdict.caveats = {"the lock stayed taken"};
        if (name == "holder-paused") one.verdict.outcome = Outcome::Blocks;
        if (name == "grant-meets-timeout") one.verdict = {Outcome::NotTested, "no limit"};
    });
    INFO(text);
    require_one_screen(text);
    CHECK(text.starts_with("PASSED"));
    for (const char* part : {"cuts, pauses", "in 33 situations: mutual exclusion",
                             "the lock stayed taken (request-lost)", "silent client: holder-paused",
                             "grant-meets-timeout (no limit)"})
        CHECK(tells(text, part));
    CHECK_FALSE(tells(text, "outage-paused"));
}

}  // namespace lockstep::real::live
