#pragma once

#include "core/base/flat_map.hpp"
#include "harness/meters/meter.hpp"

#include <array>
#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

namespace lockstep::harness {

/// States that a run should reach. A scenario requires the marks that its story is about. If no run
/// of a batch reaches a required mark, the batch is inconclusive.
enum class Mark : std::uint8_t {
    WriteAccepted,
    StaleWriteRefused,
    StaleReadRefused,
    StaleWriteAccepted,
    LostUpdate,
    UnreportedWriteRecovered,
    SessionExpired,
    ExpiredWhileBelieved,
    GrantedAfterExpiry,
    WaiterQueued,
    WaiterGranted,
    WaitTimedOut,
    RenewalRetried,
    DeadlinePassedWhileHolding,
    DeadlinePassedWhilePaused,
    ToldOfLoss,
    WriteAfterExpiry,
    SessionReopened,
    LeaderElected,
    LeaderChanged,
    TwoLeaders,
    LeaderCrashed,
    QuorumLost,
    DiskHung,
    HolderCrashed,
    ServerRestarted,
    PowerLost,
    GrantToldByNextLeader,
    LogTruncated,
    TailLost,
    TornTailCut,
    LogCompacted,
    SnapshotInstalled,
    HoldEnded,
    LockDelayed,
    GrantedAfterDelay,
    LeaseInherited,
    ExpiredFromCheckpoint,
    CheckpointCleared,
    LimitMet,
    TurnedAwayBusy,
    RenewalAtDeposedLeader,
    WaiterLeft,
    WaiterDied,
    CancelCrossedGrant,
    CancelOvertook,
    LongQueue,
    AnswerRepeated,
    WriteAfterRelease,
    RowConflict,
    CallRepeated,
    StorageFailed,
    DiskWasFull,
    ConnectionReset,
    AllServersDown,
    ClockRateBroken,
    DiskDishonest,
    WorkerStalled,
    LockProbed,
    LearnerAdded,
    LearnerPromoted,
    MemberRemoved,
    LeaderRemoved,
    AllServersReplaced,
    ChangeRefused,
    ChangeUndone,
    ElectedDuringChange,
    MembersFromSnapshot,
    LeadershipTransferred,
    TransferAborted,
    SnapshotInPieces,
    LogMissing,
    ServersLearned,
    GrantedBesideStoppedGroup,
    OperationFailed,
    // The service `lockstepd` counts these itself, because no event reports an HTTP call.
    HttpForwarded,
    HttpGrantRepeated,
    HttpPlaceKept,
    HttpSameClientRefused,
    HttpUnavailable,
    HttpUnknownApplied,
    HttpOverloaded,
    HttpQuiet,
    HttpHungUp,
    HttpGrantWithdrawn,
    HttpLongWait,
    HttpSessionRenewed,
    HttpBadRequest,
    ServerLeft,
    DialMisdirected,
    BothEndsMoved,
    LinkBusy,
    RestoredAfterLowerLimit,
    GrantedAfterRestore,
    HttpListedLockUsed,
    HttpLockRevoked,
    HttpLargeAnswer,
    HttpBystanderServed,
    HttpWatchWoken,
    HealthyHolderLost,
    GrantAtRisk,
    ClockStopped,
    NoWorkDone,
};
inline constexpr std::size_t mark_count = static_cast<std::size_t>(Mark::NoWorkDone) + 1;

/// Returns the mark's name in scenarios and output (`stale-write-refused`), and a one-line
/// explanation.
std::string_view to_string(Mark mark);
std::string_view meaning(Mark mark);
struct Outcome;
bool run_reached(const Outcome& outcome, Mark mark);
/// Returns the mark with that name, or std::nullopt.
std::optional<Mark> mark_of(std::string_view name);

/// Counts how often a run reached each mark. Uses only the run's events.
class Marks final : public Meter {
public:
    /// Processes 1 to `servers` are the servers. `probe` is the client that acquires every lock at
    /// the end of the run.
    explicit Marks(std::size_t servers, sim::ProcessId probe = {}, Duration lease = {})
        : servers_(servers), probe_(probe), lease_(lease) {}

    void on_event(const world::Stamp& stamp, const events::Event& event) override;
    void on_world_event(const world::Stamp& stamp, const sim::WorldEvent& event) override;
    bool ignores_kind(std::size_t kind) const override;

