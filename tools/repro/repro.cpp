#include "tools/repro/repro.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "harness/catalogue.hpp"
#include "harness/engine/control_run.hpp"
#include "harness/explore/crash_log.hpp"
#include "harness/explore/explore_store.hpp"
#include "harness/explore/isolated.hpp"
#include "harness/judge.hpp"
#include "harness/services.hpp"
#include "harness/verdict/set_options.hpp"
#include "scenarios/format/repro_layout.hpp"
#include "scenarios/format/resolve.hpp"
#include "scenarios/format/scenario_fields.hpp"
#include "scenarios/format/scenario_toml.hpp"
#include "scenarios/format/versions.hpp"
#include "sim/fault_parts.hpp"
#include "support/input/document.hpp"
#include "support/text/paths.hpp"
#include "support/text/program_word.hpp"
#include "support/text/stray_bytes.hpp"
#include "support/text/text.hpp"
#include "tools/repro/cause_finder.hpp"
#include "tools/repro/checksum.hpp"
#include "tools/repro/migrations/checksums.hpp"
#include "tools/repro/nearby_timing.hpp"

#include <algorithm>
#include <charconv>
#include <sstream>
#include <string_view>
#include <utility>
#include <variant>

// The build defines the version.
#ifndef LOCKSTEP_VERSION
#define LOCKSTEP_VERSION "0"
#endif

