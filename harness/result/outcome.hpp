#pragma once

#include "core/events/event.hpp"
#include "harness/result/demand.hpp"
#include "harness/result/figures.hpp"
#include "properties/facts/property.hpp"
#include "scenarios/format/scenario.hpp"
#include "scenarios/world/note.hpp"
#include "sim/world_events.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

namespace lockstep::harness {

/// Counts the faults of one kind in a run. A fault is missed if, for example, no process ever had
/// the role that the fault was aimed at.
struct FaultCount {
    std::string kind;
    std::uint64_t planned = 0;
    std::uint64_t started = 0;
    std::uint64_t missed = 0;
    std::uint64_t successors = 0;  ///< only of a listed fault: another server replaced its target
};

/// How often a run reached a mark.
struct MarkCount {
    std::string mark;
    std::uint64_t reached = 0;
};

/// How many faults aimed at a role found a process with that role.
struct RoleCount {
    std::string role;
    std::uint64_t hits = 0;
};

/// How many faults waited for a trigger, and how many of these triggers were met.
struct TriggerCount {
    std::uint64_t waited = 0;
    std::uint64_t met = 0;
};

/// A fault has broken an assumption of safety.
struct AssumptionBreak {
    sim::Assumption assumption = {};
    std::uint32_t fault = 0;  ///< its position in the run's plan
    bool is_listed = false;   ///< in the scenario's file, and not drawn by a swarm
};

/// How a run ended:
///
/// * `Stuck`: the run exceeded a limit, such as the number of steps.
/// * `Crashed`: an assertion of Lockstep failed, or a signal ended the process.
/// * `OutOfTime`: RunOptions::stop ended the run, and the rest is unknown. Explorations never have
///   this result.
/// * `Cut`: the run ended at RunOptions::until.
enum class End : std::uint8_t { Finished, Stuck, Crashed, OutOfTime, Cut };

/// A sent message as text, or a note that the service wrote about itself (world::Reporter::note). A
/// note has only a `text`. The notes in a recorded history also have a `kind`, as events do.
struct MessageLine {
    std::string text;
    bool is_note = false;
    /// The message's number in this run, from 1; duplicates have the same number.
    std::uint64_t number = 0;
    sim::ProcessId to = {};
    std::string kind = {};     ///< "acquire-reply"
    std::string dropped = {};  ///< the reason why the message was lost at once; empty if it was not
    /// The planned time of arrival. `never` if the message was dropped, or if a cut link holds it.
    sim::SimTime arrives = sim::SimTime::never();
    // See world::Note.
    world::NoteKind note = world::NoteKind::Plain;
    properties::Mentions about = {};
    std::uint64_t topic = 0;
    std::string brief = {};  ///< of a message: the beginning of its content

    /// True if a check has written this note when it found the violation.
    bool tells(const properties::Violation& violation) const {
        return (note == world::NoteKind::Breach || note == world::NoteKind::Objection) &&
               topic == world::topic_of(violation.kind);
    }
};

/// A process received the message with this number. A message without such a record was lost.
struct MessageTaken {
    std::uint64_t number = 0;  ///< zero if the log has no record of the sending
    sim::ProcessId from = {};
};

/// One record of a run's log: the simulated time, the process (0: the world), and what happened.
/// Violation::ordinal numbers the records that are events, from 1. Messages do not count.
struct LoggedEvent {
    sim::SimTime at;
    sim::ProcessId process;
    std::variant<events::Event, sim::WorldEvent, MessageLine, MessageTaken> what;
    // As in world::Stamp.
    std::uint32_t group = UINT32_MAX;
    sim::ProcessId worker = {};

    sim::ProcessId actor() const { return worker ? worker : process; }
};

/// The core has reached a probe, just before the record at this position of the log.
struct ReachedProbe {
    std::size_t probe = 0;  ///< its place in declared_probes()
    std::size_t position = 0;
    sim::SimTime at;
    sim::ProcessId process;  ///< zero in a run of the adversary
};

/// Why a run could not have shown any harm. What came closest to harm is first.
enum class Weakness : std::uint8_t {
    None,
    ShortWork,   ///< the cut-off holder had finished before another client could get the lock
    IdleOutage,  ///< no holder kept its lock through the outage of a server
    TooShort,    ///< pauses and cuts ended before another client could get the lock
    TooSmall,    ///< clocks jumped by less than a lease
    SmallDelay,  ///< a round trip took less than a lease
    AllSilent,   ///< pauses and cuts left no client that could take over
    NoSilence,   ///< clocks drifted, but the holder could always renew
    /// Pauses and cuts hit only clients that held no lock. Or, if Exercise::found is above zero, a
    /// long pause hit a worker, but not between its check and its write.
    MissedHolder,
    NeverFired,
    NoRival,          ///< no two workers wanted one lock at the same time
    HarmlessRepeats,  ///< the resource is an endpoint, which needs no lock
    EarlyOutage,      ///< each outage of a server began before the first grant
};

/// Shows whether a run could have failed: did workers make progress, and were the faults strong?
struct Exercise {
    bool no_grant = false;  ///< the run has workers, and none of them ever got a lock
    bool no_work = false;   ///< the run has workers, and no resource accepted a write or a call
    /// The longest time without such work beside a healthy service. Zero unless it was longer than
    /// a turn and a takeover together.
    Duration idle = {};
    sim::SimTime idle_from = {};
    Weakness weakness = Weakness::None;
    Duration found = {};   ///< the strongest of the faults that were too weak
    Duration needed = {};  ///< the strength that is enough

