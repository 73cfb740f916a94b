#include "harness/explore/stop_signals.hpp"
#include "harness/services.hpp"
#include "harness/verdict/crash_kind.hpp"
#include "harness/verdict/failure_kinds.hpp"
#include "properties/facts/violation_kind.hpp"
#include "tools/gate/gate_runs.hpp"
#include "tools/repro/examine.hpp"

#include <algorithm>
#include <iterator>
#include <map>
#include <optional>
#include <span>
#include <utility>

namespace lockstep::gate {
namespace {

/// Groups the failing runs of one stage by their reasons.
class Reasons {
public:
    Reasons(const GatePlan& plan, const std::vector<KnownFailure>& known, GateReport& report)
        : plan_(plan),
          all_known_(known),
          report_(report),
          begin_(std::chrono::steady_clock::now() - report.elapsed) {}

    void sort(GateStage stage, const harness::Batch& batch,
              const std::function<void(const harness::ExploreProgress&)>& on_progress) {
        std::vector<repro::FailedRun> runs;
        for (std::size_t subject = 0; subject < batch.tallies.size(); ++subject)
            for (const harness::Failure& failure : batch.tallies[subject].failures())
                runs.push_back({&plan_.scenarios[subject], &failure});
        // Leave time for the baseline and the repros, unless the verdict may depend on causes.
        auto budget = time_left(plan_, begin_);
        if (std::ranges::none_of(all_known_, [](const KnownFailure& known) {
                return known.fingerprint.cause.has_value();
            }))
            budget -= budget / 2;
        const auto found = repro::examine(runs, plan_.jobs, on_progress, budget);
        std::span rest(found);
        for (std::size_t subject = 0; subject < batch.tallies.size(); ++subject) {
            const harness::Tally& tally = batch.tallies[subject];
            sort_scenario(stage, subject, tally, rest.first(tally.failures().size()));
            rest = rest.subspan(tally.failures().size());
        }
    }

private:
    void sort_scenario(GateStage stage, std::size_t subject, const harness::Tally& tally,
                       std::span<const std::vector<repro::Fingerprint>> found) {
        known_ = known_in(all_known_, tally.scenario(), plan_.repeats[subject].scenario);
        const std::size_t first = report_.failures.size();
        std::map<std::vector<std::string>, std::size_t> first_of_kind;
        for (std::size_t i = 0; i < found.size(); ++i) {
            const harness::Failure& failure = tally.failures()[i];
            auto reasons = found[i];
            if (reasons.empty() && harness::StopSignals::caught()) {
                // Nobody knows why this run failed. It may be a known failure.
                ++report_.not_looked_at;
                report_.interrupted = true;
                continue;
            }
            if (std::erase_if(reasons, [&](const auto& why) { return needs_cause(why); }) > 0) {
                ++report_.without_cause;
                if (reasons.empty()) continue;
            }
            GateFailure one = described(subject, failure, reasons);
            one.stage = stage;
            one.of_runs = tally.runs();
            first_of_kind.emplace(harness::kind_names(failure), add(std::move(one), first));
        }
        for (const harness::FailureKind& kind : tally.kinds()) {
            const std::uint64_t beyond = kind.runs - kind.kept;
            const auto place = first_of_kind.find(kind.names);
            if (place == first_of_kind.end()) {
                report_.not_looked_at += beyond;
                continue;
            }
            GateFailure& failure = report_.failures[place->second];
            failure.runs += beyond;
            if (!failure.why.property) continue;  // a crash has no cause that could differ
            report_.not_looked_at += beyond;
            if (needs_cause({failure.why.property, failure.why.kind}))
                report_.without_cause += beyond;
        }
    }

    /// True if only the missing cause could tell whether the failure is known.
    bool needs_cause(const repro::Fingerprint& why) const {
        return !why.cause && find_known(known_, why) == nullptr &&
               std::ranges::any_of(known_, [&](const KnownFailure& known) {
                   return repro::covers(why, known.fingerprint);
               });
    }

