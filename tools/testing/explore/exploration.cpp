// Test::explore and Test::run: the seeds of a test, and their verdict.
#include "core/base/format.hpp"
#include "harness/catalogue.hpp"
#include "harness/engine/control_run.hpp"
#include "harness/engine/debugger.hpp"
#include "harness/explore/failing_control.hpp"
#include "harness/explore/settle.hpp"
#include "harness/judge.hpp"
#include "harness/result/effects.hpp"
#include "harness/services.hpp"
#include "harness/verdict/promises.hpp"
#include "harness/verdict/verdict_of_runs.hpp"
#include "properties/facts/excuses.hpp"
#include "scenarios/format/scenario_values.hpp"
#include "support/text/text.hpp"
#include "tools/repro/fingerprint.hpp"
#include "tools/repro/repro.hpp"
#include "tools/repro/shrink/end_promises.hpp"
#include "tools/repro/shrink/shrunk_failure.hpp"
#include "tools/testing/common/last_words.hpp"
#include "tools/testing/common/needs.hpp"
#include "tools/testing/common/search.hpp"
#include "tools/testing/common/test_framework.hpp"
#include "tools/testing/explore/known_plan.hpp"
#include "tools/testing/explore/late_write.hpp"
#include "tools/testing/explore/stretch.hpp"

#include <algorithm>
#include <cstdio>
#include <deque>
#include <filesystem>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <utility>

namespace lockstep {
namespace tools::testing {
namespace {

using properties::PropertyId;

/// A limit on time would give the same seed another story on a slower machine.
constexpr std::uint64_t most_shrinking_tries = 800;
/// One seed in this many runs twice.
constexpr std::uint64_t seeds_for_a_repeat = 50;
constexpr Duration time_for_a_second_chance = seconds(600);

class Exploration final : public Search {
public:
    /// With `shrinks`, reports tell shrunk runs, and LOCKSTEP_SEED takes the place of the seeds.
    Exploration(std::shared_ptr<const Plan> test, std::uint64_t first_seed, std::uint64_t seeds,
                bool shrinks);

    CheckResult check(std::vector<std::string> names) override;
    std::string report_with_repro(const std::vector<std::string>& names) override;
    std::string summary() const override {
        return fmt::format("{} run{} of {}", runs_, runs_ == 1 ? "" : "s", plan_.scenario);
    }
    Risks risks() const override { return risks_; }

private:
    struct Failure {
        repro::Fingerprint why;
        std::uint64_t seed = 0;  ///< the first one that fails in this way
        bool expected = false;   ///< by the scenario
        std::string report = {};
        /// A store without full fencing has accepted a late write. That violates no property,
        /// because the store has promised nothing else. But it breaks MutualExclusion().
        bool is_unfenced_write = false;
        std::optional<repro::Repro> shrunk = {};
    };

    void take_seed_from_environment();
    void take_repro_from_environment();
    /// Runs further seeds until one fails as `counts` says. Returns that failure, or null.
    Failure* find(const std::function<bool(const Failure&)>& counts);
    harness::Outcome run_seed(std::uint64_t seed);
    harness::Outcome check_seed(std::uint64_t seed);
    void count(const harness::Outcome& outcome);
    void require_repeat(std::uint64_t seed, std::uint64_t digest);
    /// Adds seeds while a demand is unmet. Returns why the runs prove too little, or "".
    std::string settle(const std::vector<std::string>& names,
                       const std::function<bool()>& has_failed);
    const std::string& report_of(Failure& failure);
    std::string tell(Failure& failure) const;
    std::string lack_of_time(const Failure& failure) const;
    std::string repeat_line(std::uint64_t seed) const;
    std::string last_words(std::uint64_t seed) const;
    std::string stop_if_asked(const scenario::Scenario& told, std::uint64_t seed,
                              std::optional<PropertyId> property) const;

    const std::shared_ptr<Job> job_;
    const Plan& plan_ = *job_->plan;
    std::uint64_t first_seed_;
    std::uint64_t seeds_;
    bool shrinks_;
    const std::string command_ = command_of_this_test();
    scenario::Scenario scenario_;
    std::string invalid_;                ///< why the runs mean nothing; usually empty
    std::vector<PropertyId> must_hold_;  ///< as the scenario expects
    bool seed_was_given_ = false;
    const bool is_one_run_ = !shrinks_;  ///< it asks about one failure, and gets no further seeds
    std::string repro_path_;             ///< if its run takes the place of the test's
    std::map<std::uint64_t, std::uint64_t> digests_;  ///< of the runs so far, by seed
    std::deque<Failure> failures_;
    std::optional<Failure> inconclusive_;  ///< the run that left the last check in doubt
    Failure* blamed_ = nullptr;            ///< by the last check

