#include "tools/repro/never_passes.hpp"

#include "core/base/format.hpp"
#include "harness/services.hpp"
#include "properties/facts/property_traits.hpp"
#include "scenarios/world/upgrade_plan.hpp"

#include <algorithm>

namespace lockstep::repro {
namespace {

using properties::Concern;
using properties::PropertyId;
using properties::Topic;

bool is_about_time(const properties::Traits& traits) {
    return traits.concern != Concern::Safety && traits.concern != Concern::Cost;
}

/// A user's worker has a store and mistakes of its own, which its author can mend.
std::string blame_application(const scenario::Resolved& settings,
                              const properties::Traits& traits) {
    using scenario::Mistake;
    using scenario::ResourceKind;
    if (!settings.workload.worker.empty()) return "";
    const Mistake mistake = settings.workload.mistake;
    if ((traits.topic == Topic::Resource && mistake == Mistake::ReusesState &&
         settings.resource == ResourceKind::Store) ||
        (traits.topic == Topic::Progress && mistake == Mistake::StopsWhenDisconnected &&
         settings.hold_max.ns == 0))
        return "its workers make a mistake on purpose (workload.mistake)";
    if (traits.topic != Topic::Resource) return "";
    if (settings.resource == ResourceKind::Mailer)
        return "a mailer carries out every call, even a late one (resource.kind)";
    if (settings.resource != ResourceKind::Store || settings.fencing == scenario::Fencing::Fenced)
        return "";
    return settings.fencing == scenario::Fencing::None
               ? "its store checks no fencing tokens (resource.fencing)"
               : "its store checks the tokens of writes only (resource.fencing)";
}

std::string blame_limit(const scenario::Resolved& settings, const properties::Traits& traits) {
    if (traits.setting == properties::Requires::ServedWithin && settings.workload.no_interruptions)
        return "its lease is too short for its faults (workload.no_interruptions)";
    if (traits.setting == properties::Requires::ServedWithin && settings.workload.must_survive)
        return "its holders cannot keep their locks through its faults (workload.must_survive)";
    if (traits.setting == properties::Requires::ServedWithin && settings.workload.work_within)
        return "workload.work_within allows too little time for its faults and its lease";
    if (traits.setting == properties::Requires::ServedWithin)
        return "workload.served_within allows no time for its faults and its other workers";
    // No service can answer sooner: a call goes to the leader, on to a follower's disk, and back.
    const Duration one_call =
        (settings.client_link.delay.max + settings.server_link.delay.max) * 2 +
        settings.disk.sync_max;
    if (is_about_time(traits) && settings.slack < one_call)
        return "run.slack allows less time than its network and disks can take for one call";
    return "";
}

std::string blame_settings(const scenario::Resolved& settings, PropertyId id) {
    const properties::Traits& traits = properties::traits_of(id);
    for (const std::string& why :
         {blame_application(settings, traits), blame_limit(settings, traits)})
        if (!why.empty()) return why;
    const harness::ServiceEntry* service = harness::find_service(settings.service);
    const bool is_model = service != nullptr && !service->built_in_as.empty() &&
                          !harness::is_own_service(settings.service);
    // The user can mend a failure of their own worker, even if the lock is one of our models.
    const bool is_workers = !settings.workload.worker.empty() &&
                            (traits.topic == Topic::Resource || traits.topic == Topic::LateAct ||
                             traits.topic == Topic::OwnReport);
    if (!is_model || is_workers) return "";
    return fmt::format("it shows how the model {} behaves with these settings", settings.service);
}

}  // namespace

std::string why_it_never_passes(const Repro& repro, const harness::Outcome& outcome) {
    if (harness::is_own_service(repro.scenario.service) && world::needs_base(repro.scenario))
        return "it needs the core of one other commit (service_settings.base)";
    if (!repro.fingerprint.property || is_intended(repro)) return "";
    const scenario::Resolved settings = harness::resolve(repro.scenario, outcome.seed);
    // A bug can be what brings the failure about: a lease ends early, and a store without fencing
    // then loses an update.
    const auto shows_bug = [&](const properties::Report& report) {
        return report.verdict == properties::Verdict::Violated &&
               !std::ranges::contains(settings.expected_violations, code_of(report.id)) &&
               blame_settings(settings, report.id).empty();
    };
    if (std::ranges::any_of(outcome.reports, shows_bug)) return "";
    return blame_settings(settings, *repro.fingerprint.property);
}

}  // namespace lockstep::repro
