#pragma once

#include "core/base/result.hpp"
#include "scenarios/format/scenario.hpp"
#include "scenarios/world/guest_face.hpp"

#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

/// Makes sure that each setting of a scenario takes effect, or is reported.
namespace lockstep::harness {

/// False if the key is one of [lease], [raft] or [limits], and the service does not declare it.
bool uses_key(const world::ServiceFace& face, std::string_view key);

/// Moves the values of common keys to the service's own settings (ServiceFace::aliases). `sets` are
/// those of --set, which win over the file. `is_in_file(key)` tells whether the user wrote the key,
/// because "off" is a default but also a wish. Fails if the service cannot take a value.
Result<void> adopt_common_keys(scenario::Scenario& scenario, const std::vector<std::string>& sets,
                               const std::function<bool(std::string_view)>& is_in_file);

struct UnusedSetting {
    std::string key;
    std::string why;  ///< such as "the service etcd does not use it"

    bool operator==(const UnusedSetting&) const = default;
};

/// Returns the keys that differ from their defaults, but have no effect with any seed.
std::vector<UnusedSetting> unused_settings(const scenario::Scenario& scenario,
                                           const std::vector<std::string>& sets);

/// Returns one sentence for each key of these scenarios that has no effect.
std::vector<std::string> unused_warnings(std::span<const scenario::Scenario> scenarios,
                                         const std::vector<std::string>& sets);

}  // namespace lockstep::harness
