#include "tools/gate/plan_weights.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::gate {
namespace {

/// A run costs about 7, 5, 25, 22 and 35 ms. So each adversary gets about the same time.
constexpr std::pair<std::string_view, std::uint64_t> adversary_percents[] = {
    {"adversary-raft", 200}, {"adversary-server", 200}, {"adversary-embedded", 50},
    {"adversary-node", 70},  {"adversary-client", 50},
};

/// These take over a third of the time of all scenarios with listed faults.
constexpr std::string_view dear_scenarios[] = {"fleet",
                                               "fleet-on-lockstepd",
                                               "herd",
                                               "herd-on-lockstepd",
                                               "many-locks-on-lockstepd",
                                               "mass-expiry",
                                               "overload-on-lockstepd",
                                               "store-loses-power-on-lockstepd"};

}  // namespace

std::uint64_t adversary_percent(std::string_view scenario) {
    for (const auto& [name, percent] : adversary_percents)
        if (name == scenario) return percent;
    return 100;
}

bool is_repeated_swarm(std::string_view scenario) {
    return scenario.ends_with("-on-lockstepd");
}

bool is_dear(std::string_view scenario) {
    return std::ranges::contains(dear_scenarios, scenario);
}

}  // namespace lockstep::gate
