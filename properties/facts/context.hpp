#pragma once

#include "core/base/format.hpp"
#include "core/events/lock_events.hpp"
#include "properties/facts/leadership.hpp"
#include "properties/facts/ledger.hpp"
#include "properties/facts/majority.hpp"
#include "properties/facts/margins.hpp"
#include "properties/facts/members.hpp"
#include "properties/facts/node_map.hpp"
#include "properties/facts/setup.hpp"
#include "properties/facts/stalls.hpp"
#include "properties/facts/worker_ids.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <string>

namespace lockstep::properties {

/// The open sessions. While checkers handle the event that ends a session, they still find the
/// session here.
class Sessions {
public:
    struct Session {
        NodeId client;
        Duration ttl;
    };
    void begin(const events::SessionOpened& e) {
        if (e.session <= latest_) reused_ = latest_;
        open_[e.session] = {e.client, e.ttl};
        latest_ = std::max(latest_, e.session);
    }
    void end(const events::SessionEnded& e) { open_.erase(e.session); }

    const Session* find(SessionId id) const { return open_.find(id); }
    std::size_t size() const { return open_.size(); }
    bool open(SessionId id) const { return open_.contains(id); }
    /// True if the session was opened and has ended, judged by its number alone. Session numbers
    /// rise, because each is the index of the log entry that opened the session.
    bool over(SessionId id) const { return id && id <= latest_ && !open(id); }
    /// True if this number may belong to two sessions. This happens when the service lost its data
    /// and now uses old session numbers again.
    bool ambiguous(SessionId id) const { return id <= reused_; }
    /// The highest session number so far. Zero if no opening was reported.
    SessionId latest() const { return latest_; }
    /// Calls f(SessionId, const Session&) for each open session, oldest first.
    template <class F>
    void for_each(F&& f) const {
        for (const auto& [id, session] : open_) f(id, session);
    }

private:
    FlatMap<SessionId, Session> open_;
    SessionId latest_;
    SessionId reused_;  ///< numbers up to this one may be used twice; zero if there are none
};

/// Finds the locks that a session has held or waited for, without a look at all others.
class LocksOfSessions {
public:
    explicit LocksOfSessions(const Setup& setup) : has_few_(setup.locks.size() <= few) {}

    void on(const Stamp&, const events::Granted& e) { add(e.session, e.lock); }
    void on(const Stamp&, const events::Queued& e) { add(e.session, e.lock); }
    void forget(SessionId session) { used_.erase(session); }
    /// Calls f(LockId, Value&) for these locks, in order, and perhaps for others.
    template <class Value, class F>
    void for_each(SessionId session, NodeMap<LockId, Value>& locks, F&& f) const {
        if (has_few_) return locks.for_each_item(f);
        if (const auto used = used_.find(session); used != used_.end())
            for (const LockId lock : used->second) f(lock, locks[lock]);
    }

private:
    static constexpr std::size_t few = 64;

    void add(SessionId session, LockId lock) {
        if (!has_few_) used_[session].insert(lock);
    }

    const bool has_few_;
    std::map<SessionId, std::set<LockId>> used_;
};

/// State that all checkers share.
struct Context {
    Context(const Setup& s, LedgerPage& page)
        : setup(s), ledger(page), locks_of(s), majority(s), members(s) {}
    Context(const Context&) = delete;
    Context& operator=(const Context&) = delete;

    // Words for evidence. They cite() what they name.
    std::string name(sim::ProcessId id) const {
        cite(id);
        return setup.name_of(id);
    }
    /// The worker of that client that has the session.
    std::string name(sim::ProcessId client, SessionId session) const {
        return worker_name(name(client), setup.workers->of(client, session, setup.group));
    }
    std::string name(LockId lock) const {
        cite(lock);
        return setup.name_of(lock);
    }
    /// "alice (session 5)", or "session 5" if the session is not open.
    std::string whose(SessionId session) const {
        const Sessions::Session* known = sessions.find(session);
        if (!known) return fmt::format("session {}", cite(session));
        return fmt::format("{} (session {})", name(known->client, session), cite(session));
    }
    /// " with token 5", or nothing if the service has no tokens.
    std::string with(FencingToken token) const {
        return setup.has_tokens ? fmt::format(" with token {}", token.value) : "";
    }
    /// " (token 5)", likewise.
    std::string in_brackets(FencingToken token) const {
        return setup.has_tokens ? fmt::format(" (token {})", token.value) : "";
    }

    /// Returns `from + span`, plus the time that hiccups have cost up to `now`. A later hiccup can
    /// move the result further. `limit` is the name under which Margins lists this time limit.
    sim::SimTime due(std::string_view limit, sim::SimTime from, Duration span, sim::SimTime now,
                     const Hindrances::Concerns& which = Hindrances::by_chance) {
        const Hindrances& hindrances = majority.hindrances();
        if (Margins::are_collected()) [[unlikely]]
            Margins::note(limit, now - from - hindrances.withheld(from, now, which), span);
        return now <= later(from, span) ? later(from, span) : hindrances.after(from, span, which);
    }

    const Setup setup;
    LedgerPage& ledger;
    Stalls stalls;
    Sessions sessions;
    LocksOfSessions locks_of;
    Leadership leadership;
    /// Availability updates this after it has judged everything that was due before the change.
    /// SteadyMajority gets each event earlier, so it still sees the old majority.
    Majority majority;
    /// The snapshots of all servers cover the log up to this index, so no disk holds these entries
    /// any more. Kept up to date by RaftLog.
    LogIndex log_floor;
    Members members;
};

/// Formats a span of simulated time for evidence: "1.250000 s".
inline std::string say(Duration d) {
    const std::int64_t us = d.ns / 1'000;
    const char* sign = us < 0 ? "-" : "";
    const std::int64_t size = us < 0 ? -us : us;
    return fmt::format("{}{}.{:06} s", sign, size / 1'000'000, size % 1'000'000);
}
inline std::string say(sim::SimTime t) {
    cite(t);
    return say(Duration{t.ns});
}

}  // namespace lockstep::properties
