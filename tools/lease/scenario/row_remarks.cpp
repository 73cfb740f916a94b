#include "tools/lease/scenario/row_remarks.hpp"

#include "core/base/format.hpp"
#include "harness/result/effects.hpp"
#include "harness/services.hpp"
#include "scenarios/format/scenario_fields.hpp"
#include "scenarios/format/scenario_values.hpp"
#include "support/text/text.hpp"
#include "tools/lease/settings/system_rules.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::lease {
namespace {

using text::span_text;

/// Returns the value of the service setting `name` as a duration. Returns the default if the
/// scenario does not set it, and zero if the service has no such setting.
Duration own_time(const scenario::Scenario& run, const world::ServiceFace& face,
                  const std::string& name) {
    const auto setting = std::ranges::find(face.settings, name, &world::SettingFace::name);
    Duration time;
    if (setting != face.settings.end())
        std::ignore = scenario::parse(
            scenario::value_of(run, "service_settings." + name).value_or(setting->by_default),
            time);
    return time;
}

std::string about_hold_limit(const scenario::Resolved& run) {
    if (run.hold_max.ns == 0) return "";
    if (run.hold_max <= run.ttl)
        return fmt::format("lease.hold_max decides this row: each grant ends after {}",
                           span_text(run.hold_max));
    if (run.hold_max >= run.workload.hold.max + run.ttl) return "";
    return fmt::format("lease.hold_max ends each grant after {}, which shortens some takeovers",
                       span_text(run.hold_max));
}

std::string about_lock_delay(Duration delay, const LeaseRow& row) {
    if (delay.ns == 0 || row.takeovers.empty()) return "";
    return fmt::format("lease.lock_delay {} {} to each takeover",
                       delay >= row.setting.lease ? "decides this row: it adds" : "adds",
                       span_text(delay));
}

std::string about_deadline(const char* key, const LeaseRow& row) {
    if (!row.client.deadline) return "";
    return fmt::format("{} decides when a holder gives up: after {}, not after the lease", key,
                       span_text(*row.client.deadline));
}

std::string about_idle_workers(const harness::Effects& effects) {
    using enum harness::Effect;
    // A takeover looks too slow if no worker was waiting for the lock. Warn only if more than 1% of
    // the takeovers are affected, because fewer hardly change the p99.
    if (effects[UnwantedTakeovers] * 100 <= effects[HolderCrashes]) return "";
    return fmt::format(
        "{} of the takeovers include time in which nobody asked for the lock. For more "
        "rivals, raise cluster.clients, or lower cluster.locks or workload.think",
        effects[UnwantedTakeovers]);
}

}  // namespace

std::vector<std::string> row_remarks(const ScenarioSweep& sweep, const LeaseRow& row) {
    if (!row.refusal.empty() || sweep.question) return {};
    const scenario::Scenario run = with_setting(sweep.scenario_of(row), 1, row.setting);
    const scenario::Resolved settings = harness::resolve(run, 1);
    const harness::ServiceEntry& service = *harness::find_service(run.service);
    Duration lock_delay = settings.lock_delay;
    for (const auto& [key, setting] : service.face.aliases)
        if (key == "lease.lock_delay") lock_delay = own_time(run, service.face, setting);

    std::vector<std::string> remarks{about_idle_workers(row.tally.effects())};
    for (const auto& [key, remark] : {std::pair{"lease.hold_max", about_hold_limit(settings)},
                                      {"lease.lock_delay", about_lock_delay(lock_delay, row)}})
        remarks.push_back(
            std::ranges::contains(sweep.scenario_of(row).draws, key, &scenario::Choice::key)
                ? fmt::format("The seeds draw {}, which can matter more than the lease", key)
                : remark);
    const Duration lease = row.setting.lease;
    const bool stops_early = row.client.deadline < lease * 3 / 4;
    if (service.built_in_as == systems::kubernetes.name) {
        if (stops_early && own_time(run, service.face, "renew_deadline").ns > 0)
            remarks.push_back(about_deadline("service_settings.renew_deadline", row));
    } else if (stops_early && settings.margin > lease / 5) {
        remarks.push_back(about_deadline("lease.margin", row));
    } else if (stops_early && shrink(lease, settings.drift_bound) < lease * 4 / 5) {
        remarks.push_back(about_deadline("lease.drift_bound", row));
    }
    if (systems::find(service.built_in_as) != nullptr)
        remarks.push_back(
            server_change_for(defaults_of(*system_named(service.built_in_as), lease)));
    std::erase(remarks, "");
    for (std::string& remark : remarks)
        if (!remark.ends_with('.')) remark += '.';
    return remarks;
}

}  // namespace lockstep::lease
