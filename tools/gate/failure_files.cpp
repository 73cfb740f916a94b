#include "tools/gate/failure_files.hpp"

#include "core/base/format.hpp"
#include "harness/explore/determinism.hpp"
#include "harness/explore/explore.hpp"
#include "harness/explore/failing_control.hpp"
#include "harness/explore/isolated.hpp"
#include "harness/explore/stop_signals.hpp"
#include "harness/services.hpp"
#include "scenarios/format/scenario_toml.hpp"
#include "support/input/file.hpp"
#include "support/text/paths.hpp"
#include "support/text/program_word.hpp"
#include "tools/repro/shrink/shrunk_failure.hpp"

#include <filesystem>
#include <optional>

namespace lockstep::gate {
namespace {

namespace fs = std::filesystem;

GateRegression regression_of(const RegressionFile& file) {
    GateRegression one;
    one.file = file.path;
    one.scenario = file.repro.scenario.name;
    one.was = file.repro.fingerprint;
    one.must_fail = repro::is_intended(file.repro);
    one.again = fmt::format("{} replay {}", text::program_word(harness::program_name()),
                            text::shell_path(file.path));
    return one;
}

void record_replay(const repro::Repro& repro, const repro::Replay& replayed, GateRegression& one) {
    using Result = GateRegression::Result;
    const bool intended = repro::is_intended(repro);
    one.found = replayed.found;
    one.missed = replayed.missed;
    switch (replayed.result) {
        case repro::Replay::Result::FailsAgain:
            one.result = intended ? Result::Held : Result::Fails;
            break;
        case repro::Replay::Result::FailsOtherwise:
            one.result = Result::FailsOtherwise;
            break;
        case repro::Replay::Result::Held:
            one.result = intended ? Result::NoLongerExercises : Result::Held;
            if (intended)
                one.missed.push_back(
                    fmt::format("the expected failure {}", repro::to_string(one.was)));
            break;
        case repro::Replay::Result::NoLongerExercises:
            one.result = Result::NoLongerExercises;
            break;
        case repro::Replay::Result::InDoubt:
            break;
    }
    if (!failed(one) && !replayed.doubtful.empty()) {
        one.result = Result::InDoubt;
        one.found = replayed.doubtful;
        one.evidence = repro::first_doubt_text(replayed.outcome);
    }
    // A failure that came back is more important than a different digest.
    if (replayed.untrustworthy && !failed(one)) one.result = Result::Untrustworthy;
    for (const auto& why : replayed.found)
        if (const auto* violation = repro::violation_of(replayed.outcome, why);
            one.evidence.empty())
            one.evidence = violation != nullptr ? violation->evidence : replayed.outcome.end_detail;
}

struct ReplayFindings {
    GateRegression regression;  ///< only what record_replay() writes reaches the parent
    std::uint64_t digest = 0;
    bool is_of_neighbour = false;  ///< the result came from another seed or timing
    bool same_digest = false;
};
auto members_of(ReplayFindings& findings) {
    GateRegression& one = findings.regression;
    return std::tie(one.result, one.evidence, one.found, one.missed, findings.digest,
                    findings.is_of_neighbour, findings.same_digest);
}

/// Returns std::nullopt if the job hung or was interrupted.
template <class Job>
auto in_fresh_process(const Job& job) {
    using Value = decltype(job());
    std::optional<harness::JobResult<Value>> result;
    if (harness::StopSignals::caught()) return result;
    harness::run_jobs<Value>(
        {.seeds = 1}, [&](std::size_t, std::uint64_t) { return job(); },
        [&](std::size_t, harness::JobResult<Value> one) { result = std::move(one); });
    return result;
}

/// A run that has ended its process has the digest of its last step.
std::uint64_t digest_in(const harness::JobResult<std::uint64_t>& result) {
    return result.value.value_or(result.run.digest);
}

bool has_another_run(const repro::Repro& repro) {
    const auto result =
        in_fresh_process([&] { return harness::run(repro.scenario, repro.seed).digest; });
    return result && digest_in(*result) != repro.digest;
}

/// Tested code never runs in this process. It could damage the memory that all workers inherit.
GateRegression replay_regression(const RegressionFile& file, bool searches) {
    GateRegression one = regression_of(file);
    const auto first = in_fresh_process([&] {
        const repro::Replay replayed =
            searches ? repro::replay_any_seed(file.repro) : repro::replay(file.repro);
        ReplayFindings findings{one, replayed.outcome.digest,
                                replayed.outcome.seed != file.repro.seed || replayed.retimed,
                                replayed.same_digest};
        record_replay(file.repro, replayed, findings.regression);
        return findings;
    });
    const auto without_result = [&] {
        GateRegression open = regression_of(file);
        open.result = harness::StopSignals::caught() ? GateRegression::Result::Interrupted
                                                     : GateRegression::Result::TimedOut;
        return open;
    };
    if (!first) return without_result();
    if (!first->value) {
        one.found = repro::fingerprints(first->run);
        one.evidence = first->run.end_detail;
        one.result = repro::covers(one.was, one.found.front())
                         ? GateRegression::Result::Fails
                         : GateRegression::Result::FailsOtherwise;
        return one;
    }
    const ReplayFindings& findings = *first->value;
    one.result = findings.regression.result;
    one.evidence = findings.regression.evidence;
    one.found = findings.regression.found;
    one.missed = findings.regression.missed;
    if (failed(one)) return one;
    if (!searches && !findings.same_digest && one.result != GateRegression::Result::Untrustworthy) {
        one = regression_of(file);
        one.lacks_search = true;
        return one;
    }
    const auto second = in_fresh_process([&] {
        const harness::HeapNoise noise(file.repro.seed);
        return (findings.is_of_neighbour ? repro::replay_any_seed(file.repro)
                                         : repro::replay(file.repro))
            .outcome.digest;
    });
    if (!second) return without_result();
    if (digest_in(*second) != findings.digest) one.result = GateRegression::Result::Untrustworthy;
    return one;
}

}  // namespace

Result<std::vector<RegressionFile>> load_regressions(const std::string& directory) {
    const auto paths = input::files_below(directory, ".toml");
    if (!paths) return paths.error();
    std::vector<RegressionFile> files;
    for (const auto& path : paths.value()) {
        auto repro = repro::load_repro(path);
        if (!repro) return repro.error();
        files.push_back({path, std::move(repro).value()});
    }
    return files;
}

std::vector<GateRegression> replay_regressions(
    const std::vector<RegressionFile>& files, bool searches,
    const std::function<void(const RegressionFile&)>& before_search) {
    std::vector<GateRegression> all;
    all.reserve(files.size());
    const harness::StopSignals signals;
    for (const auto& file : files) {
        if (searches && before_search && has_another_run(file.repro)) before_search(file);
        all.push_back(replay_regression(file, searches));
    }
    return all;
}

void write_failure(const scenario::Scenario& scenario, const std::string& name,
                   const ReproOptions& options, GateFailure& failure) {
    repro::ShrinkOptions shrinking;
    // A repro needs fixed values even without shrinking. So run the shrinker with the smallest
    // budget.
    shrinking.budget = options.shrink ? options.shrink_for : std::chrono::milliseconds(1);
    shrinking.stop = options.stop;
    const auto control = harness::control_with(failure.why.property, scenario, failure.seed);
    const repro::FailureToTell original{
        control ? &control->scenario : &scenario, {name, {}}, failure.seed, failure.why};
    auto told = repro::shrink_and_explain(original, shrinking);
    told.facts.scenario = name;
    told.facts.fingerprint.clear();  // the gate prints the fingerprint separately
    if (!options.shrink) {
        told.facts.reduction.clear();
        told.facts.story_of =
            fmt::format("of the repro, which is not shrunk (seed {})", told.repro.seed);
    }
    if (control) told.facts.control = harness::control_text(*control);
    if (!failure.again.empty()) told.facts.again = failure.again;
    const auto kept = repro::keep_repro(told.repro, options.directory,
                                        repro::repro_name(name, failure.why, failure.seed));
    if (kept) {
        failure.repro = kept.value();
        repro::tell_where(told.facts, kept.value(), told.repro.seed);
    } else {
        failure.trouble = fmt::format("{}: {}", kept.error().file, kept.error().message);
        told.shrunk.minimal = false;  // `original` lacks the settings that `shrink` would need
        repro::tell_without_repro(original, told);
    }
    if (options.verbose) repro::tell_whole_story(told.facts);
    failure.report = repro::failure_report(told.facts);
}

std::string write_scenario(const scenario::Scenario& scenario, const std::string& directory) {
    return write_scenario(scenario.name, scenario::to_toml(scenario), directory);
}

std::string write_scenario(const std::string& name, const std::string& text,
                           const std::string& directory) {
    const auto path = repro::keep_repro_text(text, fs::path(directory) / "baseline",
                                             fs::path(name).stem().string() + ".toml");
    return path ? path.value() : "";
}

}  // namespace lockstep::gate
