#include "harness/meters/findings.hpp"
#include "scenarios/world/audited.hpp"
#include "sim/fiber.hpp"
#include "tests/support/catch.hpp"

#include <string>
#include <vector>

namespace lockstep::test::early_warnings {

using properties::PropertyId;
using properties::Verdict;
using world::Judge;

/// A run in which both audits have given an early warning.
struct WarnedRun {
    WarnedRun() {
        recorder.attach(simulated);
        warn(Judge::Audits);
        warn(Judge::Http);
    }
    void warn(Judge judge) {
        world::always_audited(recorder, judge, {},
                              [] { throw audit::Objection("deadline-within-lease", "late"); });
    }
    void object(Judge judge, const char* promise) {
        world::audited(recorder, judge, {}, [&] { throw audit::Objection(promise, "wrong"); });
    }
    /// Returns the verdict of AUDIT-1.
    Verdict verdict_beside(Verdict of_time6, const std::vector<std::string>& intended = {},
                           bool is_stuck = false) const {
        std::vector<properties::Report> reports;
        for (const PropertyId id : properties::all_properties()) reports.emplace_back().id = id;
        reports.at(static_cast<std::size_t>(PropertyId::Time6)).verdict = of_time6;
        harness::add_findings(recorder, reports);
        harness::drop_needless_warnings(recorder, intended, is_stuck, reports);
        return reports.at(static_cast<std::size_t>(PropertyId::Audit1)).verdict;
    }

    sim::StackPool stacks;
    world::Recorder recorder;
    sim::World simulated{1, stacks, recorder, {}};
};

TEST_CASE("audit: the first other objection replaces an early warning, and stays") {
    const Judge judge = GENERATE(Judge::Audits, Judge::Http);
    WarnedRun run;
    run.object(judge, "first");
    run.object(judge, "second");
    run.warn(judge);
    CHECK(run.recorder.findings(judge).promise == "first");
    CHECK(run.recorder.findings(judge).violations == 1);
}

TEST_CASE("audit: an early warning is dropped only if the run fails without it") {
    WarnedRun run;
    CHECK(run.verdict_beside(Verdict::Held) == Verdict::Violated);
    CHECK(run.verdict_beside(Verdict::Excused) == Verdict::Violated);
    CHECK(run.verdict_beside(Verdict::Violated, {"TIME-6"}) == Verdict::Violated);
    CHECK(run.verdict_beside(Verdict::Violated) == Verdict::NotExercised);
    CHECK(run.verdict_beside(Verdict::Held, {}, true) == Verdict::NotExercised);
    run.object(Judge::Audits, "other");
    CHECK(run.verdict_beside(Verdict::Violated) == Verdict::Violated);
}

}  // namespace lockstep::test::early_warnings
