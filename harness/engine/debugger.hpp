#pragma once

#include "harness/run.hpp"

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

namespace lockstep::sim {
class World;
}

namespace lockstep::harness {

bool is_debugged();

/// Returns the position of the decisive step in the log of a run, if its story has one.
using DecisiveStep = std::function<std::optional<std::size_t>(const Outcome&)>;

/// Runs the seed, and stops the debugger in that run. `where` is a simulated time, "decisive", or
/// "violation" for the first violation of `property` or else of any property. Returns why it could
/// not stop.
std::optional<std::string> stop_in_debugger(const scenario::Scenario& scenario, std::uint64_t seed,
                                            const std::string& where,
                                            std::optional<properties::PropertyId> property = {},
                                            const DecisiveStep& decisive = {});

/// While this object lives, `lockstep-fibers` of script/gdb/lockstep.py shows this world.
class ShownToDebugger {
public:
    explicit ShownToDebugger(const sim::World& world);
    ~ShownToDebugger();
    ShownToDebugger(const ShownToDebugger&) = delete;
    ShownToDebugger& operator=(const ShownToDebugger&) = delete;
};

}  // namespace lockstep::harness
