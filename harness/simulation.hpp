#pragma once

#include "harness/engine/engine.hpp"
#include "harness/meters/marks.hpp"
#include "harness/run.hpp"
#include "properties/suite.hpp"
#include "scenarios/format/resolve.hpp"
#include "scenarios/workloads/client_program.hpp"
#include "scenarios/world/recorder.hpp"
#include "scenarios/world/service.hpp"
#include "sim/fault_injector.hpp"
#include "sim/fiber.hpp"
#include "sim/world.hpp"

#include <memory>
#include <vector>

namespace lockstep::services {
class Operator;
}

namespace lockstep::harness {

class Application;
class GroupProperties;
class NodeProperties;
class RunLog;

/// One run with all its parts: the world with its processes, the service under test, the plan of
/// faults, and the observers. Use an object for one run only, and on one thread.
class Simulation {
public:
    Simulation(scenario::Resolved settings, const RunOptions& options);
    ~Simulation();
    Simulation(const Simulation&) = delete;
    Simulation& operator=(const Simulation&) = delete;

    /// Runs until the quiet period is over and the workers have stopped. Throws the exceptions of
    /// the service and of the workers. `report` then describes the run up to that point.
    void run();
    /// Writes the results so far into `outcome`, except for the reports. Adds the excuses of the
    /// run to its ledger, for which it matters whether an election may have been tied.
    void report(Outcome& outcome, bool may_have_tied) const;
    /// Writes the reports. Call this after `report`, when the ledger is complete.
    void give_verdicts(Outcome& outcome) const;
    /// Returns the records that the log has gained since the last call, and removes them from it.
    std::vector<LoggedEvent> take_log();
    /// Adds an observer behind all others. Call this before `run`.
    void observe(world::Observer& observer) { recorder_.add(observer); }
    properties::RunState& state() { return state_; }
    properties::Ledger& ledger() const { return recorder_.ledger(); }
    const sim::World& simulated_world() const { return world_; }
    const world::Service& service() const { return *service_; }
    std::uint64_t events_so_far() const { return recorder_.events(); }

private:
    class StateFeed;
    class WorkerFeed;
    class Triggers;
    class Deadlines;

    void add_processes();
    void set_links();
    void add_probe();
    bool count_idle_messages();
    bool probe();
    bool settle();
    bool recover();
    bool wind_down();
    bool restart_servers();
    void start_all();
    void heal();
    void declare_healed();
    Duration longest_settling() const;
    bool operator_works() const;
    bool advance(sim::SimTime to) { return clock_.advance(to); }
    properties::Setup setup() const;
    void add_excuses(bool may_have_tied) const;
    std::vector<MarkCount> count_marks() const;

    const scenario::Resolved settings_;
    const RunOptions options_;
    sim::StackPool stacks_;
    world::Recorder recorder_;
    properties::RunState state_;
    std::unique_ptr<StateFeed> state_feed_;
    std::unique_ptr<WorkerFeed> worker_feed_;
    std::unique_ptr<Application> application_;  ///< null without a user's worker
    sim::World world_;
    RunClock clock_;
    bool stopping_ = false;
    workloads::Resources guarded_;
    std::unique_ptr<world::Service> service_;
    workloads::ClientPlan clients_;
    workloads::ClientPlan prober_;
    std::unique_ptr<sim::RoleResolver> roles_;
    std::unique_ptr<sim::FaultInjector> injector_;
    std::unique_ptr<GroupProperties> properties_;
    std::unique_ptr<NodeProperties> node_properties_;  ///< only for an EvidenceSource
    std::unique_ptr<services::Operator> operator_;     ///< null without operations
    std::unique_ptr<RunLog> log_;
    std::unique_ptr<Triggers> triggers_;
    std::unique_ptr<Deadlines> deadlines_;  ///< null if the service reports its sessions
    Marks marks_;
    std::vector<MarkCount> final_marks_;  ///< empty until the power cuts at the end of the run
    bool healed_ = false;
    bool unsettled_ = false;
    sim::SimTime settles_;  ///< when the last delayed message or disk sync completes
};

}  // namespace lockstep::harness
