#include "scenarios/plan/late_writes.hpp"

#include "core/base/format.hpp"
#include "core/base/hash.hpp"
#include "core/base/prng.hpp"
#include "scenarios/format/choices.hpp"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

namespace lockstep::scenario {
namespace {

class LateWrites {
public:
    LateWrites(Resolved& run, const Swarm& swarm, bool has_leader)
        : run_(run),
          swarm_(swarm),
          has_leader_(has_leader),
          draws_(hash_words(run.seed, hash_name("swarm/late writes"))),
          takeover_(stretch(run.ttl, run.drift_bound) + run.lock_delay + run.recovery),
          patience_(run.workload.request_timeout.value_or(run.ttl)) {}

    void draw() {
        // Stalling a holder tests fencing, so do it in 3 of 4 runs if the resource is a store.
        // Otherwise do it in only 1 of 4 runs, because a stall lasts longer than a lease and leaves
        // less time for other faults.
        const std::uint64_t quarters = run_.resource == ResourceKind::Store ? 3 : 1;
        if (draws_.below(4) >= quarters) return;
        const std::size_t before = run_.plan.size();
        const Duration latest = std::max(Duration(), run_.faults_for - takeover_ * 2);
        // Start the first stall early, so that even a long lease expires within `faults_for`.
        stall(Duration(), latest / 4);
        // If there is time, stall a holder once more. The first stall may fail to cause a late
        // write, for example if another fault kills the stalled holder.
        if (run_.faults_for > takeover_ * 4) stall(takeover_ * 2, latest);
        if (const std::size_t added = run_.plan.size() - before; added > 0)
            run_.drawn.push_back(fmt::format("swarm late writes: {} planned", added));
    }

private:
    using enum sim::FaultKind;

    /// Caps the delay of a write. A run cannot end until all delayed messages have arrived.
    static constexpr Duration longest_delay = seconds(50);

    Duration between(Duration least, Duration most) {
        return milliseconds(draws_.between(least, std::max(least, most)).ns / million);
    }

    /// Picks one of `kinds` at random, leaving out those that the scenario does not allow.
    std::optional<sim::FaultKind> one_of(std::vector<sim::FaultKind> kinds) {
        std::erase_if(kinds, [&](sim::FaultKind kind) {
            return !swarm_.kinds.empty() && !std::ranges::contains(swarm_.kinds, kind);
        });
        if (kinds.empty()) return std::nullopt;
        return kinds[draws_.below(kinds.size())];
    }

    void add(sim::Fault fault, Duration start, Duration duration) {
        fault.start = start;
        fault.duration = std::min(duration, run_.faults_for - start);
        if (fault.duration > Duration()) run_.plan.push_back(std::move(fault));
    }

    void stall(Duration earliest, Duration latest) {
        std::vector<sim::FaultKind> kinds{Pause, Pause};
        if (takeover_ - run_.renew_every < patience_ * 9 / 10) kinds.push_back(Cut);
        if (takeover_ * 5 / 4 <= longest_delay)
            for (const sim::FaultKind delay : {Delay, Delay}) kinds.push_back(delay);
        const auto kind = one_of(std::move(kinds));
        if (!kind) return;
        const Duration start = between(earliest, latest);
        // Stall for up to four times as long as another worker normally needs to get the lock. The
        // margin is needed because each new leader restarts the holder's lease.
        const Duration length = between(takeover_ * 3 / 2, takeover_ * 4);
        sim::Fault fault;
        fault.kind = *kind;
        fault.aim.by = sim::Aim::By::Trigger;
        fault.trigger = sim::Trigger{
            sim::Trigger::On::Point,
            std::string(*kind == Pause ? "before-write" : sim::after_check), std::nullopt, 1};
        if (*kind == Pause) add(fault, start, length);
        if (*kind == Delay) delay_write(fault, start, length);
        if (*kind == Cut) cut_off(fault, start);
        const std::uint64_t company = draws_.below(4);
        // Do not add a failover while the holder is cut off from the network. The new leader would
        // restart the holder's lease, so the lease would not expire in time.
        if (company == 0 && *kind != Cut) fail_over(start);
        if (company == 1) crash_store(start, *kind == Cut ? patience_ : length);
    }

    /// Delays the holder's write and all its retries in the network. The holder times out and
    /// releases the lock while the write is still in flight.
    void delay_write(sim::Fault fault, Duration start, Duration length) {
        fault.peers = {"resources"};
        fault.direction = sim::Direction::Out;
        fault.amount = std::max(milliseconds(1), std::min(length, longest_delay));
        add(std::move(fault), start, patience_);
    }

    /// Cuts the holder off from all other processes until shortly before it stops retrying its
    /// write. If the lease expires meanwhile, the next retry reaches the store with an outdated
    /// token.
    void cut_off(sim::Fault fault, Duration start) {
        fault.peers = {"others"};
        add(std::move(fault), start, between(patience_ * 3 / 4, patience_ * 19 / 20));
    }

    /// Crashes or cuts off the leader, so that the stalled holder and the next holder get their
    /// tokens from different leaders.
    void fail_over(Duration start) {
        const auto kind = one_of({CrashKill, CrashPower, Cut});
        if (!kind || !has_leader_) return;
        sim::Fault fault;
        fault.kind = *kind;
        fault.aim = {sim::Aim::By::Role, "leader"};
        const Duration after = between(Duration(), takeover_ / 2);
        const Duration lasts = between(run_.election_max * 2, run_.election_max * 3);
        add(std::move(fault), start + after, lasts);
    }

    /// Adds a crash of the store, to test that it still knows the newest token when the late write
    /// arrives.
    void crash_store(Duration start, Duration length) {
        const auto kind = one_of({CrashPower, CrashKill});
        if (!kind) return;
        sim::Fault fault;
        fault.kind = *kind;
        fault.aim = {sim::Aim::By::Process, run_.resources[draws_.below(run_.resources.size())]};
        const Duration after = between(std::min(takeover_, length * 3 / 4), length);
        const Duration lasts = between(milliseconds(1), milliseconds(200));
        add(std::move(fault), start + after, lasts);
    }

    Resolved& run_;
    const Swarm& swarm_;
    const bool has_leader_;
    Prng draws_;
    /// The normal time from a holder's stall until another worker can get the lock.
    const Duration takeover_;
    const Duration patience_;  ///< how long a worker retries an unanswered write
};

}  // namespace

void draw_late_writes(const Scenario& scenario, const Vocabulary& words, Resolved& run) {
    if (!scenario.swarm || scenario.repro) return;
    const auto is_of_swarm = [](const Choice& choice) { return choice.key.starts_with("swarm."); };
    std::vector<std::string> notes;
    const std::optional<Swarm> swarm = std::ranges::any_of(scenario.draws, is_of_swarm)
                                           ? choose(scenario, run.seed, notes).swarm
                                           : scenario.swarm;
    if (swarm) LateWrites(run, *swarm, std::ranges::contains(words.roles, "leader")).draw();
}

}  // namespace lockstep::scenario
