#pragma once

#include "core/lock/table.hpp"
#include "properties/audit/table_audit.hpp"
#include "tools/adversary/raft_checker.hpp"
#include "tools/adversary/stage.hpp"
#include "tools/adversary/table_words.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace lockstep::adversary::kinds {
inline const Promise grant_never_applied{Grant1, "grant-never-applied", harms::as_evidence,
                                         "an answer that names a grant which is not committed"};
}  // namespace lockstep::adversary::kinds

namespace lockstep::adversary {

/// A grant in the committed log.
struct Grant {
    std::size_t lock = 0;  ///< its place in the scenario's locks
    FencingToken token{};
    SessionId session{};
    RequestSeq seq{};
    std::string label{};  ///< the clientId, if the grant was made for an HTTP call
    Moment began{};       ///< when its entry was committed, like the next
    std::optional<Moment> ended{};
    bool expired = false;         ///< it ended because its session expired
    bool hold_ended = false;      ///< it ended because of lease.hold_max
    Duration delay{};             ///< the lock delay that followed its expiry
    bool named = false;           ///< some answer has named it
    sim::SimTime promised{};      ///< an answer has promised it until then
    Moment promised_at{};         ///< of that answer
    std::size_t acquired_by = 0;  ///< the HTTP call that got it, or the first with the same key

    LockId number{};  ///< of its lock, in the table

    bool ended_before(std::uint64_t step) const { return ended && ended->step < step; }
};

struct Lease {
    NodeId client{};
    Duration ttl{};
    Moment began{};
    std::optional<Moment> ended{};
    bool expired = false;
    sim::SimTime promised{};
    std::string label{};   ///< the clientId, if the session was opened for an HTTP call
    Moment promised_at{};  ///< of the answer that gave `promised`
    Duration hold_max{};   ///< the longest limit on holds that an answer has named
};

/// What callers have asked for that could end a grant.
enum class Consent : std::uint8_t {
    None,
    AfterLease,  ///< a revocation that waits
    AtOnce,      ///< a release of this grant, the end of its session, and so on
};

/// Follows the committed log of one group, and judges what happens to each grant that an answer
/// has named. It applies the log to a table of its own, which never restarts or gets a snapshot.
/// It looks only at who holds each lock, so its verdicts do not depend on that table being right.
class GrantChecker {
public:
    using ConsentTo = std::function<Consent(const Grant&)>;

    /// With `modelled`, each entry is also compared with audit::LockModel, which knows no orders.
    GrantChecker(Stage& stage, std::uint32_t group, ConsentTo consent, bool modelled);

    /// Applies what was committed since the last call. Then the server's table must be the one
    /// that the log gives.
    void follow(const RaftChecker& log, NodeId server, const lock::Table& table);

    /// An answer to `caller` names this grant, and promises it until that time. Objects unless the
    /// grant is committed.
    Grant& name(NodeId caller, std::size_t lock, FencingToken token, sim::SimTime until = {});
    /// The same for a session.
    Lease& promise(NodeId caller, SessionId session, sim::SimTime until);

    /// These return null if the committed log has no such thing.
    const Grant* find(std::size_t lock, FencingToken token) const;
    const Lease* find(SessionId session) const;
    /// The lock's grants, oldest first.
    const std::vector<Grant>& grants_of(std::size_t lock) const { return grants_.at(lock); }
    /// The longest TTL of the sessions that began before this step, and have not ended.
    Duration longest_lease_since(std::uint64_t step) const;
    sim::SimTime promised_until() const { return promised_until_; }
    /// How many sessions and locks the committed log has.
    std::size_t table_size() const { return table_.size(); }

    /// Names a session that has not ended, and the last answer that renewed it.
    Clue clue_of_leftover() const;
    /// Names the lock's grant before this one, for which a late request may have been meant.
    Clue clue_of_predecessor(const Grant& grant) const;

    CallOfKey call_of_key;  ///< may be empty
    /// If it is set, it is called after each entry, with the table that the log gives.
    std::function<void(const lock::Table&)> after_entry;

private:
    void follow_entry(const raft::Entry& entry);
    void apply(const raft::Entry& entry);
    Clue clue_of_state(const RaftChecker& log, NodeId server, const lock::Table& table) const;
    void follow_queues();
    void follow_sessions();
    void follow_lock(std::size_t lock);
    void check_new(const Grant& grant);
    void check_end(const Grant& grant);
    void check_end(SessionId id, const Lease& lease);
    std::string text_of(const Grant& grant) const;

    Stage& stage_;
    const std::uint32_t group_;
    const ConsentTo consent_;
    std::optional<audit::TableAudit> audit_;
    lock::Table table_;
    lock::Outcome outcome_;
    ByIndex<std::uint64_t> hashes_;               ///< of the table
    std::vector<std::vector<Grant>> grants_;      ///< by lock
    std::vector<std::vector<SessionId>> queues_;  ///< by lock; only with `audit_`
    std::map<SessionId, Lease> leases_;
    sim::SimTime promised_until_;
};

}  // namespace lockstep::adversary
