// Offers the same cluster and faults with simpler settings.
#include "core/base/format.hpp"
#include "scenarios/format/scenario_fields.hpp"
#include "tools/repro/shrink/candidates.hpp"

#include <cstdint>
#include <string_view>
#include <utility>

namespace lockstep::repro {
namespace {

using scenario::DurationRange;
using scenario::Swarm;
using scenario::WorkloadKind;

/// Settings that return to their defaults together.
struct Plain {
    const char* what;
    void (*set)(Scenario& to, const Scenario& by_default);
};

constexpr Plain plain_settings[] = {
    {"plain network", [](Scenario& s, const Scenario& d) { s.network = d.network; }},
    {"plain servers",
     [](Scenario& s, const Scenario& d) {
         s.raft = d.raft;
         s.limits = d.limits;
         s.disk = d.disk;
     }},
    {"no loss", [](Scenario& s, const Scenario& d) { s.network.loss = d.network.loss; }},
    {"no duplicates",
     [](Scenario& s, const Scenario& d) { s.network.duplicate = d.network.duplicate; }},
    {"no reordering",
     [](Scenario& s, const Scenario& d) { s.network.reorder = d.network.reorder; }},
    {"no long delays",
     [](Scenario& s, const Scenario& d) {
         s.network.tail_chance = d.network.tail_chance;
         s.network.tail = d.network.tail;
     }},
    {"delays as by default",
     [](Scenario& s, const Scenario& d) { s.network.delay = d.network.delay; }},
    {"ordered links between servers",
     [](Scenario& s, const Scenario& d) { s.network.server_links = d.network.server_links; }},
    {"ordered links of clients",
     [](Scenario& s, const Scenario& d) { s.network.client_links = d.network.client_links; }},
    {"connections time out as by default",
     [](Scenario& s, const Scenario& d) {
         s.network.connection_timeout = d.network.connection_timeout;
     }},
    {"syncs as by default", [](Scenario& s, const Scenario& d) { s.disk = d.disk; }},
    {"limits as by default", [](Scenario& s, const Scenario& d) { s.limits = d.limits; }},
    {"snapshots as by default",
     [](Scenario& s, const Scenario& d) {
         const scenario::RaftSettings old = std::exchange(s.raft, d.raft);
         s.raft.election_min = old.election_min;
         s.raft.election_max = old.election_max;
         s.raft.heartbeat = old.heartbeat;
     }},
    {"elections as by default",
     [](Scenario& s, const Scenario& d) {
         s.raft.election_min = d.raft.election_min;
         s.raft.election_max = d.raft.election_max;
         s.raft.heartbeat = d.raft.heartbeat;
     }},
    {"renewals as by default",
     [](Scenario& s, const Scenario& d) { s.lease.renew_every = d.lease.renew_every; }},
    {"margin as by default",
     [](Scenario& s, const Scenario& d) { s.lease.margin = d.lease.margin; }},
    {"no checkpoints of leases",
     [](Scenario& s, const Scenario& d) { s.lease.checkpoint_every = d.lease.checkpoint_every; }},
    {"no lock delay",
     [](Scenario& s, const Scenario& d) { s.lease.lock_delay = d.lease.lock_delay; }},
    {"holds without end",
     [](Scenario& s, const Scenario& d) { s.lease.hold_max = d.lease.hold_max; }},
    {"no rude clients",
     [](Scenario& s, const Scenario& d) { s.cluster.rude_clients = d.cluster.rude_clients; }},
    {"equal settings everywhere",
     [](Scenario& s, const Scenario&) { s.cluster.mixed_settings = false; }},
    {"bytes take no time",
     [](Scenario& s, const Scenario&) { s.network.per_kib = s.disk.per_kib = {}; }},
    {"timers on time",
     [](Scenario& s, const Scenario& d) {
         s.cluster.timer_resolution = d.cluster.timer_resolution;
     }},
    {"a new cluster", [](Scenario& s, const Scenario&) { s.cluster.age = 0; }},
    {"no zones", [](Scenario& s, const Scenario& d) { s.cluster.zones = d.cluster.zones; }},
    {"waits without end",
     [](Scenario& s, const Scenario& d) { s.workload.wait_max = d.workload.wait_max; }},
    {"workers without mistakes",
     [](Scenario& s, const Scenario& d) { s.workload.mistake = d.workload.mistake; }},
    {"requests to resources time out as by default",
     [](Scenario& s, const Scenario& d) {
         s.workload.request_timeout = d.workload.request_timeout;
     }},
    {"waits of any length",
     [](Scenario& s, const Scenario& d) { s.workload.served_within = d.workload.served_within; }},
    {"any time without work", [](Scenario& s, const Scenario&) { s.workload.work_within.reset(); }},
    {"holders may lose their locks",
     [](Scenario& s, const Scenario&) {
         s.workload.must_survive = s.workload.no_interruptions = false;
     }},
    {"no audits", [](Scenario& s, const Scenario&) { s.run.audits = false; }},
    {"no wire codec", [](Scenario& s, const Scenario& d) { s.run.wire_codec = d.run.wire_codec; }},
    {"no required marks",
     [](Scenario& s, const Scenario& d) { s.required_marks = d.required_marks; }},
    {"no minimum shares",
     [](Scenario& s, const Scenario& d) { s.minimum_share = d.minimum_share; }},
};

void without_swarm(Candidates& to) {
    if (!to.origin().swarm) return;
    const auto offer = [&](const auto& change, std::string_view what) {
        Scenario changed = to.origin();
        change(*changed.swarm);
        to.offer(std::move(changed), std::string(what));
    };
    Scenario none = to.origin();
    none.swarm.reset();
    to.offer(std::move(none), "no swarm");
    offer([](Swarm& s) { s.break_disks = false; }, "no broken disks");
    offer([](Swarm& s) { s.break_clocks = false; }, "no broken clocks");
    std::vector<sim::FaultKind> kinds = to.origin().swarm->kinds;
    if (kinds.empty())  // empty means all kinds
        for (std::size_t k = 0; k < sim::fault_kinds; ++k)
            kinds.push_back(static_cast<sim::FaultKind>(k));
    if (kinds.size() < 2) return;
    const auto middle = kinds.cbegin() + static_cast<std::ptrdiff_t>(kinds.size() / 2);
    offer([&](Swarm& s) { s.kinds.assign(kinds.cbegin(), middle); }, "half the kinds of faults");
    offer([&](Swarm& s) { s.kinds.assign(middle, kinds.cend()); },
          "the other half of the kinds of faults");
    for (std::size_t i = 0; i < kinds.size(); ++i)
        offer(
            [&](Swarm& s) {
                s.kinds = kinds;
                s.kinds.erase(s.kinds.begin() + static_cast<std::ptrdiff_t>(i));
            },
            fmt::format("no drawn {}", sim::to_string(kinds[i])));
}

/// Offers the workload `counter`. It is the simplest one: the other workloads are variants of it.
void plain_workload(Candidates& to) {
    Scenario changed = to.origin();
    changed.workload.kind = WorkloadKind::Counter;
    to.offer(std::move(changed), "the workload counter");
}

/// How a number becomes simpler: smaller, or only rounder. `Default` also means rounder, but a
/// number that has its default value stays as it is.
enum class Simpler : std::uint8_t { Smaller, Rounder, Default };

class Numbers {
public:
    explicit Numbers(Candidates& to) : to_(to) {}

