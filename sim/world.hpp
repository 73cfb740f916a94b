#pragma once

#include "core/base/assert.hpp"
#include "core/base/hash.hpp"
#include "sim/event_queue.hpp"
#include "sim/network.hpp"
#include "sim/process.hpp"
#include "sim/slab.hpp"
#include "sim/world_events.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace lockstep::sim {

class StackPool;
enum class DiskOperation : std::uint32_t;

/// Receives everything that the simulator itself reports, in order.
class Listener {
public:
    virtual ~Listener() = default;
    virtual void on_world_event(SimTime at, ProcessId process, const WorldEvent& event) = 0;
    /// A program reached a point (see Process::point). Called before a fault can stop the program
    /// at this point.
    virtual void on_point(SimTime at, ProcessId process, std::uint32_t point) = 0;
    /// Called once for each message sent, if messages are traced. `arrives` is never() if a cut
    /// holds the message or if it was dropped. `dropped` is the reason for a drop, or null.
    virtual void on_message(SimTime, const Envelope&, SimTime /*arrives*/,
                            const char* /*dropped*/) {}
    /// Called when a program receives the message, if messages are traced. A message is lost if
    /// this is never called for it.
    virtual void on_message_taken(SimTime, const Envelope&) {}
    /// Called when a disk has completed an operation (a DiskOperation), if disks are traced. Not
    /// called for a failed sync.
    virtual void on_disk(SimTime /*at*/, ProcessId, std::uint32_t /*operation*/) {}
};

enum class RunEnd : std::uint8_t { ReachedEnd, Stopped, StuckInInstant, StuckInRun, Flooded };

struct Limits {
    std::uint64_t steps_per_instant = 100'000;
    std::uint64_t steps = 500'000'000;
    /// Messages in flight at the same time. If there are more, the run ends as Flooded.
    std::size_t messages = 250'000;
};

/// One run of a simulated world: the event queue, the processes, the network and the digest.
///
/// Everything happens in `run_until`, on one thread. The caller's stack is the main stack. Steps,
/// callbacks and the functions passed to `at` run on it. The fibers of programs switch to it and
/// back. An exception that a program throws leaves `run_until`, or `start` if it is thrown there.
/// After that, the world can only be inspected and destroyed.
class World {
public:
    World(std::uint64_t seed, StackPool& stacks, Listener& listener, Limits limits = {});
    ~World();
    World(const World&) = delete;
    World& operator=(const World&) = delete;

    using Factory = std::function<std::unique_ptr<Program>(Process&)>;
    /// Adds a process but does not start it. Processes are numbered from 1 in the order of these
    /// calls.
    ProcessId add_process(std::string name, ProcessKind kind, Factory factory);

    SimTime now() const { return now_; }
    /// Runs all steps up to and including this time, or until `stop` is called.
    RunEnd run_until(SimTime end);
    /// The process whose code runs now. Zero if none does.
    ProcessId acting() const;
    /// Returns the worker of that process whose code runs now, or zero. See Process::act_for().
    ProcessId acting_worker(ProcessId of) const {
        return slot_ != 0 && of == acting() ? worker_id(of, slot_) : ProcessId();
    }
    /// Ends the current `run_until` after this step.
    void stop() { stopped_ = true; }
    /// Calls the function on the main stack at that simulated time, in a step of its own. `order`
    /// tells calls of the same instant apart and keeps their order stable.
    void at(SimTime when, std::uint64_t order, std::function<void()> call);
    /// Calls `done` as a callback of the process after this time, unless the process has crashed by
    /// then. If the callbacks are stopped, the call waits. `order` works as for `at`.
    void schedule_io(ProcessId p, Duration takes, std::uint64_t order, std::function<void()> done);

    // Starts and crashes. Each start of a process begins a new life, which ends at the next crash.
    // Call these functions only from the main stack, and not from within a callback.
    void start(ProcessId p);
    void crash(ProcessId p, CrashKind how);
    bool up(ProcessId p) const { return process(p).up(); }
    /// Simulates a power loss of a process that is already down. The process then also loses its
    /// page cache, which survives a kill.
    void lose_power(ProcessId p);
    /// Prevents the restart of a process that failed. Calls nest: the last `let_up` starts the
    /// process if it is down.
    void hold_down(ProcessId p);
    void let_up(ProcessId p);
    /// How long a process that failed (Process::fail) stays down.
    static constexpr Duration restart_delay = seconds(1);
    /// Number of failed processes that have not been restarted yet.
    std::uint64_t restarts_pending() const { return restarts_pending_; }

