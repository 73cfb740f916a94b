#include "tools/lease/scenario/scenario_figures.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "harness/result/effects.hpp"
#include "harness/services.hpp"
#include "harness/verdict/exercise.hpp"
#include "harness/verdict/failure_kinds.hpp"
#include "harness/verdict/result_lines.hpp"
#include "scenarios/format/scenario_fields.hpp"
#include "scenarios/format/scenario_values.hpp"
#include "scenarios/plan/known_systems.hpp"
#include "sim/fault_traits.hpp"
#include "tools/lease/scenario/fault_shifts.hpp"
#include "tools/lease/scenario/series.hpp"
#include "tools/lease/settings/statistics.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <numeric>
#include <span>

namespace lockstep::lease {
namespace {

using harness::Effect;
using harness::PromiseResult;
using properties::PromiseId;

constexpr std::array both_promises{PromiseId::ExclusionUnderFencing, PromiseId::NoLostGrant};

/// The p99 needs this many takeovers. With fewer, it would just be the maximum.
constexpr std::size_t takeovers_for_p99 = 100;

std::uint64_t in_all_rows(const ScenarioSweep& sweep, Effect effect) {
    std::uint64_t sum = 0;
    for (const LeaseRow& row : sweep.rows) sum += row.tally.effects()[effect];
    return sum;
}

/// Without a fault that keeps a holder from renewing, a zero would say nothing about the lease.
bool can_lose_leases(const ScenarioSweep& sweep) {
    using enum sim::FaultEffect;
    for (const LeaseRow& row : sweep.rows) {
        for (const auto& [name, fault] : row.tally.faults()) {
            const auto kind = sim::fault_kind(name);
            if (kind && fault.started > 0 &&
                std::ranges::contains(std::array{Pause, Cut, Loss, Delay}, sim::effect_of(*kind)))
                return true;
        }
    }
    return in_all_rows(sweep, Effect::LeasesLostOfFaultTime) +
               in_all_rows(sweep, Effect::Failovers) >
           0;
}

bool can_refuse_writes(const ScenarioSweep& sweep) {
    return in_all_rows(sweep, Effect::LateWritesRefused) > 0 ||
           (can_lose_leases(sweep) &&
            in_all_rows(sweep, Effect::RunsWithoutFencing) < in_all_rows(sweep, Effect::Runs));
}

bool reports_renewals(const LeaseRow& row) {
    return row.client.renewal || row.tally.effects()[Effect::Renewals] > 0;
}

/// The losses of one run are not independent, so a run is the unit of the sample.
Estimate mean_of_runs(const std::vector<double>& losses) {
    constexpr double enough_for_normal = 30;
    const auto runs = static_cast<double>(losses.size());
    const double sum = std::accumulate(losses.begin(), losses.end(), 0.0);
    if (sum < enough_for_normal) {
        const Interval all = weighted_interval(
            sum, std::inner_product(losses.begin(), losses.end(), losses.begin(), 0.0),
            std::max(1.0, std::ranges::max(losses)));
        return {sum / runs, {all.low / runs, all.high / runs}};
    }
    // If all runs agree, three in as many other runs could still differ (the rule of three).
    const Interval usual = mean_interval(losses);
    return {sum / runs,
            {std::min(usual.low, (sum - 3) / runs), std::max(usual.high, (sum + 3) / runs)}};
}

std::optional<Estimate> takeover_quantile(const LeaseRow& row, double share) {
    if (row.takeovers.empty() || std::isinf(quantile(row.takeovers, share))) return std::nullopt;
    return Estimate{quantile(row.takeovers, share), quantile_interval(row.takeovers, share)};
}

void add_notes_on(const LeaseRow& row, std::vector<std::string>& notes) {
    const auto add = [&](const std::string& what) {
        if (!what.empty())
            notes.push_back(fmt::format("With a lease of {}: {}.", row_name(row), what));
    };
    add(why_progress_is_inconclusive(row.tally.exercise(), row.tally.demands()));
    for (const harness::DoubtfulKind& kind : row.tally.doubtful()) add(doubt_text(kind, row.tally));
    for (const harness::StrayCrash& crash : row.tally.stray_crashes()) add(stray_crash_text(crash));
    if (const auto open = std::ranges::count(row.takeovers, unbounded); open > 0)
        add(fmt::format("after {} of {} crashes, no worker got the lock before the run ended", open,
                        row.takeovers.size()));
}

void add_untested_promises(const ScenarioSweep& sweep, std::span<const harness::Tally> tallies,
                           std::vector<std::string>& notes) {
    if (std::ranges::any_of(sweep.rows, &LeaseRow::broken_runs)) return;
    for (const PromiseId id : both_promises)
        if (std::ranges::any_of(tallies, [id](const harness::Tally& row) {
                return row.promise(id)[PromiseResult::Held] == 0;
            }))
            notes.push_back(fmt::format("\"{}\" was not exercised: {}.",
                                        properties::named_promise(id).words,
                                        why_not_tested(promise_counts(tallies, id), id)));
}

/// All leases plan the same faults. But a fault that is aimed at the holder may find none.
void add_missed_faults(const ScenarioSweep& sweep, std::span<const harness::Tally> tallies,
                       std::vector<std::string>& notes) {
    if (sweep.scenario.swarm || tallies.empty()) return;  // random faults often miss
    for (const auto& [kind, fault] : tallies.front().faults()) {
        std::uint64_t least = fault.started;
        std::uint64_t most = fault.started;
        for (const harness::Tally& row : tallies) {
            if (!row.faults().contains(kind)) continue;
            least = std::min(least, row.faults().at(kind).started);
            most = std::max(most, row.faults().at(kind).started);
        }
        if (least * 10 < fault.planned * 9)
            notes.push_back(fmt::format(
                "Of {} faults \"{}\" for each lease, only {} fired. Check their aims and times.",
                fault.planned, kind,
                least == most ? std::to_string(least) : fmt::format("{} to {}", least, most)));
    }
}

void add_close_faults(const ScenarioSweep& sweep, std::vector<std::string>& notes) {
    if (sweep.close_faults.empty() || std::ranges::none_of(sweep.rows, reports_renewals)) return;
    std::vector<std::string> names;
    names.reserve(sweep.close_faults.size());
    for (const std::size_t i : sweep.close_faults)
        names.push_back(fmt::format(
            "fault[{}] ({})", i + 1,
            scenario::value_of(sweep.scenario, fmt::format("fault[{}].kind", i + 1)).value_or("")));
    notes.push_back(fmt::format(
        "{} always {} at the same time after an earlier fault, and so may meet only one point of "
        "the renewal cycle. Give `at` a range.",
        joined(names), names.size() == 1 ? "starts" : "start"));
}

void add_notes_on_takeovers(const ScenarioSweep& sweep, std::vector<std::string>& notes) {
    std::vector<std::string> without_crash;
    bool has_few = false;
    for (const LeaseRow& row : sweep.rows) {
        if (row.tally.runs() > 0 && row.takeovers.empty()) without_crash.push_back(row_name(row));
        has_few |= !row.takeovers.empty() && row.takeovers.size() < takeovers_for_p99;
    }
    if (!without_crash.empty())
        notes.push_back(fmt::format(
            "No holder crashed{}, so there was no takeover. That needs a \"crash-kill\" with aim = "
            "\"holder\", while a worker has the lock.",
            in_all_rows(sweep, Effect::HolderCrashes) > 0
                ? " with a lease of " + joined(without_crash)
                : ""));
    if (has_few)
        notes.push_back(fmt::format("A p99 needs {} takeovers. Raise --seeds.", takeovers_for_p99));
}

void add_notes_on_renewals(const ScenarioSweep& sweep, std::vector<std::string>& notes) {
    if (std::ranges::none_of(sweep.rows, reports_renewals))
        notes.emplace_back("The client never renews, or does not report its renewals.");
    bool seldom = false;
    bool often = false;
    bool is_unlike_library = false;
    const auto* system = systems::find(harness::find_service(sweep.scenario.service)->built_in_as);
    for (const LeaseRow& row : sweep.rows) {
        const auto in_a_minute = figures_of(sweep, row).renewals_a_minute;
        if (!row.client.renewal || !in_a_minute) continue;
        const scenario::Cluster& cluster = sweep.scenario_of(row).cluster;
        const double of_one_worker = 60 / in_seconds(*row.client.renewal);
        seldom |= *in_a_minute < of_one_worker / 2;
        often |= *in_a_minute > 1.5 * of_one_worker * cluster.clients * cluster.sessions;
        is_unlike_library |=
            system != nullptr && !system->renewal_is_setting && !row.setting.renewal_key.empty() &&
            std::abs(of_one_worker * in_seconds(system->renew_every.of(row.setting.lease)) - 60) >
                1;
    }
    if (seldom)
        notes.emplace_back(
            "Renewals are rarer than their interval suggests: this client does not renew all the "
            "time, for example in a short hold.");
    if (often)
        notes.emplace_back(
            "Renewals are more frequent than their interval suggests, for example because a client "
            "retries while the service does not answer.");
    if (is_unlike_library)
        notes.push_back(fmt::format(
            "{} always renews after {}/{} of the lease. Other intervals hold only if your program "
            "renews by itself.",
            system->client, system->renew_every.times, system->renew_every.over));
}

}  // namespace

std::string promises_text(const LeaseRow& row, const std::string& not_exercised) {
    if (row.broken_runs > 0) return "BROKEN in " + text::counted(row.broken_runs, "run");
    const auto with = [&](PromiseResult result) {
        return std::ranges::count_if(
            both_promises, [&](PromiseId id) { return row.tally.promise(id)[result] > 0; });
    };
    std::string text = with(PromiseResult::Held) == 0 ? not_exercised : "held";
    if (with(PromiseResult::Held) == 1)
        text = row.tally.promise(PromiseId::NoLostGrant)[PromiseResult::Held] > 0
                   ? "fencing " + not_exercised
                   : "grants " + not_exercised;
    if (with(PromiseResult::Excused) > 0) text = "excused";
    if (row.failure) return text + ", but a run FAILED";
    return row.tally.doubtful().empty() ? text : text + ", but a time limit was missed";
}

RowFigures figures_of(const ScenarioSweep& sweep, const LeaseRow& row) {
    RowFigures figures;
    if (row.tally.runs() == 0) return figures;
    figures.promises = promises_text(row, "not tested");
    figures.takeover_median = takeover_quantile(row, 0.5);
    if (row.takeovers.size() >= takeovers_for_p99)
        figures.takeover_p99 = takeover_quantile(row, 0.99);
    if (row.month && row.month->renewals)
        figures.renewals_a_minute = row.month->renewals->value * 60;
    if (sweep.question) return figures;  // its runs have far more faults than a fleet
    const harness::Effects& effects = row.tally.effects();
    if (can_lose_leases(sweep)) {
        figures.leases_lost = effects[Effect::LeasesLostOfFaultTime];
        figures.losses_in_a_run = mean_of_runs(row.losses);
    }
    if (can_refuse_writes(sweep)) figures.late_writes = effects[Effect::LateWritesRefused];
    if (const double time = in_seconds(row.tally.figures().measured);
        time > 0 && reports_renewals(row))
        figures.renewals_a_minute = static_cast<double>(effects[Effect::Renewals]) * 60 / time;
    if (const auto& gap = row.tally.figures().without_work) figures.without_work = gap->length;
    return figures;
}

std::optional<Duration> renewal_shown(const LeaseRow& row) {
    if (Duration requested;
        !row.refusal.empty() && scenario::parse(row.setting.renewal_value, requested))
        return requested.ns > 0 ? std::optional(requested) : std::nullopt;
    return row.client.renewal;
}

std::string base_of_counts(const ScenarioSweep& sweep) {
    return "in " + text::counted(sweep.seeds, "run");
}

std::vector<std::string> sweep_notes(const ScenarioSweep& sweep) {
    std::vector<std::string> notes;
    if (sweep.question || sweep.seeds == 0) return notes;
    if (sweep.scenario.run.exact_times || sweep.scenario.repro)
        notes.emplace_back(
            "With run.exact_times, the faults are not shifted, so the figures cover only that "
            "timing. At another point between two renewals, a fault may cost far more or less.");
    add_close_faults(sweep, notes);
    if (!sweep.left_out.empty()) notes.push_back(sweep.left_out);
    if (in_all_rows(sweep, Effect::LeasesLostOfFaultTime) == 0)
        notes.push_back(fmt::format(
            R"(No holder was interrupted. That needs a {}"gc-pause" or "partition" with aim = "holder".)",
            can_lose_leases(sweep) ? "shorter lease, or a longer " : ""));
    else if (!can_refuse_writes(sweep))
        notes.emplace_back(
            "No late write was refused. That needs fencing tokens, and a store that checks them.");
    else if (in_all_rows(sweep, Effect::LateWritesRefused) == 0)
        notes.emplace_back(
            "No write came late. That needs a second worker, and a \"gc-pause\" with aim = "
            "\"holder\", "
            "which outlasts the lease.");
    add_notes_on_takeovers(sweep, notes);
    if (!sweep.scenario.workload.worker.empty())
        notes.emplace_back(
            "There is no time without work, because Lockstep does not know what your worker's work "
            "is.");
    add_notes_on_renewals(sweep, notes);
    if (std::ranges::any_of(sweep.scenario.draws, [](const scenario::Choice& drawn) {
            return drawn.key != "lease.ttl" &&
                   (drawn.key.starts_with("lease.") || drawn.key.starts_with("service_settings."));
        }))
        notes.emplace_back(
            "The seeds draw settings of the client. Renewal and deadline are those of seed 1.");
    std::vector<harness::Tally> tallies;
    for (const LeaseRow& row : sweep.rows) {
        add_notes_on(row, notes);
        if (row.tally.runs() > 0) tallies.push_back(row.tally);
    }
    add_missed_faults(sweep, tallies, notes);
    add_untested_promises(sweep, tallies, notes);
    if (const std::string excused = excused_line(tallies).text; !excused.empty())
        notes.push_back("Excused: " + excused + ".");
    for (const harness::GivenUp& run : sweep.exploration.given_up)
        notes.push_back(
            fmt::format("A run with seed {} had no result within the time limit.", run.seed));
    return notes;
}

std::string failure_text(const LeaseRow& row) {
    if (!row.failure) return "";
    const properties::Report* report = broken_promise(*row.failure);
    if (report == nullptr && !row.tally.failures().front().violated.empty())
        report = &row.tally.failures().front().violated.front();
    return fmt::format(
        "With a lease of {}, seed {} {}", row_name(row), row.failure->seed,
        report == nullptr || !report->first
            ? "did not finish: " + row.failure->end_detail
            : fmt::format("violates {} {}: {}", properties::code_of(report->id),
                          properties::describe(report->id).name, report->first->evidence));
}

}  // namespace lockstep::lease
