#include "harness/node_properties.hpp"

#include "scenarios/services/lockstepd/hosts.hpp"
#include "sim/process.hpp"

#include <fmt/core.h>

#include <variant>

namespace lockstep::harness {

std::string_view why_not_for_node(properties::PropertyId id) {
    using enum properties::PropertyId;
    if (id == Time3) return "lockstepd never ends a hold";
    if (id == Time5 || id == Time6 || id == Cost5)
        return "it judges the timers of a client library, and callers of lockstepd bring their own";
    return {};
}

void NodeProperties::on_world_event(const world::Stamp& stamp, const sim::WorldEvent& event) {
    if (const auto* broken = std::get_if<sim::AssumptionBroken>(&event))
        of_callers_.broken({stamp.at, stamp.process, stamp.ordinal},
                           {broken->assumption, broken->kind});
    const auto* counted = std::get_if<sim::MessagesCounted>(&event);
    if (counted == nullptr || !services::lockstepd::connections.in(settings_))
        return of_servers_.on_world_event(stamp, event);
    // Followers are connected too, and each link may have heartbeats of its own. COST-4 does not
    // count messages in flight against the idle second.
    const std::uint64_t links = settings_.servers.size() * (settings_.servers.size() - 1);
    const auto beats = static_cast<std::uint64_t>(seconds(1).ns / settings_.heartbeat.ns + 1);
    of_servers_.on_world_event(
        stamp, sim::MessagesCounted{counted->sent, counted->in_flight + 2 * links * beats});
}

void NodeProperties::object(properties::PropertyId id, const char* kind, sim::ProcessId client,
                            const std::string& evidence) {
    of_callers_.object(id, kind, {now(), client, recorder_.events()}, [&] {
        return fmt::format("client {} {}", world_.process(client).name(), evidence);
    });
}

void NodeProperties::report(std::vector<properties::Report>& reports) const {
    using enum properties::PropertyId;
    const std::vector<properties::Report> servers = of_servers_.reports();
    const std::vector<properties::Report> callers = of_callers_.reports();
    const auto place = [](properties::PropertyId id) { return static_cast<std::size_t>(id); };
    for (const auto id : {Quorum1, Time1, Time7, Cost2, Cost3, Cost4})
        reports[place(id)] = servers[place(id)];
    for (const auto id : {Lock6, Grant2, Keep1, Time4}) reports[place(id)] = callers[place(id)];
    add_report(reports[place(Quorum1)], callers[place(Quorum1)]);
}

}  // namespace lockstep::harness
