#include "harness/verdict/tally.hpp"

#include "core/base/format.hpp"
#include "core/base/hash.hpp"
#include "harness/verdict/crash_kind.hpp"
#include "harness/verdict/failure_kinds.hpp"
#include "harness/verdict/harms.hpp"
#include "harness/verdict/promises.hpp"
#include "properties/facts/excuses.hpp"
#include "support/text/text.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::harness {

using properties::PropertyId;

namespace {

std::size_t index_of(PropertyId id) {
    return static_cast<std::size_t>(id);
}

}  // namespace

PropertyTally& PropertyTally::operator+=(const PropertyTally& other) {
    held += other.held;
    violated += other.violated;
    excused += other.excused;
    not_exercised += other.not_exercised;
    judged += other.judged;
    shown += other.shown;
    checks += other.checks;
    violations += other.violations;
    for (const auto& [assumption, runs] : other.excused_by) excused_by[assumption] += runs;
    if (!not_judged) not_judged = other.not_judged;
    return *this;
}

FaultTally& FaultTally::operator+=(const FaultTally& other) {
    planned += other.planned;
    started += other.started;
    missed += other.missed;
    runs += other.runs;
    return *this;
}

void FaultTrials::add(const std::vector<FaultTrial>& more) {
    for (const FaultTrial& trial : more) {
        auto sum = std::ranges::find_if(faults, [&](const FaultTrial& one) {
            return one.listed == trial.listed && one.kind == trial.kind;
        });
        if (sum == faults.end()) sum = faults.insert(sum, {trial.kind, trial.listed});
        sum->has_effect |= trial.has_effect;
        sum->idle_runs += trial.idle_runs;
        sum->fired_in_vain += trial.fired_in_vain;
    }
}

Tally::Tally(std::string scenario, Demands demands)
    : scenario_(std::move(scenario)), demands_(std::move(demands)) {
    for (const auto& mark : demands_.required_marks) marks_[mark].required = true;
}

void Tally::add(const Outcome& outcome) {
    ++runs_;
    exercise_.add(outcome);
    figures_ += outcome.figures;
    effects_ += outcome.effects;
    for (const properties::PromiseId id : counted_promises)
        promises_.at(static_cast<std::size_t>(id)).add(id, outcome);
    add_listed_faults(outcome);
    for (const Demand& demand : outcome.raised) raised_.try_emplace(demand.subject, demand);
    for (const std::string& subject : outcome.shown) ++shown_[subject];
    std::set<sim::Assumption> broken;
    for (const AssumptionBreak& one : outcome.breaks)
        if (one.is_listed && broken.insert(one.assumption).second)
            add_listed_break(one.assumption, outcome);
    steps_ += outcome.steps;
    if (!outcome.is_of_adversary) simulated_ += outcome.simulated;
    digest_ = fold(digest_, outcome.digest);
    for (const auto& mark : outcome.marks) {
        MarkTally& tally = marks_[mark.mark];
        tally.times += mark.reached;
        if (mark.reached > 0) ++tally.runs;
    }
    for (const auto& fault : outcome.faults)
        faults_[fault.kind] +=
            FaultTally{fault.planned, fault.started, fault.missed, fault.started > 0 ? 1U : 0U};
    for (const auto& role : outcome.roles) roles_[role.role] += role.hits;
    has_adversary_ = has_adversary_ || outcome.is_of_adversary;
    for (const properties::Report& report : outcome.reports)
        if (std::string& kind = properties_[index_of(report.id)].first_kind;
            report.first && kind.empty())
            kind = report.first->kind;
    triggers_.waited += outcome.triggers.waited;
    triggers_.met += outcome.triggers.met;
    for (const auto& report : outcome.reports) {
        PropertyTally one;
        one.checks = report.checks;
        one.violations = report.violations;
        const bool is_plain = report.verdict == properties::Verdict::Held ||
                              report.verdict == properties::Verdict::Violated;
        one.judged = is_plain && !report.excusable ? 1 : 0;
        one.not_judged = report.not_judged;
        one.shown = shows_promise(outcome, report) ? 1 : 0;
        switch (report.verdict) {
            case properties::Verdict::Held:
                one.held = 1;
                break;
            case properties::Verdict::Violated:
                one.violated = 1;
                break;
            case properties::Verdict::Excused:
                one.excused = 1;
                if (!report.first || !report.first->is_excused()) break;
                one.excused_by[excuse_name(*report.first)] = 1;
                if (doubt_about(report) != nullptr) add_doubtful(*report.first, outcome.seed);
                break;
            case properties::Verdict::NotExercised:
                one.not_exercised = 1;
                break;
        }
        properties_[index_of(report.id)] += one;
    }
    if (!outcome.stray_crash.empty()) add_stray_crash(outcome.stray_crash);
    const Judgement judgement = judge(demands_, outcome);
    if (!judgement.as_intended.empty()) ++intended_runs_;
    if (judgement.as_expected()) return;
    ++failed_;
    add_harm(harms_, harm_of(outcome, judgement.unexpected));
    for (const properties::PromiseId id : counted_promises)
        if (result_of(id, outcome) == PromiseResult::Broken &&
            std::ranges::any_of(properties::named_promise(id).parts, [&](PropertyId part) {
                return std::ranges::contains(judgement.unexpected, part);
            }))
            ++promises_.at(static_cast<std::size_t>(id)).failures;
    Failure failure{outcome.seed, outcome.digest, outcome.end, outcome.end_detail, {}};
    for (const auto& report : outcome.reports)
        if (std::ranges::contains(judgement.unexpected, report.id))
            failure.violated.push_back(report);
    add_failure(std::move(failure));
}

