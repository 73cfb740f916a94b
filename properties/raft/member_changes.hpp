#pragma once

#include "properties/facts/context.hpp"
#include "properties/facts/design.hpp"

#include <string>

namespace lockstep::kinds {
inline const ViolationKind members_not_in_log{
    Raft9, "members-not-in-log", {.rule = properties::Rule::MembersFollowTheLog}};
inline const ViolationKind change_before_own_commit{
    Raft9, "change-before-own-commit", {.rule = properties::Rule::OneChangeAtATime}};
inline const ViolationKind two_changes_at_once{
    Raft9, "two-changes-at-once", {.rule = properties::Rule::OneChangeAtATime}};
inline const ViolationKind voters_jump{
    Raft9, "voters-jump", {.rule = properties::Rule::OneChangeAtATime}};
}  // namespace lockstep::kinds

namespace lockstep::properties {

/// RAFT-9 SafeMembership (Ongaro's thesis, §4.1 and §4.2). Any two majorities that can decide must
/// overlap. So a leader changes one voter at a time, and only after the last change and an entry of
/// its own term are committed. Each server counts on the newest members in its log.
class MemberChanges {
public:
    explicit MemberChanges(Context& context) : context_(context) {}

    void on(const Stamp& stamp, const events::MembersChanged& e);
    void on(const Stamp& stamp, const events::BecameLeader& /*e*/);
    void on(const Stamp& stamp, const events::CommitAdvanced& e) {
        if (context_.members.can_change() && e.as_leader)
            servers_[stamp.process].committed = e.index;
    }
    void on(const Stamp& stamp, const events::LogDurable& /*e*/) {
        if (context_.members.can_change()) follows_log(stamp);
    }
    void on(const Stamp& stamp, const events::Recovered& /*e*/) { servers_[stamp.process] = {}; }
    void on(const Stamp& stamp, const sim::ProcessStopped& /*e*/) { silent(stamp); }
    void on(const Stamp& stamp, const events::LogMissing& /*e*/) { silent(stamp); }
    void on(const Stamp& /*stamp*/, const sim::AssumptionBroken& e) {
        servers_sound_ = servers_sound_ && e.kind != sim::ProcessKind::Server;
    }

private:
    struct Server {
        Members::View counts_on{};
        LogIndex committed;  ///< as the leader of its current term
        sim::SimTime silent_since = sim::SimTime::never();
    };

    void silent(const Stamp& stamp);
    void follows_log(const Stamp& stamp);
    void check_change(const Stamp& stamp, const Members::View& before, const Members::View& now);
    bool leaves_no_majority(const Stamp& stamp, events::ServerSet voters);
    std::string names(events::ServerSet servers) const;

    Context& context_;
    NodeMap<sim::ProcessId, Server> servers_;
    bool servers_sound_ = true;  ///< no clock or disk of a server has broken an assumption
};

}  // namespace lockstep::properties
