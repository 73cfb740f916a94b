#include "tools/lease/month/month_sweep.hpp"

#include "harness/explore/stop_signals.hpp"
#include "harness/services.hpp"
#include "scenarios/format/call_times.hpp"
#include "tools/lease/month/month_choice.hpp"
#include "tools/lease/month/row_month.hpp"
#include "tools/lease/month/sample_run.hpp"
#include "tools/lease/scenario/series.hpp"

#include <algorithm>
#include <deque>
#include <ranges>

namespace lockstep::lease::month {
namespace {

constexpr int most_rounds = 12;
constexpr std::int64_t first_censuses = 5;
constexpr std::int64_t most_censuses_in_a_run = 24;
constexpr std::uint64_t most_censuses = 500;

/// All rows of the table that have the same scenario, whatever their lease and --renew.
struct Group {
    const scenario::Scenario* scenario;
    Fleet fleet;
    FaultFree fault_free = {};
    std::vector<RowTimes> rows = {};
    std::vector<RowSamples> samples = {};  ///< of these rows

    const RowTimes& cheapest() const {
        return *std::ranges::min_element(rows, {}, &RowTimes::effort);
    }
};

RowTimes times_of(const Fleet& fleet, const LeaseRow& row, std::size_t number) {
    const scenario::Resolved run =
        harness::resolve(with_setting(fleet.fault_free, 1, row.setting), 1);
    const Duration renewal = row.client.renewal.value_or(run.renew_every);
    const Duration cycle = row.client.mean_renewal.value_or(renewal);
    const Duration call = scenario::CallTimes(run).slow_call() + run.client_link.delay.max * 2;
    const auto servers = static_cast<double>(run.servers.size() * run.shards);
    const auto workers = static_cast<double>(run.clients.size());
    const Duration turn = fleet.job + (run.workload.think.min + run.workload.think.max) / 2 + call;
    const double grants = std::min(workers / in_seconds(turn),
                                   static_cast<double>(fleet.locks) / in_seconds(fleet.job + call));
    return {
        .row = number,
        .expiry = stretch(run.ttl, run.drift_bound) + run.lock_delay + run.recovery +
                  run.heartbeat * 2 + call,
        .renewal = renewal,
        .cycle = cycle,
        .deadline = row.client.deadline.value_or(renewal),
        .survived = std::max(Duration{}, row.client.deadline.value_or(renewal) - renewal - call),
        .election = run.election_max * 2,
        .call = call,
        .effort = servers *
                  (3 / in_seconds(run.heartbeat) + 2 * workers / in_seconds(cycle) + 10 * grants)};
}

class MonthSweep {
public:
    MonthSweep(const SweepRequest& request, const MonthQuestion& question, SweepRuns sweep,
               std::deque<Group> groups)
        : request_(request),
          question_(question),
          sweep_(std::move(sweep)),
          groups_(std::move(groups)) {
        for (std::size_t i = 0; i < sweep_.rows.size(); ++i)
            if (const LeaseRow& row = sweep_.rows[i]; row.refusal.empty()) {
                Group& group = *std::ranges::find_if(groups_, [&](const Group& one) {
                    return *one.scenario == request.variants[row.variant].scenario;
                });
                group.rows.push_back(times_of(group.fleet, row, i));
                group.samples.emplace_back();
            }
        std::erase_if(groups_, [](const Group& group) { return group.rows.empty(); });
    }

    SweepRuns run() && {
        for (const Group& group : groups_) add_censuses(group, first_censuses);
        if (make_runs()) {
            add_pilot();
            for (int round = 0; make_runs() && round < most_rounds; ++round)
                for (const Group& group : groups_) add_further_runs(group);
        }
        for (const Group& group : groups_) report(group);
        return std::move(sweep_);
    }

private:
    SampleRun& add_run(const Group& group, const RowTimes& row) {
        constexpr std::uint64_t seeds_of_a_sweep = 1'000'000;
        return runs_.emplace_back(
            row.row, (question_.seed - 1) * seeds_of_a_sweep + ++runs_so_far_,
            with_setting(group.fleet.fault_free, 1, sweep_.rows[row.row].setting), MeterPlan());
    }