    bool operator==(const Exercise&) const = default;
};

/// Why a user's worker violated a property. No event shows that, so the story is made of notes.
struct WorkerFailure {
    struct Note {
        sim::SimTime at;
        sim::ProcessId process;
        std::string text;
        bool tells_loss = false;  ///< the worker has lost a lock, and its client has reported that
    };
    properties::PropertyId id = {};
    std::string cause;
    std::vector<Note> notes;  ///< the violation comes last
    std::string kind = {};    ///< as in its Violation

    bool explains(const properties::Violation& violation) const {
        return violation.id == id && violation.kind == kind;
    }
};

struct TimeWindow {
    sim::SimTime from = {};
    sim::SimTime to = sim::SimTime::never();

    bool contains(sim::SimTime time) const { return from <= time && time <= to; }
};

/// What a story must know about the settings of its run.
struct RunTraits {
    scenario::ResourceKind resource = scenario::ResourceKind::Store;
    bool has_tokens = true;       ///< otherwise the tokens in events only number the grants
    bool has_operator = false;    ///< somebody changes members or leaders
    bool one_worker_each = true;  ///< the points of a client are those of a single worker
};

enum class Effect : std::uint8_t;  // harness/result/effects.hpp

/// What the faults did to the locks, counted from the events of one run or of several.
struct Effects {
    std::vector<std::uint64_t> counts;  ///< by Effect; empty if nothing was counted

    std::uint64_t operator[](Effect effect) const;
    void add(Effect effect, std::uint64_t count = 1);
    Effects& operator+=(const Effects& other);
    bool operator==(const Effects&) const = default;
};

/// The result of one run, as worker processes send it and explorations store it. It depends only on
/// the scenario, the seed and the plan epoch.
struct RunResult {
    std::uint64_t seed = 0;
    End end = End::Finished;
    std::string end_detail;  ///< the limit, assertion or signal that ended the run
    /// The `end_detail` of a first try, which crashed. This run is its repeat in a fresh process.
    std::string stray_crash;
    /// The run had no simulated processes, so it has no events, figures or faults.
    bool is_of_adversary = false;
    std::uint64_t digest = 0;
    std::uint64_t steps = 0;
    std::uint64_t events = 0;
    std::uint64_t messages = 0;
    Duration simulated;
    std::vector<properties::Report> reports;
    std::vector<MarkCount> marks;
    std::vector<FaultCount> faults;
    /// Counts of faults that were aimed at a role, ordered by role name.
    std::vector<RoleCount> roles;
    TriggerCount triggers;
    /// The running digest, every 4,096 steps. Empty unless RunOptions asks for it.
    std::vector<std::uint64_t> checkpoints;
    Exercise exercise = {};  ///< has its defaults in the stored results of earlier releases
    Figures figures = {};    ///< empty after a crash, and in the stored results of earlier releases
    Effects effects = {};    ///< empty after a crash, and in the stored results of earlier releases
    /// For each holder that crashed, the time until another worker had its lock.
    std::vector<Duration> takeovers = {};
    /// One count for each `[[fault]]` of the scenario, in the order of its file.
    std::vector<FaultCount> written_faults = {};
    /// The first break of each assumption, for each kind of process.
    std::vector<AssumptionBreak> breaks = {};
    /// What a user's worker has left open in this run, and the subjects of what it has shown. A
    /// demand that one run raises may be met by another.
    std::vector<Demand> raised = {};
    std::vector<std::string> shown = {};
};

/// What reports need to tell one run. Only the process that has made the run has it.
struct RunTrace {
    std::vector<LoggedEvent> log;                 ///< empty unless RunOptions asks for it
    std::vector<std::string> process_names;       ///< names of process 1, 2, ...
    std::vector<sim::ProcessKind> process_kinds;  ///< kinds of process 1, 2, ...
    std::vector<std::string> lock_names;          ///< names of lock 1, 2, ...
    std::vector<std::string> point_names;         ///< names of point 0, 1, ...
    /// Values that were drawn from the seed where the scenario left a choice.
    std::vector<std::string> resolved_lines;
    std::vector<WorkerFailure> worker_failures = {};
    RunTraits traits = {};
    /// The longest time in which a Raft group had no leader that could commit. Absent for other
    /// services.
    std::optional<TimeWithoutService> downtime = {};
    properties::Mentions of_assertion = {};  ///< what the assertion that ended the run has named
    std::vector<ReachedProbe> probes = {};   ///< empty without a log
    TimeWindow of_messages = {};             ///< see RunOptions
    bool is_flooded = false;  ///< the run got stuck because too many messages were in flight
};

struct Outcome : RunResult, RunTrace {};

}  // namespace lockstep::harness
