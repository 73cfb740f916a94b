#pragma once

#include "tools/repro/repro.hpp"

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

namespace lockstep::repro {

/// What a repair does to the scenario that a repro was shrunk from. Shrinking removes mistakes and
/// shortens faults, so a setting may help the repro, and not that scenario.
struct OriginalTrial {
    enum class Result : std::uint8_t { NotTried, Fails, Holds };
    Result result = Result::NotTried;
    /// NotTried: the reason. Fails: the name of the failure, such as "lost update".
    std::string text = {};
    std::uint64_t seed = 0;  ///< that fails
    std::uint64_t runs = 0;
};

/// Runs the original scenario with `sets`: its failing seed, and as many others as a gate would,
/// unless its runs are long.
OriginalTrial try_original(const Repro& repro, const std::vector<std::string>& sets,
                           const std::function<bool()>& stop);

}  // namespace lockstep::repro
