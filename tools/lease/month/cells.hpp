#pragma once

#include "tools/lease/month/fleet.hpp"
#include "tools/lease/month/samples.hpp"

#include <cstddef>
#include <vector>

/// A month is a sum over cells. A cell is a fault, a role of the worker that it hits, and a band of
/// its lengths. Runs sample the mean cost of an incident in each cell.
namespace lockstep::lease::month {

/// A row of the table, as far as its incidents are concerned.
struct RowTimes {
    std::size_t row = 0;
    Duration expiry;   ///< by then, a dead worker's lock is free
    Duration renewal;  ///< the longest interval
    Duration cycle;    ///< the mean interval
    Duration deadline;
    Duration survived;  ///< no shorter pause can interrupt a holder
    Duration election;  ///< by then, the service has a new leader
    Duration call;      ///< a slow one
    double effort = 0;  ///< about the steps of one simulated second
};

struct Cell {
    const Hazard* hazard = nullptr;
    Role role = Role::Idle;
    scenario::DurationRange band;
    RowTimes sampled_in;
    bool is_shared = false;      ///< all rows that survive its pauses use its samples
    bool may_interrupt = false;  ///< the client's times do not rule that out
    /// This fault should interrupt nobody, but only samples can show that. So the interval of the
    /// interruptions reaches above zero, even if no sample has one.
    bool is_unproven = false;
    Duration gap = {};       ///< a random part of this comes before each attempt
    std::int64_t lanes = 1;  ///< incidents at the same time
    /// If few workers have the role, most attempts fail. So a slot has this many.
    std::int64_t attempts_in_a_slot = 1;

    std::uint64_t slots = 0;  ///< that runs have had for it
    std::vector<Incident> samples = {};

    /// Returns an incident of this length. It is cut short where more length costs nothing.
    Attempt attempt(Duration length) const;
    /// The mean time that one slot adds to a run.
    Duration slot_time() const;
    /// The slots of the pilot.
    std::uint64_t first_slots() const;
    std::uint64_t most_slots() const { return role == Role::Everybody ? 400 : 20'000; }
};

/// A cell in the month of one row.
struct Term {
    std::size_t cell = 0;
    double a_month = 0;  ///< incidents in its band, for each worker of the role
};

/// The runs without faults of one fleet.
struct FaultFree {
    std::vector<Census> censuses;
    std::uint64_t handovers = 0;
    Duration handover_time;

    /// The mean number of workers with this role. It is 1 for Role::Everybody.
    double workers(Role role) const;
    static double workers_in(const Census& census, Role role);
    /// The share of the time in which there is such a worker.
    double presence(Role role) const;
};

/// Adds the cells of one fleet to `cells`, and returns the terms of each of its rows.
std::vector<std::vector<Term>> add_cells(const Fleet& fleet, const FaultFree& fault_free,
                                         const std::vector<RowTimes>& rows,
                                         std::vector<Cell>& cells);

}  // namespace lockstep::lease::month
