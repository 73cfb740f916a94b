#include "tools/lease/month/sample_run.hpp"

#include "core/base/hash.hpp"
#include "harness/services.hpp"

#include <algorithm>
#include <functional>

namespace lockstep::lease::month {
namespace {

/// Holders can be hit at once, and waiters when the jobs have mixed. The rest comes alone.
int stage_of(Role role) {
    if (role == Role::Everybody) return 2;
    return role == Role::WantedHolder || role == Role::Idle ? 0 : 1;
}

/// Returns the cell of each slot, in the order of the run.
std::vector<std::size_t> shuffled_slots(const SampleRun& run, const std::vector<Cell>& cells,
                                        Prng& random) {
    std::vector<std::size_t> slots;
    for (const auto& [cell, count] : run.slots) slots.insert(slots.end(), count, cell);
    for (std::size_t i = slots.size(); i > 1; --i) std::swap(slots[i - 1], slots[random.below(i)]);
    std::ranges::stable_sort(slots, {},
                             [&](std::size_t cell) { return stage_of(cells[cell].role); });
    return slots;
}

Duration in_whole_microseconds(Duration time) {
    return std::max(time / 1'000 * 1'000, microseconds(1));
}

}  // namespace

Duration census_time(const Fleet& fleet) {
    constexpr std::int64_t least_turns = 30;
    const scenario::DurationRange& think = fleet.fault_free.workload.think;
    const Duration turn = fleet.job + (think.min + think.max) / 2;
    return std::min(
        std::max(fleet.until_steady, turn * least_turns / fleet.fault_free.cluster.clients),
        seconds(3'600) * 6);
}

void plan_censuses(SampleRun& run, const Fleet& fleet, std::int64_t censuses) {
    run.plan = {.from = fleet.until_steady,
                .to = fleet.until_steady + census_time(fleet) * censuses,
                .censuses = censuses};
    run.scenario.run.faults_for = run.plan.to;
}

void plan_incidents(SampleRun& run, const Fleet& fleet, const FaultFree& fault_free,
                    const RowTimes& row, const std::vector<Cell>& cells) {
    const auto handovers =
        static_cast<std::int64_t>(std::max<std::uint64_t>(fault_free.handovers, 1));
    run.plan = {.from = fleet.until_busy,
                .handover = fault_free.handover_time / handovers * 3,
                .renewal = row.renewal,
                .deadline = row.deadline};
    Prng random(hash_words(run.seed, hash_name("month/times")));
    // All sessions open together, so the first incident needs a random place in their cycle.
    Duration now = fleet.until_busy + row.renewal + random.between(Duration{}, row.cycle);
    Duration over = now;
    for (const std::size_t number : shuffled_slots(run, cells, random)) {
        const Cell& cell = cells[number];
        if (stage_of(cell.role) > 0) now = std::max(now, fleet.until_mixed);
        if (stage_of(cell.role) > 1)
            now = std::max(now, over + random.between(Duration{}, row.cycle));
        for (std::int64_t i = 0; i < cell.attempts_in_a_slot; ++i) {
            if (cell.gap.ns > 0) now += random.between(Duration{}, cell.gap);
            Attempt attempt =
                cell.attempt(in_whole_microseconds(random.between(cell.band.min, cell.band.max)));
            attempt.cell = number;
            attempt.at = in_whole_microseconds(now);
            run.plan.attempts.push_back(attempt);
            sim::Fault& fault = run.scenario.faults.emplace_back(cell.hazard->fault);
            if (cell.hazard->hits_one_worker) fault.aim = {sim::Aim::By::Process, "worker-a"};
            fault.start = attempt.at;
            fault.duration = attempt.length;
            over = std::max(over, now + attempt.reach);
            const Duration rest = cell.lanes == 1 ? row.renewal : Duration{};
            now += (attempt.reach + rest + random.between(Duration{}, row.cycle)) /
                   (cell.lanes * cell.attempts_in_a_slot);
        }
    }
    constexpr std::int64_t least_renewals = 20;
    run.plan.to = std::max(over + row.renewal, fleet.until_busy + row.renewal * least_renewals);
    run.scenario.run.faults_for = run.plan.to;
}

harness::JobResult<Findings> make_run(const SampleRun& run, const std::function<bool()>& stop) {
    IncidentMeter meter(harness::resolve(run.scenario, run.seed), run.plan);
    harness::Outcome outcome =
        harness::run(run.scenario, run.seed,
                     {.stop = stop,
                      .observer = &meter,
                      .choose_target = std::bind_front(&IncidentMeter::choose, &meter)});
    // A failed run needs all its incidents, to be written out.
    const bool is_cut_short = outcome.end == harness::End::OutOfTime;
    Findings findings = meter.finish(is_cut_short ? outcome.simulated : run.plan.to);
    return {std::move(findings), std::move(outcome)};
}

scenario::Scenario written_out(const SampleRun& run, const Findings& findings) {
    const scenario::Resolved resolved = harness::resolve(run.scenario, run.seed);
    scenario::Scenario written = scenario::pinned(run.scenario, resolved);
    written.faults.clear();
    for (std::size_t i = 0; i < resolved.plan.size(); ++i) {
        const auto incident =
            std::ranges::find(findings.incidents, resolved.listed_positions[i], &Incident::attempt);
        if (incident == findings.incidents.end()) continue;
        sim::Fault& fault = written.faults.emplace_back(resolved.plan[i]);
        if (incident->worker > 0)
            fault.aim.name = resolved.clients.at(incident->worker - resolved.servers.size() - 1);
    }
    return written;
}

}  // namespace lockstep::lease::month
