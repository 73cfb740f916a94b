#include "scenarios/plan/known_systems.hpp"

#include <algorithm>
#include <array>

namespace lockstep::systems {

Duration System::granted(Duration asked) const {
    const Duration within = std::clamp(asked, shortest_lease, longest_lease);
    return whole_seconds ? seconds((within.ns - 1) / seconds(1).ns + 1) : within;
}

std::span<const System* const> all() {
    static constexpr std::array table{&etcd, &kubernetes, &consul, &zookeeper, &dynamodb, &redis};
    return table;
}

const System* find(std::string_view name) {
    for (const System* system : all())
        if (system->name == name) return system;
    return nullptr;
}

}  // namespace lockstep::systems