    // Pauses. They outlast restarts: a process that starts during a pause does nothing until it is
    // resumed. ClockMode::Frozen keeps the clock frozen until the last `resume`.
    void pause(ProcessId p, ClockMode clock);  ///< nests: each call needs its own `resume`
    void resume(ProcessId p);
    /// Strand 0 is the callbacks, strand k is the k-th fiber that was spawned.
    void pause_strand(ProcessId p, std::uint32_t strand);
    void resume_strand(ProcessId p, std::uint32_t strand);
    bool paused(ProcessId p) const { return process(p).pauses_ > 0; }

    // Clocks. All calculations use fixed-point numbers.
    void set_drift(ProcessId p, std::int64_t ppm);  ///< changes the rate of both clocks
    void step_wall(ProcessId p, Duration by);
    /// Stops the monotonic clock while the process runs on. Freezes nest.
    void freeze_clock(ProcessId p);
    void thaw_clock(ProcessId p);

    Network& network() { return network_; }
    const Network& network() const { return network_; }
    Process& process(ProcessId p);
    const Process& process(ProcessId p) const;
    std::size_t processes() const { return processes_.size(); }

    std::uint64_t seed() const { return seed_; }
    std::uint64_t steps() const { return steps_; }
    /// Adds a word to the digest. The loop adds each step, and the recorder adds each event.
    void fold(std::uint64_t word) { digest_ = lockstep::fold(digest_, word); }
    std::uint64_t digest() const { return digest_; }
    /// Stores the digest after every 4,096 steps, so that the first difference between two runs can
    /// be found.
    void keep_checkpoints(bool on) { keep_checkpoints_ = on; }
    const std::vector<std::uint64_t>& checkpoints() const { return checkpoints_; }
    static constexpr std::uint64_t checkpoint_every = 4096;

    /// Returns a random number: a hash of the seed, the purpose and the words. After `reseed_from`,
    /// the same arguments give other numbers.
    [[gnu::always_inline]] std::uint64_t luck(std::uint64_t purpose, std::uint64_t a,
                                              std::uint64_t b, std::uint64_t c) const {
        const std::uint64_t place = lockstep::fold(luck_seed_ ^ purpose, a);
        return lockstep::fold(place, b + c * 0x9fb21c651e98df25ULL);
    }
    /// Changes all random draws from that simulated time on: for the network, for disks, for the
    /// order of simultaneous steps, and in the generators of all processes. `when` must not be in
    /// the past.
    void reseed_from(SimTime when, std::uint64_t salt);

    /// Reports the event to the listener.
    void emit(ProcessId p, const WorldEvent& event) { listener_.on_world_event(now_, p, event); }
    void trace_messages(bool on) { network_.traced_ = on; }
    void trace_disks(bool on) { disks_traced_ = on; }
    bool disks_traced() const { return disks_traced_; }
    void disk_done(ProcessId p, DiskOperation what) {
        listener_.on_disk(now_, p, static_cast<std::uint32_t>(what));
    }
    /// If on, each payload is encoded and decoded when it is sent. This does not change the digest.
    void set_wire_codec(bool on) { network_.recode_ = on; }
    /// Delays the end of each timer and sleep of a process to the next multiple of this simulated
    /// time. So a message can arrive when a timer is already overdue. With zero, timers end on
    /// time. Set this before any process starts.
    void set_timer_resolution(Duration resolution) { timer_resolution_ = resolution; }
    /// Returns the first reading of a process's clock in one life, or zero for a drawn one.
    using Uptimes = std::function<Duration(ProcessId, std::uint32_t life)>;
    /// Set this before any process starts.
    void set_uptimes(Uptimes uptimes) { uptimes_ = std::move(uptimes); }

private:
    friend class Condition;
    friend class Network;
    friend class Process;

