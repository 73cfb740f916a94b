#pragma once

#include "core/events/raft_events.hpp"
#include "properties/facts/context.hpp"
#include "properties/facts/design.hpp"

namespace lockstep::kinds {
inline const ViolationKind leader_without_votes{
    Raft8,
    "leader-without-votes",
    {.fits_topic = true, .rule = properties::Rule::QuorumsAreMajorities}};
}  // namespace lockstep::kinds

namespace lockstep::properties {

/// RAFT-1 ElectionSafety, RAFT-6 OneVotePerTerm and RAFT-8 ElectedByMajority (Raft, section 5.2).
class RaftElections {
public:
    explicit RaftElections(Context& context);

    void on(const Stamp&, const events::BecameLeader&);
    void on(const Stamp& stamp, const events::VoteCast& e) { voted(stamp, e.term, e.candidate); }
    void on(const Stamp& stamp, const events::Recovered& e) {
        if (e.vote) voted(stamp, e.term, e.vote);
    }

private:
    /// Older terms are forgotten, because nothing can contradict them any more.
    static constexpr std::size_t terms_kept = 512;

    struct Vote {
        NodeId candidate;
        Stamp stamp;
    };
    void voted(const Stamp&, Term term, NodeId candidate);
    void by_majority(const Stamp&, Term term);

    Context& context_;
    std::vector<sim::ProcessId> servers_;
    FlatMap<Term, Stamp> leaders_;
    NodeMap<sim::ProcessId, FlatMap<Term, Vote>> votes_;  ///< of each server, over all its lives
    bool told_votes_ = false;                             ///< this service reports votes
};

}  // namespace lockstep::properties
