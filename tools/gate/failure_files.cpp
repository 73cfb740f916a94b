#include "tools/gate/failure_files.hpp"

#include "core/base/codec.hpp"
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

#include <algorithm>
#include <filesystem>
#include <optional>
#include <span>

namespace lockstep::harness {
namespace {

namespace fs = std::filesystem;

GateRegression regression_of(const RegressionFile& file) {
    GateRegression one;
    one.file = file.path;
    one.scenario = file.repro.scenario.name;
    one.was = file.repro.fingerprint;
    one.must_fail = is_intended(file.repro);
    one.again = fmt::format("{} replay {}", program_word(program_name()), shell_path(file.path));
    return one;
}

void record_replay(const Repro& repro, const Replay& replayed, GateRegression& one) {
    using Result = GateRegression::Result;
    const bool intended = is_intended(repro);
    one.found = replayed.found;
    one.missed = replayed.missed;
    switch (replayed.result) {
        case Replay::Result::FailsAgain:
            one.result = intended ? Result::Held : Result::Fails;
            break;
        case Replay::Result::FailsOtherwise:
            one.result = Result::FailsOtherwise;
            break;
        case Replay::Result::Held:
            one.result = intended ? Result::NoLongerExercises : Result::Held;
            if (intended)
                one.missed.push_back(fmt::format("the expected failure {}", to_string(one.was)));
            break;
        case Replay::Result::NoLongerExercises:
            one.result = Result::NoLongerExercises;
            break;
        case Replay::Result::InDoubt:
            break;
    }
    if (!failed(one) && !replayed.doubtful.empty()) {
        one.result = Result::InDoubt;
        one.found = replayed.doubtful;
        one.evidence = first_doubt_text(replayed.outcome);
    }
    // A failure that came back is more important than a different digest.
    if (replayed.untrustworthy && !failed(one)) one.result = Result::Untrustworthy;
    for (const auto& why : replayed.found)
        if (const auto* violation = violation_of(replayed.outcome, why); one.evidence.empty())
            one.evidence = violation != nullptr ? violation->evidence : replayed.outcome.end_detail;
}

/// A worker returns its findings as bytes in the outcome's `end_detail`.
std::string encode_findings(const GateRegression& one) {
    Writer out;
    out.u8(static_cast<std::uint8_t>(one.result));
    out.text(one.evidence);
    out.varint(one.found.size());
    for (const Fingerprint& why : one.found) out.text(to_string(why));
    for (const std::string& label : one.missed) out.text(label);
    return {reinterpret_cast<const char*>(out.bytes().data()), out.size()};
}

void decode_findings(const std::string& bytes, GateRegression& one) {
    Reader in(std::as_bytes(std::span(bytes)));
    one.result = static_cast<GateRegression::Result>(in.u8());
    one.evidence = in.text();
    for (auto n = in.count(); n > 0; --n) {
        const std::string text = in.text();
        one.found.push_back(parse_fingerprint(text).value_or(Fingerprint{std::nullopt, text}));
    }
    while (in.left() > 0 && !in.failed()) one.missed.push_back(in.text());
}

/// Returns std::nullopt if the job hung or was interrupted.
std::optional<Outcome> in_fresh_process(const std::function<Outcome()>& job) {
    std::optional<Outcome> result;
    if (StopSignals::caught()) return result;
    ExplorePlan plan;
    plan.seeds = 1;
    explore(
        plan, [&](std::size_t, std::uint64_t) { return job(); },
        [&](std::size_t, const Outcome& outcome) { result = outcome; }, {});
    return result;
}

bool has_another_run(const Repro& repro) {
    const auto outcome = in_fresh_process([&] { return run(repro.scenario, repro.seed); });
    return outcome && outcome->digest != repro.digest;
}

/// Tested code never runs in this process. It could damage the memory that all workers inherit.
GateRegression replay_regression(const RegressionFile& file, bool searches) {
    GateRegression one = regression_of(file);
    const auto first = in_fresh_process([&] {
        const Replay replayed = searches ? replay_any_seed(file.repro) : replay(file.repro);
        GateRegression findings = one;
        record_replay(file.repro, replayed, findings);
        Outcome outcome;
        outcome.digest = replayed.outcome.digest;
        outcome.measured = {replayed.outcome.seed == file.repro.seed && !replayed.retimed ? 0 : 1,
                            replayed.same_digest ? 1 : 0};
        outcome.end_detail = encode_findings(findings);
        return outcome;
    });
    if (first && first->end == End::Crashed) {
        one.found = fingerprints(*first);
        one.evidence = first->end_detail;
        one.result = covers(one.was, one.found.front()) ? GateRegression::Result::Fails
                                                        : GateRegression::Result::FailsOtherwise;
        return one;
    }
    if (first) decode_findings(first->end_detail, one);
    if (failed(one)) return one;
    if (first && !searches && first->measured.back() == 0 &&
        one.result != GateRegression::Result::Untrustworthy) {
        one = regression_of(file);
        one.lacks_search = true;
        return one;
    }
    const auto second = !first ? std::nullopt : in_fresh_process([&] {
        const HeapNoise noise(file.repro.seed);
        // Search a second time only if the first result came from another seed or timing.
        return (first->measured.front() != 0 ? replay_any_seed(file.repro) : replay(file.repro))
            .outcome;
    });
    if (!second) {
        one = regression_of(file);
        one.result = StopSignals::caught() ? GateRegression::Result::Interrupted
                                           : GateRegression::Result::TimedOut;
    } else if (second->digest != first->digest) {
        one.result = GateRegression::Result::Untrustworthy;
    }
    return one;
}

}  // namespace

Result<std::vector<RegressionFile>> load_regressions(const std::string& directory) {
    const auto paths = data::files_below(directory, ".toml");
    if (!paths) return paths.error();
    std::vector<RegressionFile> files;
    for (const auto& path : paths.value()) {
        auto repro = load_repro(path);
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
    const StopSignals signals;
    for (const auto& file : files) {
        if (searches && before_search && has_another_run(file.repro)) before_search(file);
        all.push_back(replay_regression(file, searches));
    }
    return all;
}

void write_failure(const scenario::Scenario& scenario, const std::string& name,
                   const ReproOptions& options, GateFailure& failure) {
    ShrinkOptions shrinking;
    // A repro needs fixed values even without shrinking. So run the shrinker with the smallest
    // budget.
    shrinking.budget = options.shrink ? options.shrink_for : std::chrono::milliseconds(1);
    shrinking.stop = options.stop;
    const auto control = control_with(failure.why.property, scenario, failure.seed);
    const FailureToTell original{
        control ? &control->scenario : &scenario, {name, {}}, failure.seed, failure.why};
    auto told = shrink_and_explain(original, shrinking);
    told.facts.scenario = name;
    told.facts.fingerprint.clear();  // the gate prints the fingerprint separately
    if (!options.shrink) {
        told.facts.reduction.clear();
        told.facts.story_of =
            fmt::format("of the repro, which is not shrunk (seed {})", told.repro.seed);
    }
    if (control) told.facts.control = control_text(*control);
    if (!failure.again.empty()) told.facts.again = failure.again;
    const auto kept =
        keep_repro(told.repro, options.directory, repro_name(name, failure.why, failure.seed));
    if (kept) {
        failure.repro = kept.value();
        tell_where(told.facts, kept.value(), told.repro.seed);
    } else {
        failure.trouble = fmt::format("{}: {}", kept.error().file, kept.error().message);
        told.shrunk.minimal = false;  // `original` lacks the settings that `shrink` would need
        tell_without_repro(original, told);
    }
    if (options.verbose) tell_whole_story(told.facts);
    failure.report = failure_report(told.facts);
}

std::string write_scenario(const scenario::Scenario& scenario, const std::string& directory) {
    return write_scenario(scenario.name, scenario::to_toml(scenario), directory);
}

std::string write_scenario(const std::string& name, const std::string& text,
                           const std::string& directory) {
    const auto path = keep_repro_text(text, fs::path(directory) / "baseline",
                                      fs::path(name).stem().string() + ".toml");
    return path ? path.value() : "";
}

}  // namespace lockstep::harness