    void add_censuses(const Group& group, std::int64_t count) {
        for (; count > 0; count -= most_censuses_in_a_run)
            plan_censuses(add_run(group, group.cheapest()), group.fleet,
                          std::min(count, most_censuses_in_a_run));
    }

    /// Spreads the slots over runs that take a few seconds each.
    void add_incidents(const Group& group, const RowTimes& row,
                       const std::map<std::size_t, std::uint64_t>& slots) {
        constexpr double most_effort = 4e6;
        constexpr double most_faults = 4'000;
        const double longest =
            std::min(std::max(most_effort / row.effort, 8 * in_seconds(group.fleet.until_mixed)),
                     2 * 86'400.0);
        double parts = 0;
        for (const auto& [number, count] : slots) {
            const Cell& cell = cells_[number];
            const bool hits_all = cell.hazard->fault.aim.name.contains("clients");
            const auto faults = static_cast<double>(
                hits_all ? group.fleet.fault_free.cluster.clients : cell.attempts_in_a_slot);
            parts += static_cast<double>(count) *
                     std::max(in_seconds(cell.slot_time()) / longest, faults / most_faults);
        }
        const auto runs = static_cast<std::uint64_t>(parts) + 1;
        for (std::uint64_t part = 0; part < runs; ++part) {
            SampleRun& run = add_run(group, row);
            for (const auto& [cell, count] : slots) run.slots[cell] = (count + part) / runs;
            plan_incidents(run, group.fleet, group.fault_free, row, cells_);
        }
    }

    void add_pilot() {
        for (Group& group : groups_) {
            auto terms = add_cells(group.fleet, group.fault_free, group.rows, cells_);
            for (std::size_t i = 0; i < group.rows.size(); ++i) {
                std::map<std::size_t, std::uint64_t> slots;
                for (const Term& term : terms[i])
                    if (const Cell& cell = cells_[term.cell];
                        cell.sampled_in.row == group.rows[i].row)
                        slots[term.cell] = cell.first_slots();
                add_incidents(group, group.rows[i], slots);
                group.samples[i].terms = std::move(terms[i]);
            }
        }
    }

    RowEstimator estimator_of(const Group& group, std::size_t row) const {
        const double census = in_seconds(census_time(group.fleet)) * group.cheapest().effort;
        return {{cells_, group.fault_free, census},
                cells_,
                group.fault_free,
                group.fleet,
                group.rows[row],
                group.samples[row],
                question_};
    }

    void add_further_runs(const Group& group) {
        Wishes wishes;
        for (std::size_t i = 0; i < group.rows.size(); ++i)
            if (!sweep_.rows[group.rows[i].row].failure) estimator_of(group, i).add_wishes(wishes);
        add_censuses(group, static_cast<std::int64_t>(std::min(wishes.censuses, most_censuses)) -
                                std::ssize(group.fault_free.censuses));
        for (const RowTimes& row : group.rows) {
            std::map<std::size_t, std::uint64_t> slots;
            for (const auto& [number, wish] : wishes.slots) {
                const Cell& cell = cells_[number];
                const std::uint64_t allowed = std::min(wish, cell.most_slots());
                if (cell.sampled_in.row == row.row && allowed > cell.slots)
                    slots[number] = allowed - cell.slots;
            }
            if (!slots.empty()) add_incidents(group, row, slots);
        }
    }

    /// Makes the planned runs. Returns false if there were none, or if the sweep must end.
    bool make_runs() {
        if (runs_.empty() || sweep_.has_stopped()) return false;
        std::vector<std::optional<harness::JobResult<Findings>>> results(runs_.size());
        const std::uint64_t earlier = runs_so_far_ - runs_.size();
        const auto is_late = [this] { return request_.is_late(); };
        harness::Exploration& all = sweep_.exploration;
        const harness::Exploration round = harness::run_jobs<Findings>(
            {.subjects = runs_.size(),
             .seeds = 1,
             .jobs = request_.jobs,
             .budget = request_.time_left()},
            [&](std::size_t run, std::uint64_t) { return make_run(runs_[run], is_late); },
            [&](std::size_t run, harness::JobResult<Findings> result) {
                results[run] = std::move(result);
            },
            [&](const harness::ExploreProgress& now) {
                request_.on_progress({earlier + now.done, runs_so_far_, 0,
                                      harness::time_since(request_.began), request_.budget});
            });
        all.interrupted = round.interrupted || harness::StopSignals::caught();
        all.out_of_time = round.out_of_time;
        all.given_up.append_range(round.given_up);
        all.done += round.done;
        all.total += round.total;
        // In the order of the plan, so that the number of processes changes nothing.
        for (auto [run, result] : std::views::zip(runs_, results))
            if (result) count(run, std::move(*result));
        runs_.clear();
        return !sweep_.has_stopped() && all.given_up.empty() &&
               std::ranges::none_of(
                   groups_, [](const Group& one) { return one.fault_free.censuses.size() < 2; });
    }

    void count(const SampleRun& run, harness::JobResult<Findings> result) {
        LeaseRow& row = sweep_.rows[run.row];
        const Findings findings = result.value.value_or(Findings());
        harness::Outcome& outcome = result.run;
        outcome.seed = run.seed;
        outcome.written_faults.clear();
        const bool is_cut_short = outcome.end == harness::End::OutOfTime;
        sweep_.exploration.out_of_time |= is_cut_short;
        if (is_cut_short) outcome.end = harness::End::Finished;  // its violations still count
        if (count_failure(row, outcome)) row.failed_run = written_out(run, findings);
        if (outcome.end != harness::End::Finished) return;
        for (Group& group : groups_)
            for (auto [times, samples] : std::views::zip(group.rows, group.samples)) {
                if (times.row != run.row) continue;
                samples.add(findings);
                if (is_cut_short) continue;
                group.fault_free.censuses.append_range(findings.censuses);
                group.fault_free.handovers += findings.handovers;
                group.fault_free.handover_time += findings.handover_time;
            }
        for (const auto& [cell, slots] : run.slots) cells_[cell].slots += is_cut_short ? 0 : slots;
        for (const Incident& one : findings.incidents)
            cells_[run.plan.attempts[one.attempt].cell].samples.push_back(one);
    }

    void report(const Group& group) {
        for (std::size_t i = 0; i < group.rows.size(); ++i) {
            LeaseRow& row = sweep_.rows[group.rows[i].row];
            const RowEstimator estimator = estimator_of(group, i);
            row.month = estimator.month();
            row.takeovers = estimator.takeovers();
            row.refusal = estimator.refusal();
            if (!row.refusal.empty()) row.month.reset();
        }
    }

    const SweepRequest& request_;
    const MonthQuestion& question_;
    SweepRuns sweep_;
    std::deque<Group> groups_;
    std::vector<Cell> cells_;
    std::vector<SampleRun> runs_;  ///< of the next round
    std::uint64_t runs_so_far_ = 0;
};

}  // namespace

Result<ScenarioSweep> sweep_month(const SweepRequest& request, const MonthQuestion& question) {
    std::deque<Group> groups;
    SweepRequest fault_free = request;
    double share_in_incidents = 0;
    for (auto [given, variant] : std::views::zip(request.variants, fault_free.variants)) {
        auto fleet = fleet_of(given.scenario);
        if (!fleet) return fleet.error();
        if (const auto status = check_targets(fleet.value(), question.wants); !status)
            return status.error();
        variant.scenario = fleet.value().fault_free;
        share_in_incidents = std::max(share_in_incidents, fleet.value().share_in_incidents);
        groups.push_back({&given.scenario, std::move(fleet).value()});
    }
    const harness::StopSignals signals;
    auto planned = plan_sweep(fault_free, 1);
    if (!planned) return planned.error();
    SweepRuns sweep =
        MonthSweep(request, question, std::move(planned).value(), std::move(groups)).run();
    if (std::ranges::none_of(sweep.rows, &std::string::empty, &LeaseRow::refusal))
        return Error{fmt::format("a month cannot be priced with any of these leases; with {}, {}",
                                 row_name(sweep.rows.back()), sweep.rows.back().refusal),
                     {}};
    sweep.variants = request.variants;
    sweep.scenario = request.variants.front().scenario;
    sweep.question = question;
    sweep.share_in_incidents = share_in_incidents;
    choose_leases(sweep);
    harness::Tally without_demands(sweep.scenario.name, {});
    return ScenarioSweep{std::move(sweep), settle(std::span(&without_demands, 1), nullptr)};
}

}  // namespace lockstep::lease::month
