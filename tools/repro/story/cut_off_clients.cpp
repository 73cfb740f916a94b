#include "tools/repro/story/cut_off_clients.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "support/text/text.hpp"

#include <algorithm>
#include <iterator>
#include <variant>
#include <vector>

namespace lockstep::harness {

CutOffClients::CutOffClients(const Outcome& outcome)
    : servers_(static_cast<std::size_t>(
          std::ranges::count(outcome.process_kinds, sim::ProcessKind::Server))) {}

std::string CutOffClients::hear(const LoggedEvent& logged) {
    follow_locks(logged);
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

void CutOffClients::follow_locks(const LoggedEvent& logged) {
    const auto* event = std::get_if<events::Event>(&logged.what);
    const auto* world = std::get_if<sim::WorldEvent>(&logged.what);
    const auto lose = [&](auto hold) {
        if (const auto client = cut_off_.find(hold->second.client); client != cut_off_.end())
            client->second.lost_lock = true;
        return holders_.erase(hold);
    };
    const auto lose_all = [&](auto field, auto value) {
        for (auto hold = holders_.begin(); hold != holders_.end();)
            hold = hold->second.*field == value ? lose(hold) : std::next(hold);
    };
    const auto holds = [&](const auto* e) {
        return e != nullptr && holders_.contains(e->lock) &&
               holders_[e->lock].session == e->session;
    };
    if (std::get_if<events::AcquireCalled>(event) != nullptr) {
        ++open_acquires_[logged.process];
    } else if (std::get_if<events::AcquireReturned>(event) != nullptr) {
        --open_acquires_[logged.process];
    } else if (const auto* grant = std::get_if<events::GrantTold>(event)) {
        if (holders_.contains(grant->lock) && !holds(grant)) lose(holders_.find(grant->lock));
        holders_[grant->lock] = {logged.process, grant->session};
    } else if (const auto* release = std::get_if<events::ReleaseCalled>(event); holds(release)) {
        holders_.erase(release->lock);
    } else if (const auto* loss = std::get_if<events::LossTold>(event); holds(loss)) {
        lose(holders_.find(loss->lock));
    } else if (const auto* ended = std::get_if<events::SessionEnded>(event)) {
        lose_all(&Holder::session, ended->session);
    } else if (std::get_if<sim::ProcessStopped>(world) != nullptr) {
        lose_all(&Holder::client, logged.process);
        open_acquires_.erase(logged.process);
    }
}

std::string CutOffClients::follow_link(const LoggedEvent& logged, const sim::LinkTroubled& link) {
    if (link.peer.value > servers_) return "";
    std::set<sim::ProcessId>& servers = out_of_reach_[logged.process];
    if (link.on && link.cut)
        servers.insert(link.peer);
    else
        servers.erase(link.peer);
    if (servers.size() * 2 >= servers_) {
        Attempts& attempts =
            cut_off_.try_emplace(logged.process, Attempts{logged.at}).first->second;
        attempts.waited = attempts.waited || open_acquires_[logged.process] > 0;
        attempts.servers = std::max(attempts.servers, servers.size());
        return "";
    }
    const auto ended = cut_off_.extract(logged.process);
    return ended.empty() ? "" : summary(logged.process, ended.mapped());
}

std::string CutOffClients::summary(sim::ProcessId client, const Attempts& attempts) const {
    const auto several = [](std::uint64_t count, const char* what) {
        return fmt::format("{} {}{}", count == 0 ? "no" : grouped(count), what,
                           count > 1 ? "s" : "");
    };
    std::vector<std::string> tried;
    if (attempts.acquires > 0) tried.push_back(several(attempts.acquires, "acquire"));
    if (attempts.renewals > 0) tried.push_back(several(attempts.renewals, "renewal"));
    if (attempts.openings > 0)
        tried.push_back(several(attempts.openings, "request") + " for a session");
    if (tried.empty()) return "";

    std::vector<std::string> results;
    const auto is_own = [&](const auto& hold) { return hold.second.client == client; };
    if (attempts.lost_lock)
        results.emplace_back("had to give up its lock");
    else if (attempts.grants == 0 && std::ranges::any_of(holders_, is_own))
        results.emplace_back("kept its lock");
    if (attempts.waited || attempts.acquires + attempts.openings + attempts.grants > 0)
        results.push_back("got " + several(attempts.grants, "grant"));
    return fmt::format(
        "{} cut off from {} since {}; it tried {}",
        results.empty() ? "has been" : joined(results, " and ") + " while",
        servers_ == 1 ? "the server" : fmt::format("{} of {} servers", attempts.servers, servers_),
        seconds_text(attempts.since.ns), joined(tried));
}

}  // namespace lockstep::harness
