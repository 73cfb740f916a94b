#include "extras/real/verify/run/cause.hpp"

#include "tests/support/catch.hpp"

namespace lockstep::real::verify {
namespace {

RunResult run_that_ends(Outcome outcome, const std::string& complaint = "") {
    RunResult result;
    result.verdict.outcome = outcome;
    result.observed.complaint = complaint;
    return result;
}

std::string cause_beside(const RunResult& failure, const RunResult& others) {
    return cause_of({.commands = {"work"}, .copies = 2}, {.clients = 2}, failure,
                    [&](const Episode&) { return &others; })
        .text;
}

}  // namespace

TEST_CASE("verify cause: only a failure with the same words counts as the same") {
    const RunResult loud = run_that_ends(Outcome::CheckFailed, "found 2");
    const RunResult silent = run_that_ends(Outcome::CheckFailed);
    CHECK(cause_beside(loud, loud)
              .ends_with("alone fails, too. Workers that start one after the other fail, too."));
    CHECK(!cause_beside(silent, silent).contains(", too"));
    CHECK(cause_beside(loud, run_that_ends(Outcome::Stuck))
              .ends_with("end as stuck, perhaps for another reason."));
    CHECK(cause_beside(loud, {}).ends_with("one after the other pass."));
}

TEST_CASE("verify cause: requests with one excerpt are not called equal") {
    RunResult failure = run_that_ends(Outcome::CheckFailed);
    RunResult passed;
    Hint hint{.relevance = Relevance::Changed, .changes = true, .text = "SET a ..."};
    failure.observed.hints = {hint};
    hint.signature = hint.request = 1;
    passed.observed.hints = {hint};
    CHECK(cause_beside(failure, passed).ends_with("has another request like `SET a ...`."));
}

}  // namespace lockstep::real::verify
