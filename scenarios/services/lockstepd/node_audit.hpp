#pragma once

#include "core/node/node.hpp"
#include "scenarios/services/lockstepd/forward_audit.hpp"
#include "scenarios/services/lockstepd/scene.hpp"
#include "sim/process.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <utility>
#include <vector>

namespace lockstep::services::lockstepd {

/// Asserts that a node leaves no work undone: it answers its peers, keeps its limits, corrects its
/// address, and hands leadership over before it stops. Timeouts hide most of this from callers.
class NodeAudit {
public:
    NodeAudit(node::Node& node, sim::Process& process, Scene& scene);

    void before_call(node::CallId id, const Call& call);
    void before_frame(const Blob& frame);
    void before_leave();
    void after_reset(NodeId peer);
    /// Call this last in each step, with the effects of that step.
    void after(std::span<const node::Effects::Frame> frames,
               std::span<const node::Effects::Answer> answers,
               std::span<const node::Effects::Report> reports);

private:
    struct Group {
        Term term;                                         ///< in which the node leads, or zero
        std::set<std::pair<NodeId, std::uint64_t>> asks;   ///< that it has not answered
        bool has_successor = false;                        ///< when it was told to leave
        bool hands_over = false;                           ///< to that successor
        bool moved = false;                                ///< a log has had another address for it
        sim::SimTime wrong_since = sim::SimTime::never();  ///< its newest members have one
    };
    struct Arrival {
        node::CallId id;
        Call call;
        bool over_limit = false;
    };

    const raft::Replica& replica(std::uint32_t group) const {
        return node_.server(group).replica();
    }
    std::optional<node::Letter> read(const Blob& frame, NodeId receiver) const;
    void try_stale(node::Letter letter);
    void take(const node::Effects::Frame& frame);
    void take(const node::Effects::Report& report);
    void follow_members(std::uint32_t group);
    void check_admission(const Arrival& arrival, std::span<const node::Effects::Answer> answers);
    void check_asks(std::uint32_t group);
    void check_address(std::uint32_t group) const;
    void check_leave();
    void check_early_tick();

    node::Node& node_;
    sim::Process& process_;
    Scene& scene_;
    ForwardAudit forwards_;
    std::vector<Group> groups_;
    std::map<node::CallId, std::uint64_t> keys_;  ///< of the open calls
    std::set<node::CallId> doomed_;   ///< changes for a server that this node knew to be removed
    std::optional<Arrival> arrival_;  ///< in this step
    std::optional<std::uint64_t> too_early_;    ///< the ask of this step must be turned away
    std::optional<std::uint64_t> has_room_;     ///< for the order that the ask of this step has
    std::optional<std::uint64_t> unconfirmed_;  ///< this step's ask, which needs a peer's answer
    bool leaving_ = false;
};

}  // namespace lockstep::services::lockstepd