    /// Offers a single value in place of a range. Offers rounder or smaller values for a single
    /// value.
    template <class Get>
    void range(const char* what, Get get, Simpler simpler) {
        Scenario probe = to_.origin();
        const DurationRange now = get(probe);
        Scenario by_default;
        if (simpler == Simpler::Default && now == get(by_default)) return;
        for (const Duration d : {now.max, now.min})
            if (now.min != now.max) offer(what, get, DurationRange{d, d});
        if (now.min != now.max) return;
        const auto fewer =
            simpler == Simpler::Smaller ? smaller(now.max.ns, 0) : rounder(now.max.ns, 0);
        for (const std::int64_t ns : fewer) offer(what, get, DurationRange{{ns}, {ns}});
    }
    template <class Get>
    void span(const char* what, Get get, Simpler simpler) {
        Scenario probe = to_.origin();
        const Duration now = get(probe);
        if (now == Duration::max()) return;
        for (const std::int64_t ns :
             simpler == Simpler::Smaller ? smaller(now.ns, 0) : rounder(now.ns, 0))
            offer(what, get, Duration{ns});
    }

private:
    template <class Get, class T>
    void offer(const char* what, Get get, T value) {
        Scenario changed = to_.origin();
        get(changed) = value;
        to_.offer(std::move(changed), fmt::format("{} {}", what, scenario::text_of(value)));
    }

    Candidates& to_;
};

}  // namespace

void with_plainer_settings(Candidates& to) {
    without_swarm(to);
    const Scenario by_default;
    for (const Plain& plain : plain_settings) {
        Scenario changed = to.origin();
        plain.set(changed, by_default);
        to.offer(std::move(changed), plain.what);
    }
    plain_workload(to);
}

void with_simpler_numbers(Candidates& to) {
    Numbers numbers(to);
    const WorkloadKind kind = to.origin().workload.kind;
    for (const std::int64_t n : smaller(to.origin().workload.writes, 1)) {
        if (kind != WorkloadKind::Append) break;
        Scenario changed = to.origin();
        changed.workload.writes = static_cast<std::uint32_t>(n);
        to.offer(std::move(changed), fmt::format("{} writes", n));
    }
    numbers.range(
        "a lease of", [](Scenario& s) -> DurationRange& { return s.lease.ttl; }, Simpler::Rounder);
    numbers.range(
        "hold for", [](Scenario& s) -> DurationRange& { return s.workload.hold; },
        Simpler::Smaller);
    // Only rounder: a client that thinks for a shorter time does more.
    numbers.range(
        "think for", [](Scenario& s) -> DurationRange& { return s.workload.think; },
        Simpler::Rounder);
    numbers.span(
        "a period of", [](Scenario& s) -> Duration& { return s.workload.period; },
        Simpler::Rounder);
    if (kind == WorkloadKind::Drain)
        numbers.span(
            "drain for", [](Scenario& s) -> Duration& { return s.workload.drain; },
            Simpler::Smaller);
    numbers.span(
        "stop every", [](Scenario& s) -> Duration& { return s.workload.stop_every; },
        Simpler::Rounder);
    numbers.range(
        "delays of", [](Scenario& s) -> DurationRange& { return s.network.delay; },
        Simpler::Default);
    numbers.range(
        "syncs of", [](Scenario& s) -> DurationRange& { return s.disk.sync; }, Simpler::Default);
    numbers.range(
        "elections after", [](Scenario& s) -> DurationRange& { return s.raft.election_min; },
        Simpler::Default);
    numbers.range(
        "elections before", [](Scenario& s) -> DurationRange& { return s.raft.election_max; },
        Simpler::Default);
}

}  // namespace lockstep::repro
