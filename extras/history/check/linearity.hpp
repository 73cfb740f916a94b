#pragma once

#include "extras/history/check/open_call.hpp"
#include "extras/history/read/findings.hpp"
#include "extras/history/read/numbering.hpp"
#include "properties/linearizable/linearizable_history.hpp"

#include <cstdint>
#include <map>
#include <string>
#include <unordered_map>
#include <vector>

namespace lockstep::history {

struct Terms;

/// LIN-1: checks whether the calls and answers of each lock have a sequential explanation. The
/// timestamps must come from one clock, because the order of all calls and answers matters. Refused
/// acquires say nothing about the lock here: a history does not tell whether they were refused
/// because somebody held it.
///
/// For some grants, the history does not show their place in the order. Such a grant counts as an
/// acquire with an unknown outcome, and the rest is judged. If the rest is violated, LIN-1 is
/// violated. Otherwise, LIN-1 is undecidable.
class Linearity {
public:
    Linearity(const Terms& terms, Findings& findings, const Numbering& processes,
              const Numbering& locks);

    /// Sets the first time of the history. Evidence counts from there.
    void count_from(std::int64_t first) { first_ = first; }
    void called(OpenCall& call);
    void ended(const OpenCall& call, const End& end);
    void lost(const OpenCall& said);
    void finish(std::int64_t now, std::uint64_t line);
    std::string not_exercised_because() const;

private:
    using SessionId = lockstep::SessionId;

    /// A session that has a name.
    struct Session {
        std::string name;
        std::uint32_t process = 0;  ///< the process that first named the session
        SessionId id;
        std::int64_t until = -1;  ///< when its lease ends; negative if that is not known yet
    };
    struct Held {
        SessionId session;  ///< zero if the lease was for this grant alone and is over
        FencingToken token;
        bool asked = false;      ///< its release was called, but may not have taken effect
        bool releasing = false;  ///< a release was called
    };
    struct Lock {
        bool granted = false;
        bool with_tokens = false;
        std::uint64_t last = 0;
    };

    bool on() const { return reason_.empty() && !over_; }
    sim::SimTime at(std::int64_t time) const;
    /// Returns the session with this name. Creates the session if it is new.
    Session& named(const std::string& session, std::uint32_t process);
    /// Returns nullptr if this is the lease of a single grant.
    Session* session_of(SessionId session);
    bool is_known(const std::string& session) const { return named_.contains(session); }
    Session& add_session(const std::string& name, std::uint32_t process, SessionId id);
    bool of_one_grant(SessionId session) { return session_of(session) == nullptr; }
    /// Returns a new session for one acquire. This is used when the lines name no session.
    SessionId next_lease(std::uint32_t process);
    std::string name_of(SessionId session);
    void renewed(const OpenCall& call, const End& end);
    std::uint64_t key_of(const OpenCall& call) const {
        return std::uint64_t{call.process} << 32 | call.lock;
    }
    void granted(const OpenCall& call, const End& end);
    /// A nested or shared grant, which has no place in the order of the exclusive grants.
    void passed_over(const OpenCall& call, const End& end);
    bool is_told_again(const OpenCall& call, SessionId session, const Lock& lock);
    /// Returns when the lease of a grant ends, or INT64_MAX if that is unknown. If the call opens a
    /// lease, also reports its end to `history_`.
    std::int64_t begin_lease(const OpenCall& call, const End& end, Session* session);
    /// The place of this grant in the order is unknown. `why` gives the reason, and `decided_by`
    /// says what would help.
    void unplaced(const OpenCall& call, const End& end, std::string_view why,
                  std::string_view decided_by);
    std::int64_t promise(SessionId session, std::int64_t from, std::int64_t ttl, std::int64_t now);
    std::int64_t bound(std::int64_t from, std::int64_t ttl) const;
    void lapse(const OpenCall& said, std::uint64_t key, const Held& held);
    /// Checks for an objection. After the first objection, nothing more is judged.
    void look(std::uint64_t line, std::int64_t now);

    const Terms& terms_;
    Findings& findings_;
    const Numbering& processes_;
    const Numbering& locks_;
    properties::lin::History history_;
    std::vector<Session> sessions_;
    std::unordered_map<std::string, std::size_t, TextHash, std::equal_to<>> named_;
    /// Sessions whose name came only with the answer of their first acquire. The key is the number
    /// that their lease got when the acquire was called.
    std::unordered_map<std::uint64_t, std::size_t> adopted_;
    std::map<std::uint64_t, Held> held_;  ///< the last grant by process and lock
    std::uint64_t leases_ = 0;
    std::int64_t first_ = 0;
    std::vector<Lock> per_lock_;
    std::uint64_t told_ = 0;
    std::uint64_t gave_up_line_ = 0;
    bool over_ = false;
    std::string reason_;  ///< why the history is not judged; empty if it is
};

}  // namespace lockstep::history
