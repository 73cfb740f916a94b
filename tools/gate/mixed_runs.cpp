#include "tools/gate/mixed_runs.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "harness/catalogue.hpp"
#include "harness/explore/failing_control.hpp"
#include "harness/explore/stop_signals.hpp"
#include "harness/services.hpp"
#include "harness/services/mixed_variants.hpp"
#include "properties/facts/excuses.hpp"
#include "properties/facts/property_traits.hpp"
#include "scenarios/format/scenario_fields.hpp"
#include "scenarios/world/base_calls.hpp"
#include "scenarios/world/upgrade_plan.hpp"
#include "tools/gate/changed_code.hpp"
#include "tools/gate/seed_order.hpp"
#include "tools/repro/examine.hpp"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

namespace lockstep::gate {
namespace {

using Versions = GateFailure::Versions;

constexpr std::uint64_t least_mixed_runs = 100;

std::string set_for(Versions versions) {
    return fmt::format("service_settings.versions={}", versions == Versions::Old ? "old" : "new");
}

scenario::Scenario with_versions(scenario::Scenario scenario, Versions versions) {
    if (versions != Versions::Old && versions != Versions::New) return scenario;
    (void)scenario::set_value(scenario, "service_settings.versions",
                              versions == Versions::Old ? "old" : "new");
    // Only a run with old servers needs the setting "base", which names their commit.
    if (versions == Versions::New)
        std::erase_if(scenario.service_settings,
                      [](const auto& setting) { return setting.first == "base"; });
    return scenario;
}

/// Records which versions the servers really ran. That can differ from the plan, because the
/// restart that upgrades a server may never happen.
class VersionMeter final : public world::Observer {
public:
    enum Course : std::uint8_t { OneVersion, Upgraded, RolledBack, LeftMixed };

    explicit VersionMeter(scenario::Resolved settings) : settings_(std::move(settings)) {}

    void on_event(const world::Stamp& /*stamp*/, const events::Event& /*event*/) override {}
    void on_world_event(const world::Stamp& stamp, const sim::WorldEvent& event) override {
        if (!std::holds_alternative<sim::ProcessStarted>(event) ||
            stamp.process.value > settings_.servers.size())
            return;
        const bool is_old = world::life_from(settings_, stamp.process, stamp.at).is_old;
        runs_old_[stamp.process] = is_old;
        had_new_ = had_new_ || !is_old;
    }

    Course course() const {
        const auto old =
            std::ranges::count_if(runs_old_, [](const auto& one) { return one.second; });
        if (!had_new_) return OneVersion;
        if (old == 0) return Upgraded;
        return old == std::ssize(runs_old_) ? RolledBack : LeftMixed;
    }

private:
    const scenario::Resolved settings_;
    std::map<sim::ProcessId, bool> runs_old_;
    bool had_new_ = false;
};

class MixedRunner {
public:
    MixedRunner(const GatePlan& plan, const std::vector<KnownFailure>& known,
                std::chrono::steady_clock::time_point begin, MixedRuns& result)
        : plan_(plan),
          known_(known_of_base(known, "")),
          intended_(known_of_base(known, result.upgrades.base)),
          begin_(begin),
          result_(result) {}