namespace lockstep::repro {
namespace {

using scenario::Scenario;

std::uint64_t of_hex(std::string_view text) {
    std::uint64_t n = 0;
    std::from_chars(text.data(), text.data() + text.size(), n, 16);
    return n;
}

Result<void> refuse_newer(const std::string& version, const std::string& path, int line) {
    if (scenario::version_numbers(version) <= scenario::version_numbers(own_version())) return {};
    return Error{fmt::format("repro.version: version {} wrote this file, but this program has the "
                             "older version {}; replay the file with the newer program",
                             version, own_version()),
                 path, line};
}

/// Returns an error if a newer version wrote the file. This version may be unable to read such a
/// file as a scenario, so this function reads only `repro.version`.
Result<void> refuse_unreadable_newer(const std::string& path) {
    const auto settings = scenario::load_settings(path);
    if (!settings) return {};
    for (const auto& setting : settings.value())
        if (setting.field.key == "repro.version")
            return refuse_newer(setting.field.value, path, setting.line);
    return {};
}

/// Returns the first setting that the seed decides before the run begins. Returns std::nullopt if
/// all values are written out.
std::optional<std::string> drawn_value(const Scenario& s) {
    if (s.swarm) return "[swarm]";
    if (!s.draws.empty()) return s.draws.front().key;
    if (s.raft.snapshot_every.min != s.raft.snapshot_every.max) return "raft.snapshot_every";
    if (s.lease.ttl.min != s.lease.ttl.max) return "lease.ttl";
    if (s.raft.election_min.min != s.raft.election_min.max) return "raft.election_timeout_min";
    if (s.raft.election_max.min != s.raft.election_max.max) return "raft.election_timeout_max";
    if (s.network.server_links == scenario::LinkChoice::Drawn) return "network.server_links";
    if (s.network.client_links == scenario::LinkChoice::Drawn) return "network.client_links";
    if (s.run.wire_codec == scenario::Switch::Drawn) return "run.wire_codec";
    const auto drawn = [](const sim::Aim& aim) {
        return aim.by == sim::Aim::By::Role && aim.name.starts_with("any-");
    };
    for (std::size_t i = 0; i < s.faults.size(); ++i) {
        const auto& trigger = s.faults[i].trigger;
        if (drawn(s.faults[i].aim)) return fmt::format("fault[{}].aim", i + 1);
        if (trigger && trigger->where && drawn(*trigger->where))
            return fmt::format("fault[{}].when.at", i + 1);
    }
    return std::nullopt;
}

std::string path_to(const std::string& name) {
    return name.ends_with(".toml") || name.contains('/') ? name : "./" + name;
}

/// Returns the labels of the planned faults that never started. The outcome must have a log.
std::vector<std::string> never_started(const harness::Outcome& outcome,
                                       const sim::FaultPlan& plan) {
    std::vector<bool> started(plan.size());
    for (const harness::LoggedEvent& logged : outcome.log)
        if (const auto* event = std::get_if<sim::WorldEvent>(&logged.what))
            if (const auto* fault = std::get_if<sim::FaultStarted>(event))
                started.at(fault->fault) = true;
    std::vector<std::string> labels;
    for (std::size_t i = 0; i < plan.size(); ++i)
        if (!started[i]) labels.push_back(plan[i].label());
    return labels;
}

bool was_edited(const Repro& repro) {
    return repro_content(repro.scenario) != repro.content ||
           repro.digest_seed.value_or(repro.seed) != repro.seed;
}

/// A story quotes the tested code, which may print anything. A TOML comment must be plain text.
std::string plain_story(const std::string& story) {
    std::string plain;
    std::istringstream lines(story);
    for (std::string line; std::getline(lines, line);) plain += text::printable(line) + "\n";
    return plain;
}

/// True if the file has the values and the seed for which its checksum was computed.
bool is_intact(const Repro& repro, const std::string& path, std::uint64_t checksum) {
    const auto file = input::read_document(path);
    if (!file) return false;
    if (repro_checksum(file.value(), repro.seed) == checksum) return true;
    // The file may only have been formatted in another way.
    const auto written =
        scenario::parse_scenario(file.value(), path, {harness::default_service(), nullptr});
    return written &&
           (repro_checksum(scenario::to_repro_toml(written.value()), repro.seed) == checksum ||
            has_former_checksum(file.value(), written.value(), checksum));
}

/// True if the counts in `outcome.faults` prove that every planned fault started. A network
/// partition with several plan entries is counted only once, so such a plan always gives false.
bool all_started(const harness::Outcome& outcome, const sim::FaultPlan& plan) {
    return sim::count_whole_faults(plan) == plan.size() &&
           std::ranges::all_of(outcome.faults, [](const harness::FaultCount& count) {
               return count.started == count.planned;
           });
}

}  // namespace

std::optional<OriginalRun> original_of(const scenario::ReproNote& note) {
    if (note.original.empty()) return std::nullopt;
    OriginalRun run{text::restore_stray_bytes(note.original), {}, note.original_seed};
    std::istringstream lines(text::restore_stray_bytes(note.original_sets));
    for (std::string set; std::getline(lines, set);) run.sets.push_back(set);
    return run;
}

std::string original_command(const OriginalRun& run, const std::string& verb,
                             const std::vector<std::string>& sets) {
    std::string command = fmt::format("{} {} {}", text::program_word(harness::program_name()), verb,
                                      text::shell_path(run.scenario));
    std::vector<std::string> all = run.sets;
    all.append_range(sets);
    command += harness::set_options(all);
    return text::printable(command);
}

std::string own_version() {
    return LOCKSTEP_VERSION;
}

std::uint64_t repro_content(const Scenario& scenario) {
    Scenario values = scenario;
    values.name.clear();
    values.story.clear();
    values.repro.reset();
    return harness::content_hash(values);
}

Repro make_repro(const Scenario& pinned, const harness::Outcome& outcome, const Fingerprint& why) {
    Repro repro;
    repro.scenario = pinned;
    repro.seed = outcome.seed;
    repro.digest_seed = outcome.seed;
    repro.plan_epoch = scenario::plan_epoch;
    repro.fingerprint = why;
    repro.digest = outcome.digest;
    repro.content = repro_content(repro.scenario);
    repro.build = harness::build_id();
    repro.version = own_version();
    return repro;
}

std::string to_toml(const Repro& repro) {
    Scenario scenario = repro.scenario;
    scenario.story = plain_story(scenario.story);
    const std::uint64_t checksum =
        was_edited(repro) ? repro.content
                          : repro_checksum(scenario::to_repro_toml(scenario), repro.seed);
    scenario.repro = scenario::ReproNote{repro.seed,
                                         repro.plan_epoch,
                                         to_string(repro.fingerprint),
                                         fmt::format("{:016x}", repro.digest),
                                         fmt::format("{:016x}", checksum),
                                         repro.build,
                                         repro.version};
    if (repro.original) {
        scenario.repro->original = text::escape_stray_bytes(repro.original->scenario);
        scenario.repro->original_sets =
            text::escape_stray_bytes(joined(repro.original->sets, "\n"));
        scenario.repro->original_seed = repro.original->seed;
    }
    return scenario::to_repro_toml(scenario);
}

Result<Repro> load_repro(const std::string& name) {
    const std::string path = path_to(name);
    auto loaded = harness::load_scenario(path, {});
    if (!loaded) {
        if (path != name &&
            std::ranges::contains(harness::embedded_files(), name, &harness::CatalogueFile::name))
            return Error{fmt::format("{0} is a built-in scenario, and no repro. To run one of its "
                                     "seeds, type: {1} run {0} --seed N",
                                     name, harness::program_name()),
                         {}};
        if (const auto done = refuse_unreadable_newer(path); !done) return done.error();
        return loaded.error();
    }
    Repro repro;
    repro.scenario = std::move(loaded).value();
    if (!repro.scenario.repro)
        return Error{
            "found no table [repro]; expected a complete repro. To write one from a scenario and a "
            "seed, type `lockstep shrink SCENARIO --seed N`",
            path};
    const scenario::ReproNote& note = *repro.scenario.repro;
    if (const auto checked = refuse_newer(note.version, path, 0); !checked) return checked.error();
    const auto fingerprint = parse_fingerprint(note.fingerprint);
    if (!fingerprint)
        return Error{
            fmt::format("repro.fingerprint: found \"{}\"; expected PROPERTY/KIND, as `lockstep "
                        "shrink` writes it. `lockstep list properties` shows the properties of "
                        "this program",
                        note.fingerprint),
            path};
    repro.seed = note.seed;
    repro.plan_epoch = static_cast<std::uint32_t>(note.plan_epoch);
    repro.fingerprint = *fingerprint;
    repro.digest = of_hex(note.digest);
    repro.build = note.build;
    repro.version = note.version;
    repro.original = original_of(note);
    repro.digest_seed = repro.seed;
    repro.content =
        is_intact(repro, path, of_hex(note.content)) ? repro_content(repro.scenario) : 0;
    return repro;
}

Result<Repro> load_repro(const std::string& path, const std::vector<std::string>& sets) {
    auto repro = load_repro(path);
    if (!repro || sets.empty()) return repro;
    for (const std::string& set : sets)
        if (set.starts_with("repro.") && !set.starts_with("repro.seed="))
            return Error{fmt::format("--set {}: [repro] only records the failure; expected a "
                                     "setting of the scenario, or repro.seed",
                                     set),
                         {}};
    auto changed = harness::load_scenario(path_to(path), sets);
    if (!changed) return changed.error();
    Repro& tried = repro.value();
    tried.needs_grant = !harness::run_isolated(tried.scenario, tried.seed).exercise.no_grant;
    const bool same_end = changed.value().run.faults_for == tried.scenario.run.faults_for;
    if (same_end && changed.value() != tried.scenario) let_run_on(changed.value());
    tried.scenario = std::move(changed).value();
    tried.seed = tried.scenario.repro->seed;
    return repro;
}

std::string replay_doubt(const Repro& repro, const std::function<bool()>& stop) {
    const auto check_program = [](const Scenario& scenario) {
        auto checked = harness::check_service(scenario);
        return checked ? harness::check_names(scenario) : checked;
    };
    const auto read =
        scenario::parse_scenario(to_toml(repro), "", {harness::default_service(), check_program});
    if (!read) return "the repro cannot be read: " + read.error().message;
    if (!parse_fingerprint(read.value().repro->fingerprint))
        return "the repro's fingerprint cannot be read";
    const auto wanted = [&](const harness::Outcome& outcome) {
        return failed_at(outcome, repro.fingerprint, true) ||
               violated_at(outcome, repro.fingerprint, true);
    };
    const auto job = [&] { return harness::run(read.value(), read.value().repro->seed); };
    // Only the child has the names that a fingerprint may need.
    harness::Isolated<bool> child([&](std::size_t) {
        harness::Outcome own = job();
        const bool fails_so = wanted(own);
        return harness::JobResult<bool>{fails_so, std::move(own)};
    });
    auto [is_wanted, outcome] = child.run(0, stop);
    if (repro.fingerprint.property) harness::add_last_results(outcome, job, stop);
    if (outcome.end == harness::End::OutOfTime || (stop && stop())) return "";
    if (is_wanted ? !*is_wanted : !wanted(outcome))
        return "the repro does not fail in this way when it is replayed";
    if (!harness::is_fatal(outcome.end_detail) && outcome.digest != repro.digest)
        return "the repro gives another run when it is replayed";
    return "";
}

bool of_another_release(const Repro& repro) {
    return repro.version != own_version() || repro.plan_epoch != scenario::plan_epoch;
}

std::optional<std::string> drawn_in_another_epoch(const Repro& repro) {
    return repro.plan_epoch == scenario::plan_epoch ? std::nullopt : drawn_value(repro.scenario);
}

bool is_intended(const Repro& repro) {
    if (!repro.fingerprint.property) return false;
    const auto expected = harness::resolve(repro.scenario, repro.seed).expected_violations;
    return std::ranges::contains(expected, properties::code_of(*repro.fingerprint.property));
}

harness::Status status_of(Replay::Result result) {
    using enum Replay::Result;
    if (result == Held) return harness::Status::Passed;
    if (result == InDoubt) return harness::Status::Inconclusive;
    return result == NoLongerExercises ? harness::Status::Undecided : harness::Status::Failed;
}

harness::OverallVerdict verdict_of(const Replay& replay) {
    harness::OverallVerdict verdict;
    verdict.add(status_of(replay.result), "the replay");
    if (replay.untrustworthy) verdict.add(harness::Status::Inconclusive, "the digest differs");
    return verdict;
}

std::vector<Fingerprint> failures_in_replay(const Repro& repro, const harness::Outcome& outcome) {
    std::vector<Fingerprint> all = all_fingerprints(outcome);
    if (outcome.end != harness::End::Crashed && outcome.end != harness::End::Stuck) return all;
    const auto intended = harness::resolve(repro.scenario, repro.seed).expected_violations;
    std::erase_if(all, [&](const Fingerprint& why) {
        return why.property && std::ranges::contains(intended, properties::code_of(*why.property));
    });
    return all;
}

namespace {

/// If the run is excused, but fails without the cause of its excuse, that becomes its result.
bool adopt_failing_control(const Repro& repro, const harness::RunOptions& options, Replay& own) {
    const auto control =
        harness::control_of(repro.scenario, own.outcome, [&](const Scenario& scenario) {
            return harness::run(scenario, repro.seed, {.stop = options.stop});
        });
    if (!control) return false;
    Repro without = repro;
    without.scenario = control->scenario;
    Replay tried = replay(without, options);
    if (tried.outcome.end == harness::End::OutOfTime) own.outcome.end = harness::End::OutOfTime;
    if (status_of(tried.result) != harness::Status::Failed) return false;
    own.result = tried.result;
    own.outcome = std::move(tried.outcome);
    own.found = std::move(tried.found);
    own.retimed = control->scenario;
    own.left_out = control->left_out;
    return true;
}

}  // namespace

Replay replay(const Repro& repro, const harness::RunOptions& options) {
    Replay replay;
    replay.outcome = harness::run(repro.scenario, repro.seed, options);
    replay.same_build = !repro.build.empty() && repro.build == harness::build_id();
    replay.same_digest = replay.outcome.digest == repro.digest;
    replay.edited = was_edited(repro);
    replay.doubtful = doubtful_fingerprints(replay.outcome);
    const bool as_it_was = !replay.edited && options.reseeds.empty() && !options.until;
    replay.untrustworthy = replay.same_build && as_it_was && !replay.same_digest &&
                           replay.outcome.end != harness::End::OutOfTime;
    const auto resolved = harness::resolve(repro.scenario, repro.seed);
    const auto& intended = resolved.expected_violations;
    std::vector<Fingerprint> all = failures_in_replay(repro, replay.outcome);
    if (repro.fingerprint.cause) add_causes(all, repro.scenario, repro.seed, options);
    if (options.stop && options.stop()) replay.outcome.end = harness::End::OutOfTime;
    // The very same run has the same failure, even if another release named another cause.
    Fingerprint wanted = repro.fingerprint;
    if (replay.same_digest && of_another_release(repro)) wanted.cause.reset();
    for (const Fingerprint& found : all) {
        if (covers(wanted, found)) {
            replay.found = all;
            replay.result = Replay::Result::FailsAgain;
            return replay;
        }
        const bool as_intended =
            found.property && found.property != repro.fingerprint.property &&
            std::ranges::contains(intended, properties::code_of(*found.property));
        if (!as_intended) replay.found.push_back(found);
    }
    if (!replay.found.empty()) {
        replay.result = Replay::Result::FailsOtherwise;
        return replay;
    }
    if (adopt_failing_control(repro, options, replay)) return replay;
    if (!replay.doubtful.empty()) {
        replay.result = Replay::Result::InDoubt;
        return replay;
    }
    const bool idle = repro.needs_grant && replay.outcome.exercise.no_grant;
    if (all_started(replay.outcome, resolved.plan) && !idle) return replay;
    harness::RunOptions logged = options;
    logged.keep_log = true;
    replay.missed =
        never_started(replay.outcome.log.empty() ? harness::run(repro.scenario, repro.seed, logged)
                                                 : replay.outcome,
                      resolved.plan);
    if (idle || !replay.missed.empty()) replay.result = Replay::Result::NoLongerExercises;
    return replay;
}

}  // namespace lockstep::repro
