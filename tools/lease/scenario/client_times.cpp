#include "tools/lease/scenario/client_times.hpp"

#include "harness/services.hpp"
#include "scenarios/world/recorder.hpp"

#include <algorithm>
#include <numeric>
#include <variant>
#include <vector>

namespace lockstep::lease {
namespace {

class ClientWatch final : public world::Observer {
public:
    void on_event(const world::Stamp& stamp, const events::Event& event) override {
        if (deadline_ > Duration{}) return;
        if (const auto* told = std::get_if<events::GrantTold>(&event)) {
            session_ = told->session;
            granted_ = stamp.at;
        } else if (std::holds_alternative<events::LossTold>(event)) {
            stops(stamp.at);
        } else if (std::holds_alternative<events::RenewalSent>(event) && granted_ && !is_cut_off_) {
            if (renewed_) gaps_.push_back(stamp.at - *renewed_);
            renewed_ = stamp.at;
        }
    }
    void on_world_event(const world::Stamp& stamp, const sim::WorldEvent& event) override {
        is_cut_off_ = is_cut_off_ || std::holds_alternative<sim::FaultStarted>(event);
        // A client with a grace period stops long before it reports a loss.
        const auto* passed = std::get_if<sim::DeadlinePassed>(&event);
        if (passed != nullptr && passed->key == session_.value && deadline_ == Duration{})
            stops(stamp.at);
    }

    /// Each is zero if the run has not shown it.
    Duration longest_gap() const { return gaps_.empty() ? Duration{} : std::ranges::max(gaps_); }
    Duration mean_gap() const {
        return std::accumulate(gaps_.begin(), gaps_.end(), Duration{}) /
               std::max<std::int64_t>(1, std::ssize(gaps_));
    }
    Duration deadline() const { return deadline_; }

private:
    void stops(sim::SimTime now) { deadline_ = now - renewed_.value_or(granted_.value_or(now)); }

    SessionId session_;
    std::optional<sim::SimTime> granted_;
    std::optional<sim::SimTime> renewed_;  ///< the last time before the cut
    bool is_cut_off_ = false;
    std::vector<Duration> gaps_;  ///< between renewals
    Duration deadline_;
};

scenario::Scenario lone_holder_of(const scenario::Scenario& pinned) {
    scenario::Scenario lone;
    lone.name = pinned.name;
    lone.service = pinned.service;
    lone.service_settings = pinned.service_settings;
    lone.cluster.servers = std::min(pinned.cluster.servers, scenario::limits::servers);
    lone.cluster.clients = 1;
    lone.lease = pinned.lease;
    lone.lease.hold_max.reset();
    lone.raft = pinned.raft;
    // With so fast a service, no renewal is under way when the cut begins.
    lone.network.delay = lone.disk.sync = {microseconds(1), microseconds(1)};

    const Duration lease = pinned.lease.ttl.max;
    sim::Fault cut;
    cut.kind = sim::FaultKind::BlackHole;
    cut.aim.name = scenario::client_names(lone).front();
    cut.peers = {"servers"};
    cut.start = pinned.raft.election_max.max * 5 + lease * 2 + seconds(5);
    cut.duration = lease * 2 + seconds(60);
    lone.faults = {cut};
    lone.run.faults_for = cut.start + cut.duration;
    lone.workload.kind = scenario::WorkloadKind::Election;
    lone.workload.hold = {lone.run.faults_for, lone.run.faults_for};
    return lone;
}

}  // namespace

ClientTimes watch_client(const scenario::Scenario& pinned) {
    const scenario::Scenario lone = lone_holder_of(pinned);
    ClientWatch watch;
    harness::run(lone, 1,
                 {.until = sim::SimTime{} + lone.run.faults_for,
                  .stop = [&watch] { return watch.deadline() > Duration{}; },
                  .observer = &watch});
    // Clients renew a little early at random, so that they do not all come at once.
    const Duration setting = harness::resolve(pinned, 1).renew_every;
    const bool follows_setting =
        watch.longest_gap() <= setting && watch.longest_gap() >= setting * 4 / 5;
    const auto rounded = [](Duration time) -> std::optional<Duration> {
        if (time.ns == 0) return std::nullopt;
        return milliseconds((time.ns + million / 2) / million);
    };
    return {rounded(follows_setting ? setting : watch.longest_gap()), rounded(watch.deadline()),
            rounded(watch.mean_gap())};
}

}  // namespace lockstep::lease
