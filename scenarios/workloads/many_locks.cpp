#include "scenarios/workloads/workload.hpp"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

namespace lockstep::workloads {
namespace {

using events::WriteOutcome;

/// Each turn takes one random lock or two, or `locks_at_once`, in the order of their numbers. So no
/// worker waits for a lock with a lower number than one that it holds, and no deadlock is possible.
/// The worker adds one to each value that the locks guard.
class ManyLocks final : public Workload {
public:
    void run(Worker& worker) override {
        while (worker.next_turn()) turn(worker);
        worker.locks.close();
    }

private:
    struct Held {
        LockId lock;
        FencingToken token;
        world::ReadResult read;
    };

    /// Returns the locks of one turn, in the order of their numbers.
    static std::vector<LockId> draw_locks(Worker& worker) {
        const auto all = static_cast<std::uint32_t>(worker.settings.locks.size());
        if (const std::uint32_t count = std::min(worker.settings.workload.locks_at_once, all)) {
            const auto first = static_cast<std::uint32_t>(1 + worker.prng.below(all - count + 1));
            std::vector<LockId> locks;
            for (std::uint32_t i = 0; i < count; ++i) locks.emplace_back(first + i);
            return locks;
        }
        const LockId first = worker.draw_lock();
        const LockId second = worker.draw_lock();
        if (first == second || worker.prng.below(2) != 0) return {first};
        return {std::min(first, second), std::max(first, second)};
    }

    static void turn(Worker& worker) {
        std::vector<Held> held;
        for (const LockId lock : draw_locks(worker)) {
            const std::optional<Held> one = take(worker, lock);
            // If the run is ending, skip the work. take() may have used up the remaining time.
            if (!one && worker.stopping) return release_all(worker, held);
            if (!one) break;
            held.insert(held.begin(), *one);
        }
        if (held.empty()) return;
        worker.work();
        for (Held& one : held) write_back(worker, one);
        release_all(worker, held);
    }

    static void release_all(Worker& worker, const std::vector<Held>& held) {
        for (const Held& one : held) worker.release(one.lock);
    }

    static std::optional<Held> take(Worker& worker, LockId lock) {
        const auto acquired = worker.acquire(lock, worker.settings.workload.wait_max);
        if (!acquired.granted()) return std::nullopt;
        return Held{lock, acquired.token, worker.read(lock, acquired.token)};
    }

    static void write_back(Worker& worker, Held& held) {
        if (held.read.outcome == WriteOutcome::Accepted && worker.may_write(held.lock))
            (void)worker.write(held.lock, held.token, 1, held.read);
    }
};

}  // namespace

std::unique_ptr<Workload> make_many_locks() {
    return std::make_unique<ManyLocks>();
}

}  // namespace lockstep::workloads
