#include "live/explore/own_episode.hpp"
#include "live/servers/kinds.hpp"
#include "live/strength.hpp"
#include <fmt/core.h>

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <utility>

namespace lockstep::adapter {
namespace {

/// By how much the rates of clocks may differ, by the service's own word. Source for lockstepd:
/// docs/service.md. The other services name no bound.
std::int64_t promised_drift(const Subject& subject) {
    return subject.own_service == "lockstepd" ? 10'000 : 0;
}

bool is_one_server(const sim::Aim& aim) {
    if (aim.by == sim::Aim::By::Role) return aim.name == "leader" || aim.name == "follower";
    return aim.by == sim::Aim::By::Process && !aim.name.starts_with("client-");
}

}  // namespace

Result<Subject> own_subject_of(const live::Service& service, const std::string& server,
                               const live::TestOptions& options) {
    const live::ServerKind* kind = live::server_kind(service.name);
    if (kind->nodes != service.servers)
        kind = live::server_kind(fmt::format("{}-cluster", service.name));
    if (kind == nullptr)
        return Error{fmt::format("cannot start a cluster of {}", service.name), {}};
    const auto program = live::find_program(*kind, server);
    if (!program) return program.error();
    Subject subject{{}, options, service.name};
    Setup& setup = subject.setup;
    setup.server = kind;
    setup.server_program = program.value();
    setup.can_shift_clocks = true;
    setup.ttl = setup.lease = options.lock.ttl;
    setup.patience = live::longest_recovery(setup.lease) + service.takeover;
    return subject;
}

Episode own_fitted(const Subject& subject, Episode episode) {
    const std::int64_t bound = promised_drift(subject);
    // The servers' own events can be judged only without drift, so most seeds have none.
    constexpr std::uint64_t one_seed_in = 4;
    bool may_drift = bound > 0 && episode.seed % one_seed_in == 0;
    sim::FaultPlan kept;
    for (sim::Fault& fault : episode.faults) {
        const bool drifts = fault.kind == sim::FaultKind::ClockDrift;
        // These clients never read the wall clock.
        const bool jumps =
            fault.kind == sim::FaultKind::ClockStep || fault.kind == sim::FaultKind::ClockStrobe;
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
            return fmt::format("{}: {} names no drift that it bears; remove this fault",
                               fault.label(), subject.own_service);
        if (drift > promised_drift(subject))
            return fmt::format("{}: found drifts of {} ppm in all; {} bears at most {} ppm",
                               fault.label(), drift, subject.own_service, promised_drift(subject));
    }
    return "";
}

}  // namespace lockstep::adapter
