#pragma once

#include "harness/catalogue.hpp"
#include "harness/run.hpp"
#include "scenarios/resolve.hpp"
#include "scenarios/workloads/workload.hpp"

#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// What the harness must know about users' workers. tools/testing adds them.
namespace lockstep::harness {

/// A user's workers, their store and their promises, for one run. It outlives all fibers.
class Application {
public:
    virtual ~Application() = default;
    virtual std::unique_ptr<workloads::Workload> make_worker() = 0;
    virtual std::unique_ptr<sim::Program> make_store() = 0;
    /// After the quiet period, the run goes on until this returns false.
    virtual bool wants_more_time() { return false; }
    /// After the workers were told to stop, the run calls this until it returns true.
    virtual bool wind_down() = 0;
    /// Adds verdicts, marks and the names of the locks.
    virtual void report(Outcome& outcome) const = 0;
};

struct OwnWorker {
    std::string name;
    std::function<std::unique_ptr<Application>(const scenario::Resolved&, sim::World&,
                                               world::Recorder&)>
        begin;
    std::vector<std::string> marks;  ///< one for each promise; some run must reach it
    /// The text of the scenario that has the worker's name. Empty if only a test knows the worker.
    std::string scenario = {};
};

/// The workers of this program. The first one with a scenario runs where a scenario names none.
std::list<OwnWorker>& own_workers();
const OwnWorker* own_worker(std::string_view name);
std::vector<CatalogueFile> scenarios_of_workers();
/// False if the program has added a service or a worker.
bool tests_only_lockstep();
bool is_worker_mark(const scenario::Scenario& scenario, const std::string& mark);

/// Gives the scenario its worker, if it has or gets one. Call this before `sets` are applied.
/// `embedded` is the scenario's file, or null for a file of the user.
void fit_to_worker(scenario::Scenario& scenario, const CatalogueFile* embedded,
                   const std::vector<std::string>& sets);
std::optional<scenario::Objection> check_worker(const scenario::Scenario& scenario);

/// Services need the list of locks before the workers have named any. So a run has numbered locks,
/// whose names begin like this and end with four digits.
inline constexpr std::string_view numbered_lock = "lock-no-";
/// Adds these locks, and random faults between the calls of the workers.
void resolve_for_worker(scenario::Resolved& resolved, const scenario::Scenario& scenario);

/// The beginning of the kind of each violation of a promise about the end of a run.
inline constexpr std::string_view at_end_kind = "at-end-";
/// With fewer workers or less time, even correct workers would break "all jobs are done in the
/// end". Returns false if shrinking a violation of this kind must therefore not take this step.
bool leaves_time_for(std::string_view kind, const scenario::Scenario& from,
                     const scenario::Scenario& to);

}  // namespace lockstep::harness
