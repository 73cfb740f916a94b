#pragma once

#include "harness/catalogue.hpp"
#include "harness/result/outcome.hpp"
#include "scenarios/format/resolve.hpp"
#include "scenarios/workloads/workload.hpp"

#include <functional>
#include <list>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

/// The register of users' workers. tools/testing adds them.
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
    /// True if it has checked the property by itself, and so needs no evidence from the service.
    virtual bool has_checked(properties::PropertyId id) const = 0;
    /// Completes its entries in the ledger, and adds its marks and effects.
    virtual void report(Outcome& outcome) = 0;
    /// Puts the names of its locks in place of their numbers.
    virtual void name_locks(Outcome& outcome) const = 0;
};

struct OwnWorker {
    std::string name;
    std::function<std::unique_ptr<Application>(const scenario::Resolved&, sim::World&,
                                               world::Recorder&)>
        begin;
    std::vector<std::string> marks;  ///< one for each promise; some run must reach it
    /// The text of the scenario that has the worker's name. Empty if only a test knows the worker.
    std::string scenario = {};
    std::vector<Demand> demands = {};  ///< of its matcher
    bool has_matcher = false;
};

/// The workers of this program. The first one with a scenario runs where a scenario names none.
std::list<OwnWorker>& own_workers();
const OwnWorker* own_worker(std::string_view name);
std::vector<CatalogueFile> scenarios_of_workers();
/// False if the program has added a service or a worker.
bool tests_only_lockstep();
bool is_worker_mark(const scenario::Scenario& scenario, const std::string& mark);

}  // namespace lockstep::harness
