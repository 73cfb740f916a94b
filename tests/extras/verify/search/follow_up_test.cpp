#include "extras/real/verify/search/follow_up.hpp"

#include "extras/real/verify/run/calm_runs.hpp"
#include "tests/extras/verify/search/made_up_runs.hpp"
#include "tests/support/catch.hpp"

namespace lockstep::real::verify {
namespace {

/// Test fixture: passes one run's result, `played`, to FollowUp. If FollowUp asks for another run,
/// the fixture answers with `again`.
struct FollowedCase {
    Played played{{{}, {made_up::run_of({1})}}};
    std::optional<Played> again = played;
    std::optional<Played> unskipped{};  ///< if set, the result of a rerun without time skips
    std::vector<Episode> further_runs{};
    bool is_tried = false;

    Report settled() {
        Subject subject = made_up::subject_with(1, {FaultKind::Kill});
        subject.application.stop_after = seconds(10);
        const Observed first = made_up::run_of({1});
        Report report;
        Ledger ledger(report, subject, false);
        Remarks remarks(subject.application);
        Frontier frontier;
        CaseList list(subject.application, first, 1, frontier);
        Controls controls(subject.setup, subject.application, first,
                          [](const Episode&) { return std::nullopt; });
        FollowUp follow_up({subject.application, first, report, ledger, remarks, list, controls},
                           [this](const Episode& episode, const char*) {
                               further_runs.push_back(episode);
                               return episode.unskipped_from && unskipped ? unskipped : again;
                           });
        Case one{RandomSeed{1}, {Lane::Groups}};
        const bool needs_runs = follow_up.needs_runs(played);
        is_tried = follow_up.settle(one, together(subject.application), played);
        CHECK(needs_runs == !further_runs.empty());
        ledger.finish(controls);
        return report;
    }

    /// Fakes a run in which a jump of simulated time let a lease expire while its holder was still
    /// renewing it. The number 7 stands for the lease's key.
    void skip_a_renewal() {
        played.result.observed.skip = Skip{seconds(1), {{1, {7}, true}}, {{2, {7}, true}}, 1};
    }

    /// Fakes a run that fails the user's check at the normal end (option --for), but passes when
    /// the workers get more time. Their last request comes `after` the normal end.
    static void recover(Played& one, Duration after) {
        Observed& run = one.result.observed;
        one.result.excused = {Outcome::CheckFailed};
        run.recovery = Recovery{seconds(900)};
        run.overtime_from = seconds(10);
        run.places.back().at = run.overtime_from + after;
        run.hints = {{.first_receive = run.places.size() - 1, .shape = 5, .is_new = true}};
    }

    Observed& end_again_as(Outcome outcome) {
        RunResult& result = again.emplace().result;
        result.kind = name_of(result.verdict.outcome = outcome);
        return result.observed;
    }
};

std::string excuse_in(const Report& report) {
    REQUIRE(report.set_aside.size() == 1);
    CHECK(report.failed() == 0);
    return report.set_aside[0].group + ": " + report.set_aside[0].excuse;
}

}  // namespace

TEST_CASE("follow-up: a plain pass needs no further run") {
    FollowedCase one;
    CHECK(one.settled().cases.at(0).result == "passed");
    CHECK(one.further_runs.empty());
}

TEST_CASE("follow-up: the run without skips decides about a pass after a skip") {
    FollowedCase one;
    one.skip_a_renewal();
    SECTION("it passes, too") {
        CHECK(one.settled().set_aside.empty());
        CHECK(one.further_runs.at(0).unskipped_from == seconds(1));
    }
    SECTION("it hangs") {
        one.end_again_as(Outcome::Stuck).last_loops = {{1, {7}, true}};
        CHECK(excuse_in(one.settled()).starts_with("skipped-time"));
    }
    SECTION("it fails the check") {
        one.end_again_as(Outcome::CheckFailed);
        CHECK(one.settled().failed() == 1);
    }
    SECTION("it is interrupted") {
        one.again.reset();
        CHECK(one.settled().cases.empty());
        CHECK_FALSE(one.is_tried);
    }
}

TEST_CASE("follow-up: a pass without skips excuses a failure only if its faults strike alike") {
    FollowedCase one;
    RunResult& failure = one.played.result;
    failure.kind = name_of(failure.verdict.outcome = Outcome::CheckFailed);
    failure.observed.struck_at = {seconds(1), seconds(200)};
    failure.observed.skipped_earlier = seconds(100);
    one.again = one.played;
    Observed& passed = one.unskipped.emplace().result.observed;
    passed.struck_at = failure.observed.struck_at;
    SECTION("they do") {
        CHECK(excuse_in(one.settled()).starts_with("failed-by-skip"));
    }
    SECTION("the second one strikes an earlier poll") {
        passed.struck_at[1] = seconds(90);
        CHECK(one.settled().failed() == 1);
    }
    SECTION("they had to be shortened, so the case proves nothing") {
        failure.observed.skipped_earlier = seconds(80'000);
        CHECK(one.settled().coverage.not_judged == 1);
    }
}

TEST_CASE("follow-up: a late recovery gets a longer --for only if time alone brings nothing new") {
    FollowedCase one;
    FollowedCase::recover(one.played, seconds(200));
    CHECK(excuse_in(one.settled()).contains("set --for 271s"));
    one.again = one.played;
    CHECK(excuse_in(one.settled()).starts_with("more-rounds"));
}

TEST_CASE("follow-up: a recovery that needs a skip gets no longer --for, and is no failure") {
    FollowedCase one;
    one.skip_a_renewal();
    FollowedCase::recover(one.played, seconds(800));
    SECTION("the check fails without skips") {
        one.end_again_as(Outcome::CheckFailed);
        const std::string excuse = excuse_in(one.settled());
        CHECK(excuse.starts_with("skipped-time"));
        CHECK(!excuse.contains("--for"));
    }
    SECTION("the workers recover without skips, too") {
        FollowedCase::recover(one.unskipped.emplace(one.played), seconds(200));
        CHECK(excuse_in(one.settled()).contains("set --for 271s"));
    }
    SECTION("nobody waited for the data that was being renewed") {
        one.end_again_as(Outcome::CheckFailed);
        one.played.result.observed.skip = Skip{seconds(1), {{1, {7}, true}}, {{2, {8}, true}}, 1};
        CHECK(excuse_in(one.settled()).starts_with("slow-recovery"));
    }
}

}  // namespace lockstep::real::verify
