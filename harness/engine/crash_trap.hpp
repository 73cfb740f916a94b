#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <new>

namespace lockstep::harness {

/// How far a run has come. The fields are those of its Outcome.
struct RunPosition {
    std::uint64_t steps = 0;
    std::uint64_t events = 0;
    std::uint64_t digest = 0;
    std::int64_t at_ns = 0;
};

/// The program, or one of its shared libraries.
struct CodeModule {
    std::uintptr_t base = 0;
    std::array<char, 48> name{};  ///< without its folder; empty for the program

    bool operator==(const CodeModule&) const = default;
};
/// Returns the module of this process that contains the address. Allocates no memory.
CodeModule module_at(std::uintptr_t address);

/// Lockstep has too little memory. That is no result of the run, so it ends the whole command.
class OutOfMemory : public std::bad_alloc {
public:
    OutOfMemory() = default;
    OutOfMemory(const char* scenario, std::uint64_t seed) noexcept;
    const char* what() const noexcept override { return text_.data(); }

private:
    std::array<char, 192> text_{"out of memory"};
};

/// True if an allocation has failed, and little memory is left. With much left, the code has asked
/// for an absurd amount, which is its bug. If this process has armed a trap, it ends instead of
/// returning true, and its parent throws OutOfMemory.
bool is_lack_of_memory(const std::exception& failure);

/// Returns how many processes the kernel has killed for lack of memory since it started.
std::uint64_t kills_for_memory();

/// What a dying process leaves for its parent. It has no pointers into the heap, because the crash
/// may have damaged the heap.
struct CrashRecord {
    struct Frame {
        std::uintptr_t address = 0;
        std::uintptr_t function = 0;  ///< where the function begins; 0: unknown
        CodeModule module;
    };
    using Text = std::array<char, 512>;

    // The latest run.
    const void* scenario = nullptr;
    std::array<char, 128> name{};  ///< of the scenario
    std::uint64_t seed = 0;
    std::uint64_t runs = 0;  ///< runs that the process has begun
    bool running = false;
    RunPosition position;

    bool out_of_memory = false;
    std::uint64_t earlier_kills = 0;  ///< kills_for_memory(), before the process began

    /// False if the process had no chance to write the fields below, as after SIGKILL or _exit().
    bool caught = false;
    int signal = 0;  ///< 0: the process called exit()
    bool stack_overflow = false;

    // A failed assert(). All texts are empty if none has failed.
    Text condition{};
    Text function{};
    Text file{};
    unsigned line = 0;

    std::size_t depth = 0;
    std::array<Frame, 256> frames;  ///< the innermost frame first
};

/// Shares a CrashRecord between a process and its child. Create the trap before fork().
class CrashTrap {
public:
    CrashTrap();
    ~CrashTrap();
    CrashTrap(const CrashTrap&) = delete;
    CrashTrap& operator=(const CrashTrap&) = delete;

    /// Call this in the child. From now on, a fatal signal, a failed assert() or exit() fills the
    /// record. The process then ends as it would without the trap.
    void arm();
    /// Forgets the latest run, so that a later crash is not taken for a part of it.
    void forget_run();
    const CrashRecord& record() const { return *record_; }

private:
    CrashRecord* record_ = nullptr;
};

/// Tells the armed trap of this process, if there is one, which run is in progress.
class WatchedRun {
public:
    WatchedRun(const void* scenario, const char* name, std::uint64_t seed);
    ~WatchedRun();
    WatchedRun(const WatchedRun&) = delete;
    WatchedRun& operator=(const WatchedRun&) = delete;

    /// A signal handler calls `position`, so it must not allocate.
    void follow(std::function<RunPosition()> position);
    /// Keeps the present position. Call this before `position` becomes invalid.
    void stop_following();

private:
    std::function<RunPosition()> position_;
};

}  // namespace lockstep::harness
