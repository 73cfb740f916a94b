// Runs a comparison in worker processes, stage by stage.
#include "extras/compare/comparison.hpp"
#include "extras/compare/explanations.hpp"
#include "extras/compare/repairs.hpp"
#include "extras/compare/search.hpp"
#include "harness/services.hpp"

#include <algorithm>
#include <cstddef>
#include <utility>

namespace lockstep::compare {
namespace {

using harness::JobResult;

/// One client alone gives many samples in a run. The queues give one hand-over after another, and
/// their runs take long.
constexpr std::uint64_t seeds_alone = 20;
constexpr std::uint64_t seeds_of_queues = 2;

using OnProgress = std::function<void(const harness::ExploreProgress&)>;

/// Runs of one experiment, one for each seed, at the strengths that the experiment chooses.
struct Scan {
    const Trial* trial;
    Experiment experiment;
    Cell* cell;
    bool only_losses = false;  ///< repeats only the runs in which the trial lost updates

    bool wants(std::uint64_t seed) const {
        return !only_losses ||
               std::ranges::binary_search(trial->cell.harm(Harm::LostUpdate).samples, seed, {},
                                          &Sample::seed);
    }
};

/// A trial that has no repair yet.
struct Patient {
    Trial* trial;
    std::vector<Repair> untried;
    Cell cell = {};  ///< runs with the first untried repair
};

JobResult<Duration> as_result(CellRun run) {
    const Duration vacancy = run.vacancy;
    return {vacancy, std::move(run)};
}

class Runner {
public:
    Runner(Comparison& comparison, const harness::ExplorePlan& plan, const OnProgress& on_progress)
        : comparison_(comparison), plan_(plan), on_progress_(on_progress) {}

    /// How long nobody holds a lock after its holder has crashed.
    void crashes() {
        std::vector<Costs>& costs = comparison_.costs;
        explore<Duration>(
            costs.size(), plan_.seeds,
            [&](std::size_t row, std::uint64_t seed) {
                return as_result(run_for_cell(costs[row].crash, seed));
            },
            [&](std::size_t row, const JobResult<Duration>& vacancy) {
                if (vacancy.value && vacancy.run.end == harness::End::Finished)
                    costs[row].crashes.push_back(vacancy.value->ns);
            });
    }

    void trials() {
        std::vector<Scan> scans;
        for (std::size_t i = 0; i < comparison_.trials.size(); ++i) {
            Trial& trial = comparison_.trials[i];
            if (!trial.impossible.empty()) continue;
            trial.normal =
                comparison_.costs[i / comparison_.columns.size()].normal_vacancy(trial.experiment);
            scans.push_back({&trial, trial.experiment, &trial.cell});
        }
        scan(scans);
        for (Trial& trial : comparison_.trials)
            if (trial.cell.worst() && trial.cell.failed().runs == 0) harmed_.push_back(&trial);
    }

    void breaking_points(Harm harm) {
        std::vector<Trial*> open = harmed_;
        std::erase_if(open, [&](const Trial* trial) {
            return !trial->experiment.searches() || trial->cell.harm(harm).runs == 0 ||
                   (harm > Harm::TwoHolders && trial->cell.worst() != harm);
        });
        const auto search = [&](std::size_t i, std::uint64_t) {
            const Trial& trial = *open[i];
            const auto harms = [&](const Sample& sample) {
                return does_harm(trial.experiment, sample, harm, trial.normal);
            };
            Sample point = std::ranges::min(trial.cell.harm(harm).samples, {}, &Sample::strength);
            for (const auto& [worse, known] : trial.points)
                if (known.strength < point.strength && harms(known)) point = known;
            return breaking_point(point, plan_.first_seed, plan_.seeds / 2, harms);
        };
        explore<Sample>(open.size(), 1, search, [&](std::size_t i, const JobResult<Sample>& found) {
            if (found.value) open[i]->points[harm] = *found.value;
        });
    }

    void fencing() {
        std::vector<Scan> scans;
        for (Trial* trial : harmed_) {
            const scenario::Scenario scenario = trial->experiment.at(trial->experiment.strongest());
            if (trial->cell.worst() != Harm::LostUpdate ||
                scenario.resource.kind != scenario::ResourceKind::Store ||
                !harness::find_service(scenario.service)->face.gives_tokens)
                continue;
            if (auto fenced = trial->experiment.with({fencing_setting}))
                scans.push_back({trial, *std::move(fenced), &trial->fenced.emplace(), true});
        }
        scan(scans);
        if (interrupted())
            for (Trial* trial : harmed_) trial->fenced.reset();
    }

    void explanations() {
        explore<std::string>(
            harmed_.size(), 1, [&](std::size_t i, std::uint64_t) { return explain(*harmed_[i]); },
            [&](std::size_t i, const JobResult<std::string>& told) {
                if (told.value) harmed_[i]->why = *told.value;
            });
    }

    void repairs() {
        std::vector<Patient> patients;
        patients.reserve(harmed_.size());
        for (Trial* trial : harmed_) patients.push_back({trial, repairs_for(*trial)});
        while (!patients.empty() && !interrupted()) {
            skip_hopeless(patients);
            try_first(patients);
        }
    }

