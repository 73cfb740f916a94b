#include "tools/testing/exploration.hpp"

#include "core/base/format.hpp"
#include "harness/catalogue.hpp"
#include "harness/debugger.hpp"
#include "harness/services.hpp"
#include "harness/verdict/promises.hpp"
#include "scenarios/scenario_values.hpp"
#include "tools/repro/shrink/shrunk_failure.hpp"
#include "tools/testing/repeat_line.hpp"

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <utility>

namespace lockstep::own {
namespace {

/// A limit on time would give the same seed another story on a slower machine.
constexpr std::uint64_t most_shrinking_tries = 800;
/// One seed in this many runs twice.
constexpr std::uint64_t seeds_for_a_repeat = 50;

std::string variable(const char* name) {
    const char* value = std::getenv(name);
    return value == nullptr ? "" : value;
}

}  // namespace

Exploration::Exploration(std::shared_ptr<const Plan> test, std::uint64_t first_seed,
                         std::uint64_t seeds, bool shrinks)
    : plan(std::move(test)),
      first_seed_(first_seed),
      seeds_(seeds),
      shrinks_(shrinks),
      command_(command_of_this_test()) {
    const KnownPlan known(plan);
    if (auto loaded = known.load()) {
        scenario = std::move(loaded).value();
        must_hold = harness::demands_of(scenario, first_seed).value().held;
    } else {
        invalid = harness::error_text(loaded.error());
    }
    // A test has no such option.
    if (const auto at = invalid.find("--set "); at != std::string::npos) invalid.erase(at, 6);
    if (shrinks) take_seed_from_environment();
    if (seeds_ == 0) invalid = "explore(0): expected at least one seed";
    find([](const Failure&) { return true; });
}

void Exploration::stop_in_first_run() {
    const KnownPlan known(plan);
    invalid = stop_if_asked(scenario, first_seed_, {});
}

void Exploration::take_seed_from_environment() {
    const std::string seed = variable("LOCKSTEP_SEED");
    if (seed.empty()) return;
    if (const auto wrong = scenario::parse(seed, first_seed_)) {
        invalid = fmt::format("LOCKSTEP_SEED: found \"{}\"; expected a whole number", seed);
        return;
    }
    seeds_ = 1;
    seed_was_given = true;
    fmt::print(stderr, "lockstep: LOCKSTEP_SEED is set, so only seed {} runs\n", first_seed_);
}

Exploration::Failure* Exploration::find(const std::function<bool(const Failure&)>& counts) {
    const KnownPlan known(plan);
    while (invalid.empty()) {
        if (const auto found = std::ranges::find_if(failures_, counts); found != failures_.end())
            return &*found;
        if (runs == seeds_) break;
        run_next();
    }
    return nullptr;
}

harness::Outcome Exploration::run_seed(std::uint64_t seed) const {
    const LastWords words(
        fmt::format("\nlockstep: the test was cut short in seed {}\n{}", seed, repeat_line(seed)));
    return harness::run(scenario, seed);
}

void Exploration::run_next() {
    const std::uint64_t seed = first_seed_ + runs++;
    const harness::Outcome outcome = run_seed(seed);
    count(outcome);
    const std::size_t known = failures_.size();
    for (const harness::Fingerprint& why : harness::fingerprints(outcome)) {
        const bool expected =
            why.property && harness::demands_of(scenario, seed).value().expects(*why.property);
        const auto same = [&](const Failure& f) { return f.why == why && f.expected == expected; };
        if (std::ranges::none_of(failures_, same)) failures_.push_back({why, seed, expected});
    }
    if (runs == 1) first_digest_ = outcome.digest;
    const bool news = failures_.size() > known;
    if (news || runs % seeds_for_a_repeat == 2) require_repeat(seed, outcome.digest);
    // Shows whether the runs in between have left anything behind.
    if (news || runs == seeds_) require_repeat(first_seed_, first_digest_);
}

void Exploration::count(const harness::Outcome& outcome) {
    for (const properties::Report& report : outcome.reports)
        // A single worker can repeat a call, so NoLostUpdate needs no rival.
        if (!plan->turns.empty() && report.id == properties::PropertyId::Fence2
                ? report.verdict == properties::Verdict::Held
                : harness::shows_promise(outcome, report))
            judged.insert(report.id);
    for (const harness::MarkCount& mark : outcome.marks)
        if (mark.reached > 0) marks.insert(mark.mark);
    for (const harness::FaultCount& fault : outcome.faults) faults_fired |= fault.started > 0;
    granted |= !outcome.exercise.no_grant;
    contended |= outcome.exercise.weakness != harness::Weakness::NoRival;
}

void Exploration::require_repeat(std::uint64_t seed, std::uint64_t digest) {
    if (!invalid.empty() || run_seed(seed).digest == digest) return;
    invalid = fmt::format(
        "seed {} does not repeat: its second run differs from its first. Look for a static "
        "variable "
        "or a capture by reference that a worker changes, and for real clocks, random numbers or "
        "threads. Use me.shared<T>(), me.now() and me.random() instead",
        seed);
}

std::string Exploration::repeat_line(std::uint64_t seed) const {
    return shrinks_ ? fmt::format("LOCKSTEP_SEED={} {}\n", seed, command_) : "";
}

/// Returns why the debugger could not stop, or "".
std::string Exploration::stop_if_asked(const scenario::Scenario& told, std::uint64_t seed,
                                       std::optional<properties::PropertyId> property) const {
    const std::string where = variable("LOCKSTEP_BREAK");
    if (where.empty() || (where == "violation" && !property)) return "";
    const auto wrong = harness::stop_in_debugger(told, seed, where, property);
    return wrong ? "LOCKSTEP_BREAK: " + *wrong + "\n" : "";
}

const std::string& Exploration::report_of(Failure& failure) {
    if (!failure.report.empty()) return failure.report;
    const KnownPlan known(plan);
    const harness::FailureToTell asked{&scenario, {}, failure.seed, failure.why};
    harness::ShrunkFailure told;
    if (shrinks_) {
        harness::ShrinkOptions options;
        options.budget = std::chrono::minutes(2);
        options.most_tries = most_shrinking_tries;
        told = harness::shrink_and_explain(asked, options);
    } else {
        told.shrunk.scenario = scenario;
        told.shrunk.seed = told.facts.seed = failure.seed;
        told.facts.scenario = scenario.name;
        harness::tell_without_repro(asked, told);
    }
    // The line below shows this very story again.
    told.facts.again = told.facts.story_of = "";
    failure.report = harness::failure_report(told.facts, {}, report_width);
    const std::string line = repeat_line(failure.seed);
    if (!line.empty()) failure.report += "reproduce\n" + line;
    if (!variable("LOCKSTEP_BREAK").empty() && harness::is_debugged())
        fmt::print(stderr, "{}", failure.report);
    failure.report += stop_if_asked(told.shrunk.scenario, told.shrunk.seed, failure.why.property);
    return failure.report;
}

}  // namespace lockstep::own
