#include "tools/repro/shrink/end_promises.hpp"

namespace lockstep::repro {

bool leaves_time_for(std::string_view kind, const scenario::Scenario& from,
                     const scenario::Scenario& to) {
    if (from.workload.worker.empty() || !kind.starts_with(at_end_kind)) return true;
    return to.cluster.clients == from.cluster.clients && to.run.faults_for == from.run.faults_for &&
           to.run.budget == from.run.budget && to.run.quiet == from.run.quiet &&
           to.workload.think == from.workload.think;
}

}  // namespace lockstep::repro
