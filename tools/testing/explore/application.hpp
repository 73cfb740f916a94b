#pragma once

#include "harness/workers/own_worker.hpp"
#include "tools/testing/common/run.hpp"
#include "tools/testing/explore/known_plan.hpp"
#include "tools/testing/explore/leaders.hpp"

#include <cstdint>
#include <map>
#include <memory>
#include <utility>

namespace lockstep::tools::testing {

/// A base class, because the evidence must exist before the run that refers to it.
struct OwnEvidence {
    Evidence seen;
};

/// One run of the workers in the simulator.
class Application final : public harness::Application, OwnEvidence, public Run {
public:
    Application(std::shared_ptr<Job> job, const scenario::Resolved& resolved, sim::World& simulated,
                world::Recorder& recorder);

    Duration now() const override { return world.now() - sim::SimTime(); }
    std::unique_ptr<workloads::Workload> make_worker() override;
    std::unique_ptr<sim::Program> make_store() override;
    bool wants_more_time() override { return end.wants_more_time(); }
    bool wind_down() override;
    bool has_checked(properties::PropertyId id) const override;
    void report(harness::Outcome& outcome) override;
    void name_locks(harness::Outcome& outcome) const override;

    /// The store has received a copy of the request.
    const Request& on_arrival(sim::Process& at, std::uint32_t number);
    /// A request that has timed out arrives after `delay`, over a connection that was given up.
    void deliver_late(const Request& request, Duration delay);
    sim::ProcessId process_of(Actor actor) const;

    const scenario::Resolved& settings;
    sim::World& world;
    Leaders leaders{settings.ttl};
    /// Notes are then kept from the simulator, because it tells these things by itself.
    bool is_silent = false;

private:
    void on_line(const Line& line) override;
    void on_violation(const Violation& violation) override;
    bool has_checked(Rule rule) const;
    /// Counts the one check of the rule, unless it is counted.
    properties::LedgerPage& page_of(Rule rule);

    const std::shared_ptr<Job> job_;
    world::Recorder& recorder_;
    std::map<Rule, properties::LedgerPage*> pages_;
    /// The number of the last write, by sender and key.
    std::map<std::pair<std::uint32_t, const Key*>, std::uint32_t> last_writes_;
    std::uint32_t late_requests_ = 0;
};

Setting setting_of(const scenario::Resolved& settings);

}  // namespace lockstep::tools::testing