    struct Io {
        ProcessId process;
        std::uint32_t life = 0;
        std::function<void()> done;
    };
    /// Sets `running_` while a fiber runs.
    struct Running {
        Running(World& w, Strand& strand, std::uint32_t slot) : world(w) {
            world.running_ = &strand;
            world.slot_ = slot;
        }
        ~Running() {
            world.running_ = nullptr;
            world.slot_ = 0;
        }
        Running(const Running&) = delete;
        Running& operator=(const Running&) = delete;
        World& world;
    };
    /// Sets `calling_` while a callback runs.
    struct Calling {
        Calling(World& w, Process& process) : world(w) { world.calling_ = &process; }
        ~Calling() { world.calling_ = nullptr; }
        Calling(const Calling&) = delete;
        Calling& operator=(const Calling&) = delete;
        World& world;
    };
    struct Reseed {
        SimTime when;
        std::uint64_t salt;
    };

    void step(const QueueEntry& entry);
    /// Call this at the beginning of each step, but not for obsolete entries. Advances time and
    /// adds the step to the digest.
    [[gnu::always_inline]] void begin_step(const QueueEntry& entry, ProcessId process,
                                           std::uint32_t detail) {
        if (entry.time != now_) advance(entry.time);
        ++steps_;
        const std::uint64_t what = (std::uint64_t{detail} << 32) |
                                   (std::uint64_t{process.value} << 8) |
                                   static_cast<std::uint64_t>(entry.kind);
        fold(what + static_cast<std::uint64_t>(entry.time.ns) * 0x9fb21c651e98df25ULL);
        if (keep_checkpoints_) keep_checkpoint();
    }
    void keep_checkpoint();
    void failed(const Process& process);
    void tell_broken_promise(Process& process);
    [[gnu::always_inline]] void advance(SimTime to) {
        LOCKSTEP_ASSERT(to > now_, "time goes from {} to {}", now_.ns, to.ns);
        now_ = to;
        steps_before_ = steps_;
        if (!reseeds_.empty()) apply_reseeds(to);
    }
    void apply_reseeds(SimTime until);
    /// Returns a random key that decides the order of entries at the same instant.
    [[gnu::always_inline]] std::uint64_t tie(SimTime t, StepKind kind, std::uint64_t source,
                                             std::uint64_t ordinal) const {
        const std::uint64_t place =
            source ^ (static_cast<std::uint64_t>(kind) << 56) ^ (ordinal * 0xff51afd7ed558ccdULL);
        return lockstep::fold(luck_seed_ + static_cast<std::uint64_t>(t.ns) * 0x9fb21c651e98df25ULL,
                              place);
    }
    [[gnu::always_inline]] std::uint64_t push(SimTime t, StepKind kind, std::uint32_t slot,
                                              std::uint64_t source, std::uint64_t ordinal) {
        return queue_.push(t, tie(t, kind, source, ordinal), kind, slot);
    }
    void require_main_stack(const char* what) const;

    const std::uint64_t seed_;
    StackPool& stacks_;
    Listener& listener_;
    const Limits limits_;
    SimTime now_;
    std::uint64_t steps_ = 0;
    std::uint64_t steps_before_ = 0;  ///< before the current instant
    std::uint64_t digest_ = 0;
    std::uint64_t luck_seed_ = 0;
    bool stopped_ = false;
    bool keep_checkpoints_ = false;
    bool disks_traced_ = false;
    Duration timer_resolution_;
    Uptimes uptimes_;
    std::uint64_t restarts_pending_ = 0;
    std::vector<std::uint64_t> checkpoints_;
    std::vector<Reseed> reseeds_;  ///< future ones, ordered by time
    EventQueue queue_;
    Strand* running_ = nullptr;   ///< the fiber that runs now
    Process* calling_ = nullptr;  ///< the process whose callback runs now
    std::uint32_t slot_ = 0;      ///< of the worker whose code runs now
    Slab<std::function<void()>> calls_;
    Slab<Io> ios_;
    Network network_;
    std::vector<Factory> factories_;
    std::vector<std::unique_ptr<Process>> processes_;
};

}  // namespace lockstep::sim
