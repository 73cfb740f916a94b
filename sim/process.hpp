#pragma once

#include "core/base/prng.hpp"
#include "sim/clock.hpp"
#include "sim/envelope.hpp"
#include "sim/event_queue.hpp"
#include "sim/types.hpp"

#include <cstdint>
#include <deque>
#include <exception>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace lockstep::sim {

class Process;
class World;
class Disk;
struct InFlight;
struct Strand;

/// The code of a process during one life. Each callback runs to completion. A program that needs
/// blocking calls spawns fibers. A crash destroys the program: first FiberKilled unwinds its
/// fibers.
class Program {
public:
    virtual ~Program() = default;
    virtual void start(Process& process) = 0;
    virtual void on_message(Process& process, Envelope& message) = 0;
    virtual void on_timer(Process& process, TimerId timer) = 0;
    /// The connection with the peer is gone. Requests without an answer may have taken effect or
    /// not.
    virtual void on_reset(Process&, ProcessId /*peer*/) {}

    /// For a program that simulates its own sockets: those that lead to the peer have died. It must
    /// return true, let nothing pass through them any more, and hide this from the code that it
    /// runs. It is called even during a pause. If both ends return false, the network resets their
    /// connection after LinkModel::connection_timeout.
    virtual bool on_connections_die(ProcessId /*peer*/) { return false; }
    /// True until the code has closed all those sockets.
    virtual bool keeps_dead_connection(ProcessId /*peer*/) const { return false; }
    /// True if such a program has an open connection with the peer whose frames have checksums.
    virtual bool has_checksums_with(ProcessId /*peer*/) const { return false; }
    /// One bit of the next frame that arrives on that connection must change.
    virtual void damage_next_frame(ProcessId /*peer*/) {}
};

/// Fibers of one process can wait on a condition. Woken fibers run in the order in which they began
/// to wait.
class Condition {
public:
    Condition() = default;
    ~Condition();
    Condition(const Condition&) = delete;
    Condition& operator=(const Condition&) = delete;

    /// Wakes all waiting fibers. Each continues in a step of its own at the current instant.
    void notify_all();

private:
    friend class Process;
    void add(Strand& strand);
    void remove(Strand& strand);

    Strand* first_ = nullptr;
    Strand* last_ = nullptr;
};

/// A deadline on a process's monotonic clock, with its entry in the event queue. After a change of
/// the clock's rate, the entry may come too early. It is then queued again.
struct ClockTimer {
    LocalTime at = LocalTime::never();
    SimTime queued = SimTime::never();
    /// The entry comes early enough for this deadline and all later ones.
    LocalTime queued_for = LocalTime::never();
    std::uint64_t sequence = 0;
};

/// The interface through which a program acts in the world. It is valid as long as the world
/// exists. Everything that a program requests ends with the program's life.
///
/// A process consists of strands. Strand 0 is the callbacks. Strands 1, 2, ... are the fibers, in
/// the order in which they were spawned. A strand stops while the strand itself or the whole
/// process is paused. Its work waits in a backlog. After the pause, each piece of work runs in a
/// step of its own. Timers run in the order of their deadlines, and messages of one link in their
/// order of arrival. The seed decides how timers and messages are mixed.
class Process {
public:
    Process(World& world, ProcessId id, std::string name, ProcessKind kind);
    ~Process();
    Process(const Process&) = delete;
    Process& operator=(const Process&) = delete;

    ProcessId id() const { return id_; }
    ProcessKind kind() const { return kind_; }
    const std::string& name() const { return name_; }
    std::uint32_t life() const { return life_; }  ///< counts from 1; zero before the first start
    LocalTime now() const;     ///< monotonic; starts at a random value drawn from the seed
    WallTime wall() const;     ///< time of day; drifts, can be stepped; starts up to 100 ms off
    SimTime true_now() const;  ///< simulated time, for drivers that report; not for programs
    /// Returns the simulated time at which now() had this reading. Returns std::nullopt if that is
    /// still to come, or if the clock has changed its rate since.
    std::optional<SimTime> when_clock_read(LocalTime reading) const;
    Prng& prng() { return prng_; }  ///< seeded by seed, process and life

