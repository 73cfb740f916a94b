#pragma once

#include "harness/run.hpp"
#include "harness/verdict/describe.hpp"
#include "scenarios/world/recorder.hpp"
#include "support/text/text.hpp"
#include "tools/repro/story/cut_off_clients.hpp"

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace lockstep::harness {

/// How important a line is. Ordinary lines are shown near important ones. Elsewhere they are
/// counted.
enum class Weight : std::uint8_t { Raw, Ordinary, Important };

/// What a short story leads to. The last that a run has is its point.
enum class StoryPoint : std::uint8_t { None, LostLock, RefusedWrite, Violation };

struct StoryLine {
    sim::SimTime at;
    std::string who;
    std::string text;
    Tone tone = Tone::Plain;
    Weight weight = Weight::Ordinary;
    const char* counted_as = "";  ///< names the line in the summary if it is not shown: "grants"
    StoryPoint point = StoryPoint::None;
    bool is_routine = false;    ///< every run has this line
    bool awaits_grant = false;  ///< the next grant shows that the service has recovered
};

/// Turns events into lines. Remembers who holds which lock, to recognise late writes.
class Storyteller {
public:
    Storyteller(const Outcome& outcome, const sim::FaultPlan& plan)
        : names_(outcome, plan),
          plan_(plan),
          few_faults_(plan.size() <= 5),
          rows_(has_rows(outcome)),
          cut_off_(outcome) {}

    void hear(const LoggedEvent& logged, bool raw_too);
    /// Adds a line for a violation. Call this after all events up to its time.
    void violation(const properties::Violation& violation);
    const std::vector<StoryLine>& lines() const { return lines_; }
    /// Removes and returns all lines but the last `kept`. Later events no longer change them.
    std::vector<StoryLine> take_lines(std::size_t kept);

private:
    struct Grant {
        sim::ProcessId client;
        LockId lock;
        sim::SimTime at;
        std::size_t line;   ///< number of its line, from 0
        bool told = false;  ///< only the client reported the grant, no server did
    };
    /// A lock that a client believes it holds, and the session that holds the lock.
    struct Belief {
        LockId lock;
        SessionId session;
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
    void tell(const sim::ProcessStarted& e);
    void tell(const sim::ProcessStopped& e);
    void tell(const sim::Paused& e);
    void tell(const sim::Resumed& e);
    void tell(const sim::DeadlinePassed& e);
    void tell(const sim::FaultStarted& e);
    void tell(const sim::FaultEnded& e);
    void tell(const sim::FaultMissed& e);
    void tell(const sim::AssumptionBroken& e);
    void tell(const sim::Healed& e);
    void tell(const sim::Stopping& e);
    /// All other events are routine: heartbeats, renewals, appends. Only the verbose story shows
    /// them.
    template <class E>
    void tell(const E&) {}

    void ordinary(const char* counted_as, std::string text, Tone tone = Tone::Plain);
    void important(std::string text, Tone tone = Tone::Plain);
    void say(std::string who, std::string text, Tone tone, Weight weight, const char* counted_as);
    /// Makes the line of a grant important, because the story needs it.
    void promote(FencingToken token);
    /// Adds the Raft group of the current event, if the run has several.
    std::string in_group(std::string text) const;
    std::string client_of(SessionId session) const;
    /// Says how long a new leader waited before it ended a lease that it never renewed. Otherwise
    /// "".
    std::string after_election(SessionId session);
    std::string holder_of(FencingToken token) const;
    /// Returns ", token 3", or an empty string if the resources are rows.
    std::string with_token(FencingToken token) const;
    static bool has_rows(const Outcome& outcome);

    Names names_;
    const sim::FaultPlan& plan_;
    const bool few_faults_;  ///< if so, the end of each fault is important, too
    const bool rows_;        ///< the resources compare versions, so tokens mean nothing
    std::vector<StoryLine> lines_;
    std::size_t taken_ = 0;  ///< lines before the first of `lines_`
    sim::SimTime at_{};
    sim::ProcessId process_;
    std::uint32_t group_ = world::no_group;
    std::map<std::uint32_t, sim::ProcessId> leaders_;  ///< the latest of each group
    std::map<SessionId, sim::ProcessId> sessions_;
    std::map<FencingToken, Grant> grants_;
    std::map<std::pair<sim::ProcessId, FencingToken>, Belief> beliefs_;
    std::map<SessionId, std::map<LockId, FencingToken>> held_;  ///< as the servers applied it
    std::map<sim::ProcessId, Store> stores_;
    std::set<sim::ProcessId> paused_;
    std::set<sim::ProcessId> stopped_;
    std::size_t expired_line_ = 0;  ///< number of the line about the last ended session
    bool finishing_ = false;        ///< the run ends: servers restart to check their disks
    CutOffClients cut_off_;
    std::map<std::uint32_t, sim::SimTime> elected_;  ///< the latest election of each group
    std::map<std::pair<std::uint32_t, SessionId>, sim::SimTime> renewed_;  ///< by group and session
};

}  // namespace lockstep::harness
