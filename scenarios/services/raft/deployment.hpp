#pragma once

#include "sim/types.hpp"

#include <cstdint>
#include <string_view>

namespace lockstep::services {

class Groups;

/// What the operator and the harness ask of a service that is built from core/.
class Deployment {
public:
    virtual ~Deployment() = default;

    /// Never null if Resolved::has_groups().
    virtual Groups* groups() const = 0;
    /// Returns zero if the group has no leader.
    virtual sim::ProcessId leader_of(std::uint32_t group) const = 0;
    /// How often the run has reached a mark that no event shows.
    virtual std::uint64_t reached(std::string_view /*mark*/) const { return 0; }
};

}  // namespace lockstep::services
