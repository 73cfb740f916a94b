#pragma once

#include "core/base/format.hpp"

#include <nlohmann/json.hpp>

#include <map>
#include <string>
#include <string_view>

namespace lockstep::test::advised_model {

/// Returns the TOML text of a fault-free scenario for the preset's lock service. `setting` holds
/// the lease times, as in a JSON report. The text has no table headers, so the caller can append
/// any key.
inline std::string scenario_of(std::string_view preset, const nlohmann::json& setting) {
    const auto time = [&](const char* key) {
        return static_cast<int>(setting.at(key).get<double>() * 1'000);
    };
    const std::string client_go = fmt::format(
        "'kubernetes'\nservice_settings.renew_deadline = '{}ms'\n"
        "service_settings.release_on_cancel = {}",
        time("deadline_s"), setting.value("release_on_cancel", false));
    const std::map<std::string_view, std::string> services{
        {"lockstep", "'lockstepd'\nservice_settings.client = 'library'"},
        {"embedded", "'raft'"},
        {"etcd", "'etcd'"},
        {"kubernetes", client_go},
        {"openshift", client_go},
        {"consul", "'consul'"},
        {"zookeeper", "'zookeeper'"},
        {"zookeeper-least", "'zookeeper'"},
        {"dynamodb", "'dynamodb'"},
        {"redisson",
         "'redis'\nservice_settings.appendonly = 'yes'\nservice_settings.timeout = '3s'"}};
    return fmt::format(
        "service = {}\nlease.ttl = '{}ms'\nlease.renew_every = '{}ms'\n"
        "workload.kind = 'election'\nworkload.hold = '{}ms'\n",
        services.at(preset), time("lease_s"), time("renew_s"), time("lease_s") * 5 + 60'000);
}

}  // namespace lockstep::test::advised_model
