#pragma once

#include "scenarios/resolve.hpp"
#include "scenarios/world/guest_settings.hpp"

#include <cstdint>
#include <optional>
#include <string>

/// Plans rolling upgrades of `lockstepd`. An "old" server runs the core of an older commit, called
/// the base. A server switches versions by restarting, and keeps the data on its disk.
namespace lockstep::world {

enum class Upgrade : std::uint8_t {
    None,
    Complete,  ///< all servers begin old, and are upgraded one after the other
    Rollback,  ///< like Complete, and then all servers return to the old version
    Partial,   ///< some servers are never upgraded, so the run ends with both versions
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

/// Describes the setting `base`. A repro uses it to record which commit its old servers ran.
SettingFace base_setting();
/// Returns the older commit whose core script/gate has linked into this program. Returns "" in an
/// ordinary build.
std::string linked_base();
/// Checks that the current checkers can read the base's events. Returns a description of the
/// mismatch, or "" if there is none.
std::string base_misfit();

/// True if a run of the scenario may have old servers.
bool needs_base(const scenario::Scenario& scenario);
/// Sets the scenario's `base` to linked_base(), if the scenario needs a base and has none yet.
void name_base(scenario::Scenario& scenario);
/// Returns an error if the scenario needs a base commit that is not linked into this program.
std::optional<scenario::Objection> check_base(const scenario::Scenario& scenario);

/// One life of a server, from a start to the next crash or stop.
struct PlannedLife {
    bool is_old = false;
    sim::SimTime ends = sim::SimTime::never();  ///< when the server stops to switch versions
    bool is_killed = false;                     ///< the stop uses SIGKILL instead of SIGTERM
};
PlannedLife life_from(const scenario::Resolved& settings, sim::ProcessId server,
                      sim::SimTime start);

}  // namespace lockstep::world
