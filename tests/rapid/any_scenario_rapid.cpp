// Runs randomly generated scenario files. Lockstep must not crash, hang or report a false failure.
// It must not pass a run in which the second judge (tests/second_judge) sees harm, either.
//
// LOCKSTEP_PROPERTY_SEED sets the random seed. LOCKSTEP_SCENARIOS=N sets the number of files.
// LOCKSTEP_KEEP_SCENARIOS=FOLDER saves each valid file in that folder.
// LOCKSTEP_PLANTED_BUG=1 says that the core has a bug, as in `script/mutants --drawn`. Runs may
// then fail, some must, and only Lockstep's own services are run.
#include "core/base/format.hpp"
#include "core/base/hash.hpp"
#include "core/base/joined.hpp"
#include "harness/catalogue.hpp"
#include "harness/checks/run_excuses.hpp"
#include "harness/demands/warnings.hpp"
#include "harness/engine/control_run.hpp"
#include "harness/explore/isolated.hpp"
#include "harness/explore/settle.hpp"
#include "harness/judge.hpp"
#include "harness/meters/break_meter.hpp"
#include "harness/report/export_json.hpp"
#include "harness/result/effects.hpp"
#include "harness/services.hpp"
#include "harness/verdict/promises.hpp"
#include "harness/verdict/verdict_of_runs.hpp"
#include "tests/cli/program.hpp"
#include "tests/rapid/scenarios.hpp"
#include "tests/second_judge/recount.hpp"
#include "tests/second_judge/second_judge.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/effort.hpp"
#include "tests/support/own_services.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdlib>
#include <fstream>
#include <map>
#include <variant>

