#pragma once

#include "harness/verdict/describe.hpp"
#include "properties/facts/worker_ids.hpp"
#include "scenarios/world/recorder.hpp"
#include "support/text/text.hpp"
#include "tools/repro/story/cut_off_clients.hpp"
#include "tools/repro/story/worker_turns.hpp"

#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace lockstep::repro {

/// How important a line is. Ordinary lines are shown near important ones. Elsewhere they are
/// counted.
enum class Weight : std::uint8_t { Raw, Ordinary, Important };

/// What a short story leads to. The last that a run has is its point.
enum class StoryPoint : std::uint8_t {
    None,
    SurvivedFailover,
    LostLock,
    RefusedWrite,
    Milestone,
    Violation
};

/// What a line is about, as far as a short story must know it.
enum class LineTopic : std::uint8_t {
    Other,
    Grant,
    Release,
    Write,
    Loss,    ///< a holder's deadline passes, or it learns of its loss
    Expiry,  ///< of a lease that held no lock
    Fault,
    Comeback,  ///< a process runs or starts again
    World,
    Election,
    FaultEnd,
};

/// A line that shows how a promise is kept, although nothing goes wrong in it. A short story has
/// one line of each kind, wherever it lies.
enum class Highlight : std::uint8_t {
    None,
    FirstTurn,      ///< any step of it; told only if the run has nothing else to show
    LongQueue,      ///< the last of these has the longest queue
    SharedRenewal,  ///< likewise, the last has the most locks
    Timeout,
    AfterTimeout,
    OtherShard,
    AfterMilestone,
};

struct StoryLine {
    sim::SimTime at;
    std::string who;
    std::string text;
    text::Tone tone = text::Tone::Plain;
    Weight weight = Weight::Ordinary;
    const char* counted_as = "";  ///< names the line in the summary if it is not shown: "grants"
    StoryPoint point = StoryPoint::None;
    bool is_routine = false;    ///< every run has this line
    bool awaits_grant = false;  ///< the next grant shows that the service has recovered
    LineTopic topic = LineTopic::Other;
    Highlight highlight = Highlight::None;
    sim::ProcessId process = {};                ///< that `who` names, or that a fault hits
    std::optional<sim::SimTime> election = {};  ///< that the text refers to
    sim::ProcessId actor = {};                  ///< `process`, or one of its workers
};

/// Turns events into lines.
class Storyteller {
public:
    Storyteller(const harness::Outcome& outcome, const sim::FaultPlan& plan)
        : names_(outcome, plan),
          plan_(plan),
          few_faults_(plan.size() <= 5),
          rows_(outcome.traits.resource == scenario::ResourceKind::Row),
          cut_off_(outcome),
          turns_(outcome) {
        state_.add(cut_off_);
    }

    void hear(const harness::LoggedEvent& logged, bool raw_too);
    /// Adds a line for a violation. Call this after all events up to its time.
    void violation(const properties::Violation& violation);
    const std::vector<StoryLine>& lines() const { return lines_; }
    /// Removes and returns all lines but the last `kept`. Later events no longer change them.
    std::vector<StoryLine> take_lines(std::size_t kept);

private:
    struct Grant {
        sim::ProcessId client;
        SessionId session;
        LockId lock;
        sim::SimTime at;
        std::size_t line;   ///< number of its line, from 0
        bool told = false;  ///< only the client reported the grant, no server did
    };
    /// A grant that an earlier leader made, and that still lasts.
    struct Survivor {
        FencingToken token;
        SessionId session;
        LockId lock;
        bool is_told = false;
    };
    /// The line of a grant to a waiter, which learns from later events how many were woken.
    struct HandOver {
        std::size_t line;
        sim::SimTime at;
        LockId lock;
        std::string text;
        std::size_t waiters;
        bool to_first;
        std::size_t woken = 0;
    };
    /// The tokens that a resource has accepted.
    struct Store {
        FencingToken highest;
        FencingToken last_writer;
    };

    void tell(const events::BecameLeader& e);
    void tell(const events::SteppedDown& e);
    void tell(const events::Recovered& e);
    void tell(const events::StorageRefused& e);
    void tell(const events::Truncated& e);
    void tell(const events::SnapshotInstalled& e);
    void tell(const events::MembersChanged& e);
    void tell(const events::TransferBegan& e);
    void tell(const events::TransferAborted& e);
    void tell(const events::ChangeTold& e);
    void tell(const events::LogMissing& e);
    void tell(const events::ServersLearned& e);
    void tell(const events::SessionOpened& e);
    void tell(const events::Granted& e);
    void tell(const events::Queued& e);
    void tell(const events::Refused& e);
    void tell(const events::Released& e);
    void tell(const events::Cancelled& e);
    void tell(const events::RenewalAnswered& e);
    void tell(const events::Answered& e);
    void tell(const events::CallAccepted& e);
    void tell(const events::CallTold& e);
    void tell(const events::SessionEnded& e);
    void tell(const events::DelayStarted& e);
    void tell(const events::SessionTold& e);
    void tell(const events::GrantTold& e);
    void tell(const events::MayActAsked& e);
    void tell(const events::LossTold& e);
    void tell(const events::ReleaseCalled& e);
    void tell(const events::SessionOverTold& e);
    void tell(const events::WriteAccepted& e);
    void tell(const events::WriteRejected& e);
    void tell(const events::ReadAccepted& e);
    void tell(const events::ReadRejected& e);
    void tell(const events::WriteTold& e);
    void tell(const events::WriteSent&) { tell_unaware_request("write"); }
    void tell(const events::CallSent&) { tell_unaware_request("call"); }
    void tell_unaware_request(const char* what);
    void tell(const sim::ProcessStarted& e);
    void tell(const sim::ProcessStopped& e);
    void tell(const sim::Paused& e);
    void tell(const sim::Resumed& e);
    void tell(const sim::DeadlinePassed& e);
    void tell(const sim::FaultStarted& e);
    /// A partition consists of several faults, and gets one line for all that end together.
    using ToldFaults = std::set<std::pair<std::size_t, sim::SimTime>>;
    bool has_just_told(std::uint32_t fault, ToldFaults& told) const;
    void tell(const sim::FaultEnded& e);
    void tell(const sim::FaultMissed& e);
    void tell(const sim::AssumptionBroken& e);
    void tell(const sim::Healed& e);
    void tell(const sim::Stopping& e);
    /// All other events are routine: heartbeats, renewals, appends. Only the verbose story shows
    /// them.
    template <class E>
    void tell(const E&) {}

