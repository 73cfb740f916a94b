#pragma once

#include "core/events/client_events.hpp"
#include "properties/facts/context.hpp"

#include <algorithm>
#include <vector>

namespace lockstep::properties {

/// BELIEF-1 TruthfulDeadline and ACT-1 ActsInTime: what clients believe about their locks, over
/// simulated time.
///
/// A belief begins when the client tells its application about the grant. It ends with the first of
/// these: the application calls release or close, the application learns that it lost the lock, the
/// client crashes, or the deadline of the session or of the grant passes in simulated time. When a
/// deadline has passed, the client must soon tell its application about the loss. One process may
/// run several clients. Their sessions tell them apart.
class Beliefs {
public:
    explicit Beliefs(Context& context) : context_(context) {}

    void on(const Stamp&, const events::GrantTold&);
    void on(const Stamp& stamp, const events::MayActAsked& e) {
        context_.ledger.checked(PropertyId::Act1);
        if (e.yes && (e.now >= e.deadline || passed(stamp.process, e.session))) [[unlikely]]
            acted_late(stamp, e);
    }
    /// A passed deadline is final: no renewal may move it, except with Setup::suspends_holds.
    void on(const Stamp& stamp, const events::DeadlineMoved& e) {
        if (passed(stamp.process, e.session)) [[unlikely]]
            revived(stamp, e);
    }
    void on(const Stamp&, const events::ReleaseCalled&);
    void on(const Stamp&, const events::CloseCalled&);
    void on(const Stamp&, const events::LossTold&);
    void on(const Stamp&, const sim::ProcessStopped&);
    void on(const Stamp&, const sim::DeadlinePassed&);
    void on(const Stamp&, const sim::Paused&);
    void on(const Stamp&, const sim::Resumed&);
    void finish(const Stamp&);

private:
    struct Belief {
        LockId lock;
        sim::ProcessId client;
        SessionId session;
        FencingToken token;
        LocalTime deadline;  ///< as the application learned it, on the client's own clock
        sim::SimTime since;
        /// The deadline has passed, but the application does not know it yet.
        bool over = false;
        /// When the application must know that its deadline passed; SimTime::never() while the
        /// client is paused.
        sim::SimTime news_due;
        sim::SimTime over_since;
    };
    struct Lock {
        /// The client that learned of a grant last; zero if none did yet.
        sim::ProcessId last_client;
        SessionId last_session;
    };
    static constexpr std::size_t passed_kept = 512;
    struct Client {
        /// Sessions whose deadlines have passed, ascending; only the latest.
        std::vector<SessionId> passed;
    };

    /// True if the deadline of this session has passed at this client. Returns false if two
    /// sessions may have this number, because the deadline may belong to the other session.
    bool passed(sim::ProcessId client, SessionId session) {
        const std::vector<SessionId>& all = clients_[client].passed;
        return !all.empty() && session <= all.back() && std::ranges::binary_search(all, session) &&
               !context_.sessions.ambiguous(session);
    }
    static bool rivals(const Belief& a, const Belief& b) {
        return a.lock == b.lock && (a.client != b.client || a.session != b.session);
    }
    void over(const Stamp&, Belief&);
    void grant_over(const Stamp&, std::uint64_t key);

    void begin(const Stamp&, const Belief&);
    void overlap(const Stamp&, const Belief& older, const Belief& newer);
    void acted_late(const Stamp&, const events::MayActAsked&);
    void revived(const Stamp&, const events::DeadlineMoved&);
    /// Removes the beliefs for which `ends` returns true. If the application should have learned of
    /// a passed deadline by now, the news came too late.
    template <class Ends>
    void end(const Stamp&, Ends&& ends);
    void news_in_time(const Stamp&, const Belief&);

    Context& context_;
    std::vector<Belief> beliefs_;  ///< of all clients, in the order in which they began
    NodeMap<LockId, Lock> locks_;
    NodeMap<sim::ProcessId, Client> clients_;
};

}  // namespace lockstep::properties