    void send(ProcessId to, Payload&& payload);
    /// The same as `send` with Payload::make(value), but moves the value only once.
    template <class T>
    void send_value(ProcessId to, T&& value) {
        if (dying_) return;
        draft().assign(std::forward<T>(value));
        send_draft(to);
    }
    /// Sets or moves the timer. Moving it to a later time needs no heap operation. Number timers
    /// from 0 without gaps, below 65'536.
    void set_timer(TimerId timer, LocalTime at);
    void cancel_timer(TimerId timer);
    Disk& disk() { return *disk_; }
    /// Makes the world emit DeadlinePassed{key} at the simulated time at which this process's clock
    /// reads `at`. Another call for the same key moves the deadline, and `never()` removes it.
    /// Deadlines end with the process's life.
    void watch_deadline(std::uint64_t key, LocalTime at);

    /// The fiber begins in a step of its own at the current instant. A process can spawn fewer than
    /// 65'536 fibers in one life.
    void spawn(const char* name, std::function<void()> body);
    /// Says that the code that follows, and each fiber that it spawns, belongs to one worker of
    /// this process. Zero ends that. This only gives events a name, and changes no run.
    void act_for(std::uint32_t slot);
    /// Spawns a fiber that shares its thread with the callbacks: a stall of strand 0 stops it, too.
    void spawn_with_callbacks(const char* name, std::function<void()> body);
    /// Call this if the process cannot continue, for example because its disk failed. Nothing of
    /// the process runs after the current callback ends, or after the current fiber waits. The
    /// process is killed in a step of its own at this instant. It is restarted after
    /// World::restart_delay, unless it is up already or held down by then.
    void fail();
    // Call these only from a fiber of this process. They return at once while an exception unwinds
    // the fiber's stack. They throw FiberKilled at a crash.
    void sleep(Duration on_own_clock);
    void wait(Condition& condition);
    /// False if the deadline came first.
    bool wait_until(Condition& condition, LocalTime deadline);
    void yield();  ///< first runs everything else that is due now
    /// Marks a named place in the program at which a fault can start. Tells the world's listener.
    /// If the fault stops this strand, a fiber stops right here, but a callback first runs to its
    /// end.
    void point(std::uint32_t point);

    /// Sets the simulated CPU time that the process spends on each message.
    /// - An incoming message reaches the program only after this time.
    /// - An outgoing message leaves at once, but delays the next incoming message by this time.
    /// - Other work, such as a timer, waits behind the messages that arrived earlier.
    void set_message_cost(Duration cost) { message_cost_ = cost; }

    /// Null while the process is down.
    Program* program() { return program_.get(); }
    /// The fibers of this life, for debuggers.
    const std::vector<std::unique_ptr<Strand>>& strands() const { return strands_; }

private:
    friend class Condition;
    friend class Network;
    friend class World;

    /// One piece of work for a strand.
    struct Item {
        enum class What : std::uint8_t { Message, Reset, Io, Timer, Fiber } what;
        std::uint32_t slot;      ///< number of the message, peer, operation, timer or strand
        std::uint32_t link = 0;  ///< sender of a message or reset
        /// For timers, and for fibers whose sleep or wait ended at a deadline.
        LocalTime deadline = LocalTime::never();
    };
    struct WatchedDeadline {
        std::uint64_t key = 0;
        bool used = false;
        ClockTimer timer;
    };
    struct Alarm {
        ClockTimer timer;
        /// The deadline, from the time at which it was reached until the callback runs.
        LocalTime waiting = LocalTime::never();
    };

    Payload& draft();
    void send_draft(ProcessId to);

    // Lives.
    void boot(SimTime at);
    void begin(std::unique_ptr<Program> program);
    std::exception_ptr end();
    bool up() const { return alive_ && !dying_; }

