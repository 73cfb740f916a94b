#include "properties/facts/majority.hpp"

#include <algorithm>
#include <bit>
#include <utility>

namespace lockstep::properties {

Majority::Majority(const Setup& setup) {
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
    since_ = stamp.at;
}

void Majority::on(const Stamp& stamp, const sim::ProcessStarted&) {
    nodes_[stamp.process].up = true;
    for (const sim::ProcessId server : servers_)
        if (Trouble* inward = links_.find({server, stamp.process}))
            inward->receiver_returned = true;
    changed(stamp, nodes_[stamp.process]);
}

void Majority::on(const Stamp& stamp, const sim::ProcessStopped&) {
    nodes_[stamp.process].up = false;
    changed(stamp, nodes_[stamp.process]);
}

void Majority::on(const Stamp& stamp, const events::StorageRefused&) {
    nodes_[stamp.process].up = false;
    changed(stamp, nodes_[stamp.process]);
}

void Majority::on(const Stamp& stamp, const sim::Paused& e) {
    nodes_[stamp.process].stalled |= std::uint64_t{1} << std::min<std::uint32_t>(e.strand, 63);
    changed(stamp, nodes_[stamp.process]);
}

void Majority::on(const Stamp& stamp, const sim::Resumed& e) {
    nodes_[stamp.process].stalled &= ~(std::uint64_t{1} << std::min<std::uint32_t>(e.strand, 63));
    changed(stamp, nodes_[stamp.process]);
}

void Majority::on(const Stamp& stamp, const sim::DiskTroubled& e) {
    nodes_[stamp.process].disk_troubled = e.on;
    changed(stamp, nodes_[stamp.process]);
}

void Majority::on(const Stamp& stamp, const sim::DiskStalled& e) {
    nodes_[stamp.process].disk_stalled = e.on;
    changed(stamp, nodes_[stamp.process]);
}

void Majority::on(const Stamp& stamp, const sim::FaultStarted&) {
    ++nodes_[stamp.process].faults;
    changed(stamp, nodes_[stamp.process]);
}

void Majority::on(const Stamp& stamp, const sim::FaultEnded&) {
    Node& node = nodes_[stamp.process];
    if (node.faults != 0) --node.faults;
    changed(stamp, node);
}

void Majority::on(const Stamp& stamp, const sim::LinkTroubled& e) {
    const Link link{stamp.process, e.peer};
    if (e.on) {
        Trouble& trouble = links_[link];
        trouble.cut = e.cut;
        trouble.slow |= !e.cut;
    } else {
        links_.erase(link);
        if (Trouble* back = links_.find({e.peer, stamp.process})) back->receiver_returned = true;
    }
    const bool from_server = is_server(stamp.process);
    const bool to_server = is_server(e.peer);
    if (from_server && to_server) choose(stamp);
    if (from_server && !to_server) nodes_[e.peer].changed = stamp.at;
    if (to_server && !from_server) nodes_[stamp.process].changed = stamp.at;
}

void Majority::changed(const Stamp& stamp, Node& node) {
    node.changed = stamp.at;
    if (node.place != 0) choose(stamp);
}

bool Majority::reaches(sim::ProcessId id) {
    if (!nodes_[id].fit()) return false;
    if (links_.empty()) return true;
    for (std::size_t i = 0; i < servers_.size(); ++i)
        if ((members_ >> i & 1) != 0 && troubled(id, servers_[i])) return false;
    return true;
}

bool Majority::all_or_nothing(sim::ProcessId client) {
    for (const auto& [link, trouble] : links_)
        if (trouble.slow && is_server(link.first) && is_server(link.second)) return false;
    return std::ranges::none_of(servers_, [&](sim::ProcessId server) {
        return troubled(client, server) ||
               (nodes_[server].disk_troubled && !nodes_[server].disk_stalled);
    });
}

bool Majority::any_disk_troubled() {
    return std::ranges::any_of(servers_,
                               [&](sim::ProcessId server) { return nodes_[server].disk_troubled; });
}

bool Majority::in_touch(sim::ProcessId server) {
    return in_touch(server, events::ServerSet(UINT64_MAX));
}

bool Majority::in_touch(sim::ProcessId server, events::ServerSet voters) {
    Set heard = only(server);
    for (const sim::ProcessId other : servers_) {
        const Trouble* trouble = links_.find({other, server});
        const bool old_answers = trouble != nullptr && trouble->slow;
        // A black hole swallows only new messages. Delayed ones and late copies still arrive.
        const Trouble* outward = links_.find({server, other});
        const bool old_questions = outward != nullptr && trouble == nullptr &&
                                   (outward->slow || outward->receiver_returned);
        const bool is_cut =
            (trouble != nullptr && trouble->cut) || (outward != nullptr && outward->cut);
        const bool answers = !nodes_[other].stopped() && (old_questions || !is_cut);
        if (old_answers || answers) heard |= only(other);
    }
    const Set all = set_of(voters);
    return servers_.empty() || std::popcount(heard & all) * 2 > std::popcount(all);
}

Majority::Set Majority::heard_by(sim::ProcessId server) {
    Set heard = only(server);
    for (const sim::ProcessId other : servers_) {
        const Trouble* trouble = links_.find({other, server});
        if (nodes_[other].up && (trouble == nullptr || !trouble->cut)) heard |= only(other);
    }
    return heard;
}

Majority::Set Majority::in_good_touch(sim::ProcessId server) {
    if (!nodes_[server].fit()) return 0;
    Set found = 0;
    for (const sim::ProcessId other : servers_)
        if (nodes_[other].fit() && (other == server || !troubled(server, other)))
            found |= bit(nodes_[other]);
    return found;
}

bool Majority::cut(sim::ProcessId a, sim::ProcessId b) const {
    const Trouble* there = links_.find({a, b});
    const Trouble* back = links_.find({b, a});
    return (there && there->cut) || (back && back->cut);
}

void Majority::choose(const Stamp& stamp) {
    Set fit = 0;
    for (const sim::ProcessId server : servers_)
        if (nodes_[server].fit()) fit |= bit(nodes_[server]);
    const Set members = largest(fit & group_);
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
        if ((bit(node) & group_ & ~members) == 0 || node.stopped()) continue;
        for (std::size_t i = 0; i < servers_.size(); ++i)
            if ((members >> i & 1) != 0 && !cut(other, servers_[i])) return false;
    }
    return true;
}

}  // namespace lockstep::properties
