#pragma once

#include "properties/facts/property.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

/// The checkers of work span all Raft groups and know the workload, so they are no part of a Suite.
/// The harness passes them their events and their terms.
namespace lockstep::properties {

/// The processes of a run are numbered from 1: first the servers, then the workers, and then the
/// resources. Lock k guards resource k. The names must outlive this struct.
struct Workers {
    std::size_t servers = 0;
    const std::vector<std::string>& names;
    const std::vector<std::string>& locks;
    std::size_t resources = 0;

    bool has(sim::ProcessId process) const { return process.value - servers - 1 < names.size(); }
    const std::string& name_of(sim::ProcessId worker) const {
        return names.at(worker.value - servers - 1);
    }
    const std::string& name_of(LockId lock) const { return locks.at(lock.value - 1); }
    /// Returns no process if the lock guards no resource.
    sim::ProcessId resource_of(LockId lock) const {
        if (lock.value > resources) return {};
        return sim::ProcessId(static_cast<std::uint32_t>(servers + names.size() + lock.value));
    }
};

}  // namespace lockstep::properties
