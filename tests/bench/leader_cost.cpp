// Measures the simulated leader's processor time for one acquire and release. Uses 64 workers and
// the same settings as the scenario `servers-and-shards`.
// Usage: bench_leader_cost SERVERS
#include "core/base/format.hpp"
#include "harness/catalogue.hpp"
#include "harness/run.hpp"
#include "scenarios/world/recorder.hpp"
#include "sim/envelope.hpp"

#include <cstdio>
#include <string>
#include <variant>

namespace lockstep {
namespace {

/// The simulated processors, links and disks are this many times slower than real ones.
constexpr double slowdown = 10;

/// Counts the grants, and the messages that the leader sends or receives after the first grant.
class LeaderMessages final : public world::Observer {
public:
    void on_event(const world::Stamp& stamp, const events::Event& event) override {
        if (std::holds_alternative<events::BecameLeader>(event)) leader_ = stamp.process;
        if (std::holds_alternative<events::GrantTold>(event)) ++pairs;
    }
    void on_world_event(const world::Stamp& /*stamp*/, const sim::WorldEvent& /*event*/) override {}
    void on_message(sim::SimTime /*at*/, const sim::Envelope& message, sim::SimTime /*arrives*/,
                    const char* /*dropped*/) override {
        if (pairs > 0 && (message.from == leader_ || message.to == leader_)) ++messages;
    }

    double pairs = 0;
    double messages = 0;

private:
    sim::ProcessId leader_;
};

int measure(const std::string& servers) {
    auto loaded = harness::load_scenario(
        "servers-and-shards",
        {"cluster.servers=" + servers, "cluster.group_size=" + servers, "run.faults_for=10s"});
    if (!loaded) {
        fmt::print(stderr, "bench_leader_cost: {}\n", loaded.error().message);
        return 2;
    }
    scenario::Scenario& scenario = loaded.value();
    scenario.faults.clear();
    LeaderMessages counted;
    harness::RunOptions options;
    options.observer = &counted;
    options.observe_io = true;
    harness::run(scenario, 1, options);
    if (counted.pairs == 0) return 1;
    fmt::print("messages_per_pair={:.2f} message_us={:.2f}\n", counted.messages / counted.pairs,
               static_cast<double>(scenario.cluster.message_cost.ns) / 1'000 / slowdown);
    return 0;
}

}  // namespace
}  // namespace lockstep

// NOLINTNEXTLINE(bugprone-exception-escape): a broken benchmark should end with its exception
int main(int argc, char** argv) {
    return lockstep::measure(argc > 1 ? argv[1] : "3");
}
