#include "tools/repro/pinpoint.hpp"

#include "core/base/format.hpp"
#include "harness/explore/failing_control.hpp"
#include "harness/explore/isolated.hpp"
#include "harness/explore/stop_signals.hpp"
#include "harness/services.hpp"
#include "harness/verdict/run_text.hpp"
#include "tools/cli/input.hpp"
#include "tools/cli/output.hpp"
#include "tools/cli/progress.hpp"
#include "tools/repro/command/commands.hpp"
#include "tools/repro/timeline/timeline.hpp"

#include <optional>
#include <string>
#include <unistd.h>

namespace lockstep::repro::command {
namespace {

using harness::Outcome;
using properties::PropertyId;
using text::Tone;

/// Returns the property that the user named, or else the property of the repro. Returns
/// std::nullopt if there is neither; then the first violated property counts.
Result<std::optional<PropertyId>> property_for(const PinpointArguments& arguments,
                                               const scenario::Scenario& scenario) {
    if (arguments.property.empty()) {
        if (!scenario.repro) return std::optional<PropertyId>();
        const std::string& fingerprint = scenario.repro->fingerprint;
        return properties::property_of(fingerprint.substr(0, fingerprint.find('/')));
    }
    const auto id = properties::property_of(arguments.property);
    if (!id)
        return cli::error_of(
            fmt::format("--property: no property is called '{}' (`{} list properties`)",
                        arguments.property, harness::program_name()));
    return id;
}

/// Returns the violation to examine: the earliest that is not excused, or else the earliest excused
/// one.
const properties::Violation* violation_of(const Outcome& outcome,
                                          const std::optional<PropertyId>& property) {
    const properties::Violation* found = nullptr;
    for (const auto& report : outcome.reports) {
        if (!report.first || (property && report.id != *property)) continue;
        const auto& candidate = *report.first;
        const bool worse = found != nullptr && found->is_excused() && !candidate.is_excused();
        const bool same = found != nullptr && found->is_excused() == candidate.is_excused();
        if (found == nullptr || worse || (same && candidate.at < found->at)) found = &candidate;
    }
    return found;
}

Result<void> check_bounds(const PinpointArguments& arguments) {
    if (arguments.points < 2 || arguments.points > 1'000)
        return cli::error_of(
            fmt::format("--points: found {}; expected 2 to 1000", arguments.points));
    if (arguments.runs < 1 || arguments.runs > 1'000'000)
        return cli::error_of(
            fmt::format("--runs: found {}; expected 1 to 1000000", arguments.runs));
    return {};
}

}  // namespace

ExitCode pinpoint(const PinpointArguments& arguments) {
    if (const auto done = check_bounds(arguments); !done) return cli::bad_input(done.error());
    const std::vector<std::string> names{arguments.scenario};
    const auto loaded =
        cli::load_scenario(arguments.scenario, {names, arguments.sets, {}, arguments.sets_from});
    if (!loaded) return cli::bad_input(loaded.error());
    scenario::Scenario scenario = loaded.value();
    const auto property = property_for(arguments, scenario);
    if (!property) return cli::bad_input(property.error());
    const std::uint64_t seed =
        cli::seed_for(scenario, arguments.seed.value_or(1), arguments.seed_given);

    cli::OutputFile html("--html", arguments.html);
    if (const auto checked = html.check(); !checked) return cli::bad_input(checked.error());
    cli::warn_of_unused({&scenario, 1}, arguments.sets,
                        html.is_standard_output() ? stderr : stdout);
    const harness::StopSignals signals;
    if (auto control = harness::failing_control(scenario, seed))
        scenario = std::move(control->scenario);
    harness::RunOptions options;
    options.keep_log = true;
    options.keep_messages = true;
    options.stop = harness::StopSignals::caught;
    if (const Outcome tried = harness::run_isolated(scenario, seed, options);
        harness::is_fatal(tried.end_detail))
        return cli::bad_input(cli::error_of(fmt::format(
            "seed {} crashed: {}; expected a violation. `{} shrink` finds the time of the crash",
            seed, tried.end_detail, harness::program_name())));
    const Outcome outcome = harness::run(scenario, seed, options);
    if (outcome.end == harness::End::OutOfTime) return ExitCode::Undecided;
    const properties::Violation* violation = violation_of(outcome, property.value());
    if (violation == nullptr)
        return cli::bad_input(cli::error_of(
            fmt::format("{} with seed {} does not violate {}, so there is nothing to pinpoint; try "
                        "another --seed",
                        arguments.scenario, seed,
                        property.value() ? std::string(properties::code_of(*property.value()))
                                         : "any property")));

    PinpointPlan plan;
    plan.points = arguments.points;
    plan.runs = arguments.runs;
    plan.jobs = cli::jobs_of(arguments.jobs);
    const auto paint = text::paint_for(STDOUT_FILENO);
    const auto width = text::width_for(STDOUT_FILENO);
    const auto& described = properties::describe(violation->id);
    if (!html.is_standard_output())
        fmt::print("{}  seed {}\n{} {} violated at {}: {}\n\n", paint(Tone::Strong, scenario.name),
                   seed, described.code, described.name, text::seconds_text(violation->at.ns),
                   text::printable(violation->evidence));
    cli::Progress progress("pinpoint");
    const auto found =
        repro::pinpoint(scenario, outcome, *violation, plan,
                        [&](const harness::ExploreProgress& p) { progress.show(p); });
    progress.finish();
    if (html) {
        const harness::Repeat repeat{arguments.scenario, arguments.sets};
        html.write(timeline_html(outcome, harness::resolve(scenario, seed),
                                 {scenario.name, harness::repeat_command(repeat, seed),
                                  found.explanation, found.chances}));
        if (const std::string why = html.close(); !why.empty())
            return cli::bad_input(cli::error_of(why));
    }
    if (!html.is_standard_output())
        fmt::print("{}",
                   pinpoint_text(found, outcome.process_names, paint, width, arguments.verbose));
    return found.interrupted ? ExitCode::Undecided : ExitCode::AsExpected;
}

}  // namespace lockstep::repro::command
