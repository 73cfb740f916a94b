#include "core/base/format.hpp"
#include "core/base/prng.hpp"
#include "extras/real/engine/servers/kinds.hpp"
#include "extras/real/episodes/fault_player.hpp"
#include "extras/real/live/explore/disturbances.hpp"
#include "extras/real/live/explore/own_episode.hpp"
#include "extras/real/live/own/strength.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <cstdlib>
#include <utility>

namespace lockstep::real::live {
namespace {

/// By how much the rates of clocks may differ, by the service's own word. Source for lockstepd:
/// docs/server/service.md. The other services name no bound.
std::int64_t promised_drift(const Subject& subject) {
    return subject.own_service == "lockstepd" ? 10'000 : 0;
}

bool is_one_server(const sim::Aim& aim) {
    if (aim.by == sim::Aim::By::Role) return aim.name == "leader" || aim.name == "follower";
    return aim.by == sim::Aim::By::Process && !aim.name.starts_with("client-");
}

/// Draws one fault after another for the leader, with rests in which the service recovers. Among
/// overlapping faults, few leases survive, and a service can break only a lease that has survived.
class LeaderFaults {
public:
    LeaderFaults(const Subject& subject, Prng random)
        : setup_(subject.setup),
          takeover_(service_named(subject.own_service)->takeover),
          random_(random) {}

    sim::FaultPlan plan(Duration length) {
        using Kind = sim::FaultKind;
        const Kind last = expires_by_wall_clock(setup_) ? Kind::ClockStep : Kind::Pause;
        const std::array kinds{Kind::Pause,     Kind::Pause, Kind::CrashKill,
                               Kind::CrashKill, Kind::Cut,   last};
        const std::array chosen{kinds[random_.below(kinds.size())],
                                kinds[random_.below(kinds.size())]};
        sim::FaultPlan plan;
        for (Duration at = between(setup_.lease / 4, setup_.lease);;) {
            sim::Fault fault = drawn(chosen[random_.below(chosen.size())]);
            fault.start = at;
            at += fault.duration + between(setup_.lease / 2, setup_.lease * 3 / 2);
            if (at > length) return plan;
            if (fault.kind != Kind::CrashKill || random_.below(3) != 0) {
                plan.push_back(fault);
                continue;
            }
            // Kill all servers at once. Otherwise a survivor hides it if a server has
            // acknowledged an entry without writing it.
            for (std::size_t i = 0; i < setup_.servers(); ++i) {
                fault.aim = {sim::Aim::By::Process, real::name_of(Party{true, i})};
                plan.push_back(fault);
            }
        }
    }

private:
    /// In whole milliseconds.
    Duration between(Duration least, Duration most) {
        return milliseconds(random_.between(least, most).ns / milliseconds(1).ns);
    }

    sim::Fault drawn(sim::FaultKind kind) {
        sim::Fault fault;
        fault.kind = kind;
        fault.aim = {sim::Aim::By::Role, "leader"};
        // The others have a new leader by then, and the old one's leases are over.
        fault.duration = between(setup_.lease + takeover_ / 2, setup_.lease * 3 / 2 + takeover_);
        // A server that returns quickly does the most harm: the leases that it forgot still run.
        if (kind == sim::FaultKind::CrashKill)
            fault.duration = between(milliseconds(10), setup_.lease / 4);
        if (kind == sim::FaultKind::ClockStep)
            fault.amount = between(setup_.lease / 2, setup_.lease * 2);
        if (kind == sim::FaultKind::Cut)
            fault.peers = {setup_.servers() > 1 && random_.below(2) == 0 ? "servers" : "others"};
        return fault;
    }

    const Setup& setup_;
    const Duration takeover_;
    Prng random_;
};

}  // namespace

Result<Subject> own_subject_of(const Service& service, const std::string& server,
                               const TestOptions& options) {
    const auto program = find_program(*service.servers, server);
    if (!program) return program.error();
    Subject subject{{}, options, service.name};
    Setup& setup = subject.setup;
    setup.server = service.servers;
    setup.server_program = program.value();
    setup.can_shift_clocks = true;
    setup.ttl = setup.lease = options.lock.ttl;
    setup.patience = longest_recovery(setup.lease) + service.takeover;
    return subject;
}

Episode own_fitted(const Subject& subject, Episode episode) {
    Prng random(hash_words(episode.seed, hash_name("leader")));
    if (random.below(2) == 0) {
        episode.length = subject.setup.lease * 8 + seconds(20);
        episode.faults = LeaderFaults(subject, random).plan(episode.length);
        return episode;
    }
    const std::int64_t bound = promised_drift(subject);
    // The servers' own events can be judged only without drift, so most seeds have none.
    constexpr std::uint64_t one_seed_in = 4;
    bool may_drift = bound > 0 && episode.seed % one_seed_in == 0;
    sim::FaultPlan kept;
    for (sim::Fault& fault : episode.faults) {
        const bool drifts = fault.kind == sim::FaultKind::ClockDrift;
        // These clients never read the wall clock.
        const bool jumps = fault.kind == sim::FaultKind::ClockStep;
        if ((drifts || jumps) && !is_one_server(fault.aim)) continue;
        if (drifts && !std::exchange(may_drift, false)) continue;
        if (drifts) fault.ppm = std::clamp(fault.ppm, -bound, bound);
        kept.push_back(std::move(fault));
    }
    episode.faults = std::move(kept);
    return episode;
}

std::string why_own_cannot_play(const Subject& subject, const Episode& episode) {
    std::int64_t drift = 0;
    for (const sim::Fault& fault : episode.faults) {
        if (fault.kind != sim::FaultKind::ClockDrift) continue;
        if (!is_one_server(fault.aim))
            return fault.label() +
                   ": the history needs true clocks at the clients; aim it at a server";
        drift += std::abs(fault.ppm);
        if (promised_drift(subject) == 0)
            return fmt::format("{}: {} names no drift that it tolerates; remove this fault",
                               fault.label(), subject.own_service);
        if (drift > promised_drift(subject))
            return fmt::format("{}: found drifts of {} ppm in all; {} tolerates at most {} ppm",
                               fault.label(), drift, subject.own_service, promised_drift(subject));
    }
    return "";
}

}  // namespace lockstep::real::live
