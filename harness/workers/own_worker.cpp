#include "harness/workers/own_worker.hpp"

#include "harness/services.hpp"
#include "harness/services/built_in.hpp"

#include <algorithm>

namespace lockstep::harness {

std::list<OwnWorker>& own_workers() {
    static std::list<OwnWorker> all;
    return all;
}

const OwnWorker* own_worker(std::string_view name) {
    const auto found = std::ranges::find(own_workers(), name, &OwnWorker::name);
    return found == own_workers().end() ? nullptr : &*found;
}

std::vector<CatalogueFile> scenarios_of_workers() {
    std::vector<CatalogueFile> files;
    for (const OwnWorker& worker : own_workers())
        if (!worker.scenario.empty()) files.push_back({"workers", worker.name, worker.scenario});
    return files;
}

bool tests_only_lockstep() {
    return default_service() == catalogue_service() && own_workers().empty();
}

bool is_worker_mark(const scenario::Scenario& scenario, const std::string& mark) {
    const OwnWorker* worker = own_worker(scenario.workload.worker);
    // A repro must stay readable after the user has renamed a promise.
    return worker != nullptr && (scenario.repro || std::ranges::contains(worker->marks, mark));
}

}  // namespace lockstep::harness
