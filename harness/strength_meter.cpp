#include "harness/strength_meter.hpp"

#include <algorithm>
#include <string>
#include <variant>

namespace lockstep::harness {
namespace {

/// A grant that a client learns this soon after an outage began may have been on its way.
constexpr Duration grant_in_flight = milliseconds(100);

bool takes_down(sim::FaultKind kind) {
    using sim::FaultKind;
    return kind == FaultKind::CrashKill || kind == FaultKind::CrashPower ||
           kind == FaultKind::RestartAll;
}

bool blocks_links(const sim::Fault& fault, Duration lease) {
    using sim::FaultKind;
    if (!fault.message.empty()) return false;
    return fault.kind == FaultKind::Cut || fault.kind == FaultKind::BlackHole ||
           (fault.kind == FaultKind::Loss && fault.ppm >= 1'000'000) ||
           (fault.kind == FaultKind::Delay && fault.amount >= lease);
}

/// True if no server hears from the process, or from one of its threads, during the fault.
bool silences(const sim::Fault& fault, const scenario::Resolved& settings) {
    using sim::FaultKind;
    if (fault.kind == FaultKind::Pause || fault.kind == FaultKind::StallFiber) return true;
    if (!blocks_links(fault, settings.ttl)) return false;
    const auto names = [&](const std::string& peer) {
        return std::ranges::find(fault.peers, peer) != fault.peers.end();
    };
    const bool all = fault.peers.empty() || names("servers") || names("others");
    return std::ranges::all_of(settings.servers, [&](const std::string& server) {
        return (all || names(server)) && !names("!" + server);
    });
}

}  // namespace

Duration takeover_time(const scenario::Resolved& settings) {
    const Duration exact =
        stretch(settings.ttl, settings.drift_bound) + settings.lock_delay + settings.recovery;
    return seconds(exact.ns / seconds(1).ns + 1);
}

void StrengthMeter::on(const world::Stamp& stamp, const events::Event& event) {
    const auto own = [&](LockId lock) {
        Holder* holder = holders_.find(lock);
        return holder != nullptr && holder->client == stamp.process ? holder : nullptr;
    };
    if (const auto* grant = std::get_if<events::GrantTold>(&event)) {
        granted(stamp, grant->lock);
    } else if (const auto* loss = std::get_if<events::LossTold>(&event)) {
        if (Holder* holder = own(loss->lock)) holder->knows_loss = true;
        other_test_ = true;
    } else if (const auto* release = std::get_if<events::ReleaseCalled>(&event)) {
        const Holder* holder = own(release->lock);
        if (holder == nullptr || holder->knows_loss) return;
        finished_early_ = finished_early_ || is_silent(stamp.process);
        holders_.erase(release->lock);
    } else if (std::holds_alternative<events::AcquireCalled>(event)) {
        waiting_[stamp.process] = true;
    } else if (std::holds_alternative<events::AcquireReturned>(event)) {
        waiting_.erase(stamp.process);
    } else if (std::holds_alternative<events::BecameLeader>(event)) {
        for (auto& [fault, outage] : outages_) {
            outage.failed_over = true;
            service_returns(stamp.at, outage);
        }
    }
}

void StrengthMeter::on(const world::Stamp& stamp, const sim::WorldEvent& event) {
    if (const auto* start = std::get_if<sim::FaultStarted>(&event)) started(stamp, start->fault);
    if (const auto* end = std::get_if<sim::FaultEnded>(&event)) ended(stamp.at, end->fault);
}

void StrengthMeter::granted(const world::Stamp& stamp, LockId lock) {
    const sim::ProcessId client = stamp.process;
    // During a lock delay, the old holder may come back and learn of its loss. That tests nothing.
    if (const Holder* old = holders_.find(lock); old != nullptr && old->client != client)
        taken_over_ = taken_over_ || !old->knows_loss || is_silent(old->client);
    holders_[lock] = {client, stamp.at};
    for (auto& [fault, silence] : silences_)
        if (silence.process == client) silence.of_holder = true;
    for (auto& [fault, outage] : outages_)
        if (!outage.failed_over && stamp.at > outage.since + grant_in_flight) outage.masked = true;
}

void StrengthMeter::started(const world::Stamp& stamp, std::uint32_t position) {
    const sim::Fault& fault = settings_.plan[position];
    fired_ = true;
    const bool at_server = stamp.process.value <= settings_.servers.size();
    const bool at_resource =
        stamp.process.value > settings_.servers.size() + settings_.clients.size();
    const bool silent = !at_resource && silences(fault, settings_);
    if (fault.kind == sim::FaultKind::ClockStep || fault.kind == sim::FaultKind::ClockDrift) {
        step_ = std::max({step_, fault.amount, -fault.amount});
        // A small error is enough to repeat a tick.
        if (settings_.workload.kind == scenario::WorkloadKind::Cron) other_test_ = true;
    } else if (at_server && (silent || takes_down(fault.kind))) {
        outages_[position] = {stamp.at};
    } else if (silent) {
        client_falls_silent(stamp, position);
    } else if (fault.kind == sim::FaultKind::Delay && fault.message.empty() &&
               fault.amount * 2 < settings_.ttl) {
        delay_ = std::max(delay_, fault.amount);
    } else {
        other_test_ = true;
    }
}

void StrengthMeter::client_falls_silent(const world::Stamp& stamp, std::uint32_t position) {
    const sim::Fault& fault = settings_.plan[position];
    // A waiter can lose its session, and with it its place in the queue.
    if (waiting_.contains(stamp.process) && fault.duration >= settings_.ttl) other_test_ = true;
    const bool holds = std::any_of(holders_.begin(), holders_.end(), [&](const auto& lock) {
        return lock.second.client == stamp.process;
    });
    silences_[position] = {stamp.process, stamp.at, holds};
    FlatMap<sim::ProcessId, bool> silent;
    for (const auto& [other, silence] : silences_) silent[silence.process] = true;
    most_silent_ = std::max(most_silent_, silent.size());
}

void StrengthMeter::ended(sim::SimTime now, std::uint32_t position) {
    if (const Outage* outage = outages_.find(position)) {
        // A crash of any length can erase a lock. A silence must outlast the lease.
        if (takes_down(settings_.plan[position].kind) || now - outage->since >= settings_.ttl)
            service_returns(now, *outage);
        server_silence_ = std::max(server_silence_, now - outage->since);
        outages_.erase(position);
    }
    const Silence* silence = silences_.find(position);
    if (silence == nullptr) return;
    if (silence->of_holder) holder_silence_ = std::max(holder_silence_, now - silence->since);
    silences_.erase(position);
}

void StrengthMeter::service_returns(sim::SimTime now, const Outage& outage) {
    const bool outlasted = std::any_of(holders_.begin(), holders_.end(), [&](const auto& lock) {
        return lock.second.since <= outage.since + grant_in_flight;
    });
    if (outlasted || outage.masked) other_test_ = true;
    if (!first_return_) first_return_ = now;
}

bool StrengthMeter::is_silent(sim::ProcessId process) const {
    return std::any_of(silences_.begin(), silences_.end(),
                       [&](const auto& fault) { return fault.second.process == process; });
}

void StrengthMeter::report(Exercise& exercise) const {
    const Duration takeover = takeover_time(settings_);
    const auto weak = [&](Weakness weakness, Duration found) {
        if (found >= takeover) return;
        exercise.weakness = weakness;
        exercise.found = found;
        exercise.needed = takeover;
    };
    if (!fired_) return weak(Weakness::NeverFired, {});
    if (taken_over_) return;
    if (holder_silence_ >= takeover && most_silent_ == settings_.clients.size())
        return weak(Weakness::AllSilent, {});
    if (holder_silence_ >= takeover && finished_early_)
        return weak(Weakness::ShortWork, settings_.workload.hold.max);
    if (holder_silence_ > Duration{}) return weak(Weakness::TooShort, holder_silence_);
    if (other_test_ || step_ >= settings_.ttl) return;
    if (first_return_) {
        exercise.weakness = Weakness::IdleOutage;
        // With this much work, even the first holder of the run meets the next one.
        exercise.needed = seconds(first_return_->ns / seconds(1).ns) + takeover;
        return;
    }
    if (server_silence_ > Duration{}) return weak(Weakness::TooShort, server_silence_);
    if (step_ > Duration{}) return weak(Weakness::TooSmall, step_);
    if (most_silent_ > 0) return weak(Weakness::MissedHolder, {});
    weak(delay_ > Duration{} ? Weakness::SmallDelay : Weakness::NoSilence, delay_);
}

}  // namespace lockstep::harness
