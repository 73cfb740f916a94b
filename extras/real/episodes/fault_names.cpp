// The names in a plan of faults, and which plans can be played.
#include "core/base/format.hpp"
#include "extras/real/episodes/fault_player.hpp"

#include <algorithm>
#include <initializer_list>

namespace lockstep::real {
namespace {

bool is_one_of(std::string_view name, std::initializer_list<std::string_view> names) {
    return std::ranges::contains(names, name);
}

std::string why_unknown(std::string_view name, const Setup& setup, std::size_t clients) {
    if (party_called(name, setup, clients) ||
        is_one_of(name, {"leader", "follower", "holder", "next-waiter"}))
        return "";
    const std::string servers =
        setup.servers() == 0 ? "" : fmt::format("n1 to n{}, ", setup.servers());
    return fmt::format(
        "found '{}'; expected {}client-a to {}, leader, follower, holder or next-waiter", name,
        servers, client_name(clients - 1));
}

std::string why_never_met(const sim::Trigger& trigger, const Setup& setup, std::size_t clients) {
    const bool is_known =
        trigger.on == sim::Trigger::On::Message
            ? is_one_of(trigger.what, {"call", "call-reply", "acquire", "acquire-reply", "release",
                                       "release-reply"})
            : trigger.on == sim::Trigger::On::Point &&
                  is_one_of(trigger.what, {"before-acquire", "after-grant", "before-release"});
    if (!is_known)
        return fmt::format(
            "found the trigger '{}'; expected the point before-acquire, after-grant or "
            "before-release, or the message call, acquire or release, each also with -reply",
            trigger.what);
    return trigger.where ? why_unknown(trigger.where->name, setup, clients) : "";
}

std::string why_unplayable(const sim::Fault& fault, const Setup& setup, std::size_t clients) {
    if (!is_one_of(to_string(fault.kind),
                   {"pause", "cut", "delay", "reset", "crash-kill", "clock-drift", "clock-step"}))
        return "real programs know only pause, cut, delay, reset, crash-kill, clock-drift and "
               "clock-step";
    if (fault.clock != sim::ClockMode::Runs) return "the clock of a real program cannot be frozen";
    if (!fault.message.empty())
        return "real programs have no kinds of messages; leave out `message`";
    if (fault.start < Duration{} || fault.duration < Duration{} ||
        (fault.kind == sim::FaultKind::Delay && fault.amount < Duration{}))
        return "found a negative time";
    if (fault.aim.by == sim::Aim::By::Trigger && !fault.trigger)
        return "it is aimed at its trigger, but has no `when`";
    std::string why;
    if (fault.aim.by != sim::Aim::By::Trigger) why = why_unknown(fault.aim.name, setup, clients);
    if (why.empty() && fault.trigger) why = why_never_met(*fault.trigger, setup, clients);
    for (std::string_view peer : fault.peers) {
        if (peer.starts_with('!')) peer.remove_prefix(1);
        if (why.empty() && !is_one_of(peer, {"others", "servers", "clients"}))
            why = why_unknown(peer, setup, clients);
    }
    return why;
}

}  // namespace

std::string name_of(const Party& party) {
    return party.is_server ? fmt::format("n{}", party.number + 1) : client_name(party.number);
}

std::optional<Party> party_called(std::string_view name, const Setup& setup, std::size_t clients) {
    for (Party server{true}; server.number < setup.servers(); ++server.number)
        if (name == name_of(server)) return server;
    for (Party client{false}; client.number < clients; ++client.number)
        if (name == name_of(client) ||
            name == (client.number < setup.client_names.size()
                         ? setup.client_names[client.number]
                         : fmt::format("worker-{}", name_of(client).back())))
            return client;
    return std::nullopt;
}

bool aims_at_server(const sim::Fault& fault, const Setup& setup) {
    const std::string& name = fault.aim.name;
    return name == "leader" || name == "follower" || party_called(name, setup, 0).has_value();
}

std::string why_unplayable(const sim::FaultPlan& plan, const Setup& setup, std::size_t clients) {
    for (std::size_t i = 0; i < plan.size(); ++i)
        if (const std::string why = why_unplayable(plan[i], setup, clients); !why.empty())
            return fmt::format("fault {} ({}): {}", i + 1, plan[i].label(), why);
    return "";
}

}  // namespace lockstep::real
