// A user's own commands judge a worker as strictly as the matchers do.
#include "core/base/format.hpp"
#include "tests/cli/program.hpp"
#include "tests/support/rapid.hpp"
#include "tests/testing/reports.hpp"
#include "tests/testing/vain_workers.hpp"

#include <ranges>
#include <string>
#include <vector>

namespace lockstep::test::vain {
namespace {

using program::Answer;

struct Drawn {
    int workers = *rc::gen::resize(100, rc::gen::inRange(2, 4));
    int seeds = *rc::gen::resize(100, rc::gen::inRange(8, 20));
    bool has_matcher = *rc::gen::resize(100, rc::gen::arbitrary<bool>());
};

Answer answer_of(const CheckResult& result) {
    if (result.kind() == CheckResult::Kind::NotExercised) return {4, result.text()};
    return {result ? 0 : 1, result.text()};
}

/// Returns the answers of all commands and matchers, with the matchers' as exit codes.
std::vector<Answer> answers_to(const Slip& slip, const Drawn& drawn) {
    const program::Folder folder;
    std::vector<Answer> answers;
    const auto ask = [&](const std::string& command) {
        const Answer answer = program::shell(fmt::format(
            "cd {} && SLIP={} WORKERS={} {} {}/tests/own_worker {}", folder.path(), slip.name,
            drawn.workers, drawn.has_matcher ? "" : "NO_MATCHER=1", places::build_dir, command));
        RC_LOG() << slip.name << ": " << command << "\n" << answer.out;
        return answer;
    };
    answers.push_back(ask("gate --no-shrink"));
    answers.push_back(ask(fmt::format("explore --seeds {} --no-out --no-shrink", drawn.seeds)));
    answers.push_back(ask(fmt::format("lease mail --lease 1s --seeds {}", drawn.seeds)));
    for (const int part : {1, 2})
        ask(fmt::format("explore --seeds {} --shard {}/2 --out r", drawn.seeds, part));
    answers.push_back(ask("merge r"));
    const Test test = test_with(slip.name, drawn.workers);
    const Promise promise = drawn.has_matcher ? Promise(MutualExclusion()) : Promise(NoViolation());
    answers.push_back(answer_of(test.explore(drawn.seeds).check(promise)));
    RC_LOG() << answers.back().out << "\n";
    if (slip.is_for_verify)
        answers.push_back(answer_of(test_with(slip.name, drawn.workers, false)
                                        .verify({.faults = 1, .random_runs = 50})
                                        .check(promise)));
    RC_LOG() << answers.back().out << "\n";
    return answers;
}

void expect_answer(const Slip& slip, int code) {
    check_property(
        std::string(slip.name),
        [&] {
            for (const Answer& answer : answers_to(slip, {})) {
                RC_ASSERT(answer.code == code);
                RC_ASSERT(program::says(answer, slip.words));
            }
        },
        cases_of_law(1));
}

TEST_CASE("demand-laws: commands and matchers give one answer about a worker") {
    SECTION("no slip") expect_answer({"none", ""}, 0);
    for (const Slip& slip : slips | std::views::take(few_or_all(1UZ, slips_of_workers)))
        DYNAMIC_SECTION(slip.name) expect_answer(slip, 4);
}

TEST_CASE(
    "vain-checks: commands and matchers give one answer about a check or fault that tests "
    "nothing") {
    for (const Slip& slip : slips | std::views::drop(slips_of_workers) |
                                std::views::take(few_or_all(1UZ, slips.size())))
        DYNAMIC_SECTION(slip.name) expect_answer(slip, 4);
}

TEST_CASE("demand-laws: a claim that workers read protects a call, also before a status") {
    const auto with_status = [](Worker& me) {
        auto lock = me.locks().acquire("jobs");
        if (!lock) return;
        const auto job = me.store().read("claimed", lock->token());
        if (job && me.store().write("claimed", *job + 1, lock->token()) &&
            me.store().overwrite("last-runner", 1, lock->token()))
            me.call(fmt::format("job {}", *job));
    };
    workers::expect(Test().workers(2, with_status).verify({.faults = 1}).check(MutualExclusion()),
                    CheckResult::Kind::Held, {"the write of claimed"});
}

}  // namespace
}  // namespace lockstep::test::vain
