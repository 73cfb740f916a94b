#pragma once

#include "core/events/event.hpp"
#include "core/node/effects.hpp"
#include "scenarios/format/resolve.hpp"
#include "scenarios/services/lockstepd/audit/evidence.hpp"
#include "scenarios/services/lockstepd/calls.hpp"
#include "scenarios/services/raft/groups.hpp"
#include "scenarios/services/raft/raft_service.hpp"
#include "scenarios/world/recorder.hpp"
#include "sim/process.hpp"

#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace lockstep::services::lockstepd {

/// In events, each session makes one request.
inline constexpr RequestSeq only_seq{1};

/// A wait or grant in the replicated table.
struct Claim {
    enum class End : std::uint8_t { None, Released, Withdrawn, WithSession };

    AskId ask;  ///< zero if no call explains the claim
    LockId lock;
    SessionId session;  ///< in the table
    SessionId number;   ///< of the session that stands for the claim in events
    sim::SimTime began;
    FencingToken token{};
    sim::SimTime granted = sim::SimTime::never();
    sim::SimTime ended = sim::SimTime::never();
    End end = End::None;
    bool reported_told = false;

    bool over() const { return end != End::None; }
};

/// Follows what the servers apply, and reports it in the terms of the clients.
///
/// Properties compare the events of clients and servers by their sessions. But an HTTP caller
/// learns no session, and the table's session belongs to the server that took the call. So each
/// acquire gets a session number when it begins, as with world::Reporter, and the table's events
/// are reported with that number. The log entry says whose acquire it is, and for which lock.
class Claims {
public:
    struct Ask {
        struct Number {
            SessionId session;
            bool open = true;  ///< its AcquireReturned is still to come
            bool free = true;  ///< a claim may still get it
            const Claim* claim = nullptr;
        };
        sim::ProcessId caller;
        LockId lock;
        std::string client;
        bool has_key = false;
        std::vector<Number> numbers{};
        std::vector<const Claim*> claims{};
        std::vector<SessionId> sessions{};  ///< that it has opened
        sim::SimTime used{};                ///< by a caller or by the table, for the last time
    };
    struct Lock {
        std::vector<Claim*> grants;  ///< oldest first
        std::vector<const Claim*> queue;
        bool delayed = false;
        sim::SimTime changed;

        const Claim* holder() const {
            return grants.empty() || grants.back()->over() ? nullptr : grants.back();
        }
    };
    struct Session {
        std::vector<Claim*> claims;  ///< that are not over
        std::map<Term, sim::SimTime> proposed;
        sim::SimTime ended = sim::SimTime::never();
        sim::SimTime expired = sim::SimTime::never();  ///< when a leader decided that
        AskId ask{};                                   ///< that has opened it
    };
    class Listener {
    public:
        virtual ~Listener() = default;
        /// The claim has begun, was granted, or has ended.
        virtual void on_change(const Claim& claim) = 0;
        /// The session has begun or ended.
        virtual void on_session(SessionId id, const Session& session) = 0;
        virtual void on_expiry(SessionId id, const Session& session) = 0;
        /// The ask is about to be forgotten, with its claims and sessions.
        virtual void forget(AskId id, const Ask& ask) = 0;
    };

    Claims(const scenario::Resolved& settings, world::Recorder& recorder, const Groups& groups,
           Listener& listener, Evidence& evidence);

    // For clients.
    AskId new_ask(sim::ProcessId caller, const Call& call);
    /// Reports AcquireCalled. An ask may begin again after its end.
    void begin(sim::ProcessId caller, const Call& acquire, Duration wait);
    /// Call this for each sending of a call. It brings a forgotten ask back.
    Ask& use(sim::ProcessId caller, const Call& call);
    /// Reports AcquireReturned, and returns its outcome. `answer` is that of the last call. `told`:
    /// the caller has reported GrantTold.
    events::AcquireOutcome end(const Call& call, const Answer& answer, bool told);
    /// Returns the session under which the caller reports that it has learned of this grant.
    SessionId number_of(AskId ask, FencingToken token);
    /// True if the acquire with this session has not returned.
    bool is_open(AskId ask, SessionId number) const;
    SendingNo new_sending() { return last_sending_ = last_sending_.next(); }
    void emit(sim::ProcessId process, LockId lock, const events::Event& event);

