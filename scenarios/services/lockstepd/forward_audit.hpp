#pragma once

#include "core/node/ask.hpp"
#include "core/node/node.hpp"
#include "scenarios/services/lockstepd/calls.hpp"

#include <cstdint>
#include <map>

namespace lockstep::services::lockstepd {

/// Asserts what a node asks of leaders on other servers, and when it asks again. It cannot see the
/// asks that stay within a leader.
class ForwardAudit {
public:
    explicit ForwardAudit(const node::Node& node) : node_(node), config_(node.config()) {}

    /// The node has taken the call, and gave it this key.
    void opened(std::uint64_t key, const Call& call, LocalTime now);
    void closed(std::uint64_t key, const node::Response& response);
    /// Call this before the node gets the reply.
    void received(const node::Reply& reply, LocalTime now);
    void sent(NodeId leader, std::uint32_t group, const node::Ask& ask, LocalTime now);
    void was_reset(NodeId peer, LocalTime now);
    /// Call this at the end of each step.
    void check_timer();

private:
    /// What one call has sent to the leader of one group.
    struct Part {
        NodeId leader;  ///< zero: the times below are not known
        Term term;
        std::uint64_t newest = 0;  ///< the id of the last sending
        bool answered = false;     ///< the last sending has its answer
        bool over = false;
        LocalTime earliest;  ///< for the next sending
        LocalTime latest;
    };
    struct Open {
        Verb verb = Verb::Health;
        events::ChangeKind change{};
        LocalTime began;
        LocalTime wait_until;
        int calls = 0;
        bool shared = false;  ///< several calls have had this key, so their asks are mixed up
        bool local = false;   ///< it may have asked its own node
        bool heard = false;   ///< a leader has answered more than "not now"
        bool acted = false;   ///< a leader has changed something for it
        bool yields = false;  ///< its leader is overloaded, so it must end in this step
        std::map<std::uint32_t, Part> parts;
    };
    struct Sending {
        std::uint64_t key;
        std::uint32_t group;
    };

    bool is_followed(const Part& part, std::uint32_t group) const;
    bool ends_change(const Open& call, const node::Reply& reply, LocalTime now) const;
    void check_reads(Verb verb) const;

    const node::Node& node_;
    const node::Config& config_;
    std::map<std::uint64_t, Open> open_;         ///< by key
    std::map<std::uint64_t, Sending> sendings_;  ///< that are not answered, by id
    LocalTime reset_at_ = LocalTime::never();    ///< of any link
};

}  // namespace lockstep::services::lockstepd
