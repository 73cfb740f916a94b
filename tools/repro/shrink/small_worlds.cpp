#include "tools/repro/shrink/small_worlds.hpp"

#include "tools/repro/shrink/candidates.hpp"

#include <algorithm>
#include <cstdint>
#include <ranges>
#include <set>
#include <variant>

namespace lockstep::repro {
namespace {

constexpr std::size_t most_of_story = 4;

/// The workers and locks of a story.
struct Participants {
    std::set<sim::ProcessId> workers;
    std::set<std::uint32_t> clients;  ///< positions
    std::set<std::uint32_t> locks;
};

/// Returns a number from the count of clients on for any other process.
std::uint32_t client_position(const harness::Outcome& logged, sim::ProcessId process) {
    const auto servers = std::ranges::count(logged.process_kinds, sim::ProcessKind::Server);
    return process.value - static_cast<std::uint32_t>(servers) - 1;
}

Participants participants_of(const Scenario& pinned, const harness::Outcome& logged,
                             const Explanation& told) {
    Participants participants;
    const auto add = [&](sim::ProcessId worker) {
        const std::uint32_t position = client_position(logged, sim::process_of(worker));
        if (position >= pinned.cluster.clients || participants.workers.size() == most_of_story)
            return;
        if (participants.clients.insert(position).second || sim::worker_slot(worker) > 0)
            participants.workers.insert(worker);
        if (sim::worker_slot(worker) > 0) participants.workers.erase(sim::process_of(worker));
    };
    for (const sim::ProcessId process : told.processes) add(process);
    for (const ExplainedStep& step : told.story | std::views::reverse) add(step.who());
    for (const LockId lock : told.locks | std::views::take(most_of_story))
        participants.locks.insert(lock.value - 1);
    if (participants.locks.empty()) participants.locks.insert(0);
    return participants;
}

/// Leaves out the faults that had not begun, or that hit other clients.
Scenario with_faults_of(const Participants& participants, const Scenario& pinned,
                        const harness::Outcome& logged) {
    std::set<std::uint32_t> kept;
    for (const harness::LoggedEvent& one : logged.log) {
        const auto* started =
            std::get_if<sim::FaultStarted>(std::get_if<sim::WorldEvent>(&one.what));
        if (started == nullptr) continue;
        const std::uint32_t position = client_position(logged, one.process);
        if (position >= pinned.cluster.clients || participants.clients.contains(position))
            kept.insert(started->fault);
    }
    Scenario changed = pinned;
    changed.faults.clear();
    for (const std::uint32_t fault : kept) changed.faults.push_back(pinned.faults.at(fault));
    return changed;
}

}  // namespace

bool is_crowded(const Scenario& scenario) {
    constexpr std::uint32_t many = 12;
    return scenario.cluster.clients * scenario.cluster.sessions > many;
}

std::vector<Scenario> small_worlds(const Scenario& pinned, const harness::Outcome& logged,
                                   const Explanation& told) {
    const Participants participants = participants_of(pinned, logged, told);
    const auto workers =
        static_cast<std::uint32_t>(std::max<std::size_t>(2, participants.workers.size()));
    std::vector<Scenario> worlds;
    for (const std::uint32_t clients : {workers, workers + 1})
        for (const Scenario& faulty : {with_faults_of(participants, pinned, logged), pinned}) {
            Scenario world =
                with_only(faulty, Member::Client, {std::from_range, participants.clients});
            world = with_sessions(
                with_only(world, Member::Lock, {std::from_range, participants.locks}), 1);
            world.cluster.clients = clients;
            world.cluster.shards = std::min(world.cluster.shards, world.cluster.locks);
            if (!std::ranges::contains(worlds, world) && may_follow(pinned, world))
                worlds.push_back(std::move(world));
        }
    return worlds;
}

}  // namespace lockstep::repro
