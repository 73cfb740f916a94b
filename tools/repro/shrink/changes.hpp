#pragma once

#include "tools/repro/shrink/shrink.hpp"

#include <string>
#include <vector>

/// How a shrunk run differs from the user's run, besides its size and its faults.
namespace lockstep::repro {

/// Texts such as "lease.ttl 15s to 10s". Keys without an effect are left out.
struct ChangedSettings {
    /// What the user's scenario says about its lease, workload, resource and service.
    std::vector<std::string> main;
    std::vector<std::string> minor;
};
/// `written` is the user's scenario, before a seed has drawn its values.
ChangedSettings changed_settings(const scenario::Scenario& written, const Shrunk& shrunk);

/// A setting that differs from its default in both the original and the shrunk scenario.
struct UnusualSetting {
    std::string text;  ///< such as "resource.fencing = none"
    scenario::Scenario original_with_default;
    scenario::Scenario shrunk_with_default;
};
/// Leaves out a setting whose default does not fit the other settings, because no run can try it.
std::vector<UnusualSetting> unusual_settings(const Shrunk& shrunk);

/// Names the violations of the original run that the shrunk run does not have. May be empty.
std::string dropped_violations(const Shrunk& shrunk);

}  // namespace lockstep::repro
