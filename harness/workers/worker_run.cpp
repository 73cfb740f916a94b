#include "harness/workers/worker_run.hpp"

#include "core/base/format.hpp"
#include "harness/workers/worker_faults.hpp"

#include <string>
#include <vector>

namespace lockstep::harness {

void resolve_for_worker(scenario::Resolved& resolved, const scenario::Scenario& scenario) {
    constexpr int locks_of_workers = 4'096;
    static const std::vector<std::string> locks = [] {
        std::vector<std::string> names;
        for (int i = 1; i <= locks_of_workers; ++i)
            names.push_back(fmt::format("{}{:04}", numbered_lock, i));
        return names;
    }();
    resolved.locks = locks;
    if (!scenario.swarm) return;
    if (scenario.faults.empty()) thin_out_faults(resolved);
    draw_faults_between_calls(resolved, *scenario.swarm);
}

}  // namespace lockstep::harness
