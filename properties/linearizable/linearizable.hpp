#pragma once

#include "core/events/client_events.hpp"
#include "core/events/lock_events.hpp"
#include "properties/facts/context.hpp"
#include "properties/linearizable/linearizable_history.hpp"

#include <vector>

namespace lockstep::properties {

/// LIN-1 Linearizable: checks the history of the calls of clients and their answers. It uses two
/// facts from servers: to whom a session belongs, with its TTL, and which renewals were answered.
/// The bounds of the leases depend on them, as in LOCK-3.
///
/// The outcome of a call is unknown if the client crashed or lost its session before the answer
/// came. An acquire that timed out is being cancelled: the lock may have been granted and released
/// at any time. A session may end as soon as its client closes it or its deadline passes, since the
/// client closes it then. If a server's clock ran at a wrong rate, LOCK-3 allows a session to end
/// at any time.
class Linearizable {
public:
    explicit Linearizable(Context& context);

    void on(const Stamp&, const events::OpenSent&);
    void on(const Stamp&, const events::RenewalSent&);
    void on(const Stamp&, const events::RenewalAnswered&);
    void on(const Stamp&, const events::SessionOpened&);
    void on(const Stamp&, const events::SessionEnded&);
    void on(const Stamp&, const events::SessionTold&);
    void on(const Stamp&, const events::AcquireCalled&);
    void on(const Stamp&, const events::GrantTold&);
    void on(const Stamp&, const events::AcquireReturned&);
    void on(const Stamp&, const events::ReleaseCalled&);
    void on(const Stamp&, const events::ReleaseReturned&);
    void on(const Stamp&, const events::LossTold&);
    void on(const Stamp&, const events::CloseCalled&);
    void on(const Stamp&, const events::SessionOverTold&);
    void on(const Stamp&, const sim::DeadlinePassed&);
    void on(const Stamp&, const sim::ProcessStopped&);
    void on(const Stamp&, const sim::AssumptionBroken&);
    void finish(const Stamp&);

private:
    struct Opening {
        Nonce nonce;
        sim::SimTime sent;
    };
    struct Sending {
        SessionId session;
        SendingNo number;
        sim::SimTime at;
    };
    struct Open {
        lin::CallId call;
        SessionId session;
        LockId lock;
        RequestSeq seq;      ///< the acquire's; zero for a release
        FencingToken token;  ///< the token to release; zero for an acquire
    };
    /// The latest renewals of a client, its sessions in this life, and its calls without an
    /// outcome.
    struct Client {
        static constexpr std::size_t kept = 128;
        std::vector<Sending> sendings;  ///< by number modulo `kept`
        std::vector<Opening> openings;
        FlatMap<SessionId, bool> sessions;  ///< true if the session serves a single acquire
        std::vector<Open> open;
    };
    struct Lease {
        Duration ttl;
        bool is_told = false;  ///< a client knows of the session
    };

    /// The place of a grant in the order of grants. This is its token. For a lock without tokens,
    /// it is the number of the grant, with gaps for grants that no client learned of.
    FencingToken place_of(FencingToken token) const {
        return context_.setup.has_tokens ? token : FencingToken(token.value << 20);
    }
    void promise(const Stamp&, SessionId, sim::SimTime sent, Duration ttl);
    /// The client no longer needs the session, and tells the service.
    void give_up(const Stamp&, SessionId);
    /// No more calls come from a session that serves a single acquire.
    void forget_if_single(const Stamp&, SessionId);
    /// Forgets the releases of a lost session. Nobody waits for their answers.
    void drop_releases(const Stamp&, SessionId);
    bool judged();
    void object(const Stamp&);

    Context& context_;
    lin::History history_;
    NodeMap<sim::ProcessId, Client> clients_;
    FlatMap<SessionId, Lease> leases_;  ///< sessions that are not known to be over
    std::uint64_t explained_ = 0;
    /// Clients may learn of grants without tokens in a different order.
    bool order_unsure_ = false;
    bool objected_ = false;
};

}  // namespace lockstep::properties