    // What the runs so far have exercised.
    std::uint64_t runs_ = 0;
    Evidence evidence_;
    harness::Tally tally_{"", {}};
    /// Of settings that may be too tight, each with its seed.
    std::vector<std::tuple<PropertyId, harness::OverallVerdict, std::uint64_t>>
        inconclusive_reasons_;
    Risks risks_;
};

Exploration::Exploration(std::shared_ptr<const Plan> test, std::uint64_t first_seed,
                         std::uint64_t seeds, bool shrinks)
    : job_(std::make_shared<Job>(Job{std::move(test)})),
      first_seed_(first_seed),
      seeds_(seeds),
      shrinks_(shrinks) {
    if (shrinks) take_seed_from_environment();
    if (auto loaded = KnownPlan(job_).load(last_words(first_seed_))) {
        scenario_ = std::move(loaded).value();
        const KnownPlan known(job_);
        take_repro_from_environment();
        harness::Repeat repeat{plan_.scenario, plan_.changes.settings};
        repeat.sets.append_range(plan_.changes.faults);
        harness::Demands demands = demands_of(scenario_, origin_of(scenario_, repeat, true));
        must_hold_ = demands.held;
        if (is_one_run_)
            std::erase_if(demands.list, [](const harness::Demand& demand) {
                return demand.kind != harness::DemandKind::Grant;
            });
        tally_.set_demands(std::move(demands));
    } else {
        invalid_ = harness::error_text(loaded.error());
    }
    // A test has no such option.
    if (const auto at = invalid_.find("--set "); at != std::string::npos) invalid_.erase(at, 6);
    if (seeds_ == 0) invalid_ = "explore(0): expected at least one seed";
    find([](const Failure&) { return true; });
}

void Exploration::take_seed_from_environment() {
    const std::string seed = variable("LOCKSTEP_SEED");
    if (seed.empty()) return;
    if (!scenario::parse(seed, first_seed_)) {
        invalid_ = fmt::format("LOCKSTEP_SEED: found \"{}\"; expected a whole number", seed);
        return;
    }
    seeds_ = 1;
    seed_was_given_ = true;
    fmt::print(stderr, "lockstep: LOCKSTEP_SEED is set, so only seed {} runs\n", first_seed_);
}

/// A test may have several scenarios or sets of workers. The repro is for those that can run it.
void Exploration::take_repro_from_environment() {
    const std::string path = variable("LOCKSTEP_REPRO");
    if (path.empty()) return;
    const auto repro = repro::load_repro(path);
    if (!repro) {
        invalid_ = "LOCKSTEP_REPRO: " + harness::error_text(repro.error());
        return;
    }
    const scenario::Scenario& kept = repro.value().scenario;
    if (kept.name != scenario_.name || kept.workload.worker != scenario_.workload.worker) return;
    if (!plan_.turns.empty() &&
        harness::resolve(kept, repro.value().seed).clients.size() > plan_.turns.size())
        return;
    scenario_ = kept;
    repro_path_ = path;
    first_seed_ = repro.value().seed;
    seeds_ = 1;
    seed_was_given_ = true;
    shrinks_ = false;
    static std::once_flag told;
    std::call_once(told, [] {
        fmt::print(stderr, "lockstep: LOCKSTEP_REPRO is set, so only that repro runs\n");
    });
}

// Runs

Exploration::Failure* Exploration::find(const std::function<bool(const Failure&)>& counts) {
    const KnownPlan known(job_);
    while (invalid_.empty()) {
        if (const auto found = std::ranges::find_if(failures_, counts); found != failures_.end())
            return &*found;
        if (runs_ >= seeds_) break;
        tally_.add(run_seed(first_seed_ + runs_));
    }
    return nullptr;
}

/// The outcome raises no demands, because those depend on the matchers.
harness::Outcome Exploration::run_seed(std::uint64_t seed) {
    harness::Outcome outcome;
    with_last_words([seed, this] { return last_words(seed); }, [&] { outcome = check_seed(seed); });
    outcome.raised.clear();
    outcome.shown.clear();
    return outcome;
}

harness::Outcome Exploration::check_seed(std::uint64_t seed) {
    ++runs_;
    job_->evidence = {};
    job_->story_of_assertion.clear();
    harness::Outcome outcome = harness::checked_run(scenario_, seed);
    count(outcome);
    digests_[seed] = outcome.digest;
    const std::size_t known = failures_.size();
    for (const repro::Fingerprint& why : repro::fingerprints(outcome)) {
        const bool expected = why.property && tally_.demands().expects(*why.property);
        const auto same = [&](const Failure& f) { return f.why == why && f.expected == expected; };
        if (std::ranges::none_of(failures_, same)) failures_.push_back({why, seed, expected});
    }
    if (has_unfenced_write(outcome) && std::ranges::none_of(failures_, &Failure::is_unfenced_write))
        failures_.push_back({{PropertyId::Fence1, ""}, seed, false, "", true});
    for (const properties::Report& report : outcome.reports)
        if (report.first && report.first->kind == wrong_test) invalid_ = report.first->evidence;
    if (!job_->story_of_assertion.empty()) {
        const std::string line = repeat_line(seed);
        failures_.push_front(
            {{},
             seed,
             false,
             job_->story_of_assertion + (line.empty() ? "" : "reproduce\n" + line)});
        return outcome;
    }
    // Only a user's code can keep a run from repeating.
    if (plan_.turns.empty() && !harness::find_service(scenario_.service)->built_in_as.empty())
        return outcome;
    const bool news = failures_.size() > known;
    if (news || runs_ % seeds_for_a_repeat == 2) require_repeat(seed, outcome.digest);
    // Shows whether the runs in between have left anything behind.
    if (news || runs_ == seeds_) require_repeat(first_seed_, digests_.at(first_seed_));
    return outcome;
}

void Exploration::count(const harness::Outcome& outcome) {
    evidence_.add(job_->evidence);
    for (const properties::Report& report : outcome.reports) {
        if (report.id == PropertyId::Fence2 && harness::shows_promise(outcome, report))
            evidence_.add(Evidence::CheckedUpdate);
        if (doubt_about(report) != nullptr)
            inconclusive_reasons_.emplace_back(
                report.id, harness::why_runs_are_inconclusive(harness::tally_of_run(outcome, {})),
                outcome.seed);
    }
    risks_.late_write |= outcome.effects[harness::Effect::RunsWithLateWrite] > 0;
    risks_.grant_at_risk |= outcome.effects[harness::Effect::RunsWithGrantAtRisk] > 0;
}

void Exploration::require_repeat(std::uint64_t seed, std::uint64_t digest) {
    if (invalid_.empty() && harness::checked_run(scenario_, seed).digest != digest)
        invalid_ = fmt::format("seed {} {}", seed, why_no_repeat());
}

// The verdict

CheckResult Exploration::check(std::vector<std::string> names) {
    using enum CheckResult::Kind;
    using harness::Status;
    for (const auto id : must_hold_) names.emplace_back(properties::code_of(id));
    const auto counts = [&](const Failure& one) {
        if (one.is_unfenced_write) return std::ranges::contains(names, mutual_exclusion);
        return !one.why.property ||
               is_demanded(names, *one.why.property, one.why.kind, evidence_, one.expected);
    };
    const auto has_failed = [&] { return find(counts) != nullptr || !invalid_.empty(); };
    // One seed that was given only shows whether its failure is gone.
    const std::string lack = has_failed() || seed_was_given_ ? "" : settle(names, has_failed);
    Failure* failure = find(counts);
    if (failure == nullptr && invalid_.empty()) {
        const KnownPlan known(job_);
        invalid_ = stop_if_asked(scenario_, first_seed_, {});
    }
    blamed_ = invalid_.empty() ? failure : nullptr;
    if (!invalid_.empty()) return saying(Invalid, "INVALID: " + invalid_);
    harness::OverallVerdict verdict;
    if (failure != nullptr) verdict.add(Status::Failed, repro::to_string(failure->why));
    for (const auto& [id, of_run, seed] : inconclusive_reasons_)
        if (is_demanded(names, id, "", evidence_)) {
            verdict.merge(of_run, fmt::format("INCONCLUSIVE: seed {}: ", seed));
            if (blamed_ == nullptr) blamed_ = &inconclusive_.emplace(Failure{{id, ""}, seed});
        }
    const bool is_in_doubt = verdict.status() == Status::Inconclusive;
    if (!lack.empty()) verdict.add(Status::Inconclusive, "NOT EXERCISED: " + lack);
    if (verdict.has_passed()) return held(plan_, seed_was_given_ ? Evidence() : evidence_, names);
    if (verdict.has_failed())
        return {Violated,
                [this, alive = shared_from_this(), failure] { return report_of(*failure); }};
    const CheckResult said = saying(NotExercised, verdict.texts(verdict.status()).front());
    return {NotExercised, [said] { return said.text(); }, is_in_doubt};
}

std::string Exploration::settle(const std::vector<std::string>& names,
                                const std::function<bool()>& has_failed) {
    const KnownPlan known(job_);
    const bool has_random_faults = scenario_.swarm && !plan_.turns.empty() && !is_one_run_;
    harness::Outcome so_far;
    demand_evidence(plan_, evidence_, names, has_random_faults, so_far);
    harness::Demands demands = tally_.demands();
    for (const harness::Demand& demand : demands_of_matchers(names))
        // The adversary's clients always contend, and it has no meter for that.
        if (demand.kind != harness::DemandKind::Rivals || !tally_.has_adversary())
            demands.list.push_back(demand);
    demands.list.append_range(so_far.raised);
    harness::Tally tally = tally_;
    tally.set_demands(std::move(demands));
    const harness::FurtherRuns further{.scenarios = {&scenario_, 1},
                                       .workers = {.jobs = 0},
                                       .warns = false,
                                       .has_failed = has_failed,
                                       .run = [&](std::uint64_t seed) {
                                           harness::Outcome outcome = run_seed(seed);
                                           tally_.add_further(outcome);
                                           demand_evidence(plan_, evidence_, names,
                                                           has_random_faults, outcome);
                                           return outcome;
                                       }};
    const harness::Settled settled =
        harness::settle(std::span(&tally, 1), is_one_run_ ? nullptr : &further);
    tally_.trials() = tally.trials();
    const std::vector<Need> listed_later = unchecked_exclusion(plan_, evidence_, names);
    std::string vaguest;
    for (const harness::SettledDemand& one : settled.demands(0)) {
        if (one.state != harness::SettledDemand::State::Unmet) continue;
        if (one.demand.subject.ends_with(harness::or_fencing))
            vaguest = one.lack;
        else if (!std::ranges::contains(listed_later, one.demand.subject, &Need::subject))
            return one.lack;
    }
    if (!scenario_.faults.empty() && is_one_run_ &&
        std::ranges::none_of(tally_.faults(),
                             [](const auto& kind) { return kind.second.started > 0; }))
        return "no fault of the scenario was ever injected; check their aims, times and triggers";
    if (harness::OverallVerdict all; std::ranges::none_of(listed_later, &Need::is_open)) {
        settled.add_to(all);
        if (!all.has_passed()) return all.texts(all.status()).front();
    }
    return vaguest;
}

// Reports

std::string Exploration::repeat_line(std::uint64_t seed) const {
    return shrinks_ ? fmt::format("LOCKSTEP_SEED={} {}\n", seed, command_) : "";
}

std::string Exploration::last_words(std::uint64_t seed) const {
    return fmt::format("\nlockstep: the test was cut short in seed {}\n{}", seed,
                       repeat_line(seed));
}

/// Returns why the debugger could not stop, or "".
std::string Exploration::stop_if_asked(const scenario::Scenario& told, std::uint64_t seed,
                                       std::optional<PropertyId> property) const {
    const std::string where = variable("LOCKSTEP_BREAK");
    if (where.empty() || (where == "violation" && !property)) return "";
    const auto wrong = harness::stop_in_debugger(told, seed, where, property);
    return wrong ? "LOCKSTEP_BREAK: " + *wrong + "\n" : "";
}

/// Returns a report if the promise about the end holds in a longer run of the seed, or else "".
std::string Exploration::lack_of_time(const Failure& failure) const {
    if (!failure.why.kind.starts_with(repro::at_end_kind) || !plan_.has(StatedPromise::When::AtEnd))
        return "";
    scenario::Scenario longer = scenario_;
    const Duration quiet = scenario_.run.quiet.value_or(Duration()) + scenario_.run.faults_for +
                           std::max(time_for_a_second_chance, time_for_goals(plan_, job_->pace));
    longer.run.quiet = std::min(quiet, scenario::limits::longest);
    if (std::ranges::count(repro::fingerprints(harness::run(longer, failure.seed)), failure.why) >
        0)
        return "";
    const harness::Outcome outcome = harness::run(scenario_, failure.seed);
    const auto& first = outcome.reports.at(static_cast<std::size_t>(PropertyId::Own1)).first;
    const std::string text = fmt::format(
        "{}, because time ran out. The run was too short: it ended after {}, and the promise holds "
        "if the workers get {} without faults. State it with eventually(), or set run.quiet.",
        first ? first->evidence : "", text::long_span_text(outcome.simulated),
        text::long_span_text(quiet));
    const std::string line = repeat_line(failure.seed);
    return fmt::format("FAIL {} seed {}  OWN-1 OwnPromises\n{}\n{}", plan_.scenario, failure.seed,
                       text::wrapped(text, 0, report_width),
                       line.empty() ? "" : "reproduce\n" + line);
}

std::string Exploration::tell(Failure& failure) const {
    const auto run_seed = [&](const scenario::Scenario& one) {
        return harness::run(one, failure.seed);
    };
    auto control = harness::may_need_control(scenario_, failure.seed)
                       ? harness::failing_control_of(scenario_, run_seed(scenario_), run_seed)
                       : std::nullopt;
    if (control && control->lacks_failure_of(failure.why.property)) control.reset();
    const repro::FailureToTell to_tell{
        control ? &control->scenario : &scenario_, {}, failure.seed, failure.why};
    repro::ShrunkFailure told;
    if (shrinks_) {
        repro::ShrinkOptions options;
        options.budget = std::chrono::minutes(2);
        options.most_tries = most_shrinking_tries;
        told = repro::shrink_and_explain(to_tell, options);
        if (told.facts.doubt.empty()) failure.shrunk = told.repro;
    } else {
        told.shrunk.scenario = *to_tell.scenario;
        told.shrunk.seed = told.facts.seed = failure.seed;
        told.facts.scenario = scenario_.name;
        repro::tell_without_repro(to_tell, told);
    }
    if (control) told.facts.control = control_text(*control);
    // The line below shows this very story again.
    told.facts.again = told.facts.story_of = told.facts.never_passes = "";
    told.facts.fingerprint.clear();  // only known.toml needs it; C++ tests have no such file
    std::string report = repro::failure_report(told.facts, {}, report_width);
    const std::string line = repeat_line(failure.seed);
    if (!line.empty()) report += "reproduce\n" + line;
    if (!variable("LOCKSTEP_BREAK").empty() && harness::is_debugged())
        fmt::print(stderr, "{}", report);
    return report + stop_if_asked(told.shrunk.scenario, told.shrunk.seed, failure.why.property);
}

const std::string& Exploration::report_of(Failure& failure) {
    const KnownPlan known(job_);
    if (failure.report.empty() && failure.is_unfenced_write) {
        const std::string line = repeat_line(failure.seed);
        failure.report = unfenced_write_report(scenario_, failure.seed) +
                         (line.empty() ? "" : "reproduce\n" + line);
    }
    if (failure.report.empty()) failure.report = lack_of_time(failure);
    if (failure.report.empty()) failure.report = tell(failure);
    return failure.report;
}

std::string Exploration::report_with_repro(const std::vector<std::string>& names) {
    std::string report = check(names).text();
    if (blamed_ == nullptr) return report;
    const KnownPlan known(job_);
    harness::Outcome outcome;
    outcome.seed = blamed_->seed;
    outcome.digest = digests_.at(outcome.seed);
    // A failed assertion of the test framework has no fingerprint.
    const repro::Fingerprint why = blamed_->why == repro::Fingerprint()
                                       ? repro::Fingerprint{PropertyId::Own1, ""}
                                       : blamed_->why;
    const repro::Repro repro = blamed_->shrunk.value_or(repro::make_repro(
        scenario::pinned(scenario_, harness::resolve(scenario_, outcome.seed)), outcome, why));
    const Result<std::string> path =
        !repro_path_.empty()
            ? repro_path_
            : repro::keep_repro(repro, std::filesystem::absolute(".lockstep/repros"),
                                repro::repro_name(scenario_.name, why, outcome.seed));
    if (!report.ends_with('\n')) report += '\n';
    if (!path) return report + harness::error_text(path.error()) + "\n";
    // The scenario's name and a seed do not say what was drawn, so the file takes their place.
    if (const std::size_t end = report.find("  ");
        report.starts_with("FAIL ") && end != std::string::npos)
        report.replace(0, end, "FAIL " + std::filesystem::path(path.value()).filename().string());
    report.erase(std::min(report.rfind("reproduce\nLOCKSTEP_SEED="), report.size()));
    return fmt::format("{}reproduce\nLOCKSTEP_REPRO={} {}\n", report,
                       text::shell_word(path.value()), command_);
}

}  // namespace
}  // namespace tools::testing

Runs Test::explore(std::uint64_t seeds, std::uint64_t first_seed) const {
    return Runs(std::make_shared<tools::testing::Exploration>(plan_, first_seed, seeds, true));
}

Runs Test::run(std::uint64_t seed) const {
    return Runs(std::make_shared<tools::testing::Exploration>(plan_, seed, 1, false));
}

}  // namespace lockstep
