#include "harness/workers/worker_faults.hpp"

#include "core/base/format.hpp"
#include "core/base/prng.hpp"
#include "scenarios/workloads/worker.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace lockstep::harness {
namespace {

Duration whole_ms(Prng& draws, Duration least, Duration most) {
    return milliseconds(draws.between(least, most).ns / million);
}

void add_if_allowed(scenario::Resolved& run, const scenario::Swarm& swarm, sim::Fault fault) {
    if (swarm.kinds.empty() || std::ranges::contains(swarm.kinds, fault.kind))
        run.plan.push_back(std::move(fault));
}

void draw_faults_at_points(scenario::Resolved& run, const scenario::Swarm& swarm) {
    using enum sim::FaultKind;
    constexpr std::array kinds{Pause, Pause, CrashKill, Cut, Delay, Loss};
    constexpr std::array lost{"call", "call", "write", "read", "call-reply", "write-reply"};
    constexpr std::uint64_t most_faults = 5;
    Prng draws(hash_words(run.seed, hash_name("faults between calls")));
    const Duration takeover = run.ttl + run.lock_delay + run.recovery;
    for (std::uint64_t left = draws.below(most_faults + 1); left > 0; --left) {
        sim::Fault fault;
        fault.kind = kinds.at(draws.below(kinds.size()));
        fault.aim.by = sim::Aim::By::Trigger;
        // Most mistakes need a fault just before a write.
        const std::size_t point = draws.below(2) == 0
                                      ? static_cast<std::size_t>(workloads::Point::BeforeWrite)
                                      : draws.below(scenario::point_names.size());
        fault.trigger = sim::Trigger{sim::Trigger::On::Point,
                                     scenario::point_names.at(point),
                                     {},
                                     1 + static_cast<std::uint32_t>(draws.below(3))};
        if (fault.kind == Cut && draws.below(2) == 0) {  // the request arrives, but not its answer
            fault.peers = {"resources"};
            fault.direction = sim::Direction::In;
        }
        if (fault.kind == Delay) {  // the lock changes hands while the request is on its way
            fault.peers = {"resources"};
            fault.direction = sim::Direction::Out;
            fault.amount = whole_ms(draws, milliseconds(10), std::min(takeover * 2, seconds(60)));
        }
        if (fault.kind == Loss) {  // one kind of request fails, and all else goes on
            fault.peers = {"resources"};
            fault.message = lost.at(draws.below(lost.size()));
            fault.ppm = million;
        }
        fault.duration = std::min(whole_ms(draws, takeover, takeover * 2), run.faults_for);
        // A worker may have only a few jobs, which it does at once.
        if (draws.below(3) > 0)
            fault.start = whole_ms(draws, Duration(), run.faults_for - fault.duration);
        add_if_allowed(run, swarm, std::move(fault));
    }
}

/// Counts the writes from the start, so that the tenth is as likely to be hit whether turns take a
/// millisecond or an hour. While its disk is full, the store refuses requests.
void draw_faults_at_writes(scenario::Resolved& run, const scenario::Swarm& swarm) {
    using enum sim::FaultKind;
    Prng draws(hash_words(run.seed, hash_name("faults at writes")));
    const Duration takeover = run.ttl + run.lock_delay + run.recovery;
    for (const sim::FaultKind kind : {Pause, CrashKill, DiskFull}) {
        if (draws.below(2) == 0) continue;
        sim::Fault fault;
        fault.kind = kind;
        fault.aim.by = sim::Aim::By::Trigger;
        if (kind == DiskFull) fault.aim = {sim::Aim::By::Process, run.resources.front()};
        const std::uint64_t writes = std::uint64_t{2} << draws.below(kind == Pause ? 3 : 6);
        fault.trigger = sim::Trigger{
            sim::Trigger::On::Point,
            scenario::point_names.at(static_cast<std::size_t>(workloads::Point::BeforeWrite)),
            {},
            1 + static_cast<std::uint32_t>(draws.below(writes))};
        // A refusal does most harm if the worker's next requests succeed.
        const Duration least = kind == DiskFull ? milliseconds(20) : takeover;
        fault.duration = std::min(whole_ms(draws, least, least * 2), run.faults_for);
        add_if_allowed(run, swarm, std::move(fault));
    }
}

}  // namespace

void thin_out_faults(scenario::Resolved& run) {
    constexpr Duration usual = seconds(60);
    if (run.faults_for <= usual) return;
    Prng draws(hash_words(run.seed, hash_name("fewer faults")));
    sim::FaultPlan kept;
    for (sim::Fault& fault : run.plan)
        if (draws.between(Duration(), run.faults_for) <= usual) kept.push_back(std::move(fault));
    run.drawn.push_back(fmt::format("swarm: {} of {} faults kept", kept.size(), run.plan.size()));
    run.plan = std::move(kept);
}

void draw_faults_between_calls(scenario::Resolved& run, const scenario::Swarm& swarm) {
    draw_faults_at_points(run, swarm);
    draw_faults_at_writes(run, swarm);
}

}  // namespace lockstep::harness
