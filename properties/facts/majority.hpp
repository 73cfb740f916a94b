#pragma once

#include "core/base/flat_map.hpp"
#include "core/events/raft_events.hpp"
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

    void on(const Stamp&, const sim::ProcessStarted&);
    void on(const Stamp&, const sim::ProcessStopped&);
    void on(const Stamp&, const events::StorageRefused&);  ///< the process runs, but does nothing
    void on(const Stamp&, const sim::Paused&);
    void on(const Stamp&, const sim::Resumed&);
    void on(const Stamp&, const sim::DiskTroubled&);
    void on(const Stamp&, const sim::DiskStalled&);
    void on(const Stamp&, const sim::LinkTroubled&);
    void on(const Stamp&, const sim::FaultStarted&);
    void on(const Stamp&, const sim::FaultEnded&);
    void on(const Stamp& stamp, const events::LogMissing&) { on(stamp, events::StorageRefused{}); }
    void on(const Stamp& stamp, const events::TransferBegan&) { since_ = stamp.at; }
    void on(const Stamp&, const Regrouped&);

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
        bool up = false;
        bool disk_troubled = false;
        bool disk_stalled = false;
        std::uint64_t stalled = 0;  ///< one bit for each paused strand
        std::uint32_t faults = 0;   ///< number of current faults aimed at the process
        sim::SimTime changed;

        bool fit() const { return up && !disk_troubled && stalled == 0 && faults == 0; }
        bool stopped() const { return !up || (stalled & 1) != 0; }
    };
    using Link = std::pair<sim::ProcessId, sim::ProcessId>;
    struct Trouble {
        bool cut = false;  ///< no message comes through
        /// Some messages may have been delayed for long since the trouble began.
        bool slow = false;
        /// The receiver has become able to answer since the trouble began. A late copy may then
        /// get the answer that its original never got.
        bool receiver_returned = false;
    };

    static Set bit(const Node& node) { return node.place == 0 ? 0 : Set{1} << (node.place - 1); }
    bool troubled(sim::ProcessId a, sim::ProcessId b) const {
        return links_.contains({a, b}) || links_.contains({b, a});
    }
    bool cut(sim::ProcessId a, sim::ProcessId b) const;
    void changed(const Stamp&, Node&);
    Set set_of(events::ServerSet servers) const;
    void choose(const Stamp&);
    Set largest(Set fit) const;
    bool all_cut_off(Set members);

    NodeMap<sim::ProcessId, Node> nodes_;
    std::vector<sim::ProcessId> servers_;  ///< by place - 1
    FlatMap<Link, Trouble> links_;         ///< the disturbed links
    Set members_ = 0;
    std::vector<Set> voters_;  ///< one set for each of Members::possible()
    Set group_ = 0;            ///< all their voters and learners
    sim::SimTime since_;
    bool others_cut_off_ = false;
};

}  // namespace lockstep::properties