    GateFailure described(std::size_t subject, const harness::Failure& failure,
                          const std::vector<repro::Fingerprint>& found) const {
        GateFailure one;
        one.subject = subject;
        one.seed = failure.seed;
        one.again = harness::repeat_command(plan_.repeats[subject], failure.seed);
        if (const auto reason = reason_of(found, known_)) {
            one.why = reason->why;
            one.also = reason->also;
        } else if (!failure.violated.empty()) {
            // It did not happen again. The second runs (`run_twice`) report such differences.
            one.why = {failure.violated.front().id, "not-again"};
        }
        if (!one.why.property) one.evidence = failure.end_detail;
        harness::Outcome outcome;
        outcome.reports = failure.violated;
        if (const properties::Violation* violation = repro::violation_of(outcome, one.why)) {
            one.at_ns = violation->at.ns;
            one.evidence = violation->evidence;
            one.harm = harm_of(
                *violation, !harness::engine_of(plan_.scenarios[subject].service).has_fault_plan);
        }
        return one;
    }

    /// Returns the place of the failure in the report.
    std::size_t add(GateFailure one, std::size_t first) {
        const auto same =
            std::find_if(report_.failures.begin() + static_cast<std::ptrdiff_t>(first),
                         report_.failures.end(), [&](const GateFailure& other) {
                             // For a pull request, the baseline is asked about all properties that
                             // a run violates.
                             return other.why == one.why && (!plan_.pr || other.also == one.also);
                         });
        // These fingerprints say too little, so the baseline must be asked about each seed.
        const bool has_no_cause =
            !harness::engine_of(plan_.scenarios[one.subject].service).has_fault_plan;
        const bool vague = one.why.property ? !one.why.cause && !has_no_cause
                                            : harness::lacks_place(one.evidence) ||
                                                  one.why.kind.starts_with("stuck");
        if (same == report_.failures.end() ||
            (plan_.pr && one.stage == GateStage::Fresh && vague)) {
            report_.failures.push_back(std::move(one));
            return report_.failures.size() - 1;
        }
        ++same->runs;
        std::vector<properties::PropertyId> also;
        std::set_union(same->also.begin(), same->also.end(), one.also.begin(), one.also.end(),
                       std::back_inserter(also));
        same->also = std::move(also);
        return static_cast<std::size_t>(same - report_.failures.begin());
    }

    const GatePlan& plan_;
    const std::vector<KnownFailure>& all_known_;
    std::vector<KnownFailure> known_;  ///< those of the scenario that is being sorted
    GateReport& report_;
    const std::chrono::steady_clock::time_point begin_;
};

}  // namespace

std::optional<Reason> reason_of(const std::vector<repro::Fingerprint>& of_run,
                                const std::vector<KnownFailure>& known) {
    const std::vector<repro::Fingerprint> found = needing_entries(of_run);
    if (found.empty()) return std::nullopt;
    const auto is_new = [&](const repro::Fingerprint& why) {
        return find_known(known, why) == nullptr;
    };
    const auto first = std::ranges::find_if(found, is_new);
    if (first == found.end()) return Reason{found.front(), {}};
    Reason reason{*first, {}};
    for (const repro::Fingerprint& why : found)
        if (why.property && why.property != first->property && is_new(why) &&
            !std::ranges::contains(reason.also, *why.property))
            reason.also.push_back(*why.property);
    std::sort(reason.also.begin(), reason.also.end());
    return reason;
}

void find_reasons(const GatePlan& plan, const std::vector<KnownFailure>& known, GateReport& report,
                  const GateProgress& on_progress) {
    Reasons reasons(plan, known, report);
    const auto tell = [&](const harness::ExploreProgress& progress) {
        if (on_progress) on_progress("causes", progress);
    };
    reasons.sort(GateStage::Corpus, report.corpus, tell);
    reasons.sort(GateStage::Fresh, report.fresh, tell);
    reasons.sort(GateStage::Fresh, report.further, tell);
}

}  // namespace lockstep::gate