void Tally::add_further(const Outcome& outcome) {
    add(outcome);
    ++further_runs_;
    further_steps_ += outcome.steps;
}

void Tally::add_listed_faults(const Outcome& outcome) {
    constexpr std::size_t runs_of_random_faults = 100;
    bool is_sampled =
        sample_.size() < runs_of_random_faults &&
        std::ranges::any_of(outcome.faults, [](const auto& kind) { return kind.started > 0; });
    std::vector<bool> fired;
    for (const FaultCount& fault : outcome.written_faults) {
        if (fired.size() == written_faults_.size()) written_faults_.push_back({fault.kind});
        FaultCount& sum = written_faults_[fired.size()];
        fired.push_back(fault.started > 0);
        is_sampled |= fault.started > 0 && sum.started < most_further_seeds;
        sum.planned += fault.planned;
        sum.started += fault.started;
        sum.missed += fault.missed;
        sum.successors += fault.successors;
    }
    if (is_sampled && demands_.compares_faults && outcome.end == End::Finished)
        sample_.push_back({outcome.seed, runs_ - 1, std::move(fired)});
}

std::map<std::string, std::uint64_t> Tally::without_effect() const {
    std::map<std::string, std::uint64_t> counts;
    for (const FaultTrial& trial : trials_.faults) {
        if (trial.has_effect || trial.idle_runs == 0 || !faults_.contains(trial.kind)) continue;
        const std::uint64_t all = faults_.at(trial.kind).started;
        std::uint64_t& count = counts[trial.kind];
        count +=
            trial.listed && *trial.listed < written_faults_.size()
                ? trial.fired_in_vain * written_faults_[*trial.listed].started / trial.idle_runs
                : all;
        count = std::min(count, all);
    }
    return counts;
}

void Tally::add_failure(Failure failure) {
    const std::vector<std::string> names = kind_names(failure);
    auto kind = std::ranges::find(kinds_, names, &FailureKind::names);
    if (kind == kinds_.end()) kind = kinds_.insert(kind, {names, failure.seed, 0, 0});
    ++kind->runs;
    // The names leave out early warnings. But one of them can be all that is new in a known
    // failure.
    const auto is_new_warning = [&](const properties::Report& report) {
        if (!report.first || !report.first->gives_way) return false;
        for (const Failure& kept : failures_)
            for (const properties::Report& other : kept.violated)
                if (other.id == report.id && other.first && other.first->kind == report.first->kind)
                    return false;
        return true;
    };
    if (kind->kept >= kept_of_each_ && std::ranges::none_of(failure.violated, is_new_warning))
        return;
    ++kind->kept;
    failures_.push_back(std::move(failure));
}

