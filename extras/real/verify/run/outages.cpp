#include "extras/real/verify/run/outages.hpp"

#include "core/base/format.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::real::verify {
namespace {

/// A program that tries again without any pause would cost minutes. So later refusals are slow.
constexpr std::uint64_t quick_refusals = 200;
constexpr Duration slow_refusal = milliseconds(200);

}  // namespace

std::vector<sandbox::NodeId> Outages::targets_of(const Traffic::Hit& hit) const {
    const std::optional<std::size_t> server = site_.server_at(hit.peer);
    if (!server || !is_total(hit.fault.kind)) return {hit.peer};
    const std::vector<ServerTraits>& servers = site_.application.servers;
    std::vector<sandbox::NodeId> all;
    for (std::size_t i = 0; i < servers.size(); ++i)
        if (servers[i].part == servers[*server].part) all.push_back(site_.engine.server_node(i));
    return all;
}

std::string Outages::name_of_target(const Traffic::Hit& hit) const {
    const std::optional<std::size_t> server = site_.server_at(hit.peer);
    if (!server || !is_total(hit.fault.kind)) return site_.engine.name_of(hit.peer);
    return "each node of " +
           site_.subject.setup.parts[site_.application.servers[*server].part].name;
}

void Outages::set_links(const Traffic::Hit& hit) {
    const sandbox::NodeId node = site_.nodes.at(hit.fault.program);
    for (const sandbox::NodeId target : targets_of(hit)) {
        sandbox::Link out;
        sandbox::Link back;
        for (const Active& one : active_) {
            if (one.hit.fault.program != hit.fault.program ||
                !std::ranges::contains(targets_of(one.hit), target))
                continue;
            out.refuses = true;
            if (is_silent(one.hit.fault.kind)) out.is_cut = back.is_cut = true;
            if (one.is_slow) back.delay = slow_refusal;
        }
        site_.engine.world().set_link(node, target, out);
        site_.engine.world().set_link(target, node, back);
    }
}

void Outages::announce(const Traffic::Hit& hit) {
    const RequestFault& fault = hit.fault;
    const char* const when = fault.moment == Moment::Connect ? "as it connects,"
                             : fault.delay > Duration()      ? "while it waits for the server,"
                                                             : "that request is lost, and";
    const char* const whom = fault.strikes_all ? "all programs" : "this program";
    site_.tell({Happening::Kind::FaultBegins,
                {},
                site_.name_of(fault.program),
                fmt::format("{} {} {} for {}", when, name_of_target(hit),
                            is_silent(fault.kind) ? fmt::format("gives {} no answer", whom)
                                                  : fmt::format("refuses {}", whom),
                            length_text(fault.lasts))});
}

void Outages::begin(const Traffic::Hit& hit, const Traffic& traffic) {
    // Unless the outage is silent, reset the open connections. Skip the server to which the program
    // is connecting right now: that attempt must fail with "refused", not with "reset".
    for (const sandbox::NodeId target : targets_of(hit))
        if (!is_silent(hit.fault.kind) &&
            (hit.fault.moment != Moment::Connect || target != hit.peer))
            site_.engine.world().reset(site_.nodes.at(hit.fault.program), target);
    active_.push_back({hit, &traffic, site_.now(), traffic.failed_connections + quick_refusals});
    set_links(hit);
}

void Outages::end(const Traffic::Hit& hit) {
    std::erase_if(active_, [&](const Active& one) {
        return one.hit.index == hit.index && one.hit.fault.program == hit.fault.program;
    });
    for (const sandbox::NodeId target : targets_of(hit))
        if (is_silent(hit.fault.kind))
            site_.engine.world().reset(site_.nodes.at(hit.fault.program), target);
    set_links(hit);
}

void Outages::act() {
    for (Active& one : active_)
        if (one.traffic->failed_connections >= one.slows_at && !std::exchange(one.is_slow, true))
            set_links(one.hit);
}

bool Outages::have(std::size_t program) const {
    return std::ranges::any_of(active_,
                               [&](const Active& one) { return one.hit.fault.program == program; });
}

bool Outages::forbid_skips() const {
    return std::ranges::any_of(active_, [&](const Active& one) {
        return site_.now() <= one.since + usual_longest_outage;
    });
}

}  // namespace lockstep::real::verify