    /// Returns true if the probe client has acquired this many locks.
    bool probed_all(std::size_t locks) const { return count(Mark::LockProbed) >= locks; }
    std::uint64_t count(Mark mark) const { return counts_[static_cast<std::size_t>(mark)]; }

private:
    struct Resource {
        FencingToken highest;
        std::uint64_t version = 0;
    };
    /// A grant whose server has restarted, or has been replaced as the leader.
    struct AtRisk {
        FencingToken token;
        sim::SimTime since;
    };
    /// What has happened to a lock since its last grant.
    struct Vacancy {
        bool follows_expiry = false;
        bool follows_delay = false;
    };
    struct Waiter {
        LockId lock;
        SessionId session;
        RequestSeq seq;
        bool operator==(const Waiter&) const = default;
    };
    struct Client {
        /// The client's open sessions. The value is true if a renewal was sent since the deadline
        /// last moved.
        FlatMap<SessionId, bool> sessions;
        std::size_t ended = 0;               ///< sessions that ended and were not replaced yet
        std::vector<FencingToken> released;  ///< oldest first
    };

    struct Replica {
        LogIndex log_end;             ///< in memory
        LogIndex members;             ///< the entry whose members it counts on
        std::uint64_t installed = 0;  ///< the ordinal of its last SnapshotInstalled
    };
    struct Group {
        FlatMap<sim::ProcessId, Replica> replicas;
        /// Leaders that have not reported that they stepped down.
        FlatMap<sim::ProcessId, Term> leaders;
        Term highest_term;
        std::uint64_t elected_at = 0;  ///< the ordinal of the election in that term
        events::ServerSet first_voters;
        events::ServerSet voters;  ///< according to the latest leader
        bool changing = false;     ///< the operator waits for a change that has begun
        std::pair<Term, sim::ProcessId>
            successor;  ///< of the latest transfer, and the term it would win
    };

    events::ServerSet down_;  ///< servers that have crashed and not started again

    Group& group_of(const auto& stamp_or_hold) {
        const std::uint32_t group = stamp_or_hold.group;
        if (group == world::no_group) return groups_.front();
        if (group >= groups_.size()) groups_.resize(group + 1);
        return groups_[group];
    }
    LogIndex& log_end(const world::Stamp& stamp) {
        return group_of(stamp).replicas[stamp.process].log_end;
    }
    void elected_in_group(const world::Stamp& stamp, Term term);
    void granted_in_group();

    /// Remember this many of a client's latest releases.
    static constexpr std::size_t released_kept = 16;

    void begin_risk(sim::SimTime now, const RunState::Hold& hold);
    void end_risk(sim::SimTime now, const RunState::Hold& hold, bool has_survived);
    void show_survival(const world::Stamp& stamp, SessionId session);
    void waiters_leave(SessionId session);
    void session_gone(sim::ProcessId client, SessionId session);
    void hit(Mark mark) { ++counts_[static_cast<std::size_t>(mark)]; }

