#pragma once

#include "harness/result/demand.hpp"
#include "harness/verdict/tally.hpp"

#include <string>
#include <string_view>
#include <vector>

/// The parts of the table of demands that are about faults.
namespace lockstep::harness {

/// With `compares`, this leaves out the faults that need an effect.
std::vector<Demand> faults_that_must_fire(const scenario::Scenario& scenario, bool compares);
std::vector<Demand> faults_that_need_effect(const scenario::Scenario& scenario);
std::vector<Demand> faults_that_need_successor(const scenario::Scenario& scenario);
/// A swarm without a list also draws kinds that cannot hit its service, so any of them is enough.
std::vector<Demand> random_kinds_of(const scenario::Scenario& scenario);

/// Both are empty if the tally knows nothing of this fault.
FaultCount count_of_listed(std::uint32_t fault, const Tally& tally);
FaultTrial trial_of(std::uint32_t fault, const Tally& tally);
std::uint64_t runs_with_random_kind(const Demand& demand, const Tally& tally);

std::string lack_of_effect(const Demand& demand, const Tally& tally);
std::string lack_of_successor(const Demand& demand, const Tally& tally);
std::string lack_of_random_kind(const Demand& demand, const Tally& tally);

/// Returns a demand about this listed fault, with advice for a fault that changed nothing.
Demand effect_demand(const scenario::Scenario& scenario, std::uint32_t fault);
/// Likewise for a crash of the leader after which no server took over.
Demand successor_demand(const scenario::Scenario& scenario, std::uint32_t fault);
/// "fault[1] (pause) touched nothing, ...".
std::string idle_text(const Demand& demand, std::uint64_t idle_runs, const Tally& tally);
/// Returns the likely reason, with advice. `listed` is null for a kind of random faults.
std::string_view why_idle(const scenario::Scenario& scenario, sim::FaultKind kind,
                          const sim::Fault* listed);
bool names_worker(const scenario::Scenario& scenario, const std::vector<std::string>& names);

}  // namespace lockstep::harness
