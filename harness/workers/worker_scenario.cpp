// Which settings of a scenario make sense with a user's worker.
#include "harness/workers/worker_scenario.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "harness/services.hpp"
#include "harness/workers/own_worker.hpp"
#include "scenarios/format/operations.hpp"
#include "scenarios/format/scenario_fields.hpp"

#include <algorithm>
#include <array>

namespace lockstep::harness {
namespace {

/// A user's worker decides all this by itself.
constexpr std::array<std::string_view, 5> keys_of_workloads{"workload.kind", "workload.mistake",
                                                            "workload.work_within", "resource.kind",
                                                            "cluster.rude_clients"};

std::string value_after(const std::vector<std::string>& sets, const std::string& key,
                        std::string value) {
    for (const std::string& set : sets)
        if (set.starts_with(key + "=")) value = set.substr(key.size() + 1);
    return value;
}

std::string default_of(std::string_view key) {
    return scenario::value_of(scenario::Scenario(), key).value_or("");
}

void reset_key(scenario::Scenario& scenario, std::string_view key) {
    std::erase_if(scenario.draws, [&](const auto& choice) { return choice.key == key; });
    (void)scenario::set_value(scenario, key, default_of(key));
}

/// Keeps the cluster and the faults. Drops what was meant for Lockstep's own workloads.
void keep_only_the_world(scenario::Scenario& scenario) {
    for (const std::string_view key : keys_of_workloads) reset_key(scenario, key);
    for (const char* key : {"cluster.sessions", "workload.served_within", "lease.hold_max",
                            "limits.locks_per_session"})
        reset_key(scenario, key);
    std::erase_if(scenario.draws, [](const auto& choice) { return choice.key == "cluster.locks"; });
    scenario.expect.clear();
    scenario.required_marks.clear();
    scenario.minimum_share.clear();
}

/// Drops what a model cannot do, so that one setting is enough to change the service.
void fit_to_service(scenario::Scenario& scenario, const std::string& service) {
    const ServiceEntry* entry = find_service(service);
    if (entry == nullptr || service == scenario.service || scenario::may_be_own_service(service))
        return;
    const std::uint32_t servers = scenario.cluster.servers;
    for (const char* key : {"cluster.servers", "cluster.zones", "cluster.mixed_settings",
                            "lease.lock_delay", "lease.checkpoint_every"})
        reset_key(scenario, key);
    scenario.cluster.servers =
        std::clamp(servers, entry->face.least_servers, entry->face.most_servers);
}

}  // namespace

void fit_to_worker(scenario::Scenario& scenario, const CatalogueFile* embedded,
                   const std::vector<std::string>& sets) {
    if (scenario.repro) return;
    std::string& name = scenario.workload.worker;
    const std::vector<CatalogueFile> added = scenarios_of_workers();
    // The other embedded files belong to commands such as `compare`.
    if (name.empty() && !added.empty() && (embedded == nullptr || embedded->folder == "catalogue"))
        name = added.front().name;
    name = value_after(sets, "workload.worker", name);
    const OwnWorker* worker = own_worker(name);
    if (worker == nullptr) return;
    if (embedded != nullptr) keep_only_the_world(scenario);
    if (embedded != nullptr || scenario.name == name)
        fit_to_service(scenario, value_after(sets, "service", scenario.service));
    for (const std::string& mark : worker->marks)
        if (!std::ranges::contains(scenario.required_marks, mark))
            scenario.required_marks.push_back(mark);
}

scenario::Checked check_worker(const scenario::Scenario& scenario) {
    const std::string& name = scenario.workload.worker;
    if (name.empty()) return {};
    if (own_worker(name) == nullptr) {
        std::vector<std::string> names;
        for (const OwnWorker& worker : own_workers()) names.push_back(worker.name);
        return scenario::Objection{
            "workload.worker",
            fmt::format("found \"{0}\", but this program has {1}; use the program that calls "
                        "add_workload(\"{0}\", ...)",
                        name, names.empty() ? "no worker of its own" : "only " + joined(names))};
    }
    for (const std::string_view key : keys_of_workloads) {
        const bool drawn = std::ranges::contains(scenario.draws, key, &scenario::Choice::key);
        if (drawn || scenario::value_of(scenario, key).value_or(default_of(key)) != default_of(key))
            return scenario::Objection{
                fmt::format("{}{}", drawn ? "draw." : "", key),
                "leave it out, because it is only for Lockstep's own workloads"};
    }
    return {};
}

}  // namespace lockstep::harness
