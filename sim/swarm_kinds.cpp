// How often and how severely each kind of fault is drawn.
#include "sim/fault_traits.hpp"
#include "sim/swarm_dimension.hpp"

#include <array>
#include <cstdint>

namespace lockstep::sim {

bool Dimension::wanted() {
    const SwarmShare& share = traits_of(kind_).swarm;
    if (!rng_.chance(share.runs_ppm)) return false;
    if (share.breaks == SwarmShare::Breaks::Clocks) return in_.break_clocks;
    if (share.breaks == SwarmShare::Breaks::Disks) return in_.break_disks;
    if (kind_ == FaultKind::DeadConnection) return in_.kill_connections;
    if (kind_ == FaultKind::DamageFrame) return in_.damage_frames;
    return kind_ != FaultKind::ZoneLoss || !losable_zones().empty();
}

/// Returns the zones that may be lost. Unless `unlimited` is set, a majority of the servers must
/// remain. Servers are spread over the zones in turn.
std::vector<std::string> Dimension::losable_zones() const {
    const std::size_t zones = in_.groups.size();
    const std::size_t servers = in_.servers.size();
    std::vector<std::string> losable;
    for (std::size_t z = 0; z < zones; ++z) {
        const std::size_t size = (servers + zones - 1 - z) / zones;
        if (in_.unlimited || 2 * size < servers) losable.push_back(in_.groups[z]);
    }
    return losable;
}

/// Returns the leader, a server, or sometimes a resource. A client's disk holds nothing that
/// matters.
Aim Dimension::owner_of_disk() {
    const bool leader = rng_.chance(half) && has_role("leader");
    const bool resource = rng_.chance(quarter) && !in_.resources.empty();
    if (leader) return {Aim::By::Role, "leader"};
    return process(one_of(resource ? in_.resources : in_.servers));
}

/// Returns a group, most often the servers.
Aim Dimension::group() {
    if (kind_ == FaultKind::ZoneLoss) return {Aim::By::Group, one_of(losable_zones())};
    const std::uint64_t which = rng_.below(4);
    if (which == 0 && !in_.clients.empty()) return {Aim::By::Group, "clients"};
    if (which == 1 && !in_.resources.empty() && kind_ == FaultKind::RestartAll)
        return {Aim::By::Group, "resources"};
    if (which == 1 && !in_.groups.empty()) return {Aim::By::Group, one_of(in_.groups)};
    return {Aim::By::Group, "servers"};
}

void Dimension::newer(Fault& fault) {
    switch (kind_) {
        case FaultKind::BlackHole:
            fault.aim = someone(true);
            peers(fault);
            fault.direction = static_cast<Direction>(rng_.below(3));
            break;
        case FaultKind::Reset:
            fault.aim = someone(true);
            peers(fault);
            break;
        case FaultKind::DeadConnection:
        case FaultKind::DamageFrame:
            fault.aim = rng_.chance(half) && has_role("leader") ? Aim{Aim::By::Role, "leader"}
                                                                : process(one_of(in_.servers));
            fault.peers = {rng_.chance(half) ? "servers" : one_of(in_.servers)};
            if (fault.peers.front() == fault.aim.name) fault.peers = {"servers"};
            break;
        case FaultKind::Swizzle:
        case FaultKind::RestartAll:
        case FaultKind::ZoneLoss:
            fault.aim = group();
            break;
        case FaultKind::ClockStrobe:
            strobe(fault);
            break;
        case FaultKind::DiskSlow:
            fault.aim = owner_of_disk();
            fault.amount = lasting() / 20 * hardness_ + milliseconds(1);
            break;
        case FaultKind::DiskError:
        case FaultKind::DiskFull:
            // A process that fails restarts after a second and fails again. A few times are enough.
            fault.aim = owner_of_disk();
            fault.duration = std::min(fault.duration, seconds(1) * hardness_);
            break;
        case FaultKind::DiskRot:
        case FaultKind::DiskLies:
            fault.aim = owner_of_disk();
            break;
        case FaultKind::CrashAtSync:
            fault.aim = owner_of_disk();
            // Up to 16 syncs. A busy server needs about a second for them.
            fault.count =
                static_cast<std::uint32_t>(1 + rng_.below(std::uint64_t{1} << rng_.below(5)));
            fault.duration = std::min(fault.duration + seconds(1), in_.to - fault.start);
            break;
        case FaultKind::CrashLoop:
            crash_loop(fault);
            break;
        case FaultKind::Pause:
        case FaultKind::StallFiber:
        case FaultKind::Cut:
        case FaultKind::Loss:
        case FaultKind::Delay:
        case FaultKind::Duplicate:
        case FaultKind::Reorder:
        case FaultKind::ClockDrift:
        case FaultKind::ClockStep:
        case FaultKind::ClockFreeze:
        case FaultKind::CrashKill:
        case FaultKind::CrashPower:
        case FaultKind::DiskStall:
        case FaultKind::DropMessage:
            break;  // `one` draws the other kinds
    }
    if (!fields_of(kind_).lasts) fault.duration = Duration{};
}

void Dimension::peers(Fault& fault) {
    constexpr std::array<const char*, 4> groups{"others", "servers", "clients", "resources"};
    fault.peers = {groups[rng_.below(groups.size())]};
}

/// Draws up to 40 jumps of the clock.
void Dimension::strobe(Fault& fault) {
    fault.aim = anybody();
    const Duration jump = lasting() * hardness_;
    fault.amount = rng_.chance(half) ? jump : -jump;
    const std::int64_t jumps = rng_.between(std::int64_t{2}, std::int64_t{40});
    fault.period = std::max(milliseconds(fault.duration.ns / 1'000'000 / jumps), milliseconds(10));
}

/// Imitates a supervisor that restarts a process which fails again and again. The process is up for
/// 10% to 90% of the time.
void Dimension::crash_loop(Fault& fault) {
    fault.aim = someone(true);
    const std::int64_t period = rng_.between(std::int64_t{200}, std::int64_t{4'000});
    const std::int64_t down = rng_.between(std::int64_t{1}, std::int64_t{9});
    fault.period = milliseconds(period);
    fault.amount = milliseconds(period * down / 10);
}

/// Restricts some of the faults to one kind of message. Messages between servers are chosen only
/// where both ends may be servers.
void Dimension::maybe_one_message(Fault& fault) {
    const bool alone = messages_.chance(quarter);
    const std::uint64_t list = messages_.below(3);
    const std::uint64_t pick = messages_.next();
    const std::string& peers = fault.peers.front();
    const bool to_servers = peers == "servers" || peers == "others";
    const std::vector<std::string>& of_clients = pick % 2 == 0 ? in_.from_clients : in_.to_clients;
    const std::vector<std::string>& kinds =
        list == 0 && to_servers ? in_.between_servers : of_clients;
    if (alone && !kinds.empty()) fault.message = kinds[pick / 2 % kinds.size()];
}

}  // namespace lockstep::sim
