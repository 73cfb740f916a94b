#include "tools/repro/shrink/shrunk_failure.hpp"

#include "core/base/format.hpp"
#include "core/base/in_seconds.hpp"
#include "core/base/joined.hpp"
#include "harness/explore/crash_log.hpp"
#include "harness/explore/isolated.hpp"
#include "harness/explore/stop_signals.hpp"
#include "harness/services.hpp"
#include "harness/verdict/set_options.hpp"
#include "support/posix/whole_file.hpp"
#include "support/text/paths.hpp"
#include "support/text/program_word.hpp"
#include "tools/repro/every_fault.hpp"
#include "tools/repro/narrator.hpp"
#include "tools/repro/never_passes.hpp"
#include "tools/repro/shrink/changes.hpp"

#include <filesystem>
#include <fstream>
#include <sstream>
#include <system_error>
#include <vector>

namespace lockstep::repro {
namespace {

namespace fs = std::filesystem;

constexpr const char* more_time = " --for 10m";

std::string contents(const fs::path& path) {
    std::ifstream in(path, std::ios::binary);
    std::ostringstream text;
    text << in.rdbuf();
    return text.str();
}

Error without_repro(Error error) {
    error.message = "the repro " + error.message + "; make room, or choose another place";
    return error;
}

/// Repeats the run that had this outcome, and keeps its log.
harness::Outcome with_log(const scenario::Scenario& scenario, std::uint64_t seed,
                          const harness::Outcome& outcome, const Fingerprint& why) {
    const harness::RunOptions logged = harness::with_messages(
        {}, outcome, failed_at(outcome, why, true).value_or(sim::SimTime() + outcome.simulated));
    // A run that crashed must not be repeated in this process, which it would end.
    return harness::is_fatal(outcome.end_detail)
               ? harness::with_crash_log(scenario, outcome, logged)
               : harness::run(scenario, seed, logged);
}

/// Stores the explanation of the failure in `facts`. Set `of_repro` if `scenario` is a repro; the
/// explanation then names every fault. Set `is_minimal` if shrinking ran to its end, so that every
/// remaining fault is known to be needed.
void add_story(const harness::Outcome& outcome, const scenario::Scenario& scenario,
               std::uint64_t seed, const Fingerprint& why, bool of_repro, bool is_minimal,
               FailureFacts& facts) {
    const scenario::Resolved settings = harness::resolve(scenario, seed);
    facts.process_names = outcome.process_names;
    facts.ended.clear();
    facts.before_end = {};
    if (const auto* violation = violation_of(outcome, why)) {
        facts.explanation = of_repro ? explain_repro(outcome, settings, *violation, is_minimal)
                                     : explain_with_faults(scenario, outcome, *violation,
                                                           harness::StopSignals::caught);
        return;
    }
    facts.ended = outcome.end == harness::End::Finished    ? "did not fail when it ran again"
                  : outcome.end == harness::End::OutOfTime ? "interrupted"
                                                           : outcome.end_detail;
    if (outcome.end == harness::End::Crashed || outcome.end == harness::End::Stuck)
        facts.before_end = of_repro ? last_steps_of_repro(outcome, settings, is_minimal)
                                    : last_steps(outcome, settings);
}

std::string shrink_command(const FailureToTell& failure) {
    std::string out =
        fmt::format("{} shrink {} --seed {}", text::program_word(harness::program_name()),
                    text::shell_path(failure.repeat.scenario), failure.seed);
    if (failure.why.property)
        out += fmt::format(" --property {}", properties::code_of(*failure.why.property));
    out += harness::set_options(failure.repeat.sets);
    return failure.repeat.without_config ? out + " --no-config" : out;
}

/// A repro that is shrunk again still stands for the run that came first.
std::optional<OriginalRun> original_run(const FailureToTell& failure) {
    const harness::Repeat& repeat = failure.repeat;
    if (repeat.scenario.empty()) return std::nullopt;
    if (!failure.scenario->repro) return OriginalRun{repeat.scenario, repeat.sets, failure.seed};
    return repeat.sets.empty() ? original_of(*failure.scenario->repro) : std::nullopt;
}

}  // namespace

std::string reduction_text(const Shrunk& shrunk) {
    std::vector<std::string> parts;
    const auto count = [&](std::size_t before, std::size_t after, const char* what) {
        if (before != after)
            parts.push_back(
                fmt::format("{} {}{} to {}", before, what, before == 1 ? "" : "s", after));
    };
    if (shrunk.before.moves > 0)
        count(shrunk.before.moves, shrunk.after.moves, "move");
    else
        count(shrunk.before.faults, shrunk.after.faults, "fault");
    count(shrunk.before.servers, shrunk.after.servers, "server");
    count(shrunk.before.clients, shrunk.after.clients, "client");
    count(shrunk.before.locks, shrunk.after.locks, "lock");
    const std::string before = span_in_seconds(shrunk.before.horizon);
    const std::string after = span_in_seconds(shrunk.after.horizon);
    if (before != after) parts.push_back(fmt::format("{} to {}", before, after));
    const std::string text = parts.empty() ? "not at all" : joined(parts, "; ");
    const std::string remark = shrinking_remark(shrunk);
    return remark.empty() ? text : fmt::format("{} ({})", text, remark);
}

std::optional<Fingerprint> failure_in(const harness::Outcome& outcome,
                                      std::optional<properties::PropertyId> property) {
    for (const Fingerprint& why : fingerprints(outcome))
        if (!property || why.property == property) return why;
    return std::nullopt;
}

ShrunkFailure shrink_and_explain(const FailureToTell& failure, const ShrinkOptions& options) {
    ShrunkFailure told;
    told.shrunk = shrink(*failure.scenario, failure.seed, failure.why, options);
    told.outcome =
        told.shrunk.outcome.end == harness::End::OutOfTime && !failure.why.property
            ? told.shrunk.outcome
            : with_log(told.shrunk.scenario, told.shrunk.seed, told.shrunk.outcome, failure.why);
    FailureFacts& facts = told.facts;
    facts.scenario = failure.scenario->name;
    facts.seed = failure.seed;
    if (failure.why.cause) facts.note = to_string(*failure.why.cause);
    facts.fingerprint = to_string(failure.why);
    facts.runs = failure.runs;
    facts.failed = failure.failed;
    facts.reduction = reduction_text(told.shrunk);
    facts.is_unfinished = told.shrunk.failed_again && !told.shrunk.minimal;
    facts.again = harness::repeat_command(failure.repeat, failure.seed);
    facts.story_of = fmt::format(
        "of the shrunk run (seed {}), whose times and leader may differ from the original's",
        told.shrunk.seed);
    if (const Duration was = told.shrunk.original.lease.ttl.max,
        is = told.shrunk.scenario.lease.ttl.max;
        was != is && harness::has_lease(*harness::find_service(told.shrunk.scenario.service)))
        facts.story_of +=
            fmt::format("; its lease is {}, not {}", text::span_text(is), text::span_text(was));
    const ChangedSettings changes = changed_settings(*failure.scenario, told.shrunk);
    facts.changed = changes.main;
    facts.minor_changes = changes.minor;
    facts.needed_settings = told.shrunk.needed_settings;
    facts.dropped = dropped_violations(told.shrunk);
    scenario::Scenario pinned = told.shrunk.scenario;
    add_story(told.outcome, pinned, told.shrunk.seed, failure.why, true, told.shrunk.minimal,
              facts);
    pinned.story = violation_of(told.outcome, failure.why) != nullptr
                       ? facts.explanation.harm + "\n\n" + facts.explanation.cause
                       : told.outcome.end_detail;
    told.repro = make_repro(pinned, told.outcome, failure.why);
    told.repro.original = original_run(failure);
    facts.never_passes = why_it_never_passes(told.repro, told.outcome);
    if (told.outcome.end != harness::End::OutOfTime)
        facts.doubt = replay_doubt(told.repro, options.stop);
    return told;
}

void tell_without_repro(const FailureToTell& failure, ShrunkFailure& told) {
    FailureFacts& facts = told.facts;
    facts.never_passes.clear();
    facts.go_on = shrink_command(failure) + more_time;
    if (told.shrunk.minimal && facts.doubt.empty()) {
        facts.story_again = shrink_command(failure);
        return;
    }
    harness::RunOptions bare;
    bare.stop = harness::StopSignals::caught;
    const scenario::Scenario& scenario = *failure.scenario;
    const harness::Outcome first = harness::run_isolated(scenario, failure.seed, bare);
    if (first.end == harness::End::OutOfTime) return;
    add_story(with_log(scenario, failure.seed, first, failure.why), scenario, failure.seed,
              failure.why, scenario.repro.has_value(), false, facts);
    facts.story_of.clear();
    facts.changed.clear();
    facts.minor_changes.clear();
    facts.needed_settings.clear();
    facts.dropped.clear();
    if (!facts.reduction.empty()) facts.reduction += "; the story is of the original run";
}

std::string repro_name(const std::string& scenario, const Fingerprint& why, std::uint64_t seed) {
    const std::string id = to_string(why);
    return fmt::format("{}-{}-{}.toml", fs::path(scenario).stem().string(),
                       id.substr(0, id.find('/')), seed);
}

Result<void> check_repro_place(const std::string& directory, const std::string& name) {
    // Missing folders will be created, so try the first of them.
    fs::path first = fs::path(directory) / (name.empty() ? "repro.toml" : name);
    std::error_code code;
    while (first.has_parent_path() && first.has_relative_path() &&
           !fs::exists(first.parent_path(), code))
        first = first.parent_path();
    const auto writable = posix::check_writable(first);
    if (writable) return {};
    return without_repro({writable.error().message, fs::path(directory) / name});
}

Result<std::string> keep_repro(const Repro& repro, const std::string& directory,
                               const std::string& name) {
    return keep_repro_text(to_toml(repro), directory, name);
}

Result<std::string> keep_repro_text(const std::string& text, const std::string& directory,
                                    const std::string& name) {
    std::error_code code;
    if (fs::create_directories(fs::path(directory) / ".", code); code)
        return without_repro({"cannot be written: " + code.message(), fs::path(directory) / name});
    const std::string stem = fs::path(name).stem().string();
    for (int number = 1; number < 10'000; ++number) {
        const fs::path path =
            fs::path(directory) / (number == 1 ? name : fmt::format("{}-{}.toml", stem, number));
        if (fs::exists(path, code)) {
            if (contents(path) == text) return path.string();
            continue;
        }
        if (const auto done = posix::write_whole(path, text); !done)
            return without_repro(done.error());
        return path.string();
    }
    return Error{"this folder already contains ten thousand repros with this name; delete some",
                 directory};
}

void tell_where(FailureFacts& facts, const std::string& path, std::uint64_t seed) {
    // The repro already contains the settings of this file.
    std::error_code code;
    const bool without_config = fs::exists(harness::settings_file, code);
    const std::string again =
        harness::repeat_command({path, {}, without_config, facts.until}, seed);
    if (facts.doubt.empty()) facts.story_again = again;
    // The adversary's runs have no events, so their timeline would be empty.
    if (facts.explanation.whole_story.empty() && facts.before_end.whole_story.empty())
        facts.look = again + " --html why.html";
    facts.go_on =
        fmt::format("{} shrink {}{}{}", text::program_word(harness::program_name()),
                    text::shell_path(path), without_config ? " --no-config" : "", more_time);
    facts.keep = fmt::format("{} accept {}", text::program_word(harness::program_name()),
                             text::shell_path(path));
}

}  // namespace lockstep::repro
