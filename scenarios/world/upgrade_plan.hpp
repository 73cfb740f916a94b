#pragma once

#include "scenarios/format/resolve.hpp"
#include "scenarios/world/guest_settings.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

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

inline constexpr Setting<bool> both_sides{
    "both_sides", false,
    "an upgrade also has each version's clients, greetings and limits, and restarts after rare "
    "entries"};
/// True if the run has an upgrade and that setting.
bool has_both_sides(const scenario::Resolved& settings);

/// Describes the setting `base`, which records the commit that the old servers run in an upgrade
/// test. A repro file needs this commit to repeat the run.
SettingFace base_setting();
/// Returns the older commit that script/gate has linked into this program for upgrade tests.
/// Returns "" in an ordinary build.
std::string linked_base();
/// Returns a sentence for each kind of thing that the linked base lacks: parts of the tests,
/// settings, and fields of events.
std::vector<std::string> gaps_of_base();

/// True if the scenario may run servers of an older commit (the base), to test an upgrade.
bool needs_base(const scenario::Scenario& scenario);
/// Records the linked older commit in the scenario's setting `base`. Does nothing if the setting
/// already has a value, or if the scenario tests no upgrade.
void name_base(scenario::Scenario& scenario);
/// Returns an error if the scenario needs an older commit that is not linked into this program.
scenario::Checked check_base(const scenario::Scenario& scenario);

/// The plan for a server from one start to the next stop: which version it runs, and when it stops.
struct PlannedLife {
    bool is_old = false;
    sim::SimTime ends = sim::SimTime::never();   ///< when the server stops to switch versions
    bool is_killed = false;                      ///< the stop uses SIGKILL instead of SIGTERM
    sim::SimTime opens = sim::SimTime::never();  ///< from then on, any restart switches versions
    bool has_switched = false;  ///< like !is_old, but a control run does not change it
};
PlannedLife life_from(const scenario::Resolved& settings, sim::ProcessId server,
                      sim::SimTime start);
/// Returns `drawn`, unless this is a control run with only one version.
bool is_old_in(const scenario::Resolved& settings, bool drawn);
/// A client keeps its version through a run.
bool is_old_client(const scenario::Resolved& settings, sim::ProcessId client);

}  // namespace lockstep::world
