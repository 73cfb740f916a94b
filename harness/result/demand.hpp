#pragma once

#include "core/base/time.hpp"

#include <cstdint>
#include <string>

namespace lockstep::harness {

/// Each kind has a row in harness/demands/table.cpp. Results store these numbers, so add new kinds
/// at the end.
enum class DemandKind : std::uint8_t {
    Grant,
    Work,
    Rivals,
    FaultFires,
    FaultEffect,
    Successor,
    RandomKind,
    Operations,
    Assumptions,
    Mark,
    Violation,
    Held,
    Exercised,
    Share,
    Survival,
    WaitLimit,
    WorkLimit,
    Evidence,   ///< some run of a user's worker must show the subject
    Unchecked,  ///< a run of a user's worker has made a request that no checker can judge
};
inline constexpr std::size_t demand_kinds = static_cast<std::size_t>(DemandKind::Unchecked) + 1;

/// Something that must happen in a scenario's runs before they can pass.
struct Demand {
    DemandKind kind = {};
    std::string subject = {};  ///< such as a mark, a property or "fault[2] (pause)"
    std::string advice = {};   ///< the part of its message that depends on the scenario
    Ppm share = {};            ///< of the runs that must meet it; zero: one run is enough
    std::uint32_t fault = 0;   ///< the position in Scenario::faults, if it is about a listed fault
    /// True for a share of a built-in scenario. In a short batch, one run is enough to meet it.
    bool is_verified = false;
};

}  // namespace lockstep::harness
