#pragma once

#include "sim/fiber.hpp"
#include "tools/testing/common/records.hpp"

#include <cstdint>
#include <set>
#include <vector>

namespace lockstep::tools::testing {

/// The turns of one life of a worker, or one task that it has spawned.
struct Strand {
    virtual ~Strand() = default;

    Life* life = nullptr;
    std::uint32_t number = 0;  ///< unique in the run
    const sim::Fiber* runs_on = nullptr;
    bool is_task = false;
    bool is_busy = false;  ///< in a turn, or in its task
    /// The locks that the process held when it spawned this task. If it held none, the task does
    /// not count as working under the locks that the process takes later.
    std::vector<const NamedLock*> spawned_under;

    // What it knows.
    struct Known {
        const Key* key = nullptr;
        const Request* from = nullptr;  ///< where it last learned the value
        bool unread = false;            ///< the last read has failed
    };
    /// The last entry of a key counts. Without one, a task knows what its parent knew at the spawn.
    std::vector<Known> known;
    std::size_t known_to_tasks = 0;  ///< tasks read the first so many, so these never change
    const Strand* parent = nullptr;
    std::size_t known_of_parent = 0;     ///< the size of the parent's `known` at the spawn
    std::vector<Request*> async_writes;  ///< not awaited yet
    Answer async_answer;                 ///< of those awaited since the last flush
    const NamedLock* asks_for = nullptr;

    /// What it has done in this turn or task.
    struct Turn {
        Duration began{};
        std::uint64_t calls = 0;
        std::uint64_t calls_of_worker_before = 0;
        std::uint64_t calls_of_other_kinds_before = 0;
        bool minds_stop = false;  ///< it has asked stopping()
        bool has_worked = false;
        bool had_lock = false;
        bool had_trouble = false;
        bool watches_lock = false;  ///< it has asked held(), or for a stop token
        /// What it has done since its last call that waits. A check() is about the lock only if
        /// held() was true twice: once to go on, and once for the check's own condition.
        enum class Guard : std::uint8_t { None, Asked, AskedAgain, Checked } guard = Guard::None;
        std::vector<const std::type_info*> replied{};  ///< services that have returned a value
        std::vector<const Hold*> given_up{};  ///< at most one of each lock; the latest comes last
        FailedAcquire failed_acquire{};
        std::set<const Key*> written{};  ///< the keys that nobody had read by then
    } turn;

    // For the judge of the end.
    /// It has asked for this lock in vain while it held another, and done no work since.
    const NamedLock* waits_for = nullptr;
    Note wait{};
    bool is_blocked = false;       ///< it waits for a lock, a leader or a task
    std::uint64_t idle_calls = 0;  ///< since the stop, or since any turn has ended
};

}  // namespace lockstep::tools::testing