    void go(const GateProgress& on_progress) {
        const auto own_begin = std::chrono::steady_clock::now();
        Upgrades& upgrades = result_.upgrades;
        // Scenarios that vary limits.waiters can fill the lock table. Give them twice as many
        // seeds, so that more upgrades happen while the table is full. Rare entries need as many.
        SeedOrder order{{}, seed_of(plan_.base), upgrades.planned};
        for (std::size_t i = 0; i < result_.scenarios.size(); ++i) {
            const bool fills = std::ranges::contains(result_.scenarios[i].draws, "limits.waiters",
                                                     &scenario::Choice::key);
            (fills || result_.scenarios[i].name == harness::rare_entries_variant ? order.major
                                                                                 : order.minor)
                .push_back(i);
        }
        for (std::uint64_t place = 0; place < upgrades.planned && !result_.blocks;) {
            const auto left = upgrades.runs < upgrades.least ? time_left(plan_, begin_, 92)
                                                             : time_left(plan_, own_begin, 25);
            upgrades.out_of_time = left.count() == 1;
            if (upgrades.out_of_time || harness::StopSignals::caught()) break;
            const std::uint64_t runs =
                std::min(upgrades.planned - place, std::uint64_t{16} * plan_.jobs);
            take_turn(order, std::exchange(place, place + runs), runs);
            upgrades.wall_ms =
                (std::chrono::steady_clock::now() - own_begin) / std::chrono::milliseconds(1);
            if (on_progress)
                on_progress("mixed runs", {upgrades.runs, upgrades.planned, 0,
                                           harness::time_since(begin_), plan_.budget});
        }
    }

private:
    harness::ExplorePlan explore_plan(std::uint64_t first_seed, std::uint64_t seeds) const {
        harness::ExplorePlan plan{.first_seed = first_seed, .seeds = seeds, .jobs = plan_.jobs};
        plan.repeat_crashes = true;
        if (plan_.budget.count() > 0)
            plan.watchdog = std::clamp(time_left(plan_, begin_), std::chrono::milliseconds(10'000),
                                       plan.watchdog);
        return plan;
    }

    std::vector<KnownFailure> intended(std::size_t subject) const {
        return known_in(intended_, result_.scenarios[subject].name);
    }

    void take_turn(const SeedOrder& order, std::uint64_t first, std::uint64_t runs) {
        std::vector<std::pair<std::size_t, harness::Outcome>> failed;
        const harness::Exploration ran = harness::run_jobs<VersionMeter::Course>(
            explore_plan(first, runs),  // the "seeds" of this plan are indexes into `order`
            [&](std::size_t, std::uint64_t place) {
                const auto [subject, seed] = order[place];
                const auto is_known_difference =
                    [entries = intended(subject)](const properties::Violation& difference) {
                        return find_known(entries, {difference.id, difference.kind}) != nullptr;
                    };
                VersionMeter meter(harness::resolve(result_.scenarios[subject], seed));
                harness::Outcome outcome = harness::checked_run(
                    result_.scenarios[subject], seed,
                    {.observer = &meter, .is_known_difference = is_known_difference});
                return harness::JobResult<VersionMeter::Course>{meter.course(), std::move(outcome)};
            },
            [&](std::size_t, harness::JobResult<VersionMeter::Course> course) {
                harness::Outcome& outcome = course.run;
                const auto [subject, seed] = order[outcome.seed];
                outcome.seed = seed;
                drop_echoes(outcome, intended(subject));
                count(subject, outcome, course.value);
                if (!repro::fingerprints(outcome).empty())
                    failed.emplace_back(subject, std::move(outcome));
            },
            {});
        for (const harness::GivenUp& one : ran.given_up)
            result_.exploration.given_up.push_back({order[one.seed].subject, order[one.seed].seed});
        result_.upgrades.failed += failed.size();
        // Stop at the first failure that makes the gate fail, because analysing a failure is slow.
        // blame() repeats the run with each version alone, and the run is later minimized.
        for (const auto& [subject, outcome] : failed)
            if (!result_.blocks) blame(subject, outcome);
    }

    void count(std::size_t subject, const harness::Outcome& outcome,
               std::optional<VersionMeter::Course> course) {
        harness::Tally& tally = result_.tallies[subject];
        tally.add(outcome);
        count_run(result_.run_counts, result_.scenarios, subject, tally.demands(), outcome);
        Upgrades& upgrades = result_.upgrades;
        ++upgrades.runs;
        if (upgrades.has_same_core) return;
        if (course == VersionMeter::Upgraded) ++upgrades.upgraded;
        if (course == VersionMeter::RolledBack) ++upgrades.rolled_back;
        if (course == VersionMeter::LeftMixed) ++upgrades.left_mixed;
    }

    /// Repeats the seed with all servers on the same version. Returns the outcome if that run
    /// fails, and std::nullopt if it passes.
    std::optional<harness::Outcome> control_run(std::size_t subject, Versions versions,
                                                std::uint64_t seed) const {
        const scenario::Scenario scenario = with_versions(result_.scenarios[subject], versions);
        std::optional<harness::Outcome> failed;
        harness::explore(
            explore_plan(seed, 1),
            [&](std::size_t, std::uint64_t) { return harness::checked_run(scenario, seed); },
            [&](std::size_t, const harness::Outcome& outcome) {
                if (!repro::fingerprints(outcome).empty()) failed = outcome;
            },
            {});
        return failed;
    }

    /// Finds out whether the new version, the old one, or only their mix makes this run fail.
    void blame(std::size_t subject, const harness::Outcome& mixed) {
        std::vector<repro::Fingerprint> open = repro::fingerprints(mixed);
        const std::vector<KnownFailure> entries = intended(subject);
        // A violation gives way only to a failure that blocks.
        if (std::ranges::all_of(open, [&](const auto& why) { return find_known(entries, why); }))
            open = repro::all_fingerprints(mixed);
        // Removes from `open` each failure that also occurred in `control`, a run with only one
        // version. Returns the removed failures.
        const auto take = [&open](const harness::Outcome& control) {
            const std::vector<repro::Fingerprint> found = repro::all_fingerprints(control);
            std::vector<repro::Fingerprint> taken;
            for (const repro::Fingerprint& why : found)
                if (std::erase(open, why) > 0) taken.push_back(why);
            return taken;
        };
        const std::optional<harness::Outcome> only_new =
            control_run(subject, Versions::New, mixed.seed);
        const std::optional<harness::Outcome> only_old =
            control_run(subject, Versions::Old, mixed.seed);
        if (only_new) {
            take(*only_new);
            add_ordinary(subject, *only_new, only_old);
        }
        if (only_old) add(subject, Versions::Old, *only_old, take(*only_old), {});
        if (!harness::StopSignals::caught()) add(subject, Versions::Both, mixed, open, entries);
    }

    void add_ordinary(std::size_t subject, const harness::Outcome& outcome,
                      const std::optional<harness::Outcome>& only_old) {
        harness::Tally tally("", {});
        tally.add(outcome);
        const scenario::Scenario scenario =
            with_versions(result_.scenarios[subject], Versions::New);
        // examine() needs many runs to find a failure's cause. Call it only if known.toml needs the
        // cause to decide whether the failure is tolerated.
        const std::vector<repro::Fingerprint> plain = repro::all_fingerprints(outcome);
        std::vector<repro::Fingerprint> found = plain;
        if (plan_.causes_decide)
            found = repro::examine({{&scenario, &tally.failures().front()}}, 1).front();
        const bool fails_with_old =
            only_old && std::ranges::all_of(plain, [&](const repro::Fingerprint& why) {
                return std::ranges::contains(repro::all_fingerprints(*only_old), why);
            });
        add(subject, Versions::New, outcome, found.empty() ? plain : found,
            known_in(known_, result_.scenarios[subject].name), fails_with_old);
    }

    GateFailure* find(Versions versions, const repro::Fingerprint& why, bool fails_with_old) {
        const auto same = std::ranges::find_if(result_.failures, [&](const GateFailure& one) {
            return one.versions == versions && one.why == why &&
                   (versions != Versions::New ||
                    fails_with_old == (one.baseline.verdict == BaselineAnswer::Verdict::FailsToo ||
                                       !one.shared_files.empty()));
        });
        return same == result_.failures.end() ? nullptr : &*same;
    }

    void add(std::size_t subject, Versions versions, const harness::Outcome& outcome,
             const std::vector<repro::Fingerprint>& found, const std::vector<KnownFailure>& known,
             bool fails_with_old = false) {
        const bool is_old_bug = fails_with_old && shared_files_.empty();
        const std::optional<Reason> reason = reason_of(found, known);
        if (!reason) return;
        if (versions != Versions::Old && !(is_old_bug && plan_.pr) &&
            find_known(known, reason->why) == nullptr)
            result_.blocks = true;
        if (GateFailure* same = find(versions, reason->why, fails_with_old)) {
            ++same->runs;
            return;
        }
        GateFailure& one = result_.failures.emplace_back();
        one.stage = GateStage::Fresh;
        one.versions = versions;
        one.subject = subject;
        one.seed = outcome.seed;
        one.why = reason->why;
        one.also = reason->also;
        if (is_old_bug) one.baseline.verdict = BaselineAnswer::Verdict::FailsToo;
        if (fails_with_old || versions == Versions::Old) one.shared_files = shared_files_;
        const properties::Violation* violation = repro::violation_of(outcome, one.why);
        one.at_ns = violation != nullptr ? violation->at.ns : 0;
        one.evidence = violation != nullptr ? violation->evidence : outcome.end_detail;
        harness::Repeat repeat{
            result_.scenarios[subject].name, {}, plan_.repeats.front().without_config};
        if (versions != Versions::Both) repeat.sets = {set_for(versions)};
        one.again = harness::repeat_command(repeat, one.seed);
    }

    const GatePlan& plan_;
    const std::vector<KnownFailure> known_;     ///< tolerated failures that name no commit
    const std::vector<KnownFailure> intended_;  ///< tolerated failures of this particular upgrade
    const std::chrono::steady_clock::time_point begin_;
    MixedRuns& result_;
    const std::string shared_files_ = joined(files_shared_with_old(
        changed_files().value_or(std::vector<std::string>()), lockstep_base_client != nullptr));
};

void describe_base(Upgrades& upgrades) {
    const std::optional<std::vector<std::string>> files = changed_files();
    upgrades.has_same_core = files && std::ranges::none_of(*files, [](const std::string& file) {
                                 return file.starts_with("core/");
                             });
    if (!upgrades.has_same_core) upgrades.gaps = world::gaps_of_base();
    if (const auto named = files_left_out(files.value_or(std::vector<std::string>()));
        !named.empty())
        upgrades.gaps.push_back("changed, but left out: " + joined(named, "; "));
}

/// Adds the counts of the upgrade tests (`mixed`) to the gate's totals (`all`). `first` is the
/// index of the first upgrade scenario in the gate's list of scenarios.
void add_counts(const RunCounts& mixed, std::size_t first, std::vector<RunCounts>& all) {
    auto sum = std::ranges::lower_bound(all, mixed.code, {}, &RunCounts::code);
    if (sum == all.end() || sum->code != mixed.code)
        sum = all.insert(sum, {mixed.code, mixed.name, mixed.subject});
    sum->sound += mixed.sound;
    sum->tested_both += mixed.tested_both;
    sum->beyond_assumptions += mixed.beyond_assumptions;
    sum->failed += mixed.failed;
    sum->takeover = std::max(sum->takeover, mixed.takeover);
    sum->held.insert(mixed.held.begin(), mixed.held.end());
    for (const std::size_t scenario : mixed.scenarios) sum->scenarios.insert(first + scenario);
}

}  // namespace

void drop_echoes(harness::Outcome& outcome, const std::vector<KnownFailure>& known) {
    using properties::Verdict;
    const auto differs =
        std::ranges::find(outcome.reports, properties::PropertyId::Raft5, &properties::Report::id);
    if (differs == outcome.reports.end() || differs->verdict != Verdict::Violated) return;
    const std::optional<properties::Violation> difference = differs->first;
    if (!difference) return;
    const auto when = std::pair(difference->at, difference->ordinal);
    if (find_known(known, repro::fingerprint_of(outcome, *difference)) != nullptr) return;
    const auto mark_echo = [&](properties::Violation& one) {
        if (std::pair(one.at, one.ordinal) > when) one.gives_way = true;
    };
    for (properties::Report& report : outcome.reports) {
        if (report.first) mark_echo(*report.first);
        std::ranges::for_each(report.others, mark_echo);
    }
    outcome.end = harness::End::Finished;  // also ignore a crash that followed the divergence
    outcome.end_detail.clear();
}

Result<MixedRuns> run_mixed(const GatePlan& plan, std::uint64_t runs,
                            const std::vector<KnownFailure>& known,
                            std::chrono::steady_clock::time_point begin,
                            const GateProgress& on_progress) {
    MixedRuns result{{.base = world::linked_base()}};
    describe_base(result.upgrades);
    if (runs == 0) return result;
    result.upgrades.planned = runs;
    result.upgrades.least = std::min(runs, least_mixed_runs);
    std::vector<std::string> names{std::string(harness::full_table_variant),
                                   std::string(harness::rare_entries_variant)};
    for (const harness::CatalogueFile& file : harness::catalogue_files()) {
        // Only scenarios with random faults (a [swarm] table) are needed. Search the text first,
        // because parsing all files would take a second.
        if (!file.text.contains("\n[swarm")) continue;
        const auto plain = harness::load_scenario(std::string(file.name), {});
        if (plain && harness::has_mixed_variant(plain.value()))
            names.push_back(fmt::format("{}{}", file.name, harness::mixed_suffix));
    }
    for (const std::string& name : names) {
        auto mixed = harness::load_scenario(name, {});
        if (!mixed) return mixed.error();
        result.tallies.emplace_back(mixed.value().name, harness::Demands());
        result.scenarios.push_back(std::move(mixed).value());
    }
    MixedRunner(plan, known, begin, result).go(on_progress);
    return result;
}

void add_mixed_runs(MixedRuns mixed, GatePlan& plan, GateReport& report) {
    const std::size_t first = plan.scenarios.size();
    for (std::size_t i = 0; i < mixed.scenarios.size(); ++i) {
        plan.repeats.push_back({mixed.scenarios[i].name, {}, plan.repeats.front().without_config});
        report.all.repeats.push_back(plan.repeats.back());
        report.all.tallies.push_back(std::move(mixed.tallies[i]));
        plan.scenarios.push_back(std::move(mixed.scenarios[i]));
    }
    for (GateFailure& failure : mixed.failures) {
        failure.subject += first;
        failure.of_runs = report.all.tallies[failure.subject].runs();
        report.failures.push_back(std::move(failure));
    }
    for (const harness::GivenUp& one : mixed.exploration.given_up)
        report.all.exploration.given_up.push_back({first + one.subject, one.seed});
    for (const RunCounts& counts : mixed.run_counts) add_counts(counts, first, report.run_counts);
    report.stopped_at_failure = report.stopped_at_failure || mixed.blocks;
    report.change.upgrades = std::move(mixed.upgrades);
}

scenario::Scenario scenario_of(const GatePlan& plan, const GateFailure& failure) {
    return with_versions(plan.scenarios[failure.subject], failure.versions);
}

}  // namespace lockstep::gate