    // Steps, called by the world.
    void alarm_due(const QueueEntry& entry);
    void fiber_timer_due(const QueueEntry& entry);
    void fiber_due(const QueueEntry& entry);
    void deadline_due(const QueueEntry& entry);
    void io_due(const QueueEntry& entry);
    void backlog_due(const QueueEntry& entry);
    void arrived(InFlight& message, std::uint32_t slot);
    void take(std::uint32_t slot);  ///< like take_now, but not inlined
    void take_now(InFlight& message, std::uint32_t slot);
    void was_reset(ProcessId peer);

    // Stalls (process_stall.cpp).
    void pause(ClockMode clock);
    void resume();
    void pause_strand(std::uint32_t strand);
    void resume_strand(std::uint32_t strand);
    bool stopped(std::uint32_t strand) const {
        if (halts_ == 0) return false;
        return failing_ || pauses_ > 0 || stalled(strand);
    }
    bool stalled(std::uint32_t strand) const;
    void do_or_wait(const Item& item);
    void put_off(const Item& item);
    void perform(const Item& item);
    bool valid(const Item& item) const;
    void drop(const Item& item);
    void go_on();
    void go_on_at(SimTime when);
    void interleave();
    void wait_for_processor(const Item& message);
    void charge_message();
    std::size_t next_waiting() const;
    static std::uint32_t strand_of(const Item& item) {
        return item.what == Item::What::Fiber ? item.slot : 0;
    }

    // Time.
    /// The slot of a queue entry contains the number of the process and the number of a timer,
    /// strand or watched deadline.
    static constexpr std::uint32_t max_number = 0xffff;
    std::uint32_t slot_of(std::uint32_t number) const { return (id_.value << 16) | number; }
    void queue(ClockTimer& timer, StepKind kind, std::uint32_t number);
    void requeue(ClockTimer& timer, StepKind kind, std::uint32_t number);
    void arm(ClockTimer& timer, LocalTime at, StepKind kind, std::uint32_t number) {
        timer.at = at;
        if (at < timer.queued_for) queue(timer, kind, number);
    }
    std::optional<LocalTime> take_due(ClockTimer& timer, const QueueEntry& entry);
    void clock_changed();
    void set_new_timer(TimerId timer, LocalTime at);

    // Fibers (process_fibers.cpp).
    Strand& current();
    void block(Strand& strand);
    bool block_on(Condition* condition, LocalTime deadline);
    void wake(Strand& strand);
    void wake_at_tie(Strand& strand, std::uint64_t tie);
    void run(Strand& strand);  ///< like enter, but not inlined
    void enter(Strand& strand);

    World& world_;
    const ProcessId id_;
    const ProcessKind kind_;
    const std::string name_;
    std::uint32_t life_ = 0;
    MonotonicClock clock_;
    WallClock wall_;
    Prng prng_;
    std::unique_ptr<Disk> disk_;
    std::unique_ptr<Program> program_;
    bool alive_ = false;
    bool dying_ = false;        ///< its fibers are being unwound
    bool failing_ = false;      ///< it called `fail`, and will be killed
    bool start_waits_ = false;  ///< the program has not started yet, because callbacks are stopped

    std::vector<Alarm> alarms_;  ///< index: timer
    std::vector<WatchedDeadline> watched_;
    std::vector<std::unique_ptr<Strand>> strands_;  ///< index: strand - 1

    std::uint32_t holds_ = 0;  ///< while above zero, the process must stay down
    std::uint32_t halts_ = 0;  ///< number of pauses, stalled strands and failures
    std::uint32_t pauses_ = 0;
    bool frozen_ = false;                ///< a pause has frozen its clock
    std::vector<std::uint32_t> stalls_;  ///< index: strand
    std::deque<Item> backlog_;
    bool going_on_ = false;  ///< a step is queued that runs the next item of the backlog
    std::uint64_t going_on_sequence_ = 0;

    Duration message_cost_;
    SimTime busy_until_;  ///< the processor is busy with messages until this time
    /// True if the CPU time for the next queued message has already been added to `busy_until_`.
    bool has_paid_message_ = false;
};

}  // namespace lockstep::sim
