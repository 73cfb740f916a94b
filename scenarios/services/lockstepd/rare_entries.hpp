#pragma once

#include "core/node/effects.hpp"
#include "scenarios/services/lockstepd/audit/claims.hpp"

#include <cstdint>
#include <map>
#include <span>

namespace lockstep::services::lockstepd {

/// Finds the moments for a change of version just after a rare entry, such as a revocation or a
/// checkpoint. Entries are of one kind if the table answers them with the same kinds of events.
class RareEntries {
public:
    /// Counts the entry that `reports` begins with, which a leader has applied. Returns true if the
    /// leader should stop now. That happens a few times for each kind, and only if `may_stop`.
    bool is_due(std::span<const node::Effects::Report> reports, const Claims& claims,
                bool may_stop);

private:
    struct Kind {
        std::uint64_t count = 0;
        std::uint64_t stops = 0;
    };

    std::map<std::uint64_t, Kind> kinds_;
    std::map<std::uint32_t, Term> terms_;  ///< of each group's last entry
    std::uint64_t entries_ = 0;
};

}  // namespace lockstep::services::lockstepd