    void on(const world::Stamp& stamp, const events::WriteAccepted& e);
    void on(const world::Stamp& stamp, const events::WriteRecovered& e);
    void on(const world::Stamp& stamp, const events::WriteRejected& e);
    void on(const world::Stamp&, const events::ReadRejected&) { hit(Mark::StaleReadRefused); }
    void on(const world::Stamp& stamp, const events::Granted& e);
    void on(const world::Stamp& stamp, const events::Queued& e);
    void on(const world::Stamp& stamp, const events::Cancelled& e);
    void on(const world::Stamp& stamp, const events::SessionEnded& e);
    void on(const world::Stamp& stamp, const events::AcquireReturned& e);
    void on(const world::Stamp& stamp, const events::GrantTold& e);
    void on(const world::Stamp&, const events::LossTold&) { hit(Mark::ToldOfLoss); }
    void on(const world::Stamp& stamp, const events::ReleaseCalled& e);
    void on(const world::Stamp& stamp, const events::CloseCalled& e);
    void on(const world::Stamp& stamp, const events::SessionOverTold& e);
    void on(const world::Stamp& stamp, const events::SessionTold& e);
    void on(const world::Stamp& stamp, const events::RenewalSent& e);
    void on(const world::Stamp& stamp, const events::DeadlineMoved& e);
    void on(const world::Stamp& stamp, const events::WriteSent& e);
    void on(const world::Stamp& stamp, const events::BecameLeader& e);
    void on(const world::Stamp& stamp, const events::SteppedDown& e);
    void on(const world::Stamp& stamp, const events::Appended& e);
    void on(const world::Stamp& stamp, const events::Recovered& e);
    void on(const world::Stamp& stamp, const events::Truncated& e);
    void on(const world::Stamp&, const events::TornTailCut&) { hit(Mark::TornTailCut); }
    void on(const world::Stamp&, const events::Compacted&) { hit(Mark::LogCompacted); }
    void on(const world::Stamp& stamp, const events::SnapshotInstalled& e);
    void on(const world::Stamp&, const events::HoldEnded&) { hit(Mark::HoldEnded); }
    void on(const world::Stamp&, const events::DelayStarted&) { hit(Mark::LockDelayed); }
    void on(const world::Stamp& stamp, const events::DelayEnded& e);
    void on(const world::Stamp& stamp, const events::LeaseInherited& e);
    void on(const world::Stamp& stamp, const events::CheckpointCleared& e);
    void on(const world::Stamp& stamp, const events::LimitMet& e);
    void on(const world::Stamp& stamp, const events::RenewalReceived& e);
    void on(const world::Stamp& stamp, const events::RenewalAnswered& e);
    void on(const world::Stamp& stamp, const events::ExpiryProposed& e);
    void on(const world::Stamp& stamp, const events::Answered& e);
    void on(const world::Stamp& stamp, const events::StorageFailed& e);
    void on(const world::Stamp& stamp, const events::CallAccepted& e);
    void on(const world::Stamp& stamp, const events::MembersChanged& e);
    void on(const world::Stamp& stamp, const events::ChangeTold& e);
    void on(const world::Stamp& stamp, const events::TransferBegan& e);
    void on(const world::Stamp&, const events::TransferAborted&) { hit(Mark::TransferAborted); }
    void on(const world::Stamp&, const events::SnapshotPieceTaken&) { hit(Mark::SnapshotInPieces); }
    void on(const world::Stamp&, const events::LogMissing&) { hit(Mark::LogMissing); }
    void on(const world::Stamp&, const events::ServersLearned&) { hit(Mark::ServersLearned); }
    void on(const world::Stamp& stamp, const sim::ProcessStarted& e);
    void on(const world::Stamp& stamp, const sim::ProcessStopped& e);
    void on(const world::Stamp& stamp, const sim::Paused& e);
    void on(const world::Stamp& stamp, const sim::DeadlinePassed& e);
    void on(const world::Stamp&, const sim::LinkWasReset&) { hit(Mark::ConnectionReset); }
    void on(const world::Stamp& stamp, const sim::AssumptionBroken& e);
    void on_hold_end(const properties::Stamp& stamp, const RunState::Hold& hold,
                     RunState::Side side) override;
    /// True if this kind of event can reach a mark.
    template <class E, class Self = Marks>
    static constexpr bool counts = requires(Self& marks, E e) { marks.on({}, e); };

    const std::size_t servers_;
    const sim::ProcessId probe_;
    const Duration lease_;
    std::uint64_t last_crash_ = 0;  ///< of a holder; the ordinal of the event
    std::size_t servers_up_ = 0;
    FlatMap<SessionId, bool> inherited_;
    /// The latest answered requests, to detect repeated answers.
    static constexpr std::size_t answered_kept = 64;
    std::array<std::pair<SessionId, RequestSeq>, answered_kept> answered_{};
    std::size_t answers_ = 0;
    /// By session, modulo the size. A higher seq is not in `answered_`.
    std::array<RequestSeq, 64> highest_answered_{};
    std::array<std::uint64_t, mark_count> counts_{};
    std::vector<Group> groups_ = std::vector<Group>(1);
    FlatMap<sim::ProcessId, Resource> resources_;
    FlatMap<sim::ProcessId, Client> clients_;
    FlatMap<LockId, AtRisk> at_risk_;
    FlatMap<LockId, Vacancy> vacancies_;
    std::vector<Waiter> waiters_;
    /// Tokens of the latest grants whose sessions expired. A late write with an older token is not
    /// detected.
    static constexpr std::size_t expired_kept = 64;
    std::vector<FencingToken> expired_;
};

}  // namespace lockstep::harness