    void efforts() {
        std::vector<Costs>& costs = comparison_.costs;
        std::vector<Queue*> queues;
        for (Costs& row : costs)
            for (Queue& queue : row.queues) queues.push_back(&queue);
        explore<Effort>(
            costs.size(), seeds_alone,
            [&](std::size_t row, std::uint64_t seed) {
                return run_alone(costs[row].alone_scenario, seed);
            },
            [&](std::size_t row, const JobResult<Effort>& effort) {
                costs[row].alone.add(effort.value.value_or(Effort()));
            });
        explore<Effort>(
            queues.size(), seeds_of_queues,
            [&](std::size_t i, std::uint64_t seed) { return run_queue(queues[i]->scenario, seed); },
            [&](std::size_t i, const JobResult<Effort>& effort) {
                queues[i]->effort.add(effort.value.value_or(Effort()));
                queues[i]->measured = effort.value.has_value();
            });
    }

private:
    bool interrupted() const { return comparison_.exploration.interrupted; }

    /// Drops repairs until one is promising, and drops the patients that have none.
    void skip_hopeless(std::vector<Patient>& patients) {
        std::vector<std::int64_t> hopeless(patients.size());
        explore<std::ptrdiff_t>(
            patients.size(), 1,
            [&](std::size_t i, std::uint64_t) {
                const Patient& patient = patients[i];
                const auto found = std::ranges::find_if(patient.untried, [&](const Repair& repair) {
                    return is_promising(repair, *patient.trial);
                });
                return found - patient.untried.begin();
            },
            [&](std::size_t i, const JobResult<std::ptrdiff_t>& found) {
                hopeless[i] = found.value.value_or(0);
            });
        for (std::size_t i = 0; i < patients.size(); ++i) {
            std::vector<Repair>& untried = patients[i].untried;
            untried.erase(untried.begin(), untried.begin() + hopeless[i]);
        }
        std::erase_if(patients, [](const Patient& patient) { return patient.untried.empty(); });
    }

    /// Tries the first repair of each patient in full, and drops the patients that it cures.
    void try_first(std::vector<Patient>& patients) {
        std::vector<Scan> scans;
        for (Patient& patient : patients) {
            const Repair& repair = patient.untried.front();
            patient.cell = repair.settings.front() == fencing_setting
                               ? patient.trial->fenced.value_or(Cell())
                               : Cell();
            if (patient.cell.runs() == 0)
                scans.push_back({patient.trial, repair.experiment, &patient.cell, repair.guards});
        }
        scan(scans);
        if (interrupted()) return;
        for (auto& [trial, untried, cell] : patients) {
            if (cures(untried.front(), *trial, cell)) {
                trial->repair = untried.front();
                trial->repaired = cell;
            }
            untried.erase(untried.begin());
        }
        std::erase_if(patients, [](const Patient& p) { return p.trial->repair.has_value(); });
    }

    void scan(const std::vector<Scan>& scans) {
        const auto strength = [&](const Scan& scan, std::uint64_t seed) {
            return scan.experiment.strength_of_run(seed - plan_.first_seed);
        };
        explore<Duration>(
            scans.size(), plan_.seeds,
            [&](std::size_t i, std::uint64_t seed) {
                if (!scans[i].wants(seed)) return JobResult<Duration>();
                const Experiment& experiment = scans[i].experiment;
                CellRun outcome = run_for_cell(experiment.at(strength(scans[i], seed)), seed);
                // A lock without renewals is meant for work that ends before the lease.
                if (!experiment.scale().renews &&
                    (outcome.exercise.weakness == harness::Weakness::ShortWork ||
                     outcome.exercise.weakness == harness::Weakness::IdleOutage))
                    outcome.exercise.weakness = harness::Weakness::None;
                return as_result(std::move(outcome));
            },
            [&](std::size_t i, JobResult<Duration> result) {
                const CellRun outcome{std::move(result.run), result.value.value_or(Duration())};
                const Scan& scan = scans[i];
                if (scan.wants(outcome.seed))
                    scan.cell->add(outcome, scan.trial->normal, scan.trial->random_faults,
                                   strength(scan, outcome.seed));
            });
    }

    template <class T, class Job>
    void explore(std::size_t subjects, std::uint64_t seeds, const Job& run,
                 const std::function<void(std::size_t, JobResult<T>)>& on_result) {
        if (subjects == 0 || interrupted()) return;
        harness::ExplorePlan plan = plan_;
        plan.subjects = subjects;
        plan.seeds = seeds;
        const harness::Exploration one = harness::run_jobs<T>(plan, run, on_result, on_progress_);
        harness::Exploration& total = comparison_.exploration;
        total.done += one.done;
        total.total += one.total;
        total.elapsed += one.elapsed;
        total.interrupted = one.interrupted;
        total.given_up.append_range(one.given_up);
    }

    Comparison& comparison_;
    const harness::ExplorePlan& plan_;
    const OnProgress& on_progress_;
    std::vector<Trial*> harmed_;
};

}  // namespace

void run(Comparison& comparison, const harness::ExplorePlan& plan, const OnProgress& on_progress) {
    comparison.seeds = plan.seeds;
    Runner runner(comparison, plan, on_progress);
    if (!comparison.only_queues()) runner.crashes();
    runner.trials();
    runner.fencing();
    for (const Harm harm : {Harm::LostUpdate, Harm::TwoHolders, Harm::Stuck})
        runner.breaking_points(harm);
    runner.explanations();
    runner.repairs();
    if (comparison.with_costs()) runner.efforts();
}

}  // namespace lockstep::compare
