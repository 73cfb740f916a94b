// Grants in a simulated second with 1, 2, 4 and 8 groups, each on three servers of its own. A
// leader has at most 16 entries on the way to a follower, whose sync takes 5 ms. That limits each
// group.
//   bench_shards SHARDS
#include "core/base/format.hpp"
#include "harness/run.hpp"
#include "scenarios/world/recorder.hpp"

#include <string>
#include <variant>

namespace lockstep {
namespace {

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

int measure(std::uint32_t shards) {
    scenario::Scenario s;
    s.name = "bench-shards";
    s.cluster.shards = shards;
    s.cluster.group_size = 3;
    s.cluster.servers = 3 * s.cluster.shards;
    s.cluster.spares = 1;  // so that a single group also sends frames and the names of locks
    s.cluster.clients = 26;
    s.cluster.sessions = 20;
    s.cluster.locks = 20'000;
    s.raft.append_entries = 8;
    s.raft.inflight_appends = 2;
    s.disk.sync = {milliseconds(4), milliseconds(6)};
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

}  // namespace
}  // namespace lockstep

int main(int argc, char** argv) {
    return lockstep::measure(argc > 1 ? static_cast<std::uint32_t>(std::stoul(argv[1])) : 1);
}
