#include "harness/checks/node_properties.hpp"

#include "core/base/format.hpp"
#include "harness/services/built_in.hpp"
#include "properties/facts/margins.hpp"
#include "properties/facts/property_traits.hpp"
#include "sim/process.hpp"

namespace lockstep::harness {
namespace {

properties::Setup with_links_of(const scenario::Resolved& settings, properties::Setup setup) {
    setup.link_heartbeats = rules_of(settings.service).has_link_heartbeats(settings);
    return setup;
}

/// The terms of a page that judges the properties for which it is the source of evidence.
properties::PageTerms terms_of(properties::AtNode source) {
    properties::PageTerms terms;
    for (const properties::PropertyId id : properties::all_properties()) {
        const properties::AtNode at_node = properties::traits_of(id).at_node;
        const bool checks = at_node == source || at_node == properties::AtNode::ServersAndCallers;
        (checks ? terms.takes_over : terms.leaves_out).add(id);
    }
    return terms;
}

}  // namespace

NodeProperties::NodeProperties(const properties::Setup& setup, const scenario::Resolved& settings,
                               const sim::World& world, const world::Recorder& recorder)
    : of_servers_(with_links_of(settings, setup), settings, recorder.ledger(),
                  terms_of(properties::AtNode::Servers)),
      of_callers_(recorder.ledger().open(terms_of(properties::AtNode::Callers))),
      world_(world),
      recorder_(recorder) {}

void NodeProperties::on_world_event(const world::Stamp& stamp, const sim::WorldEvent& event) {
    const properties::Margins::Pause pause;
    of_servers_.on_world_event(stamp, event);
}

void NodeProperties::on_server_event(sim::ProcessId server, std::uint32_t group,
                                     const events::Event& event) {
    const properties::Margins::Pause pause;
    of_servers_.on_event({now(), server, recorder_.events(), group}, event);
}

void NodeProperties::finish() {
    const properties::Margins::Pause pause;
    of_servers_.finish(now());
}

void NodeProperties::violated(const properties::ViolationKind& kind, sim::ProcessId client,
                              const std::string& evidence) {
    of_callers_.violated(kind, {now(), client, recorder_.events()}, [&] {
        return fmt::format("client {} {}", world_.process(client).name(), evidence);
    });
}

}  // namespace lockstep::harness
