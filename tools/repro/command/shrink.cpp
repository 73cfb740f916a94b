#include "tools/repro/shrink/shrink.hpp"

#include "core/base/format.hpp"
#include "harness/explore/crash_log.hpp"
#include "harness/explore/failing_control.hpp"
#include "harness/explore/stop_signals.hpp"
#include "harness/services.hpp"
#include "scenarios/format/fault_file.hpp"
#include "support/text/paths.hpp"
#include "support/text/program_word.hpp"
#include "tools/cli/input.hpp"
#include "tools/repro/command/commands.hpp"
#include "tools/repro/command/shrink_progress.hpp"
#include "tools/repro/examine.hpp"
#include "tools/repro/shrink/shrunk_failure.hpp"

#include <cstdio>
#include <filesystem>
#include <optional>
#include <system_error>
#include <unistd.h>
#include <utility>

namespace lockstep::repro::command {
namespace {

namespace fs = std::filesystem;
using properties::PropertyId;

/// The first run may take this much longer than --for, because there is no repro without it.
constexpr std::chrono::seconds first_run_grace{10};

Result<std::optional<PropertyId>> property_of(const std::string& code) {
    if (code.empty()) return std::optional<PropertyId>();
    const auto id = properties::property_of(code);
    if (!id)
        return Error{fmt::format("--property: no property is called '{}' (`{} list properties`)",
                                 code, harness::program_name()),
                     {}};
    return id;
}

Result<std::chrono::milliseconds> time_for(const ShrinkArguments& arguments) {
    if (arguments.span.empty()) return std::chrono::milliseconds(0);
    return cli::parse_wall_time("--for", arguments.span);
}

/// Without a property, prefers the failure that a repro was written for.
std::optional<Fingerprint> failure_to_shrink(const scenario::Scenario& scenario,
                                             const harness::Outcome& outcome,
                                             std::optional<PropertyId> property) {
    if (!property && scenario.repro)
        if (const auto named = parse_fingerprint(scenario.repro->fingerprint))
            if (auto own = failure_in(outcome, named->property)) return own;
    if (auto failure = failure_in(outcome, property)) return failure;
    for (const Fingerprint& doubtful : doubtful_fingerprints(outcome))
        if (!property || doubtful.property == property) return doubtful;
    return std::nullopt;
}

/// Returns the folder and the name for the repro. The name is empty if the user gave none.
std::pair<std::string, std::string> place_of(const ShrinkArguments& arguments) {
    const fs::path path(arguments.out.empty() ? ".lockstep/repros/" : arguments.out);
    return {path.has_parent_path() ? path.parent_path().string() : ".", path.filename().string()};
}

ShrunkFailure shrink_with_progress(const FailureToTell& failure, ShrinkOptions options) {
    ShrinkProgress progress;
    options.stop = harness::StopSignals::caught;
    options.on_progress = [&](const repro::ShrinkProgress& p) { progress.show(p); };
    auto told = shrink_and_explain(failure, options);
    progress.finish();
    return told;
}

/// Writes the repro, and prints the report.
ExitCode keep_and_report(const FailureToTell& failure, ShrunkFailure& told,
                         const std::string& directory, const std::string& name, bool verbose) {
    const auto path = keep_repro(told.repro, directory, name);
    if (path)
        tell_where(told.facts, path.value(), told.repro.seed);
    else
        tell_without_repro(failure, told);
    if (verbose) tell_whole_story(told.facts);
    fmt::print("{}", failure_report(told.facts, text::paint_for(STDOUT_FILENO),
                                    text::width_for(STDOUT_FILENO)));
    if (!path) return cli::bad_input(path.error());
    fmt::print("\n{} smaller variants were tried in {}; the repro is {}\n",
               text::grouped(told.shrunk.tried),
               text::span_text(milliseconds(told.shrunk.elapsed.count())), path.value());
    if (harness::StopSignals::caught()) return ExitCode::Undecided;
    return told.facts.doubt.empty() ? ExitCode::AsExpected : ExitCode::Inconclusive;
}

Error does_not_fail(const ShrinkArguments& arguments, std::uint64_t seed) {
    return Error{
        fmt::format("{} with seed {} does not {}; `{} explore {}` looks for a seed that does",
                    text::printable(arguments.scenario), seed,
                    arguments.property.empty() ? "fail" : "violate " + arguments.property,
                    text::program_word(harness::program_name()),
                    text::shell_path(arguments.scenario)),
        {}};
}

}  // namespace

ExitCode shrink(const ShrinkArguments& arguments) {
    const auto loaded = cli::load_scenario(
        arguments.scenario, {{arguments.scenario}, arguments.sets, {}, arguments.sets_from});
    if (!loaded) return cli::bad_input(loaded.error());
    const std::uint64_t seed = cli::seed_for(loaded.value(), arguments.seed, arguments.seed_given);
    const auto property = property_of(arguments.property);
    if (!property) return cli::bad_input(property.error());
    const auto span = time_for(arguments);
    if (!span) return cli::bad_input(span.error());
    if (std::error_code code; fs::exists(arguments.out, code))
        return cli::bad_input(
            {"--out: this file already exists; remove it, or name another", arguments.out});
    auto [directory, name] = place_of(arguments);
    if (const auto checked = check_repro_place(directory, name); !checked)
        return cli::bad_input(checked.error());

    cli::warn_of_unused({&loaded.value(), 1}, arguments.sets);
    const harness::StopSignals signals;
    harness::RunOptions bare;
    const auto hangs_at = std::chrono::steady_clock::now() + span.value() + first_run_grace;
    bare.stop = [&] {
        return harness::StopSignals::caught() ||
               (span.value().count() > 0 && std::chrono::steady_clock::now() > hangs_at);
    };
    const auto control = harness::failing_control(loaded.value(), seed, bare.stop);
    const scenario::Scenario& scenario = control ? control->scenario : loaded.value();
    const harness::Outcome outcome = harness::run_with_last_results(scenario, seed, bare);
    if (outcome.end == harness::End::OutOfTime) {
        if (!harness::StopSignals::caught())
            fmt::print(stderr,
                       "shrink: seed {} had no result in time; increase --for, or look for an "
                       "endless loop with a debugger\n",
                       seed);
        return ExitCode::Undecided;
    }
    auto why = failure_to_shrink(scenario, outcome, property.value());
    if (!why) return cli::bad_input(does_not_fail(arguments, seed));

    if (why->property) {
        const harness::Failure first{seed, outcome.digest, outcome.end, "", outcome.reports};
        const auto examined = examine({{&scenario, &first}}, 1, {}, span.value());
        for (const Fingerprint& found : examined.front())
            if (covers(*why, found)) why = found;
    }

    const FailureToTell failure{
        &scenario,
        {arguments.scenario, arguments.sets, arguments.reproduce_without_config},
        seed,
        *why};
    ShrinkOptions options;
    options.budget = span.value();
    options.with_excused = why->property && !violated_at(outcome, *why);
    auto told = shrink_with_progress(failure, options);
    if (control) told.facts.control = control_text(*control);
    if (name.empty()) name = repro_name(scenario.name, *why, seed);
    return keep_and_report(failure, told, directory, name, arguments.verbose);
}

}  // namespace lockstep::repro::command
