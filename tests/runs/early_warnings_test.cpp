#include "properties/facts/decide.hpp"
#include "properties/facts/excuses.hpp"
#include "scenarios/world/audited.hpp"
#include "sim/fiber.hpp"
#include "tests/support/catch.hpp"

#include <cstddef>
#include <string>
#include <vector>

namespace lockstep::test::early_warnings {

using properties::PropertyId;
using properties::Verdict;
using properties::ViolationKind;

struct Audit {
    explicit Audit(PropertyId id)
        : warning(id, "warning", {.is_early_warning = true}),
          first(id, "first"),
          second(id, "second") {}
    ViolationKind warning;
    ViolationKind first;
    ViolationKind second;
};
const Audit of_core(PropertyId::Audit1);
const Audit of_http(PropertyId::Http1);

/// A run in which both audits have given an early warning.
struct WarnedRun {
    WarnedRun() {
        recorder.attach(simulated);
        warn(of_core);
        warn(of_http);
    }
    void warn(const Audit& by) {
        world::always_audited(recorder, by.warning.property, {},
                              [&] { throw audit::AuditViolation(by.warning, "late"); });
    }
    void object(const ViolationKind& kind) {
        world::audited(recorder, kind.property, {},
                       [&] { throw audit::AuditViolation(kind, "wrong"); });
    }
    WarnedRun& violates_time6() {
        recorder.ledger().open().violated(PropertyId::Time6, "any", {}, [] { return ""; });
        return *this;
    }
    properties::Report report(PropertyId id, const properties::Circumstances& with = {}) const {
        return decide(recorder.ledger(), with).at(static_cast<std::size_t>(id));
    }
    /// Returns true if AUDIT-1 adds its fingerprint. It must be violated in any case.
    bool counts(const properties::Circumstances& with = {}) const {
        const properties::Report audit = report(PropertyId::Audit1, with);
        REQUIRE(audit.verdict == Verdict::Violated);
        return audit.first && !audit.first->gives_way;
    }

    sim::StackPool stacks;
    world::Recorder recorder;
    sim::World simulated{1, stacks, recorder, {}};
};

TEST_CASE("audit: the first other objection goes before an early warning, and both stay") {
    const Audit& by = *GENERATE(&of_core, &of_http);
    WarnedRun run;
    run.object(by.first);
    run.object(by.second);
    run.warn(by);
    const properties::Report report = run.report(by.first.property);
    CHECK(report.first.value_or(properties::Violation()).kind == "first");
    CHECK(report.violations == 2);
    REQUIRE(report.others.size() == 1);
    CHECK(report.others.front().kind == "warning");
    CHECK(report.others.front().gives_way);
}

TEST_CASE("audit: an early warning adds no fingerprint if the run fails without it") {
    WarnedRun run;
    CHECK(run.counts());
    CHECK_FALSE(run.counts({.is_stuck = true}));
    CHECK_FALSE(run.violates_time6().counts());
    CHECK(run.counts({.intended = {"TIME-6"}}));
    run.object(of_core.first);
    CHECK(run.counts());

    WarnedRun excused;
    excused.violates_time6().recorder.ledger().excuse({properties::ExcuseId::Restore});
    REQUIRE(excused.report(PropertyId::Time6).verdict == Verdict::Excused);
    CHECK(excused.counts());
}

}  // namespace lockstep::test::early_warnings
