#include "harness/verdict/promise_counts.hpp"

#include "harness/result/effects.hpp"
#include "harness/verdict/promises.hpp"
#include "harness/verdict/tally.hpp"

#include <algorithm>

namespace lockstep::harness {
namespace {

bool is_left_out(properties::PromiseId id, const Effects& effects) {
    if (id == properties::PromiseId::NoLostGrant) return effects[Effect::NoLostGrantLeftOut] > 0;
    if (id == properties::PromiseId::NoLostUpdate) return effects[Effect::NoLostUpdateLeftOut] > 0;
    return effects[Effect::ExclusionLeftOut] > 0;
}

PromiseResult commonest_reason(const PromiseCounts& counts) {
    using enum PromiseResult;
    return std::ranges::max(
        {NotExercised, Excused, LeftOut, NoFencing, NoRival, WouldBeExcused, Spoilt, Unchecked}, {},
        [&](PromiseResult result) { return counts[result]; });
}

}  // namespace

PromiseResult result_of(properties::PromiseId id, const Outcome& outcome) {
    using properties::PromiseId, properties::Report, properties::Verdict;
    const properties::NamedPromise& promise = properties::named_promise(id);
    const auto any = [&](std::span<const properties::PropertyId> ids, auto is_so) {
        return std::ranges::any_of(outcome.reports, [&](const Report& report) {
            return is_so(report) && std::ranges::contains(ids, report.id);
        });
    };
    const auto is = [](Verdict verdict) {
        return [verdict](const Report& report) { return report.verdict == verdict; };
    };
    if (is_left_out(id, outcome.effects)) return PromiseResult::LeftOut;
    if (id == PromiseId::ExclusionUnderFencing && outcome.effects[Effect::RunsWithoutFencing] > 0)
        return PromiseResult::NoFencing;
    if (any(promise.parts, is(Verdict::Violated))) return PromiseResult::Broken;
    if (any(promise.parts, is(Verdict::Excused))) return PromiseResult::Excused;
    const auto is_spoilt_by = [&](Verdict verdict) {
        return any(promise.spoilt_by, is(verdict)) ||
               (any(promise.parts, is(Verdict::NotExercised)) &&
                any(promise.stand_ins, is(verdict)));
    };
    if (is_spoilt_by(Verdict::Violated)) return PromiseResult::Spoilt;
    if (is_spoilt_by(Verdict::Excused)) return PromiseResult::WouldBeExcused;
    if (outcome.end != End::Finished || !any({&promise.shown_by, 1}, is(Verdict::Held)))
        return PromiseResult::NotExercised;
    if (id != PromiseId::NoLostGrant && !had_rivals(outcome)) return PromiseResult::NoRival;
    if (any(promise.parts, [](const Report& report) { return report.excusable; }))
        return PromiseResult::WouldBeExcused;
    if (any(promise.parts, [](const Report& report) { return report.forgone; }))
        return PromiseResult::Unchecked;
    return PromiseResult::Held;
}

void PromiseCounts::add(properties::PromiseId id, const Outcome& outcome) {
    const PromiseResult result = result_of(id, outcome);
    ++runs.at(static_cast<std::size_t>(result));
    if (result == PromiseResult::Held) of_held += outcome.effects;
}

PromiseResult PromiseCounts::result() const {
    using enum PromiseResult;
    if (failures > 0) return Broken;
    for (const PromiseResult result : {Held, Broken, Excused, Spoilt})
        if ((*this)[result] > 0) return result;
    return commonest_reason(*this);
}

PromiseCounts promise_counts(std::span<const Tally> tallies, properties::PromiseId id) {
    PromiseCounts sum;
    for (const Tally& tally : tallies) {
        PromiseCounts one = tally.promise(id);
        sum.failures += one.failures;
        if (one[PromiseResult::Broken] + one[PromiseResult::Spoilt] > 0)
            one.runs[static_cast<std::size_t>(PromiseResult::Held)] = 0;
        else
            sum.of_held += one.of_held;
        for (std::size_t i = 0; i < sum.runs.size(); ++i) sum.runs.at(i) += one.runs.at(i);
    }
    return sum;
}

Effects effects_of(std::span<const Tally> tallies) {
    Effects sum;
    for (const Tally& tally : tallies) sum += tally.effects();
    return sum;
}

std::optional<std::uint64_t> runs_at_risk(const Effects& effects, Effect risk) {
    if (effects[Effect::RunsWithRiskCounts] == 0) return std::nullopt;
    return effects[risk];
}

bool fencing_never_acted(const PromiseCounts& of_exclusion_under_fencing) {
    return of_exclusion_under_fencing.result() == PromiseResult::Held &&
           runs_at_risk(of_exclusion_under_fencing.of_held, Effect::RunsWithLateWrite) == 0U;
}

std::string why_not_tested(const PromiseCounts& counts, properties::PromiseId id) {
    using enum PromiseResult;
    const PromiseResult commonest = commonest_reason(counts);
    if (commonest == Spoilt)
        return "another property failed, so these runs do not show that it held";
    if (commonest == Unchecked)
        return "a grant ended, and its client did not show when its lease had begun";
    if (commonest == LeftOut) return "the matcher in add_workload() leaves it out";
    if (commonest == NoFencing)
        return "it needs a token in each read and write, and a store that checks it";
    if (commonest == NoRival) return "no two workers wanted the same lock";
    if (commonest != NotExercised) return "faults broke an assumption that it needs";
    return id == properties::PromiseId::NoLostGrant ? "no server reported a grant"
                                                    : "no two holders used the same data";
}

}  // namespace lockstep::harness
