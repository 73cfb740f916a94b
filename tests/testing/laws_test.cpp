// The laws of verify(), from docs/test-your-code.md.
#include "tests/support/effort.hpp"
#include "tests/support/rapid.hpp"
#include "tests/testing/generated_workers.hpp"

#include <map>
#include <set>
#include <sstream>
#include <string>

namespace lockstep::test::generated {
namespace {

using Kind = CheckResult::Kind;

Kind verdict_on(const Design& design) {
    const CheckResult result =
        test_of(design)
            .verify({.turns = 2, .faults = 1, .rounds = 1, .random_runs = 10})
            .check(design.work == Work::Switch || design.work == Work::Mails ||
                           design.work == Work::Rebuild
                       ? Promise(MutualExclusion())
                       : Promise(NoLostUpdate()));
    RC_LOG() << design << "\n" << result << "\n";
    return result.kind();
}

/// What the workers of all runs have seen happen to the calls around their job.
using Fates = std::map<int, std::set<std::string>>;

void make_counted_call(Worker& me, Lock& lock, int number, Fates& fates) {
    struct Witness {
        std::set<std::string>& seen;
        ~Witness() {
            if (std::uncaught_exceptions() > 0) seen.insert("crash");
        }
    };
    const Witness witness{fates[number]};
    const bool was_held = lock.held();
    const std::string name = "step " + std::to_string(number) + " of " + me.new_id();
    const Answer answer =
        number % 2 == 0 ? me.call(name, name) : me.store().overwrite("step", name, lock.token());
    if (answer.refused && lock.held()) witness.seen.insert("refusal");
    if (answer.timed_out) witness.seen.insert("timeout");
    if (was_held && !lock.held()) witness.seen.insert("loss");
}

}  // namespace

TEST_CASE("verify-laws: unrelated things change no verdict") {
    check_property(
        "unrelated things",
        [] {
            Design design = any_design();
            const Kind plain = verdict_on(design);
            RC_ASSERT(plain == (design.is_right ? Kind::Held : Kind::Violated));
            design.prefix = one_of<std::string>("", "v1/", "2", "worker-a ", "1001-");
            design.look =
                one_of(Look::None, Look::Key, Look::Service, Look::Stopping, Look::OwnLock);
            design.neighbours = one_of(0, 1, 2);
            design.neighbours_first = one_of(false, true);
            RC_ASSERT(verdict_on(design) == plain);
        },
        cases_of_law(few_or_all(2, 12)));
}

TEST_CASE("verify-laws: a longer job hides no bug") {
    check_property(
        "a longer job",
        [] {
            Design design = any_design();
            design.is_right = false;
            design.neighbours = one_of(0, 2);
            RC_ASSERT(verdict_on(design) == Kind::Violated);
            design.job.rounds += one_of(0, 4, 20);
            design.job.sleep += one_of<std::chrono::milliseconds>(0s, 3s, 30s);
            design.job.has_heartbeat = design.job.has_heartbeat || one_of(false, true);
            RC_ASSERT(verdict_on(design) == Kind::Violated);
        },
        cases_of_law(few_or_all(2, 12)));
}

TEST_CASE("verify-laws: each call outside a loop meets each fault") {
    check_property(
        "coverage",
        [] {
            const Job job{one_of(0, 2, 6, 40), one_of<std::chrono::milliseconds>(100ms, 3s, 30s),
                          one_of(false, true)};
            const int before = one_of(0, 1, 2);
            const int calls = before + one_of(1, 2);
            Fates fates;
            Test test = Test().workers(one_of(1, 2), [=, &fates](Worker& me) {
                auto lock = me.locks().acquire("job");
                for (int call = 0; lock && call < calls; ++call) {
                    if (call == before) do_job(me, job, "");
                    make_counted_call(me, *lock, call, fates);
                }
            });
            if (one_of(false, true))
                test = test.workers(2, [](Worker& me) { take_turn(me, {.prefix = "other "}); });
            const CheckResult result =
                test.verify({.turns = 1, .faults = 1, .rounds = 2, .random_runs = 0})
                    .check(NoLostUpdate());
            RC_LOG() << Design{.job = job} << ", " << before << " of " << calls << " calls first\n"
                     << result << "\n";
            RC_ASSERT(result.kind() == Kind::Held);
            const std::set<std::string> all{"crash", "loss", "refusal", "timeout"};
            for (int call = 0; call < calls; ++call) RC_ASSERT(fates[call] == all);
            std::istringstream text(result.text());
            std::set<std::string> words;
            for (std::string word; text >> word;) words.insert(word);
            if (job.rounds == 40) RC_ASSERT(words.contains("loops"));
        },
        cases_of_law(few_or_all(1, 8)));
}

}  // namespace lockstep::test::generated
