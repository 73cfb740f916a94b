// Grants in a simulated second with 1, 2, 4 and 8 groups, each on three servers of its own. Links
// carry 1 Mbit/s, so that the links of one leader to its followers are the bottleneck.
//   bench_shards SHARDS
#include "harness/run.hpp"
#include "scenarios/world/recorder.hpp"

#include <fmt/core.h>

#include <string>
#include <variant>

namespace {

using namespace lockstep;

constexpr Duration warm_up = seconds(5);
constexpr Duration measured = seconds(3);

class GrantCounter final : public world::Observer {
public:
    void on_event(const world::Stamp& stamp, const events::Event& event) override {
        if (std::holds_alternative<events::GrantTold>(event) && stamp.at.ns >= warm_up.ns) ++grants;
    }
    void on_world_event(const world::Stamp& /*stamp*/, const sim::WorldEvent& /*event*/) override {}
    std::int64_t grants = 0;
};

}  // namespace

int main(int argc, char** argv) {
    scenario::Scenario s;
    s.name = "bench-shards";
    s.cluster.shards = argc > 1 ? static_cast<std::uint32_t>(std::stoul(argv[1])) : 1;
    s.cluster.group_size = 3;
    s.cluster.servers = 3 * s.cluster.shards;
    s.cluster.clients = 26;
    s.cluster.sessions = 20;
    s.cluster.locks = 20'000;
    s.network.per_kib = milliseconds(8);
    s.workload.think = s.workload.hold = {Duration{}, Duration{}};
    GrantCounter counter;
    harness::RunOptions options;
    options.observer = &counter;
    options.until = sim::SimTime{} + warm_up + measured;
    const harness::Outcome outcome = harness::run(s, 1, options);
    bool held = outcome.end == harness::End::Cut;
    for (const properties::Report& report : outcome.reports) held = held && !report.first;
    fmt::print("grants_per_s={} held={}\n", counter.grants * seconds(1).ns / measured.ns,
               held ? 1 : 0);
    return held ? 0 : 1;
}