namespace lockstep::test::any_scenario {
namespace {

using harness::End;
using harness::ExitCode;
using harness::Outcome;
using rapid::ScenarioFile;
using scenario::Scenario;

/// The test stops a run after this many steps, which is several times what a typical run needs.
constexpr std::uint64_t affordable_steps = 120'000;

std::uint64_t from_environment(const char* name, std::uint64_t otherwise) {
    const char* text = std::getenv(name);
    return text == nullptr ? otherwise : std::stoull(text);
}

bool has_planted_bug() {
    return from_environment("LOCKSTEP_PLANTED_BUG", 0) > 0;
}

bool has(const std::string& text, std::string_view part) {
    return text.contains(part);
}

std::string complaint_about_refusal(const ScenarioFile& file, const std::string& message) {
    const bool names_key = std::ranges::any_of(file.values, [&](const auto& value) {
        const std::string& key = value.first;
        const std::size_t end_of_table = key.find("].");
        if (end_of_table != std::string::npos) return has(message, key.substr(0, end_of_table));
        return has(message, key.starts_with("draw.") ? key.substr(5) : key);
    });
    if (!names_key) return "the refusal names no key of the file: " + message;
    for (const char* advice :
         {"xpected", " are ", " need", "set ", "use ", "leave ", "aim ", "add "})
        if (has(message, advice)) return "";
    return "the refusal does not say what would work: " + message;
}

/// True if the servers may be too busy to keep up. Even a correct service may then make no
/// progress.
bool may_be_overloaded(const scenario::Resolved& run) {
    const Duration per_kib = run.server_link.per_kib + run.disk.per_kib;
    const auto workers = static_cast<std::int64_t>(run.clients.size() * run.sessions);
    return run.longest_queue() + per_kib * (workers + 1) >
           std::min(run.heartbeat, run.renew_every) / 4;
}

bool has_sound_machines(const Outcome& outcome) {
    return outcome.effects[harness::Effect::RunsWithDamagedDisk] == 0 &&
           outcome.effects[harness::Effect::RunsBeyondDriftBound] == 0;
}

/// See FileDrawer::add_harmless_break.
bool has_only_harmless_breaks(const scenario::Resolved& run, const Outcome& outcome) {
    const auto is_harmless = [](const sim::Fault& fault) {
        return !harness::assumption_at_risk(fault) ||
               (fault.start == seconds(1) &&
                (fault.ppm == 20'000 || fault.duration == milliseconds(1)));
    };
    return !outcome.breaks.empty() && std::ranges::all_of(run.plan, is_harmless);
}

/// True if any violation in this run would be a bug in Lockstep. False if the scenario itself can
/// cause violations, for example through damaged disks, overloaded servers or tight time limits.
bool must_pass(const Scenario& scenario, const Outcome& outcome) {
    const scenario::Resolved run = harness::resolve(scenario, outcome.seed);
    const bool is_guarded = run.resource == scenario::ResourceKind::Store
                                ? run.fencing == scenario::Fencing::Fenced
                                : run.resource != scenario::ResourceKind::Mailer;
    return harness::is_own_service(run.service) && is_guarded &&
           run.workload.mistake == scenario::Mistake::None && !run.workload.served_within &&
           !run.workload.work_within && !run.workload.must_survive &&
           run.slack >= scenario::RunSettings().slack && !may_be_overloaded(run) &&
           (has_sound_machines(outcome) || has_only_harmless_breaks(run, outcome));
}

/// An inconclusive run is no false failure.
std::string complaint_about_run(const Scenario& scenario, const Outcome& outcome, ExitCode code) {
    if (outcome.end == End::Crashed) return "crash: " + outcome.end_detail;
    if (has(outcome.end_detail, "steps in one instant")) return "hang: " + outcome.end_detail;
    if (!must_pass(scenario, outcome) || code == ExitCode::Inconclusive) return "";
    for (const properties::Report& report : outcome.reports)
        if (report.verdict == properties::Verdict::Violated) {
            const auto& first = report.first;
            if (!first) return "a violation without evidence";
            return fmt::format("{}/{}: {}", properties::code_of(report.id), first->kind,
                               first->evidence);
        }
    const bool is_dear = outcome.steps > affordable_steps;
    return outcome.end == End::Finished || is_dear ? "" : "stuck: " + outcome.end_detail;
}

second_judge::Findings second_opinion(const scenario::Resolved& run, const Outcome& outcome) {
    constexpr std::array with_sessions{"etcd", "zookeeper", "consul", "chubby", "consumers"};
    second_judge::Judge judge({run.ttl.ns, run.drift_bound.value, run.hold_max.ns,
                               run.sessions == 1 && run.shards == 1,
                               !std::ranges::contains(with_sessions, run.service)});
    harness::event_lines(outcome, run.plan, [&](std::string_view line) { judge.read(line); });
    return judge.finish();
}

/// Holds the output of `run --json` against the findings of the second judge.
std::string complaint_about_pass(const second_judge::Findings& found, const scenario::Resolved& run,
                                 const nlohmann::json& report, ExitCode code) {
    const auto is_held = [&](std::string promise) {
        for (const auto& kept : report.at("kept"))
            if (kept.at("promise") == promise) return true;
        std::ranges::replace(promise, ' ', '_');
        const auto& main = report.at("counts").at("promises");
        return main.contains(promise) && main.at(promise).at("result") == "held";
    };
    for (const auto& [harm, promise] : {std::pair{found.two_holders, "mutual exclusion"},
                                        {found.granted_twice, "mutual exclusion under fencing"},
                                        {found.ended_early, "no lost grant"},
                                        {found.late_write, "mutual exclusion under fencing"},
                                        {found.late_write, "late writes are refused"}})
        if (!harm.empty() && is_held(promise)) return fmt::format("held {}: {}", promise, harm);
    if (code != ExitCode::AsExpected) return "";
    if (run.workload.served_within && found.longest_wait > run.workload.served_within->ns)
        return "passed beyond served_within: " + found.longest_waiter;
    return found.has_workers && !found.anybody_got_a_lock
               ? "passed without a grant: no worker got a lock"
               : "";
}

/// Returns the times that the manual calls the workload's own.
second_judge::OwnTimes own_times(const scenario::Resolved& run) {
    using enum scenario::WorkloadKind;
    const scenario::Workload& workload = run.workload;
    const Duration hold = workload.kind == Election ? workload.period : workload.hold.max;
    Duration rest =
        workload.kind == Cron || workload.kind == Herd ? workload.period : workload.think.max;
    if (workload.kind == Cron && run.resource == scenario::ResourceKind::Endpoint) rest += rest / 4;
    if (workload.kind == Drain) rest += workload.drain;
    if (workload.mistake == scenario::Mistake::ReleasesEarly) rest += hold;
    return {hold.ns, rest.ns,
            run.locks.size() == 1 || workload.kind == Election || workload.kind == Herd,
            run.ttl.ns};
}

/// Holds two figures of `run --json` against those that the second judge counts in the events.
std::string complaint_about_figures(const scenario::Resolved& run, const Outcome& outcome,
                                    const nlohmann::json& report, ExitCode code) {
    if (outcome.end != End::Finished || outcome.figures.runs == 0 || run.clients.empty()) return "";
    second_judge::Recount recount;
    harness::event_lines(outcome, run.plan, [&](std::string_view line) { recount.read(line); });
    const second_judge::Bounds gap = recount.without_work(own_times(run));
    const std::int64_t shown = report.at("figures").at("without_work").at("longest_ns");
    if (!gap.contains(shown))
        return fmt::format("time without work: {} ns, but the events show {} to {}", shown,
                           gap.least, gap.most);
    if (code == ExitCode::AsExpected &&
        gap.least > run.workload.work_within.value_or(Duration::max()).ns)
        return fmt::format("passed beyond work_within: {} ns", gap.least);
    const second_judge::Bounds holders = harness::find_service(run.service)->face.excludes
                                             ? recount.interrupted_holders()
                                             : second_judge::Bounds();
    const std::int64_t counted = report.at("counts").at("leases_lost");
    return holders.contains(counted)
               ? ""
               : fmt::format("interrupted holders: {}, but the events show {} to {}", counted,
                             holders.least, holders.most);
}

std::vector<std::uint64_t> events_of(const Outcome& outcome) {
    std::vector<std::uint64_t> words;
    const auto add = [&](const char*, const auto& field) {
        words.push_back(events::word_of(field));
    };
    for (const harness::LoggedEvent& logged : outcome.log) {
        const auto* event = std::get_if<events::Event>(&logged.what);
        if (event == nullptr) continue;
        words.push_back(hash_words(logged.at.ns, logged.process.value, event->index()));
        std::visit([&](const auto& one) { one.visit(add); }, *event);
    }
    return words;
}

/// True if the run has other resets without its faults that are meant to break connections.
bool broke_connection(Scenario pinned, const Outcome& outcome) {
    const auto resets = [](const Outcome& run) {
        return std::ranges::count_if(run.log, [](const harness::LoggedEvent& logged) {
            return std::get_if<sim::LinkWasReset>(std::get_if<sim::WorldEvent>(&logged.what)) !=
                   nullptr;
        });
    };
    const auto breaks = [](const sim::Fault& fault) {
        return fault.kind == sim::FaultKind::Reset || fault.kind == sim::FaultKind::DeadConnection;
    };
    return std::erase_if(pinned.faults, breaks) > 0 &&
           resets(harness::run(pinned, outcome.seed,
                               {.keep_log = true, .step_limit = affordable_steps * 2})) !=
               resets(outcome);
}

/// Checks the "fault had no effect" warnings by repeating the run without the faults that fired. If
/// the events stay the same, expects a warning for every removed fault. Otherwise expects at least
/// one removed fault without a warning. Returns a description of the error, or "".
std::string complaint_about_warnings(const Scenario& scenario, const Outcome& outcome) {
    harness::Tally tally(scenario.name, demands_of(scenario, harness::Origin::User));
    tally.add(outcome);
    const auto draws_swarm = [](const auto& choice) { return choice.key.starts_with("swarm."); };
    if (scenario.swarm || std::ranges::any_of(scenario.draws, draws_swarm) ||
        std::ranges::any_of(scenario.faults, &sim::Fault::may_be_harmless) ||
        tally.sample().empty())
        return "";
    const scenario::Resolved run = harness::resolve(scenario, outcome.seed);
    Scenario calm = scenario::pinned(scenario, run);
    // Remove only the faults that fired. The others stay, because they can affect the run's length.
    calm.faults.clear();
    const std::vector<std::size_t>& listed = run.listed_positions;
    for (std::size_t i = 0; i < listed.size(); ++i)
        if (outcome.written_faults[listed[i]].started == 0) calm.faults.push_back(run.plan[i]);
    const Outcome control =
        harness::run(calm, outcome.seed, {.keep_log = true, .step_limit = affordable_steps * 2});
    const bool is_same = events_of(control) == events_of(outcome) &&
                         !broke_connection(scenario::pinned(scenario, run), outcome);
    const harness::FurtherRuns trials{
        .scenarios = {&scenario, 1}, .workers = {.jobs = 0}, .adds_seeds = false};
    settle(std::span(&tally, 1), &trials);
    const std::string warnings = joined(author_warnings(scenario, tally, false));
    bool has_warned_of_all = true;
    for (std::size_t i = 0; i < outcome.written_faults.size(); ++i)
        if (outcome.written_faults[i].started > 0 &&
            !has(warnings, fmt::format("fault[{}] (", i + 1)))
            has_warned_of_all = false;
    if (is_same == has_warned_of_all) return "";
    return is_same ? "no warning: the faults changed no event" : "false warning: " + warnings;
}

/// What the summary counts. Each run has a flag for each of these, in this order.
constexpr std::array counted{
    "inconclusive",          "of Lockstep's own services",
    "of these inconclusive", "of these with harm or a failure that only a bug explains",
    "with two holders",      "with a grant that ended early",
    "with a late write",     "with a wait beyond served_within",
    "without a grant",       "of these with a failure despite a broken assumption"};
constexpr std::size_t of_own_service = 1;
constexpr std::size_t shows_bug = 3;
constexpr std::size_t shows_bug_despite_break = 9;

/// The result of loading and running one scenario file.
struct Trial {
    std::string complaint;
    std::string refusal = {};
    bool is_whole = false;                 ///< the run ended within `affordable_steps`
    std::vector<std::int64_t> flags = {};  ///< see `counted`
};

auto members_of(Trial& trial) {
    auto& [complaint, refusal, is_whole, flags] = trial;
    return std::tie(complaint, refusal, is_whole, flags);
}

class Bench {
public:
    Bench() { add_own_services(); }

    Trial try_file(const ScenarioFile& file, std::uint64_t seed) const {
        const std::string path = folder_.write("drawn.toml", file.text());
        const auto loaded = harness::load_scenario(path, {});
        if (!loaded)
            return {complaint_about_refusal(file, loaded.error().message), loaded.error().message};
        harness::Isolated<Trial> child(
            [&](std::size_t) { return judged(loaded.value(), path, seed); });
        const auto end = std::chrono::steady_clock::now() + std::chrono::minutes(1);
        const auto [trial, answer] =
            child.run(0, [end] { return std::chrono::steady_clock::now() > end; });
        if (answer.end == End::OutOfTime) return {"hang: no result within a minute"};
        // A planted bug may end the process, which `lockstep run` reports as a failure.
        if (answer.end == End::Crashed && has_planted_bug()) {
            Trial failed{"", "", true, std::vector<std::int64_t>(counted.size())};
            failed.flags[of_own_service] = failed.flags[shows_bug] = 1;
            return failed;
        }
        return trial.value_or(Trial{answer.end_detail, "", true});
    }

    /// Minimizes a failing file: removes keys and tables as long as the same kind of failure
    /// remains.
    ScenarioFile shrunk(ScenarioFile file, std::uint64_t seed, const std::string& complaint) const {
        const std::string kind = complaint.substr(0, complaint.find(':') + 1);
        if (kind == "hang:") return file;
        for (const bool whole_tables : {true, false})
            for (const auto& [key, value] : ScenarioFile(file).values) {
                if (whole_tables && !key.ends_with("].kind")) continue;
                const std::string part = whole_tables ? key.substr(0, key.find('.')) : key;
                ScenarioFile fewer = file;
                std::erase_if(fewer.values,
                              [&](const auto& one) { return one.first.starts_with(part); });
                if (try_file(fewer, seed).complaint.starts_with(kind)) file = std::move(fewer);
            }
        return file;
    }

private:
    static Trial judged(const Scenario& scenario, const std::string& path, std::uint64_t seed) {
        const Outcome outcome =
            harness::run(scenario, seed, {.keep_log = true, .step_limit = affordable_steps});
        const scenario::Resolved run = harness::resolve(scenario, seed);
        const harness::Demands demands = harness::demands_of(scenario, seed).value();
        const ExitCode code = exit_code(harness::verdict_of(outcome, demands));
        const second_judge::Findings found = second_opinion(run, outcome);
        const std::string failure = complaint_about_run(scenario, outcome, code);
        const auto control =
            harness::failing_control_of(scenario, outcome, [&](const Scenario& other) {
                return harness::run(other, seed, {.step_limit = affordable_steps});
            });
        const std::string of_control =
            control ? complaint_about_run(control->scenario, control->outcome, ExitCode::Violated)
                    : "";
        const bool is_own = harness::is_own_service(run.service);
        Trial answer;
        answer.is_whole = outcome.steps <= affordable_steps;
        answer.flags = {
            code == ExitCode::Inconclusive,
            is_own,
            is_own && code == ExitCode::Inconclusive,
            !failure.empty() ||
                (is_own && has_sound_machines(outcome) && !found.ended_early.empty()),
            !found.two_holders.empty(),
            !found.ended_early.empty(),
            !found.late_write.empty(),
            found.longest_wait > run.workload.served_within.value_or(Duration::max()).ns,
            found.has_workers && !found.anybody_got_a_lock,
            !of_control.empty() || (!outcome.breaks.empty() && !failure.empty())};
        const auto report =
            nlohmann::json::parse(harness::outcome_json(outcome, demands, {path, {}}, {}));
        answer.complaint = complaint_about_pass(found, run, report, code);
        if (has_planted_bug()) return answer;
        if (answer.complaint.empty()) answer.complaint = failure;
        if (answer.complaint.empty()) answer.complaint = of_control;
        if (answer.complaint.empty())
            answer.complaint = complaint_about_figures(run, outcome, report, code);
        if (answer.complaint.empty())
            answer.complaint = complaint_about_warnings(scenario, outcome);
        return answer;
    }

    program::Folder folder_;
};

/// Few files show a planted bug, so each of them is also tried with a harmless break.
bool fails_with_break(const Bench& bench, rapid::FileDrawer& drawer, ScenarioFile file,
                      const Trial& without, std::uint64_t seed) {
    const auto shows = [](const Trial& trial, std::size_t flag) {
        return flag < trial.flags.size() && trial.flags[flag] != 0;
    };
    if (!has_planted_bug() || !shows(without, shows_bug) || shows(without, shows_bug_despite_break))
        return false;
    drawer.add_harmless_break(file);
    return shows(bench.try_file(file, seed), shows_bug_despite_break);
}

/// Generates and runs random scenario files until `count` valid files have run. If the parser
/// rejects a value, tries a new value for that key. Returns the keys and values that the valid
/// files used, in the format of table_entries().
std::set<std::string> check_files(std::uint64_t count) {
    constexpr int repairs = 4;
    const std::uint64_t first = from_environment("LOCKSTEP_PROPERTY_SEED", 1);
    const Bench bench;
    std::set<std::string> used;
    std::uint64_t accepted = 0;
    std::uint64_t whole = 0;
    std::array<std::int64_t, counted.size()> counts{};
    std::map<std::string, int> complaints;
    for (std::uint64_t n = 1; accepted < count; ++n) {
        REQUIRE(n < 100 + count * 10);
        rapid::FileDrawer drawer(hash_words(first, n));
        ScenarioFile file = n % 2 == 0 ? drawer.draw_risky() : drawer.draw();
        const auto service = file.values.find("service");
        if (has_planted_bug() && service != file.values.end() && !has(service->second, "lockstepd"))
            continue;
        Trial trial = bench.try_file(file, n);
        for (int i = 0; i < repairs && !trial.refusal.empty() && trial.complaint.empty(); ++i) {
            drawer.redraw(file, trial.refusal.substr(0, trial.refusal.find(':')));
            trial = bench.try_file(file, n);
        }
        if (!trial.complaint.empty()) {
            // Shrinking takes dozens of runs, so only the first files of each kind are shrunk.
            const bool shrinks =
                ++complaints[trial.complaint.substr(0, trial.complaint.find(':'))] <= 2;
            FAIL_CHECK(
                fmt::format("{}\nwith --seed {} of:\n{}", trial.complaint, n,
                            (shrinks ? bench.shrunk(file, n, trial.complaint) : file).text()));
        }
        if (!trial.refusal.empty()) continue;
        ++accepted;
        whole += trial.is_whole ? 1 : 0;
        for (std::size_t i = 0; i < trial.flags.size(); ++i) counts.at(i) += trial.flags[i];
        counts[shows_bug_despite_break] += fails_with_break(bench, drawer, file, trial, n) ? 1 : 0;
        used.merge(rapid::entries_in(file));
        if (const char* folder = std::getenv("LOCKSTEP_KEEP_SCENARIOS"))
            std::ofstream(fmt::format("{}/{}.toml", folder, n)) << file.text();
    }
    fmt::print("{} drawn scenarios from seed {}\n", accepted, first);
    for (std::size_t i = 0; i < counted.size(); ++i) {
        const bool of_own = std::string_view(counted.at(i)).starts_with("of these");
        const auto all = of_own ? std::max<std::int64_t>(counts[of_own_service], 1)
                                : static_cast<std::int64_t>(accepted);
        fmt::print("{:6} {:5.1f}%  {}\n", counts.at(i),
                   100.0 * static_cast<double>(counts.at(i)) / static_cast<double>(all),
                   counted.at(i));
    }
    CHECK(whole * 2 > accepted);
    if (has_planted_bug()) CHECK(counts[shows_bug] > 0);
    CHECK((counts[shows_bug_despite_break] > 0) == has_planted_bug());
    return used;
}

}  // namespace

TEST_CASE("any-scenario: each key, kind, aim and trigger of the tables is drawn") {
    add_own_services();
    std::set<std::string> missing = rapid::table_entries();
    for (const char* entry : {"cluster.message_cost", "fault[].kind=swizzle", "fault[].when.within",
                              "workload.kind=cron", "redis service_settings.renewal=none"})
        CHECK(missing.contains(entry));
    // Some values are drawn only once in thousands of files. The quick test skips them to save
    // time.
    if (!wants_all_cases())
        std::erase_if(missing, [](const std::string& entry) {
            return has(entry, "=") &&
                   (has(entry, " ") || has(entry, "when.") || has(entry, "message"));
        });
    rapid::FileDrawer drawer(1);
    for (int i = 0; i < 20'000 && !missing.empty(); ++i)
        for (const std::string& entry : rapid::entries_in(drawer.draw())) missing.erase(entry);
    CHECK(missing == std::set<std::string>());
}

TEST_CASE("any-scenario: the settings of the catalogue excuse no lack of progress") {
    add_own_services();
    for (const harness::CatalogueFile& file : harness::embedded_files("catalogue")) {
        const Scenario scenario = harness::load_scenario(std::string(file.name), {}).value();
        std::uint64_t excused = 0;
        const std::uint64_t seeds = scenario.draws.empty() ? 1 : few_or_all(5U, 100U);
        for (std::uint64_t seed = 1; seed <= seeds; ++seed)
            excused += harness::obstacle_of(harness::resolve(scenario, seed), true) ? 1 : 0;
        INFO(file.name);
        CHECK(excused == 0);
    }
}

TEST_CASE("any-scenario: no service spins if one of its own times is tiny") {
    add_own_services();
    std::size_t runs = 0;
    for (const harness::ServiceEntry& service : harness::services())
        for (const world::SettingFace& setting : service.face.settings) {
            if (harness::is_own_service(service.name) || setting.objection("7ns")) continue;
            INFO(service.name << " " << setting.name);
            const auto loaded = harness::load_scenario(
                "calm", {"service=" + service.name, "service_settings." + setting.name + "=7ns",
                         "cluster.servers=1", "run.faults_for=2s", "run.budget=unlimited"});
            if (!loaded) continue;
            ++runs;
            CHECK(harness::run(loaded.value(), 1, {.step_limit = affordable_steps * 3}).end ==
                  End::Finished);
        }
    CHECK(runs >= 5);
}

TEST_CASE("any-scenario: a drawn file is refused with advice, or gets a true verdict") {
    check_files(from_environment("LOCKSTEP_SCENARIOS", few_or_all(20U, 100U)));
}

TEST_CASE("any-scenario: thousands of drawn files get a true verdict", "[long]") {
    const std::set<std::string> used = check_files(5'000);
    std::set<std::string> never_run = rapid::table_entries();
    // Do not require coverage of single values ("key=word") or of service settings, because random
    // files may miss them. Do not require `workload.worker`, which needs a user's own code.
    std::erase_if(never_run, [&](const std::string& entry) {
        return used.contains(entry) || has(entry, "=") || has(entry, " ") ||
               entry == "workload.worker";
    });
    CHECK(never_run == std::set<std::string>());
}

}  // namespace lockstep::test::any_scenario
