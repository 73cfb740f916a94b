#pragma once

#include "core/events/event.hpp"
#include "properties/facts/stalls.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <utility>
#include <vector>

namespace lockstep::properties {

/// Who waits for a lock, who holds it, who leads and who is paused. Meters and stories take these
/// facts from here. Checkers of safety do not, because they must be independent.
class RunState {
public:
    /// A hold begins and ends at the service and at its client, usually at different times.
    enum class Side : std::uint8_t { Client, Service };
    enum class Reason : std::uint8_t {
        None,  ///< it has not ended
        Released,
        Closed,
        Unwanted,   ///< the client had stopped waiting
        TimeLimit,  ///< lease.hold_max; the lease goes on
        Lost,       ///< the lease is over, or another session has got the lock
        Crash,
    };
    struct End {
        Reason reason = Reason::None;
        Stamp stamp{};

        explicit operator bool() const { return reason != Reason::None; }
    };
    /// An acquire that has not returned.
    struct Wait {
        sim::ProcessId client;
        std::uint32_t group;  ///< each Raft group numbers its own sessions
        events::AcquireCalled call;
        sim::SimTime since;
    };
    struct Hold {
        sim::ProcessId client;  ///< zero if nobody waited for the grant, or has learned of it
        std::uint32_t group;
        SessionId session;
        LockId lock;
        FencingToken token;
        std::optional<Stamp> granted{};  ///< some services report no grants
        std::optional<Stamp> told{};
        /// Its deadline has passed, which the client may not know yet. A grace period can save it.
        std::optional<Stamp> suspended{};
        bool is_past_saving = false;  ///< that was the deadline of the grant, not of the session
        End at_client{};
        End at_service{};

        // NOLINTNEXTLINE(bugprone-unchecked-optional-access): a hold begins with one of the two
        const Stamp& began() const { return granted ? *granted : told.value(); }
        bool is_believed() const { return told && !at_client; }
        bool is_granted() const { return granted && !at_service; }
        /// True if its end on this side was the first that took it from a client that knew of it.
        bool is_interrupted_at(Side side) const;
    };

    /// Each call comes after the state has changed.
    class Listener {
    public:
        virtual ~Listener() = default;
        virtual void on_wait(const Stamp& /*stamp*/, const Wait& /*wait*/) {}
        /// There is no outcome if the client has crashed, or closed its session.
        virtual void on_wait_end(const Stamp& /*stamp*/, const Wait& /*wait*/,
                                 std::optional<events::AcquireOutcome> /*outcome*/) {}
        /// The client has learned of its grant.
        virtual void on_hold(const Stamp& /*stamp*/, const Hold& /*hold*/) {}
        /// Hold::suspended was set or cleared.
        virtual void on_suspension(const Stamp& /*stamp*/, const Hold& /*hold*/) {}
        virtual void on_hold_end(const Stamp& /*stamp*/, const Hold& /*hold*/, Side /*side*/) {}
        /// See holder(). This comes once for a hold, whichever events a service reports.
        virtual void on_holder_gone(const Stamp& /*stamp*/, const Hold& /*hold*/, Reason /*why*/) {}
        virtual void on_failover(const Stamp& /*stamp*/, sim::ProcessId /*old_leader*/) {}

    protected:
        const RunState& state() const { return *state_; }

    private:
        friend RunState;
        const RunState* state_ = nullptr;
    };

    using Key = std::pair<SessionId, LockId>;
    enum class EndedHolds : std::uint8_t { Forgotten, Kept };

    explicit RunState(EndedHolds ended = EndedHolds::Forgotten) : ended_(ended) {}
    RunState(const RunState&) = delete;
    RunState& operator=(const RunState&) = delete;
    RunState(RunState&&) = delete;
    RunState& operator=(RunState&&) = delete;
    ~RunState() = default;

    void add(Listener& listener);
    void on(const GroupStamp& stamp, const events::Event& event);
    void on(const GroupStamp& stamp, const sim::WorldEvent& event);
    /// False for the kinds of events that change nothing here.
    static bool reads(std::size_t kind);

