// Offers scenarios with fewer or plainer operations, and with fewer groups.
#include "scenarios/format/operations.hpp"

#include "core/base/format.hpp"
#include "tools/repro/shrink/candidates.hpp"

namespace lockstep::repro {
namespace {

void plainer_operation(Candidates& to, std::size_t i) {
    using scenario::Operation;
    const auto offer = [&](const auto& change, const std::string& what) {
        Scenario changed = to.origin();
        change(changed.operations[i]);
        to.offer(std::move(changed), fmt::format("operation {}: {}", i + 1, what));
    };
    offer([](Operation& o) { o.overlaps = false; }, "after the earlier ones");
    offer([](Operation& o) { o.disk_lost = false; }, "no disk is lost");
    offer([](Operation& o) { o.keeps_running = false; }, "the server is stopped");
    offer([](Operation& o) { o.group = 0; }, "in group 0");
    for (const std::int64_t ns : smaller(to.origin().operations[i].at.ns, 0))
        offer([ns](Operation& o) { o.at = {ns}; }, "at " + sim::to_string(Duration{ns}));
}

void fewer_groups(Candidates& to) {
    for (const std::int64_t shards : smaller(to.origin().cluster.shards, 1)) {
        Scenario changed = to.origin();
        changed.cluster.shards = static_cast<std::uint32_t>(shards);
        for (scenario::Operation& operation : changed.operations)
            operation.group %= changed.cluster.shards;
        to.offer(std::move(changed), fmt::format("cluster.shards = {}", shards));
    }
    Scenario everywhere = to.origin();
    everywhere.cluster.group_size = 0;
    to.offer(std::move(everywhere), "each group on all servers");
}

}  // namespace

void without_operations(Candidates& to) {
    const Scenario& origin = to.origin();
    for (std::size_t i = origin.operations.size(); i-- > 0;) {
        Scenario changed = origin;
        changed.cluster.spares = scenario::spares_of(origin);  // faults may name them
        changed.operations.erase(changed.operations.begin() + static_cast<std::ptrdiff_t>(i));
        to.offer(std::move(changed),
                 fmt::format("without operation {} ({})", i + 1, label(origin.operations[i])),
                 true);
    }
    Scenario unlisted = origin;
    unlisted.cluster.spares = 0;
    if (const std::uint32_t spares = scenario::spares_of(origin);
        spares > scenario::spares_of(unlisted))
        to.offer(without_member(origin, Member::Server, origin.cluster.servers + spares - 1),
                 "one spare server less", true);
    if (origin.swarm) {
        Scenario changed = origin;
        changed.swarm->operations = 0;
        to.offer(std::move(changed), "no drawn operations");
    }
    fewer_groups(to);
}

void with_simpler_operations(Candidates& to) {
    for (std::size_t i = 0; i < to.origin().operations.size(); ++i) plainer_operation(to, i);
}

}  // namespace lockstep::repro
