#include "tools/repro/story/cut_off_clients.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "support/text/text.hpp"

#include <algorithm>
#include <variant>
#include <vector>

namespace lockstep::repro {

CutOffClients::CutOffClients(const harness::Outcome& outcome)
    : servers_(static_cast<std::size_t>(
          std::ranges::count(outcome.process_kinds, sim::ProcessKind::Server))) {}

std::string CutOffClients::hear(const harness::LoggedEvent& logged) {
    if (logged.process.value <= servers_) return "";
    if (const auto* link =
            std::get_if<sim::LinkTroubled>(std::get_if<sim::WorldEvent>(&logged.what)))
        return follow_link(logged, *link);
    const auto* event = std::get_if<events::Event>(&logged.what);
    const auto client = cut_off_.find(logged.process);
    if (event == nullptr || client == cut_off_.end()) return "";
    Attempts& attempts = client->second;
    if (std::holds_alternative<events::AcquireCalled>(*event)) ++attempts.acquires;
    if (std::holds_alternative<events::RenewalSent>(*event)) ++attempts.renewals;
    if (std::holds_alternative<events::OpenSent>(*event)) ++attempts.openings;
    if (std::holds_alternative<events::GrantTold>(*event)) ++attempts.grants;
    return "";
}

void CutOffClients::on_holder_gone(const properties::Stamp& /*stamp*/,
                                   const properties::RunState::Hold& hold,
                                   properties::RunState::Reason why) {
    const auto client = cut_off_.find(hold.client);
    if (client != cut_off_.end() && hold.told && why != properties::RunState::Reason::Released)
        client->second.lost_lock = true;
}

std::string CutOffClients::follow_link(const harness::LoggedEvent& logged,
                                       const sim::LinkTroubled& link) {
    if (link.peer.value > servers_) return "";
    std::set<sim::ProcessId>& servers = out_of_reach_[logged.process];
    if (link.on && link.cut)
        servers.insert(link.peer);
    else
        servers.erase(link.peer);
    if (servers.size() * 2 >= servers_) {
        Attempts& attempts =
            cut_off_.try_emplace(logged.process, Attempts{logged.at}).first->second;
        attempts.waited = attempts.waited || !state().waits_of(logged.process).empty();
        attempts.servers = std::max(attempts.servers, servers.size());
        return "";
    }
    const auto ended = cut_off_.extract(logged.process);
    return ended.empty() ? "" : summary(logged.process, ended.mapped());
}

std::string CutOffClients::summary(sim::ProcessId client, const Attempts& attempts) const {
    const auto several = [](std::uint64_t count, const char* what) {
        return fmt::format("{} {}{}", count == 0 ? "no" : text::grouped(count), what,
                           count > 1 ? "s" : "");
    };
    std::vector<std::string> tried;
    if (attempts.acquires > 0) tried.push_back(several(attempts.acquires, "acquire"));
    if (attempts.renewals > 0) tried.push_back(several(attempts.renewals, "renewal"));
    if (attempts.openings > 0)
        tried.push_back(several(attempts.openings, "request") + " for a session");
    if (tried.empty()) return "";

    std::vector<std::string> results;
    const auto is_kept = [this](const auto* hold) {
        return hold->told && state().holder(hold->lock) == hold;
    };
    if (attempts.lost_lock)
        results.emplace_back("had to give up its lock");
    else if (attempts.grants == 0 && std::ranges::any_of(state().holds_of(client), is_kept))
        results.emplace_back("kept its lock");
    if (attempts.waited || attempts.acquires + attempts.openings + attempts.grants > 0)
        results.push_back("got " + several(attempts.grants, "grant"));
    return fmt::format(
        "{} cut off from {} since {}; it tried {}",
        results.empty() ? "has been" : joined(results, " and ") + " while",
        servers_ == 1 ? "the server" : fmt::format("{} of {} servers", attempts.servers, servers_),
        text::seconds_text(attempts.since.ns), joined(tried));
}

}  // namespace lockstep::repro
