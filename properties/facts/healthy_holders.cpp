#include "properties/facts/healthy_holders.hpp"

#include <algorithm>

namespace lockstep::properties {

bool HealthyHolders::is_healthy(sim::ProcessId client, sim::SimTime now) const {
    const Client* known = clients_.find(client);
    return known == nullptr ||
           (known->pauses == 0 && !known->clock_broken && now >= known->healthy_from);
}

std::vector<HealthyHolders::Hold> HealthyHolders::end(sim::SimTime now, SessionId session,
                                                      LockId lock) {
    std::vector<Hold> healthy;
    std::erase_if(holds_, [&](const Hold& hold) {
        if (hold.session != session || (lock && hold.lock != lock)) return false;
        if (is_healthy(hold.client, now)) healthy.push_back(hold);
        return true;
    });
    return healthy;
}

std::vector<HealthyHolders::Hold> HealthyHolders::lost(const Stamp& stamp,
                                                       const events::LossTold& e) {
    std::vector<Hold> healthy = end(stamp.at, e.session, e.lock);
    if (e.reason == events::LossReason::HoldEnded) healthy.clear();  // lease.hold_max asks for it
    return healthy;
}

std::vector<HealthyHolders::Hold> HealthyHolders::lost(const Stamp& stamp,
                                                       const events::SessionEnded& e) {
    if (e.reason != events::EndReason::Expired) return {};
    return end(stamp.at, e.session, {});
}

std::vector<HealthyHolders::Hold> HealthyHolders::lost(const Stamp& stamp,
                                                       const events::Released& e) {
    const auto is_meant = [&e](const Hold& hold) {
        return hold.lock == e.lock && hold.token == e.token;
    };
    if (std::ranges::none_of(holds_, is_meant)) return {};
    return end(stamp.at, e.session, e.lock);
}

void HealthyHolders::on(const Stamp& stamp, const events::GrantTold& e) {
    holds_.push_back({stamp.process, e.session, e.lock, stamp.at, e.token});
}

void HealthyHolders::on(const Stamp& /*stamp*/, const events::ReleaseCalled& e) {
    std::erase_if(holds_,
                  [&e](const Hold& h) { return h.session == e.session && h.lock == e.lock; });
}

void HealthyHolders::on(const Stamp& /*stamp*/, const events::CloseCalled& e) {
    std::erase_if(holds_, [&e](const Hold& hold) { return hold.session == e.session; });
}

void HealthyHolders::on(const Stamp& stamp, const sim::ProcessStopped& /*e*/) {
    std::erase_if(holds_, [&stamp](const Hold& hold) { return hold.client == stamp.process; });
    clients_[stamp.process].healthy_from = {};
}

void HealthyHolders::on(const Stamp& stamp, const sim::Paused& /*e*/) {
    ++clients_[stamp.process].pauses;
}

void HealthyHolders::on(const Stamp& stamp, const sim::Resumed& /*e*/) {
    Client& client = clients_[stamp.process];
    if (client.pauses > 0) --client.pauses;
    client.healthy_from = stamp.at + after_pause_;
}

void HealthyHolders::on(const Stamp& stamp, const sim::AssumptionBroken& /*e*/) {
    clients_[stamp.process].clock_broken = true;
}

}  // namespace lockstep::properties