void Tally::add_listed_break(sim::Assumption assumption, const Outcome& outcome) {
    using enum properties::PromiseId;
    BreakTally& tally = listed_breaks_[assumption];
    const auto is_unjudged = [&](properties::PromiseId id) {
        const PromiseResult result = result_of(id, outcome);
        return result == PromiseResult::WouldBeExcused || result == PromiseResult::Excused;
    };
    tally.with_one_unjudged +=
        is_unjudged(ExclusionUnderFencing) || is_unjudged(NoLostGrant) ? 1 : 0;
    tally.with_both_unjudged +=
        is_unjudged(ExclusionUnderFencing) && is_unjudged(NoLostGrant) ? 1 : 0;
    const auto is_excused = [&](PropertyId id) {
        const auto& first = outcome.reports.at(index_of(id)).first;
        return first && first->excused_by && first->excused_by->assumption == assumption &&
               !demands_.expects(id);
    };
    for (const properties::PromiseId id : counted_promises) {
        if (result_of(id, outcome) != PromiseResult::Excused ||
            std::ranges::none_of(properties::named_promise(id).parts, is_excused))
            continue;
        if (tally.with_excused_promise++ > 0) return;
        tally.first_promise = id;
        tally.first_seed = outcome.seed;
        return;
    }
}

void Tally::add_stray_crash(const std::string& end_detail) {
    auto same = std::ranges::find(stray_crashes_, crash_kind(end_detail),
                                  [](const StrayCrash& one) { return crash_kind(one.end_detail); });
    if (same == stray_crashes_.end()) same = stray_crashes_.insert(same, {end_detail, 0});
    ++same->times;
}

void Tally::add_doubtful(const properties::Violation& violation, std::uint64_t seed) {
    const DoubtfulKind one{fmt::format("{}/{}", properties::code_of(violation.id), violation.kind),
                           *violation.excuse, seed};
    auto same = std::ranges::find_if(doubtful_, [&](const DoubtfulKind& known) {
        return known.fingerprint == one.fingerprint && known.excuse == one.excuse;
    });
    if (same == doubtful_.end()) same = doubtful_.insert(same, one);
    ++same->runs;
}

std::uint64_t Tally::marks_required() const {
    return demands_.required_marks.size();
}

std::uint64_t Tally::marks_reached() const {
    return static_cast<std::uint64_t>(
        std::ranges::count_if(demands_.required_marks,
                              [&](const std::string& mark) { return marks_.at(mark).runs > 0; }));
}

std::uint64_t Tally::runs_with_mark(std::string_view name) const {
    const auto mark = marks_.find(std::string(name));
    return mark == marks_.end() ? 0 : mark->second.runs;
}

std::string need_text(const properties::Need& need) {
    return fmt::format("{}({})", properties::to_string(need.assumption),
                       properties::to_string(need.kind));
}

std::string broken_text(const properties::Need& need) {
    if (const auto row = properties::excuse_called(properties::to_string(need.assumption)))
        return std::string(row_of(*row).reason);
    return fmt::format("the assumption {} was broken for a {}", need_text(need),
                       properties::to_string(need.kind));
}

std::string excuse_name(const properties::Violation& violation) {
    if (violation.excused_by) return need_text(*violation.excused_by);
    return violation.excuse ? std::string(row_of(*violation.excuse).name) : "";
}

std::string excuse_text(const properties::Violation& violation) {
    if (violation.excused_by) return broken_text(*violation.excused_by);
    return violation.excuse ? std::string(row_of(*violation.excuse).reason) : "";
}

std::string doubt_text(const DoubtfulKind& kind, const Tally& tally) {
    const std::string runs =
        tally.runs() == 1
            ? ""
            : fmt::format(" in {} of {} runs (first: seed {})", text::grouped(kind.runs),
                          text::grouped(tally.runs()), kind.first_seed);
    return fmt::format(
        "{} was violated{}. That may be a bug, or the settings may be too tight: {}. {}",
        kind.fingerprint, runs, row_of(kind.excuse).reason, row_of(kind.excuse).advice);
}

}  // namespace lockstep::harness
