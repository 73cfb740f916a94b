#include "extras/compare/comparison.hpp"

#include "core/base/format.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::compare {
namespace {

constexpr std::uint32_t longest_queue = 5'000;  ///< limit for Question::waiters

Result<Trial> trial_of(const Row& row, const Column& column, const std::vector<std::string>& sets) {
    Trial trial;
    if (auto why = impossible(column, row)) {
        trial.impossible = std::move(*why);
        return trial;
    }
    auto experiment = Experiment::of(row, column.scenario, sets);
    if (!experiment) return experiment.error();
    trial.experiment = std::move(experiment).value();
    trial.random_faults = trial.experiment.at(trial.experiment.strongest()).swarm.has_value();
    return trial;
}

}  // namespace

Result<Comparison> prepare(const Question& question) {
    auto rows = rows_of(question.services);
    if (!rows) return rows.error();
    Comparison comparison;
    comparison.rows = std::move(rows).value();
    if (question.waiters.empty()) {
        auto columns = columns_of(question.troubles);
        if (!columns) return columns.error();
        comparison.columns = std::move(columns).value();
    }
    std::vector<std::uint32_t> waiters = question.waiters;
    std::sort(waiters.begin(), waiters.end());  // the plot joins neighbours
    waiters.erase(std::unique(waiters.begin(), waiters.end()), waiters.end());
    for (const std::uint32_t count : waiters)
        if (count == 0 || count > longest_queue)
            return Error{
                fmt::format("found {} waiting clients; expected 1 to {}", count, longest_queue),
                {}};
    for (const Row& row : comparison.rows) {
        for (const Column& column : comparison.columns) {
            auto trial = trial_of(row, column, question.sets);
            if (!trial) return trial.error();
            comparison.trials.push_back(std::move(trial).value());
        }
        auto costs = costs_of(row, question.sets, waiters);
        if (!costs) return costs.error();
        comparison.costs.push_back(std::move(costs).value());
    }
    return comparison;
}

bool Comparison::with_costs() const {
    return only_queues() || std::ranges::any_of(columns, [](const Column& column) {
               return column.scenario == calm_scenario;
           });
}

}  // namespace lockstep::compare
