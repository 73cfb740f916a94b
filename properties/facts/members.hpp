#pragma once

#include "core/events/member_events.hpp"
#include "core/events/raft_events.hpp"
#include "properties/facts/node_map.hpp"
#include "properties/facts/property.hpp"
#include "properties/facts/setup.hpp"

#include <bit>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

namespace lockstep::properties {

/// Who votes in a group whose members can change. It believes only what leaders report when they
/// append a change. Which change is in a server's log follows from where that log ends: an entry of
/// term t has the log of the leader of t before it.
class Members {
public:
    using View = events::MembersChanged;

    explicit Members(const Setup& setup)
        : committed_{{}, setup.first_voters, {}}, first_(committed_), possible_{committed_} {}

    /// False if all servers vote for the whole run. Nothing is recorded then.
    bool can_change() const { return static_cast<bool>(first_.voters); }

    void on(const Stamp& stamp, const events::Appended& e) {
        End& end = ends_[stamp.process];
        // Some libraries store the first entry of a term before they say that they lead.
        if (e.term != end.term && !offices_.contains(e.term))
            offices_[e.term] = {stamp.process, {at(end)}};
        end = {e.index, e.term};
    }
    void on(const Stamp& stamp, const events::Recovered& e) {
        ends_[stamp.process] = {e.last_index, e.last_term};
    }
    void on(const Stamp& stamp, const events::SnapshotInstalled& e) {
        ends_[stamp.process] = {e.index, e.term};
    }
    void on(const Stamp& stamp, const events::BecameLeader& e);
    void on(const Stamp& stamp, const events::MembersChanged& e);
    void on(const Stamp& stamp, const events::CommitAdvanced& e);

    /// The newest members in the server's log. std::nullopt while the log is empty.
    std::optional<View> in_log_of(sim::ProcessId server);
    /// If the last MembersChanged was a new change by a leader: the members before it.
    const std::optional<View>& replaced() const { return replaced_; }
    /// The committed members, and each later change that may still be committed.
    const std::vector<View>& possible() const { return possible_; }
    /// True once after each change of possible().
    bool take_news() { return std::exchange(news_, false); }
    /// The servers that committed entries up to `index` have removed.
    events::ServerSet removed_by(LogIndex index) const;
    /// True if `servers` are a majority of the voters under which the leader of `term` may have
    /// committed `index`.
    bool could_commit(events::ServerSet servers, LogIndex index, Term term) const;

    static bool is_majority(events::ServerSet servers, events::ServerSet voters) {
        return std::popcount(servers.value & voters.value) * 2 > std::popcount(voters.value);
    }

private:
    struct End {
        LogIndex index;
        Term term;
    };
    struct Office {
        sim::ProcessId leader;
        std::vector<View> views;  ///< the members at the election, and then each change
    };

    View at(End entry) const;
    void find_possible();

    View committed_;
    const View first_;
    std::vector<View> possible_;
    End commit_;
    std::map<Term, Office> offices_;
    NodeMap<sim::ProcessId, End> ends_;
    std::optional<View> replaced_;
    std::map<LogIndex, events::ServerSet> removed_;  ///< by the committed change
    bool news_ = false;
};

/// Not reported by any process: Members::possible() has changed with the last event.
struct Regrouped {
    const std::vector<Members::View>* possible;
};

}  // namespace lockstep::properties
