#include "tools/repro/explain/versions.hpp"

#include "core/base/format.hpp"
#include "harness/services.hpp"
#include "scenarios/world/upgrade_plan.hpp"
#include "support/text/text.hpp"

#include <algorithm>
#include <optional>
#include <variant>

namespace lockstep::repro {
namespace {

bool is_upgrade(const scenario::Resolved& settings) {
    return harness::is_own_service(settings.service) &&
           world::upgrade.in(settings) != world::Upgrade::None;
}

}  // namespace

std::string versions_of(const harness::Outcome& outcome, const scenario::Resolved& settings,
                        sim::ProcessId server) {
    if (!is_upgrade(settings) || server.value > settings.servers.size()) return "";
    std::string text;
    std::optional<bool> was_old;
    for (const harness::LoggedEvent& logged : outcome.log) {
        const auto* event = std::get_if<sim::WorldEvent>(&logged.what);
        if (logged.process != server || event == nullptr ||
            !std::holds_alternative<sim::ProcessStarted>(*event))
            continue;
        const bool is_old = world::life_from(settings, server, logged.at).is_old;
        const char* name = is_old ? "old" : "new";
        if (!was_old)
            text = name;
        else if (was_old != is_old)
            text += fmt::format(", {} from {} s", name, text::seconds_text(logged.at.ns));
        was_old = is_old;
    }
    return text;
}

bool has_client_version(const harness::Outcome& outcome, const scenario::Resolved& settings,
                        sim::ProcessId process) {
    const auto is_real = [](const auto& setting) {
        return setting.first == "client" &&
               (setting.second == "library" || setting.second == "wrapper");
    };
    return world::has_both_sides(settings) &&
           std::ranges::any_of(settings.service_settings, is_real) &&
           outcome.process_kinds.at(process.value - 1) == sim::ProcessKind::Client &&
           std::ranges::count(settings.rude_clients, outcome.process_names.at(process.value - 1)) ==
               0;
}

std::string versions_text(const harness::Outcome& outcome, const scenario::Resolved& settings) {
    if (!is_upgrade(settings)) return "";
    if (world::versions.in(settings) == world::Versions::New)
        return "All servers run the new version, and restart as in an upgrade.";
    std::string text = fmt::format("The old version is commit {}.", world::linked_base());
    for (sim::ProcessId id(1); id.value <= settings.servers.size(); id = id.next())
        if (const std::string own = versions_of(outcome, settings, id); !own.empty())
            text += fmt::format(" {}: {}.", settings.servers[id.value - 1], own);
    return text;
}

}  // namespace lockstep::repro
