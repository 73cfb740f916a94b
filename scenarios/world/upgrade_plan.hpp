#pragma once

#include "scenarios/resolve.hpp"
#include "scenarios/world/guest_settings.hpp"

#include <cstdint>
#include <optional>
#include <string>

/// In a mixed run, some servers of `lockstepd` run the core of another commit, the base. They are
/// the old servers. A server changes its version at a restart, and keeps its disk.
namespace lockstep::world {

enum class Upgrade : std::uint8_t {
    None,
    Complete,  ///< all servers begin old, and are upgraded one after the other
    Rollback,  ///< like Complete, and then all servers return to the old version
    Partial,   ///< some servers stay old, so the cluster must recover from its faults while mixed
};
inline constexpr Choice<Upgrade, 4> upgrade{
    "upgrade",
    Upgrade::None,
    "servers change between the core of script/gate's base and this one",
    {"none", "complete", "rollback", "partial"}};

enum class Versions : std::uint8_t { Both, Old, New };
inline constexpr Choice<Versions, 3> versions{
    "versions",
    Versions::Both,
    "an upgrade's restarts with only one core, as a control run",
    {"both", "old", "new"}};

/// The setting `base`, in which a repro names its commit.
SettingFace base_setting();
/// script/gate links the core of an older commit, the base, into the program. Returns that commit,
/// or "" in an ordinary build.
std::string linked_base();
/// Returns why the base's events cannot be passed to today's checkers. Empty if they can.
std::string base_misfit();

/// True if a run of the scenario may have old servers.
bool needs_base(const scenario::Scenario& scenario);
/// If the scenario needs a base but names none, sets it to the commit that this program has linked.
void name_base(scenario::Scenario& scenario);
/// Returns an error if the scenario needs a base commit that is not linked into this program.
std::optional<scenario::Objection> check_base(const scenario::Scenario& scenario);

/// One life of a server, from a start to the next crash or stop.
struct PlannedLife {
    bool is_old = false;
    sim::SimTime ends = sim::SimTime::never();  ///< when it is stopped to change its version
    bool is_killed = false;                     ///< it then gets SIGKILL in place of SIGTERM
};
PlannedLife life_from(const scenario::Resolved& settings, sim::ProcessId server,
                      sim::SimTime start);

}  // namespace lockstep::world
