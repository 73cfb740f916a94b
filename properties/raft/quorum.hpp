#pragma once

#include "core/events/lock_events.hpp"
#include "core/events/raft_events.hpp"
#include "properties/facts/context.hpp"

#include <string_view>
#include <vector>

namespace lockstep::properties {

/// QUORUM-1 MinorityIsSilent: a leader without a quorum answers no requests. For each answer, a
/// quorum of servers must have a durable entry of the leader's own term. The index of this entry
/// must be at or above the index that the leader had applied. A snapshot that covers this index
/// counts as well. In addition, a leader answers no renewal that it received after it had been
/// replaced.
///
/// It is enough that the entry was durable on a server once, even if the server has removed it
/// since. A server removes an acknowledged entry only if its new leader has this entry.
class Quorum {
public:
    explicit Quorum(Context& context);

    void on(const Stamp&, const events::BecameLeader&);
    void on(const Stamp& stamp, const events::SteppedDown&) { leads_no_more(stamp); }
    void on(const Stamp& stamp, const sim::ProcessStopped&) { leads_no_more(stamp); }
    void on(const Stamp&, const events::Recovered&);
    void on(const Stamp& stamp, const events::LogDurable& e) {
        durable(stamp.process, e.index, e.term);
    }
    void on(const Stamp& stamp, const events::Compacted& e) { covered(stamp.process, e.index); }
    void on(const Stamp& stamp, const events::SnapshotInstalled& e) {
        covered(stamp.process, e.index);
    }
    void on(const Stamp&, const events::Answered&);
    void on(const Stamp&, const events::RenewalReceived&);
    void on(const Stamp&, const events::RenewalAnswered&);
    void on(const Stamp&, const events::SessionEnded&);

private:
    static constexpr std::size_t terms_kept = 256;
    static constexpr std::size_t receipts_kept = 4096;

    /// The highest index of a term that was ever durable on each server, by the server's place - 1.
    struct TermRecord {
        Term term;
        std::vector<LogIndex> durable;
    };
    struct Receipt {
        SessionId session;
        SendingNo sending;
        Term replaced_by;  ///< the higher term that already had a leader; zero if there was none
        sim::SimTime elected;
    };
    struct Server {
        std::size_t place = 0;          ///< from 1; zero if the process is not in the roster
        LogIndex covered;               ///< its snapshot covers the log up to here
        Term leads;                     ///< the term that it leads; zero if it does not lead
        std::vector<Receipt> receipts;  ///< renewals that wait for their answer, oldest first
    };

    /// True if the service reports leaders and durable entries, and the server is in the roster.
    bool judged(const Server& server) const {
        return told_durable_ && highest_ && server.place != 0;
    }
    TermRecord* find(Term term);
    TermRecord& record(Term term);
    void durable(sim::ProcessId server, LogIndex index, Term term);
    void covered(sim::ProcessId server, LogIndex index);
    void leads_no_more(const Stamp&);
    void answers_without_leading(const Stamp&, std::string_view what);

    Context& context_;
    NodeMap<sim::ProcessId, Server> servers_;
    std::vector<sim::ProcessId> members_;  ///< the servers, by place - 1
    std::vector<TermRecord> terms_;        ///< ascending; the latest are needed most
    bool told_durable_ = false;            ///< this service reports what is durable
    Term highest_;                         ///< the highest term that had a leader
    sim::SimTime highest_since_;
};

}  // namespace lockstep::properties
