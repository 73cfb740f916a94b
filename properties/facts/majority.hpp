#pragma once

#include "core/events/raft_events.hpp"
#include "properties/facts/hindrances.hpp"
#include "properties/facts/members.hpp"
#include "properties/facts/node_map.hpp"
#include "properties/facts/property.hpp"
#include "properties/facts/setup.hpp"

#include <algorithm>
#include <bit>
#include <cstdint>
#include <utility>
#include <vector>

namespace lockstep::properties {

/// Finds a majority of servers that is up, connected and steady, and since when.
///
/// A server is fit while it is up, no part of it is paused, and no fault is aimed at it or at its
/// disk. A majority is a set of more than half of the servers. All of them are fit, and no link
/// between them is disturbed. If there are several such sets, the largest is taken. The majority is
/// steady since the last change among the servers. A change does not count if it only concerns
/// servers that are cut off from the whole majority, before and after.
///
/// If members change, the set must be a majority of the voters before and after each change that is
/// not decided yet. It may contain learners. A change or a transfer begins a new steady period.
class Majority {
public:
    /// A set of servers, with one bit for each.
    using Set = std::uint32_t;

    explicit Majority(const Setup& setup);

    void on(const Stamp&, const sim::WorldEvent&);
    void on(const Stamp&, const events::StorageRefused&);  ///< the process runs, but does nothing
    void on(const Stamp& stamp, const events::LogMissing&) { on(stamp, events::StorageRefused{}); }
    void on(const Stamp& stamp, const events::TransferBegan&) { since_ = stamp.at; }
    void on(const Stamp&, const Regrouped&);

    /// The account from which the majority is chosen.
    Hindrances& hindrances() { return hindrances_; }

    const std::vector<sim::ProcessId>& servers() const { return servers_; }
    bool is_server(sim::ProcessId id) { return nodes_[id].place != 0; }
    bool stands() const { return members_ != 0; }
    sim::SimTime since() const { return since_; }
    bool has(sim::ProcessId id) { return (members_ & bit(nodes_[id])) != 0; }
    /// True if every other server is down, paused, or cut off from each member. Then none of them
    /// can lead.
    bool others_cut_off() const { return others_cut_off_; }
    /// True if each disk of a server and each link between servers either works well or not at all,
    /// and the client reaches every server. Then each leader either serves the client or can commit
    /// nothing.
    bool all_or_nothing(sim::ProcessId client);
    /// True if every voter and learner is a member.
    bool complete() const { return stands() && members_ == group_; }
    /// True if the disk of any server has a fault now.
    bool any_disk_troubled();
    /// True if the server may hear from enough other servers to form a majority with them. Servers
    /// count if they run and are not cut off. Servers behind slow links also count, because their
    /// old answers may still arrive.
    bool in_touch(sim::ProcessId server);
    /// The same among these voters.
    bool in_touch(sim::ProcessId server, events::ServerSet voters);
    /// True if the process is fit and connected to each member of the majority. Only for processes
    /// that are not servers.
    bool reaches(sim::ProcessId id);
    /// When the fitness of the process or one of its links to servers last changed.
    sim::SimTime changed(sim::ProcessId id) { return nodes_[id].changed; }

    /// Returns since when the same majority and this client have worked and reached each other
    /// without a break, and no other server has led. Unlike since(), it ignores all else that
    /// happens to the other servers. `led_until` says when each server last led. Returns
    /// SimTime::never() if there is no such majority.
    sim::SimTime unbroken_since(sim::ProcessId client,
                                NodeMap<sim::ProcessId, sim::SimTime>& led_until);

    /// Returns the server and all fit servers that have an undisturbed link to it. They may be
    /// unable to talk to each other. Returns the empty set if the server is not fit.
    Set in_good_touch(sim::ProcessId server);
    /// Returns the servers that are up and whose messages can reach this one, and this one itself.
    Set heard_by(sim::ProcessId server);
    /// Returns the set with this server only. Returns the empty set if the process is not a server.
    Set only(sim::ProcessId server) { return bit(nodes_[server]); }
    bool is_majority(Set set) const {
        return std::ranges::all_of(voters_, [set](Set voters) {
            return std::popcount(set & voters) * 2 > std::popcount(voters);
        });
    }

private:
    static constexpr std::size_t servers_at_most = 12;  ///< in the group at one time

    struct Node {
        std::size_t place = 0;  ///< number of the server, from 1; zero for other processes
        sim::SimTime changed;
    };
    using Trouble = Hindrances::LinkFaults;

    const Hindrances::Process& state(sim::ProcessId id) { return hindrances_.process(id); }
    Set fit_servers();
    static Set bit(const Node& node) { return node.place == 0 ? 0 : Set{1} << (node.place - 1); }
    bool troubled(sim::ProcessId a, sim::ProcessId b) const {
        return hindrances_.link_fault(a, b) != nullptr || hindrances_.link_fault(b, a) != nullptr;
    }
    bool cut(sim::ProcessId a, sim::ProcessId b) const;
    void changed(const Stamp&);
    void link_changed(const Stamp&, sim::ProcessId peer);
    Set set_of(events::ServerSet servers) const;
    void choose(const Stamp&);
    Set largest(Set fit) const;
    bool all_cut_off(Set members);

    Hindrances hindrances_;
    NodeMap<sim::ProcessId, Node> nodes_;
    std::vector<sim::ProcessId> servers_;  ///< by place - 1
    Set members_ = 0;
    std::vector<Set> voters_;  ///< one set for each of Members::possible()
    Set group_ = 0;            ///< all their voters and learners
    sim::SimTime since_;
    sim::SimTime regrouped_;
    bool others_cut_off_ = false;
};

}  // namespace lockstep::properties
