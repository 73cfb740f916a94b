#pragma once

#include "core/base/tree_map.hpp"
#include "core/events/client_events.hpp"
#include "core/events/lock_events.hpp"
#include "properties/facts/context.hpp"

#include <array>

namespace lockstep::kinds {
inline const ViolationKind false_limit{Grant2, "false-limit"};
inline const ViolationKind renewal_refused{Avail1, "renewal-refused"};
inline const ViolationKind usually_late{Avail1, "usually-late"};
}  // namespace lockstep::kinds

namespace lockstep::properties {

/// The parts of AVAIL-1 and GRANT-2 that allow no slack:
///
/// * While nothing is disturbed, nearly all renewals and releases take no longer than the network
/// and the disks need.
/// * However busy a leader is, it takes one renewal of each session.
/// * A client refuses an acquire for too many open requests only if some can still be open.
class Promptness {
public:
    explicit Promptness(Context& context) : context_(context) {}

    void on(const Stamp&, const events::RenewalSent&);
    void on(const Stamp&, const events::DeadlineMoved&);
    void on(const Stamp&, const events::ReleaseCalled&);
    void on(const Stamp&, const events::ReleaseReturned&);
    void on(const Stamp&, const events::AcquireCalled&);
    void on(const Stamp&, const events::AcquireReturned&);
    void on(const Stamp&, const events::CancelSent&);
    void on(const Stamp&, const events::RenewalReceived&);
    void on(const Stamp&, const events::RenewalAnswered&);
    void on(const Stamp&, const events::LimitMet&);
    void on(const Stamp&, const events::SessionOpened& e) { sessions_[e.session] = {}; }
    void on(const Stamp&, const events::SessionEnded& e) { sessions_.erase(e.session); }
    void on(const Stamp&, const events::SessionTold&);
    void on(const Stamp&, const events::CloseCalled&);
    void on(const Stamp&, const sim::AssumptionBroken& e) {
        sound_ = sound_ && e.kind == sim::ProcessKind::Resource;
    }
    void finish(const Stamp&);

private:
    struct Session {
        sim::SimTime renewal_sent;    ///< the oldest without an answer; zero if there is none
        sim::SimTime release_called;  ///< of `released`, the last grant that the client gave up
        FencingToken released;
        std::uint64_t acquire_ordinal = 0;  ///< of the last AcquireCalled
        sim::SimTime last_call;             ///< of anything that the client sends to the service
        sim::SimTime call_before;           ///< `last_call` before the last acquire
        Term received_in;  ///< this term's leader has not answered the renewal `received` yet
        SendingNo received;
    };
    struct Tally {
        const char* what;
        std::uint64_t all = 0;
        std::uint64_t late = 0;
        Stamp last_late{};
    };

    /// True if nothing has disturbed the client or a server from well before `since` until now.
    bool fault_free(sim::ProcessId client, sim::SimTime since);
    void count(const Stamp&, Tally&, sim::SimTime called);

    Context& context_;
    TreeMap<SessionId, Session> sessions_;
    NodeMap<sim::ProcessId, sim::SimTime> turned_away_;  ///< when each client last got Busy
    Tally renewals_{"renewals"};
    Tally releases_{"releases"};
    bool sound_ = true;  ///< no assumption was broken
};

}  // namespace lockstep::properties
