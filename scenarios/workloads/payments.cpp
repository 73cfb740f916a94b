#include "core/resource/endpoint.hpp"
#include "scenarios/workloads/workload.hpp"

namespace lockstep::workloads {
namespace {

using events::WriteOutcome;

/// A payment is a call of an endpoint, made under the lock that guards the endpoint. The worker
/// repeats the call as long as its outcome is unknown. It may do so under another grant or in
/// another session, but always with the same idempotency key. Only a crash makes the worker forget
/// the payment. The payment was then made once or not at all.
class Payments final : public Workload {
public:
    void run(Worker& worker) override {
        while (worker.next_turn()) pay(worker, worker.draw_lock());
        worker.locks.close();
    }

private:
    /// Returns a new idempotency key, made of a series number and a counter. A worker starts a new
    /// series only once in 256 restarts. It makes one payment at a time, so the payment endpoint
    /// needs to remember only the latest keys of each series.
    std::uint64_t next_key(const Worker& worker) {
        constexpr unsigned slot_bits = 8;
        constexpr unsigned count_bits = 24;
        static_assert(scenario::limits::sessions <= 1U << slot_bits);
        const std::uint32_t series = worker.process.life() >> 8 << count_bits |
                                     worker.process.id().value << slot_bits | worker.slot;
        return resource::call_key(series, worker.process.life() << count_bits | ++payments_);
    }

    void pay(Worker& worker, LockId lock) {
        const std::uint64_t key = next_key(worker);
        const std::uint64_t amount = 1 + worker.prng.below(1'000);
        while (!paid(worker, lock, key, amount))
            if (!worker.next_turn()) return;
    }

    /// Returns false if the payment must be repeated.
    static bool paid(Worker& worker, LockId lock, std::uint64_t key, std::uint64_t amount) {
        const auto acquired = worker.acquire(lock, worker.settings.workload.wait_max);
        if (!acquired.granted()) return false;
        worker.at(Point::BeforeRead);
        worker.work();
        const bool known =
            worker.may_write(lock) &&
            worker.call(lock, acquired.token, key, amount).outcome != WriteOutcome::Unknown;
        worker.release(lock);
        return known;
    }

    std::uint32_t payments_ = 0;
};

}  // namespace

std::unique_ptr<Workload> make_payments() {
    return std::make_unique<Payments>();
}

}  // namespace lockstep::workloads
