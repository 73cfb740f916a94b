#include "properties/facts/majority.hpp"

#include <algorithm>
#include <bit>
#include <utility>
#include <variant>

namespace lockstep::properties {

Majority::Majority(const Setup& setup) : hindrances_(setup) {
    for (const Setup::Process& process : setup.roster) {
        if (process.kind != sim::ProcessKind::Server) continue;
        servers_.push_back(process.id);
        nodes_[process.id].place = servers_.size();
    }
    if (servers_.size() > (setup.first_voters ? sizeof(Set) * 8 : servers_at_most)) {
        for (const sim::ProcessId server : servers_) nodes_[server].place = 0;
        servers_.clear();
    }
    group_ = set_of(setup.first_voters ? setup.first_voters : events::ServerSet(UINT64_MAX));
    voters_ = {group_};
}

Majority::Set Majority::set_of(events::ServerSet servers) const {
    Set set = 0;
    for (std::size_t i = 0; i < servers_.size(); ++i)
        if ((servers.value & events::only(servers_[i]).value) != 0) set |= Set{1} << i;
    return set;
}

void Majority::on(const Stamp& stamp, const Regrouped& e) {
    voters_.clear();
    group_ = 0;
    for (const Members::View& view : *e.possible) {
        voters_.push_back(set_of(view.voters));
        group_ |= voters_.back() | set_of(view.learners);
    }
    choose(stamp);
    since_ = regrouped_ = stamp.at;
}

void Majority::on(const Stamp& stamp, const sim::WorldEvent& event) {
    hindrances_.on(stamp, event);
    if (const auto* link = std::get_if<sim::LinkTroubled>(&event))
        link_changed(stamp, link->peer);
    else if (!std::holds_alternative<sim::LinkHiccup>(event))
        changed(stamp);
}

void Majority::on(const Stamp& stamp, const events::StorageRefused&) {
    hindrances_.on_useless(stamp);
    changed(stamp);
}

void Majority::link_changed(const Stamp& stamp, sim::ProcessId peer) {
    const bool from_server = is_server(stamp.process);
    const bool to_server = is_server(peer);
    if (from_server && to_server) choose(stamp);
    if (from_server && !to_server) nodes_[peer].changed = stamp.at;
    if (to_server && !from_server) nodes_[stamp.process].changed = stamp.at;
}

void Majority::changed(const Stamp& stamp) {
    Node& node = nodes_[stamp.process];
    node.changed = stamp.at;
    if (node.place != 0) choose(stamp);
}

bool Majority::reaches(sim::ProcessId id) {
    if (!state(id).fit()) return false;
    if (!hindrances_.any_link_troubled()) return true;
    for (std::size_t i = 0; i < servers_.size(); ++i)
        if ((members_ >> i & 1) != 0 && troubled(id, servers_[i])) return false;
    return true;
}

bool Majority::all_or_nothing(sim::ProcessId client) {
    for (const sim::ProcessId from : servers_)
        for (const sim::ProcessId to : servers_)
            if (const Trouble* trouble = hindrances_.link_fault(from, to);
                trouble != nullptr && trouble->slow)
                return false;
    return std::ranges::none_of(servers_, [&](sim::ProcessId server) {
        return troubled(client, server) ||
               (state(server).disk_troubled && !state(server).disk_stalled);
    });
}

bool Majority::any_disk_troubled() {
    return std::ranges::any_of(servers_,
                               [&](sim::ProcessId server) { return state(server).disk_troubled; });
}

bool Majority::in_touch(sim::ProcessId server) {
    return in_touch(server, events::ServerSet(UINT64_MAX));
}

bool Majority::in_touch(sim::ProcessId server, events::ServerSet voters) {
    Set heard = only(server);
    for (const sim::ProcessId other : servers_) {
        const Trouble* trouble = hindrances_.link_fault(other, server);
        const bool old_answers = trouble != nullptr && trouble->slow;
        // A black hole swallows only new messages. Delayed ones and late copies still arrive.
        const Trouble* outward = hindrances_.link_fault(server, other);
        const bool old_questions = outward != nullptr && trouble == nullptr &&
                                   (outward->slow || outward->receiver_returned);
        const bool is_cut =
            (trouble != nullptr && trouble->cut) || (outward != nullptr && outward->cut);
        const bool answers = !state(other).stopped() && (old_questions || !is_cut);
        if (old_answers || answers) heard |= only(other);
    }
    const Set all = set_of(voters);
    return servers_.empty() || std::popcount(heard & all) * 2 > std::popcount(all);
}

Majority::Set Majority::heard_by(sim::ProcessId server) {
    Set heard = only(server);
    for (const sim::ProcessId other : servers_) {
        const Trouble* trouble = hindrances_.link_fault(other, server);
        if (state(other).up && (trouble == nullptr || !trouble->cut)) heard |= only(other);
    }
    return heard;
}

Majority::Set Majority::in_good_touch(sim::ProcessId server) {
    if (!state(server).fit()) return 0;
    Set found = 0;
    for (const sim::ProcessId other : servers_)
        if (state(other).fit() && (other == server || !troubled(server, other)))
            found |= bit(nodes_[other]);
    return found;
}

bool Majority::cut(sim::ProcessId a, sim::ProcessId b) const {
    const Trouble* there = hindrances_.link_fault(a, b);
    const Trouble* back = hindrances_.link_fault(b, a);
    return (there && there->cut) || (back && back->cut);
}

/// Only the voters and learners.
Majority::Set Majority::fit_servers() {
    Set fit = 0;
    for (const sim::ProcessId server : servers_)
        if (state(server).fit()) fit |= bit(nodes_[server]);
    return fit & group_;
}

sim::SimTime Majority::unbroken_since(sim::ProcessId client,
                                      NodeMap<sim::ProcessId, sim::SimTime>& led_until) {
    const Set fit = fit_servers();
    sim::SimTime earliest = sim::SimTime::never();
    if (std::cmp_greater(std::popcount(fit), servers_at_most)) return earliest;
    for (Set set = fit; set != 0; set = (set - 1) & fit) {  // each subset
        if (!is_majority(set)) continue;
        sim::SimTime since = std::max(regrouped_, hindrances_.works_since(client));
        for (const sim::ProcessId server : servers_) {
            if ((set & only(server)) == 0) {
                since = std::max(since, led_until[server]);
                continue;
            }
            since = std::max(
                {since, hindrances_.works_since(server), hindrances_.works_since(server, client)});
            for (const sim::ProcessId other : servers_)
                if (other < server && (set & only(other)) != 0)
                    since = std::max(since, hindrances_.works_since(server, other));
        }
        earliest = std::min(earliest, since);
    }
    return earliest;
}

void Majority::choose(const Stamp& stamp) {
    const Set members = largest(fit_servers());
    const bool cut_off = all_cut_off(members);
    const bool same = members == members_ && cut_off && others_cut_off_;
    if (!same) since_ = stamp.at;
    members_ = members;
    others_cut_off_ = cut_off;
}

/// Returns the largest majority of fit servers that are all connected to each other. If there are
/// several, returns the one with the earliest servers. Returns the empty set if there is no
/// majority.
Majority::Set Majority::largest(Set fit) const {
    // Larger groups are not searched, because the search tries all sets of servers.
    if (!is_majority(fit) || std::cmp_greater(std::popcount(fit), servers_at_most)) return 0;
    std::vector<Set> connected(servers_.size());
    for (std::size_t i = 0; i < servers_.size(); ++i)
        for (std::size_t j = 0; j < servers_.size(); ++j)
            if (i == j || !troubled(servers_[i], servers_[j])) connected[i] |= Set{1} << j;
    Set best = 0;
    for (Set set = -fit & fit; set != 0; set = (set - fit) & fit) {  // each subset, ascending
        if (std::popcount(set) <= std::popcount(best) || !is_majority(set)) continue;
        bool whole = true;
        for (std::size_t i = 0; whole && i < servers_.size(); ++i)
            if ((set >> i & 1) != 0) whole = (set & ~connected[i]) == 0;
        if (whole) best = set;
    }
    return best;
}

bool Majority::all_cut_off(Set members) {
    for (const sim::ProcessId other : servers_) {
        const Node& node = nodes_[other];
        if ((bit(node) & group_ & ~members) == 0 || state(other).stopped()) continue;
        for (std::size_t i = 0; i < servers_.size(); ++i)
            if ((members >> i & 1) != 0 && !cut(other, servers_[i])) return false;
    }
    return true;
}

}  // namespace lockstep::properties
