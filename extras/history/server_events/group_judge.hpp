#pragma once

#include "extras/history/server_events/event_reader.hpp"
#include "properties/suite.hpp"

#include <cstdint>
#include <map>
#include <tuple>
#include <vector>

namespace lockstep::history {

/// Passes the events of one Raft group to the simulator's properties, in the form that these know.
///
/// HTTP callers report nothing, so one imagined caller stands for all. It sends each call at the
/// moment when a leader receives it, and learns of each grant that a leader applies. That is
/// stricter than the truth, and servers must satisfy it: they cannot know how slow the network is.
class GroupJudge {
public:
    /// Member 1 is the only voter at first. `first` is the time of the first event.
    GroupJudge(const std::vector<NodeId>& members, LocalTime first, properties::Ledger& ledger);

    void on(const ServerEvent& reported);
    void finish() { suite_.finish(now_); }

private:
    struct Member {
        LocalTime life;
        std::uint32_t lives = 0;
        Term leads;  ///< zero if it does not lead
        LogIndex applying;
        std::size_t effects = 0;  ///< how many events it has reported for applying that entry
        /// Its unanswered renewals, by session, sender and number, with their new numbers.
        std::multimap<std::tuple<SessionId, NodeId, SendingNo>, SendingNo> renewals;
    };
    struct Entry {
        Term term;
        sim::SimTime appended;    ///< by the leader of `term`
        std::uint64_t state = 0;  ///< the hash after the entry was last applied
        std::size_t effects = 0;  ///< how many events of applying it were passed on
    };

    void note_life(const events::Life& life);
    bool is_repeated(const events::Event& event);
    void pass(NodeId process, const events::Event& event);
    void translate(const events::BecameLeader& event);
    void translate(const events::SteppedDown& event);
    void translate(const events::Appended& event);
    void translate(const events::Applied& event);
    void translate(events::SessionOpened event);
    void translate(events::RenewalReceived event);
    void translate(events::RenewalAnswered event);
    void translate(const events::Granted& event);
    template <class Event>
    void translate(const Event& event) {
        pass(member_, event);
    }

    properties::Suite suite_;
    LocalTime first_;
    sim::SimTime now_;
    NodeId member_;  ///< who has reported the current event
    std::uint64_t ordinal_ = 0;
    SendingNo sendings_;
    std::map<NodeId, Member> members_;
    std::map<LogIndex, Entry> entries_;
};

}  // namespace lockstep::history
