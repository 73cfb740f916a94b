#pragma once

#include "harness/run.hpp"
#include "scenarios/format/resolve.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

/// The content of a timeline: who held and believed what, from when to when. Computed once from the
/// log, for the page and for Perfetto. Has nothing about events that a service does not report.
namespace lockstep::repro::timeline {

using sim::ProcessId;
using sim::SimTime;

/// The end of a span that has not ended yet.
inline constexpr auto open_end = SimTime::never();

template <class Item>
void close_open(std::vector<Item>& items, SimTime end) {
    for (Item& item : items)
        if (item.to == open_end) item.to = end;
}

struct Span {
    SimTime from;
    SimTime to;
};

// In all that concerns locks, `client` may be one of its workers; see sim::worker_id().

/// A client believes that it holds a lock.
struct Belief {
    LockId lock;
    ProcessId client;
    SessionId session;
    FencingToken token;
    SimTime from;
    SimTime over;  ///< the client released the lock, passed its deadline, or died
    /// When the client noticed this. Later than `over` if it did not notice its deadline.
    SimTime told;
    const char* why = "";  ///< why it ended; empty if it lasted to the end of the run
};

/// The service granted the lock to a session.
struct Grant {
    enum class End : std::uint8_t { Open, Released, Expired, Closed, HoldEnded, Cancelled };
    LockId lock;
    ProcessId client;  ///< none if no event says whose session it was
    SessionId session;
    FencingToken token;
    SimTime from;
    SimTime to;
    End end = End::Open;
};

struct Wait {
    LockId lock;
    ProcessId client;
    SessionId session;
    RequestSeq seq;
    SimTime from;
    SimTime to;
};

/// The lock is free, but no client can get it yet.
struct Delay {
    LockId lock;
    SimTime from;
    SimTime to;
};

/// A client believed that it held a lock although it should not have. If `other` is none, the
/// service had taken the lock back. Otherwise `other` believed that it held the lock, too.
struct Danger {
    LockId lock;
    ProcessId client;
    ProcessId other;
    SimTime from;
    SimTime to;
};

struct Role {
    enum class Kind : std::uint8_t { Follower, Candidate, Leader, Learner, Outsider };
    ProcessId server;
    Kind kind = Kind::Follower;
    Term term;
    SimTime from;
    SimTime to;
};

std::string_view role_name(Role::Kind kind);

struct Commit {
    ProcessId server;
    SimTime at;
    LogIndex index;
};

/// Something kept a process from working normally.
struct Band {
    enum class Kind : std::uint8_t {
        Paused,
        PausedClockToo,
        StrandStalled,
        CallbacksStalled,
        Down,
        DownPower,
        LinkTrouble,
        LinkCut,
        DiskTrouble
    };
    ProcessId process;
    Kind kind = Kind::Paused;
    SimTime from;
    SimTime to;
};

struct FaultSpan {
    std::uint32_t fault = 0;  ///< index in the fault plan
    bool missed = false;
    SimTime from;
    SimTime to;
    std::vector<ProcessId> hits;  ///< in ascending order
    std::string label = {};       ///< empty: the label in the fault plan
};

struct Write {
    enum class Fate : std::uint8_t {
        Accepted,
        Rejected,
        Stale,  ///< accepted, although another client had been granted the lock by then
        Repeated,
        ReadAccepted,
        ReadRejected
    };
    ProcessId resource;
    ProcessId client;  ///< none if no event says who sent it
    Fate fate = Fate::Accepted;
    FencingToken token;
    std::uint64_t n = 0;  ///< number of the write among those of its client
    SimTime at;
};

struct Renewal {
    ProcessId client;
    SimTime sent;
    SimTime heard;  ///< when the client learned of the renewal; never if no answer arrived
};

/// How far a process's clock has moved away from simulated time. Counted from the first reading of
/// the clock after the process started.
struct ClockSample {
    ProcessId process;
    SimTime at;
    Duration offset;
};

struct Message {
    enum class Fate : std::uint8_t { Taken, Dropped, Lost, UnderWay };
    std::uint64_t number = 0;
    ProcessId from;
    ProcessId to;
    std::string_view kind;     ///< points into the outcome's log
    std::string_view dropped;  ///< points into the outcome's log
    SimTime sent;
    /// When the message was received, or should have been. Equals `sent` if no arrival was planned.
    SimTime taken;
    Fate fate = Fate::Taken;
};

/// Each list is in order of time (`from`, `at`, `sent`), then in the order of the log.
struct Model {
    SimTime end;
    SimTime healed = SimTime::never();  ///< when all faults were over
    std::vector<Belief> beliefs;
    std::vector<Grant> grants;
    std::vector<Wait> waits;
    std::vector<Delay> delays;
    std::vector<Danger> dangers;
    std::vector<Role> roles;
    std::vector<Commit> commits;
    std::vector<Band> bands;
    std::vector<FaultSpan> faults;
    std::vector<Write> writes;
    std::vector<Renewal> renewals;
    std::vector<ClockSample> clocks;
    std::vector<Message> messages;
};

/// The model refers to the outcome, which must outlive it.
Model model_of(const harness::Outcome& outcome, const scenario::Resolved& settings);

/// Adds a danger for each span in which two clients believed that they held one lock. The beliefs
/// must be in order of time.
void find_overlaps(Model& model);

/// Returns the index in `messages` of the message with that number, or `messages.size()`.
std::size_t message_of(const Model& model, std::uint64_t number);

/// A timeline shows the leaders and commits of only one Raft group. Returns that group: the one
/// with the earliest violation, or else group 0.
std::uint32_t shown_group(const harness::Outcome& outcome);

}  // namespace lockstep::repro::timeline
