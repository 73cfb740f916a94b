#include "harness/meters/strength_meter.hpp"

#include "scenarios/plan/run_length.hpp"
#include "sim/fault_traits.hpp"

#include <algorithm>
#include <optional>
#include <string>
#include <variant>

namespace lockstep::harness {
namespace {

/// A grant that a client learns this soon after an outage began may have been on its way.
constexpr Duration grant_in_flight = milliseconds(100);

bool takes_down(sim::FaultKind kind) {
    return sim::effect_of(kind) == sim::FaultEffect::Crash;
}

bool blocks_links(const sim::Fault& fault, Duration lease) {
    if (!fault.message.empty()) return false;
    const sim::FaultEffect effect = sim::effect_of(fault.kind);
    return effect == sim::FaultEffect::Cut ||
           (effect == sim::FaultEffect::Loss && fault.ppm >= 1'000'000) ||
           (effect == sim::FaultEffect::Delay && fault.amount >= lease);
}

/// Returns how long the fault holds up messages or syncs, if that is too short to test anything.
std::optional<Duration> small_delay(const sim::Fault& fault, const scenario::Resolved& settings) {
    const sim::FaultEffect effect = sim::effect_of(fault.kind);
    const Duration delay = sim::fields_of(fault.kind).amount ? fault.amount : fault.duration;
    if (effect == sim::FaultEffect::Delay && fault.message.empty() && delay * 2 < settings.ttl)
        return delay;
    // A slower disk can cost a server its lead, and that is a test.
    if (effect == sim::FaultEffect::SlowDisk &&
        delay * 8 <= std::min(settings.election_min, settings.ttl))
        return delay;
    return std::nullopt;
}

/// A fault that hits a whole group starts at no process. Zones have only servers.
sim::ProcessKind kind_of_target(const sim::Fault& fault, sim::ProcessId process,
                                const scenario::Resolved& settings) {
    using enum sim::ProcessKind;
    if (sim::fields_of(fault.kind).group) {
        if (fault.aim.name == "clients") return Client;
        return fault.aim.name == "resources" ? Resource : Server;
    }
    if (process.value <= settings.servers.size()) return Server;
    return process.value <= settings.servers.size() + settings.clients.size() ? Client : Resource;
}

/// True if no server hears from the process, or from one of its threads, during the fault.
bool silences(const sim::Fault& fault, const scenario::Resolved& settings) {
    if (sim::effect_of(fault.kind) == sim::FaultEffect::Pause) return true;
    if (!blocks_links(fault, settings.ttl)) return false;
    const auto names = [&](const std::string& peer) {
        return std::ranges::contains(fault.peers, peer);
    };
    const bool all = fault.peers.empty() || names("servers") || names("others");
    return std::ranges::all_of(settings.servers, [&](const std::string& server) {
        return (all || names(server)) && !names("!" + server);
    });
}

/// Returns the longest time that a worker idles before it requests the lock again. Returns zero if
/// there is only one client, or if the workers run a user's own code.
Duration rest_of_rivals(const scenario::Resolved& settings) {
    if (settings.clients.size() < 2 || !settings.workload.worker.empty()) return {};
    return scenario::longest_rest(settings.workload);
}

}  // namespace

Duration takeover_time(const scenario::Resolved& settings) {
    const Duration exact =
        stretch(settings.ttl, settings.drift_bound) + settings.lock_delay + settings.recovery;
    return seconds(exact.ns / seconds(1).ns + 1);
}

StrengthMeter::Holder* StrengthMeter::last_hold_by(sim::ProcessId client, LockId lock) {
    Holder* holder = holders_.find(lock);
    return holder != nullptr && holder->client == client ? holder : nullptr;
}

void StrengthMeter::on_hold_end(const properties::Stamp& /*stamp*/, const RunState::Hold& hold,
                                RunState::Side side) {
    using enum RunState::Reason;
    if (side != RunState::Side::Client || !hold.told) return;
    Holder* holder = last_hold_by(hold.client, hold.lock);
    if (hold.at_client.reason == Lost || hold.at_client.reason == TimeLimit) {
        if (holder != nullptr) holder->knows_loss = true;
        other_test_ = true;
    } else if (hold.at_client.reason == Released && holder != nullptr) {
        finished_early_ = finished_early_ || is_silent(hold.client);
        holders_.erase(hold.lock);
    }
}

void StrengthMeter::on(const world::Stamp& stamp, const events::Event& event) {
    if (const auto* write = std::get_if<events::WriteSent>(&event)) {
        // Lock k guards resource k.
        const LockId lock(
            write->resource.value -
            static_cast<std::uint32_t>(settings_.servers.size() + settings_.clients.size()));
        wrote_late_ = wrote_late_ || last_hold_by(stamp.process, lock) == nullptr;
    } else if (std::holds_alternative<events::BecameLeader>(event)) {
        for (auto& [fault, outage] : outages_) {
            outage.failed_over = true;
            service_returns(stamp.at, outage);
        }
    }
}

void StrengthMeter::on(const world::Stamp& stamp, const sim::WorldEvent& event) {
    if (const auto* start = std::get_if<sim::FaultStarted>(&event)) started(stamp, start->fault);
    if (const auto* end = std::get_if<sim::FaultEnded>(&event)) {
        crash_loops_.erase(end->fault);
        ended(stamp.at, end->fault);
    }
    // Each crash of a loop is an outage of its own. A grant between two of them masks nothing.
    for (const auto& [position, server] : crash_loops_) {
        if (server != stamp.process) continue;
        if (std::holds_alternative<sim::ProcessStopped>(event)) outages_[position] = {stamp.at};
        if (std::holds_alternative<sim::ProcessStarted>(event)) ended(stamp.at, position);
    }
}

void StrengthMeter::on_hold(const properties::Stamp& stamp, const RunState::Hold& hold) {
    const sim::ProcessId client = hold.client;
    // During a lock delay, the old holder may come back and learn of its loss. That tests nothing.
    if (const Holder* old = holders_.find(hold.lock); old != nullptr && old->client != client) {
        taken_over_ = taken_over_ || !old->knows_loss || is_silent(old->client);
        for (const auto& [fault, silence] : silences_)
            if (silence.is_pause && silence.affects(old->client)) worked_beside_pause_ = true;
    }
    // Such a pause would have done harm, had it hit its worker at the write.
    for (const auto& [fault, silence] : silences_)
        if (silence.is_pause && !silence.affects(client) &&
            settings_.plan[fault].duration >= takeover_time(settings_))
            worked_beside_pause_ = true;
    holders_[hold.lock] = {client, stamp.at};
    if (!first_grant_) first_grant_ = stamp.at;
    for (auto& [fault, silence] : silences_)
        if (silence.affects(client)) silence.of_holder = true;
    for (auto& [fault, outage] : outages_)
        if (!outage.failed_over && stamp.at > outage.since + grant_in_flight) outage.masked = true;
}

void StrengthMeter::started(const world::Stamp& stamp, std::uint32_t position) {
    const sim::Fault& fault = settings_.plan[position];
    fired_ = true;
    const Duration takeover = takeover_time(settings_);
    const bool holds_long = fault.duration >= takeover &&
                            (!sim::fields_of(fault.kind).amount || fault.amount >= takeover);
    for (const auto& [listed, planned] : settings_.chosen_strikes)
        if (planned == position && holds_long && fault.kind != sim::FaultKind::Pause)
            held_up_writes_ = true;
    const sim::ProcessKind target = kind_of_target(fault, stamp.process, settings_);
    const bool at_server = target == sim::ProcessKind::Server;
    const bool silent = target != sim::ProcessKind::Resource && silences(fault, settings_);
    const sim::FaultEffect effect = sim::effect_of(fault.kind);
    if (effect == sim::FaultEffect::WallClock || effect == sim::FaultEffect::ClockRate) {
        step_ = std::max({step_, fault.amount, -fault.amount});
        // A small error is enough to repeat a tick.
        if (settings_.workload.kind == scenario::WorkloadKind::Cron) other_test_ = true;
    } else if (at_server && takes_down(fault.kind) && sim::fields_of(fault.kind).period) {
        crash_loops_[position] = stamp.process;
    } else if (at_server && (silent || takes_down(fault.kind))) {
        outages_[position] = {stamp.at};
    } else if (silent) {
        client_falls_silent(stamp, position);
    } else if (const auto delay = small_delay(fault, settings_)) {
        delay_ = std::max(delay_, *delay);
    } else {
        other_test_ = true;
    }
}

void StrengthMeter::client_falls_silent(const world::Stamp& stamp, std::uint32_t position) {
    const sim::Fault& fault = settings_.plan[position];
    Silence begun{stamp.process, stamp.at};
    begun.is_pause = fault.kind == sim::FaultKind::Pause;
    // A waiter can lose its session, and with it its place in the queue.
    for (const auto& [key, wait] : state().waits())
        if (begun.affects(wait.client) && fault.duration >= settings_.ttl) other_test_ = true;
    // Check the fault's target as well as `holders_`. A client is missing from `holders_` until it
    // learns of its grant, but a fault aimed at "holder" can hit the client before that.
    begun.of_holder =
        fault.aim.name == "holder" || std::ranges::any_of(holders_, [&](const auto& lock) {
            return begun.affects(lock.second.client);
        });
    silences_[position] = begun;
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
    const bool outlasted = std::ranges::any_of(holders_, [&](const auto& lock) {
        return lock.second.since <= outage.since + grant_in_flight;
    });
    if (outlasted || outage.masked) other_test_ = true;
    if (!first_return_) first_return_ = now;
    last_outage_ = std::max(last_outage_, outage.since);
}

bool StrengthMeter::is_silent(sim::ProcessId process) const {
    return std::ranges::any_of(silences_,
                               [&](const auto& fault) { return fault.second.affects(process); });
}

void StrengthMeter::report(Exercise& exercise) const {
    const Duration takeover = takeover_time(settings_);
    const auto weak = [&](Weakness weakness, Duration found, Duration extra = {}) {
        if (found >= takeover + extra) return;
        exercise.weakness = weakness;
        exercise.found = found;
        exercise.needed = takeover + extra;
    };
    if (!fired_) return weak(Weakness::NeverFired, {});
    const bool is_unfenced = settings_.resource == scenario::ResourceKind::Store &&
                             settings_.fencing == scenario::Fencing::None &&
                             settings_.workload.worker.empty();
    // A write that was held up and still arrived loses an update, and then nobody asks for this.
    if (is_unfenced && (held_up_writes_ || (worked_beside_pause_ && !wrote_late_))) {
        exercise.weakness = Weakness::MissedHolder;
        exercise.found = std::max(holder_silence_, nanoseconds(1));
        exercise.needed = takeover;
        return;
    }
    if (taken_over_) return;
    if (holder_silence_ >= takeover && most_silent_ == settings_.clients.size())
        return weak(Weakness::AllSilent, {});
    if (holder_silence_ >= takeover && finished_early_)
        return weak(Weakness::ShortWork, settings_.workload.hold.max);
    // The holder was silent for longer than its lease, but no other client took the lock meanwhile.
    if (holder_silence_ >= takeover)
        return weak(Weakness::TooShort, holder_silence_, rest_of_rivals(settings_));
    if (holder_silence_ > Duration{}) return weak(Weakness::TooShort, holder_silence_);
    if (other_test_ || step_ >= settings_.ttl) return;
    // Longer work would not help here, for example if a cron job's first tick follows the outage.
    if (first_return_ && first_grant_ && *first_grant_ > last_outage_ + grant_in_flight) {
        exercise.weakness = Weakness::EarlyOutage;
        exercise.needed = seconds(first_grant_->ns / seconds(1).ns + 1);
        return;
    }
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
