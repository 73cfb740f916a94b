#include "scenarios/plan/run_length.hpp"
#include "scenarios/workloads/workload.hpp"

#include <algorithm>

namespace lockstep::workloads {
namespace {

using events::WriteOutcome;

/// Every worker wakes at every tick and asks for the lock. The job is a call of the endpoint. Its
/// idempotency key is the number of the tick. The lock keeps workers from working in parallel, and
/// the key keeps the job from running twice. A worker that does not get the lock before the next
/// tick leaves this job to the others.
///
/// Each worker reads the tick from its own wall clock. A worker whose clock runs ahead runs jobs
/// early. The endpoint then refuses the calls of the others until their clocks have caught up.
///
/// A mailer knows no keys, so only the lock keeps the job from running twice. Each worker then
/// tries once, right at the tick, and skips the job if the lock is taken. It never repeats a call.
class Cron final : public Workload {
public:
    void run(Worker& worker) override {
        while (!worker.stopping) {
            const std::uint64_t tick = worker.next_tick();
            if (worker.stopping) break;
            if (tick <= done_) continue;  // the worker's clock was set back
            worker.have_session();
            if (may_repeat(worker)) spread(worker);
            const LockId lock = lock_of(tick, worker);
            const auto acquired = worker.acquire(lock, longest_wait(worker));
            if (!acquired.granted()) continue;
            if (work(worker, lock, acquired.token, tick)) done_ = tick;
            worker.release(lock);
        }
        worker.locks.close();
    }

private:
    static bool may_repeat(const Worker& worker) {
        return worker.settings.resource != scenario::ResourceKind::Mailer;
    }

    static Duration longest_wait(const Worker& worker) {
        const scenario::Resolved& settings = worker.settings;
        // Long enough to open a session, to write a record and to read it.
        const Duration one_attempt = (settings.client_link.delay.max + settings.disk.sync_max) * 12;
        return std::min(settings.workload.wait_max,
                        may_repeat(worker) ? settings.workload.period : one_attempt);
    }

    /// With several locks there are several jobs. Each tick belongs to one job, in turn.
    static LockId lock_of(std::uint64_t tick, const Worker& worker) {
        return LockId(static_cast<std::uint32_t>(1 + tick % worker.settings.locks.size()));
    }

    /// Waits for a random time, so that the worker with the fastest clock is not always the first.
    static void spread(Worker& worker) {
        worker.rest({Duration{}, scenario::longest_delay_after_tick(worker.settings.workload)});
    }

    /// Returns true if the outcome of the call is known. Otherwise another worker must run the job.
    static bool work(Worker& worker, LockId lock, FencingToken token, std::uint64_t tick) {
        worker.at(Point::BeforeRead);
        worker.work();
        while (worker.may_write(lock)) {
            if (worker.call(lock, token, tick, token.value).outcome != WriteOutcome::Unknown)
                return true;
            if (worker.stopping || !may_repeat(worker)) return false;
        }
        return false;
    }

    std::uint64_t done_ = 0;  ///< the last tick whose job is known to be done
};

}  // namespace

std::unique_ptr<Workload> make_cron() {
    return std::make_unique<Cron>();
}

}  // namespace lockstep::workloads
