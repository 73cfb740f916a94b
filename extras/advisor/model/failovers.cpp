#include "extras/advisor/model/failovers.hpp"

#include "core/base/format.hpp"
#include "core/base/hash.hpp"

#include <algorithm>
#include <stdexcept>
#include <variant>

namespace lockstep::advisor {
namespace {

constexpr Duration hour = seconds(3'600);

}  // namespace

scenario::Scenario whole_cluster(const lease::Setting& setting, const Conditions& conditions) {
    scenario::Scenario s;
    s.name = "lease";
    s.cluster.servers = 3;
    s.cluster.clients = 2;
    s.lease.ttl = {setting.lease, setting.lease};
    s.lease.renew_every = setting.renew_every;
    s.lease.drift_bound = setting.drift_bound;
    s.lease.margin = shrink(setting.lease, setting.drift_bound) - setting.believes_for();
    if (setting.lock_delay.ns > 0) s.lease.lock_delay = setting.lock_delay;
    if (conditions.round_trip.any()) {
        s.network.delay = {conditions.round_trip.shortest / 2, conditions.round_trip.longest / 2};
    }
    if (conditions.disk.any()) s.disk.sync = {conditions.disk.shortest, conditions.disk.longest};
    s.workload.kind = scenario::WorkloadKind::Election;
    s.workload.hold = {hour * 2, hour * 2};
    s.workload.period = seconds(5);
    s.run.faults_for = hour;
    s.run.budget = scenario::Budget::Unlimited;
    return s;
}

sim::Fault fault_at(sim::FaultKind kind, const char* role, sim::SimTime start, Duration length) {
    sim::Fault made;
    made.kind = kind;
    made.aim = {sim::Aim::By::Role, role};
    made.start = start - sim::SimTime{};
    made.duration = length;
    return made;
}

harness::Outcome run_cluster(const scenario::Scenario& s, std::uint64_t seed) {
    if (const auto checked = scenario::check(s); !checked)
        throw std::runtime_error(
            fmt::format("{}: {}", checked.error().key, checked.error().message));
    harness::RunOptions options;
    options.keep_log = true;
    harness::Outcome outcome = harness::run(s, seed, options);
    if (outcome.end != harness::End::Finished)
        throw std::runtime_error(fmt::format("a run did not finish: {}", outcome.end_detail));
    return outcome;
}

logs::Series measure_failovers(std::uint64_t seed, std::size_t count) {
    constexpr std::size_t a_run = 50;
    logs::Series series;
    series.measure = logs::Measure::Outage;
    series.format = "simulated failovers";
    series.files = {"simulated failovers"};
    lease::Setting setting;
    scenario::Scenario s = whole_cluster(setting, Conditions());
    for (std::size_t i = 0; i < a_run; ++i)
        s.faults.push_back(fault_at(sim::FaultKind::CrashKill, "leader",
                                    sim::SimTime{} + seconds(60) * static_cast<std::int64_t>(i + 1),
                                    seconds(20)));
    for (std::size_t run = 0; series.points.size() < count; ++run) {
        const harness::Outcome outcome = run_cluster(s, hash_words(seed, run));
        sim::SimTime killed = sim::SimTime::never();
        Term elected{};
        Term killed_in{};
        for (const harness::LoggedEvent& logged : outcome.log) {
            if (const auto* world = std::get_if<sim::WorldEvent>(&logged.what)) {
                if (!std::holds_alternative<sim::ProcessStopped>(*world)) continue;
                killed = logged.at;
                killed_in = elected;
                continue;
            }
            const auto* event = std::get_if<events::Event>(&logged.what);
            if (event == nullptr) continue;
            if (const auto* leads = std::get_if<events::BecameLeader>(event))
                elected = std::max(elected, leads->term);
            const auto* applied = std::get_if<events::Applied>(event);
            if (applied == nullptr || killed == sim::SimTime::never() || applied->term <= killed_in)
                continue;
            const auto line = static_cast<std::uint32_t>(series.points.size() + 1);
            series.points.push_back({{}, logged.at - killed, 0, line});
            killed = sim::SimTime::never();
        }
        series.observed += hour;
    }
    return series;
}

}  // namespace lockstep::advisor