    void ordinary(const char* counted_as, std::string text, text::Tone tone = text::Tone::Plain);
    void important(std::string text, text::Tone tone = text::Tone::Plain);
    void say(std::string who, std::string text, text::Tone tone, Weight weight,
             const char* counted_as);
    /// Makes the line of a grant important, because the story needs it.
    void promote(FencingToken token);
    /// Adds the Raft group of the current event, if the run has several.
    std::string in_group(std::string text) const;
    sim::ProcessId worker_of(SessionId session) const;
    std::string client_of(SessionId session) const;
    /// Says how long a lease outlasted the crash of its client, or how long a new leader waited
    /// before it ended a lease that it never renewed. Otherwise "".
    std::string after_what(SessionId session);
    /// Returns the time of the last election, if the session was last renewed before it.
    std::optional<sim::SimTime> election_since_renewal(SessionId session);
    std::string holder_of(FencingToken token) const;
    /// The holds of the session that the servers have granted, and not ended.
    std::vector<const properties::RunState::Hold*> grants_of(SessionId session) const;
    std::string with_token(FencingToken token) const { return names_.token(token); }
    void note(const harness::MessageLine& line);

    // How promises are kept (kept_promises.cpp). Each function works on the last line.
    void begin_failover();
    bool tell_survival(SessionId session, const std::string& deed);
    void show_grant(const events::Granted& e);
    void show_hand_over(const events::Granted& e);
    void show_first_turn();
    void show_timeout(const events::Cancelled& e);
    /// Returns the locks for which the session has waited.
    std::vector<std::string> leave_queues(SessionId session);

    harness::Names names_;
    const sim::FaultPlan& plan_;
    const bool few_faults_;  ///< if so, the end of each fault is important, too
    const bool rows_;        ///< the resources compare versions, so tokens mean nothing
    std::vector<StoryLine> lines_;
    std::size_t taken_ = 0;  ///< lines before the first of `lines_`
    sim::SimTime at_{};
    sim::ProcessId process_;
    sim::ProcessId actor_;  ///< that process, or one of its workers
    properties::WorkerIds workers_;
    std::uint32_t group_ = world::no_group;
    properties::RunState state_;  ///< before the event that is being told
    std::map<SessionId, sim::ProcessId> sessions_;
    std::map<FencingToken, Grant> grants_;
    std::map<sim::ProcessId, Store> stores_;
    std::pair<sim::ProcessId, sim::SimTime> last_note_;  ///< who wrote the latest note, and when
    std::size_t expired_line_ = 0;  ///< number of the line about the last ended session
    std::string if_delayed_;        ///< that line, if a lock delay follows
    bool finishing_ = false;        ///< the run ends: servers restart to check their disks
    CutOffClients cut_off_;
    std::map<std::uint32_t, sim::SimTime> elected_;  ///< the latest election of each group
    std::map<std::pair<std::uint32_t, SessionId>, sim::SimTime> renewed_;  ///< by group and session
    WorkerTurns turns_;
    std::map<sim::ProcessId, sim::SimTime> stopped_at_;
    std::optional<std::size_t> group_fault_line_;  ///< lists the processes that lose power now
    std::vector<std::string> group_victims_;
    std::string group_fault_text_;
    harness::Names::Hits hits_;
    /// Maps a network partition to the index of the line that reports its start. A partition is
    /// identified by the index of its first entry in the fault plan.
    std::map<std::size_t, std::size_t> partition_lines_;
    ToldFaults ended_;
    ToldFaults missed_;
    bool fault_began_ = false;
    bool repeat_told_ = false;

    std::map<std::uint32_t, Survivor> survivors_;  ///< by group
    std::map<LockId, std::deque<SessionId>> queues_;
    std::optional<HandOver> hand_over_;
    std::size_t grants_told_ = 0;
    std::size_t longest_queue_ = 0;
    std::size_t most_renewed_ = 0;
    bool waiter_died_ = false;
    bool timeout_told_ = false;
    bool shard_told_ = false;
    Highlight next_grant_ = Highlight::None;
    std::string eviction_;  ///< why the session of the next event ends; empty: by its lease
};

}  // namespace lockstep::repro