    const std::multimap<Key, Wait>& waits() const { return waits_; }
    const std::multimap<Key, Hold>& holds() const { return holds_; }
    std::span<const Wait* const> waits_of(sim::ProcessId client) const;
    /// Those that have not ended at the client.
    std::span<const Hold* const> holds_of(sim::ProcessId client) const;
    std::vector<const Hold*> holds_of(SessionId session, std::uint32_t group) const;
    const Hold* find(LockId lock, SessionId session, FencingToken token) const;
    /// A client holds a lock from its grant on, even before it knows that. It stops when it gives
    /// the lock up, crashes or learns of its loss, when the service takes the lock from it, or when
    /// another session gets the lock. Returns null if nobody holds it.
    const Hold* holder(LockId lock) const;

    const Stalls& stalls() const { return stalls_; }
    /// A client is not healthy after its clock has broken an assumption. Nor is it during a stall,
    /// or for `after_stall` afterwards.
    bool is_healthy(sim::ProcessId client, sim::SimTime now, Duration after_stall) const;

    /// The leader of the highest term. Zero if it has stepped down or stopped.
    sim::ProcessId leader(std::uint32_t group) const;
    /// In a failover, another server takes over, and the old leader has not handed leadership to
    /// it. Returns the old leader if this election would be one, or else zero.
    sim::ProcessId failover_from(std::uint32_t group, sim::ProcessId server, Term term) const;

private:
    struct Client {
        std::vector<Wait*> waits;
        std::vector<Hold*> holds;
        bool has_broken_clock = false;
    };
    struct Leader {
        sim::ProcessId server;
        Term term;
        sim::ProcessId successor{};  ///< zero unless it is handing leadership over
        bool is_gone = false;
    };

    void hear(const GroupStamp& stamp, const events::AcquireCalled& e);
    void hear(const GroupStamp& stamp, const events::AcquireReturned& e);
    void hear(const GroupStamp& stamp, const events::Granted& e);
    void hear(const GroupStamp& stamp, const events::GrantTold& e);
    void hear(const GroupStamp& stamp, const events::ReleaseCalled& e);
    void hear(const GroupStamp& stamp, const events::LossTold& e);
    void hear(const GroupStamp& stamp, const events::CloseCalled& e);
    void hear(const GroupStamp& stamp, const events::DeadlineMoved& e);
    void hear(const GroupStamp& stamp, const events::Released& e);
    void hear(const GroupStamp& stamp, const events::Cancelled& e);
    void hear(const GroupStamp& stamp, const events::HoldEnded& e);
    void hear(const GroupStamp& stamp, const events::SessionEnded& e);
    void hear(const GroupStamp& stamp, const events::BecameLeader& e);
    void hear(const GroupStamp& stamp, const events::SteppedDown& e);
    void hear(const GroupStamp& stamp, const events::TransferBegan& e);
    void hear(const GroupStamp& stamp, const events::TransferAborted& e);
    void hear(const GroupStamp& stamp, const sim::DeadlinePassed& e);
    void hear(const GroupStamp& stamp, const sim::ProcessStopped& e);
    void hear(const GroupStamp& stamp, const sim::AssumptionBroken& e);
    template <class E, class Self = RunState>
    static constexpr bool hears = requires(Self& state, E e) { state.hear({}, e); };

    void take_lock(const Stamp& stamp, Hold& hold);
    void end_wait(const Stamp& stamp, const Wait& wait, std::optional<events::AcquireOutcome> how);
    /// Does nothing if `hold` is null, or has ended on this side.
    void end(const Stamp& stamp, const Hold* hold, Side side, Reason reason);

    const EndedHolds ended_;
    std::vector<Listener*> listeners_;
    std::multimap<Key, Wait> waits_;
    std::multimap<Key, Hold> holds_;
    NodeMap<sim::ProcessId, Client> clients_;
    NodeMap<LockId, const Hold*> holders_;
    Stalls stalls_;
    FlatMap<std::uint32_t, Leader> leaders_;
};

}  // namespace lockstep::properties