    // For servers.
    void name_key(std::uint64_t key, AskId ask) { ask_of_key_[key] = ask; }
    void take(const node::Effects::Write& write);
    void take(const sim::Process& server, const node::Effects::Report& report);

    /// True if there are enough new asks to pay for forget().
    bool has_grown() const { return asks_.size() >= forget_at_; }
    /// Forgets the asks that were over before this time, except those in `open`, and the log
    /// entries from before then. No message of that age may still be on its way. Each lock keeps
    /// its last two grants.
    void forget(sim::SimTime before, const std::set<AskId>& open);
    /// How often forget() has run.
    std::uint64_t sweeps() const { return sweeps_; }
    bool knows(AskId ask) const { return asks_.contains(ask); }

    /// For a forgotten ask, returns the one that stands for none.
    const Ask& operator[](AskId ask) const;
    const Lock& operator[](LockId lock) const { return locks_[lock.value]; }
    /// These return nullptr if there is none.
    const Session* session(SessionId id) const;
    const Claim* grant(LockId lock, FencingToken token) const;
    const Claim* latest_grant(LockId lock, std::size_t skipped) const;
    /// Zero for another name than those of the scenario.
    LockId lock_called(std::string_view name) const;
    /// When the quiet time of the last restored group ended. Zero in a new cluster.
    sim::SimTime quiet_until() const { return quiet_groups_ > 0 ? sim::SimTime::never() : quiet_; }

private:
    /// What a log entry says, if it is an order.
    struct Entry {
        std::uint64_t key = 0;
        LockId lock;
        bool is_order = false;
        sim::SimTime written{};
    };
    /// The report that is being translated.
    struct Source {
        sim::ProcessId server;
        std::uint32_t group = 0;
        sim::SimTime now;
        Entry entry;         ///< that was applied last
        bool first = false;  ///< no other replica has applied that entry before
        LogIndex index{};    ///< of `entry`
    };

    void pass(const events::Event& event);
    void on(const events::Applied& e);
    void on(const events::SessionOpened& e);
    void on(const events::Queued& e);
    void on(const events::Granted& e);
    void on(const events::Released& e);
    void on(const events::Cancelled& e);
    void on(const events::SessionEnded& e);
    void on(events::DelayStarted e);
    void on(events::DelayEnded e);
    void on(const events::ExpiryProposed& e);
    template <class E>
    void pass_for_each_claim(E e);

    Claim* find_claim(SessionId session, LockId number);
    Claim& add_claim(SessionId session, LockId number);
    LockId lock_numbered(LockId number) { return lock_of_number_[{source_.group, number}]; }
    template <class E>
    void pass_for(const Claim& claim, E e);
    SessionId number_for_claim(AskId id, LockId lock);
    SessionId call(sim::ProcessId caller, LockId lock, Duration wait);
    void end_claim(Claim& claim, Claim::End end);
    AskId ask_of_entry() const;
    bool is_over(const Ask& ask, sim::SimTime before) const;

    world::Recorder& recorder_;
    const Groups& groups_;
    Listener& listener_;
    Evidence& evidence_;
    std::map<std::string, LockId, std::less<>> lock_ids_;
    std::vector<FirstApplier> appliers_;  ///< by group
    Source source_;
    std::map<AskId, Ask> asks_;  ///< the id zero stands for none
    AskId last_ask_;
    std::size_t forget_at_ = 1'000;
    std::uint64_t sweeps_ = 0;
    std::list<Claim> claims_;
    std::vector<Lock> locks_;  ///< by id
    std::map<SessionId, Session> sessions_;
    /// Of all logs. Indices differ between groups (Groups::first_index).
    std::map<Term, std::map<LogIndex, Entry>> entries_;
    /// By group, and by the number that the table has given the lock.
    std::map<std::pair<std::uint32_t, LockId>, LockId> lock_of_number_;
    std::map<std::uint64_t, AskId> ask_of_key_;
    SessionId last_number_;
    SendingNo last_sending_;
    std::uint32_t quiet_groups_;
    sim::SimTime quiet_;
};

}  // namespace lockstep::services::lockstepd
