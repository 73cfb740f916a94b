#include "harness/node_properties.hpp"

#include "core/base/format.hpp"
#include "scenarios/services/lockstepd/hosts.hpp"
#include "sim/process.hpp"

#include <variant>

namespace lockstep::harness {
namespace {

properties::Setup with_links_of(const scenario::Resolved& settings, properties::Setup setup) {
    setup.link_heartbeats = services::lockstepd::connections.in(settings);
    return setup;
}

}  // namespace

std::string_view why_not_for_node(properties::PropertyId id) {
    using enum properties::PropertyId;
    if (id == Time3) return "lockstepd never ends a hold";
    if (id == Time5 || id == Time6 || id == Cost5)
        return "it judges the timers of a client library, and callers of lockstepd bring their own";
    return {};
}

NodeProperties::NodeProperties(const properties::Setup& setup, const scenario::Resolved& settings,
                               const sim::World& world, const world::Recorder& recorder)
    : of_servers_(with_links_of(settings, setup), settings), world_(world), recorder_(recorder) {}

void NodeProperties::on_world_event(const world::Stamp& stamp, const sim::WorldEvent& event) {
    if (const auto* broken = std::get_if<sim::AssumptionBroken>(&event))
        of_callers_.broken({stamp.at, stamp.process, stamp.ordinal},
                           {broken->assumption, broken->kind});
    of_servers_.on_world_event(stamp, event);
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
