#include "scenarios/workloads/worker.hpp"

#include "properties/facts/testimony.hpp"

#include <string>

// Public reports of the mistakes:
// * stops-when-disconnected: https://github.com/hashicorp/consul/issues/2371. An application learns
//   that its connection broke, stops, and asks for the lock again. But its client library still
//   renews the session, so the lock stays taken.
// * reuses-state: https://github.com/kubernetes/kubernetes/issues/59848. A process decides by an
//   old copy.
// * releases-early: https://github.com/redisson/redisson/issues/2183 (the lock is released before
//   the transaction commits) and https://github.com/kubernetes/kubernetes/pull/71490 (a leader
//   gives up its lease while its work still drains).
namespace lockstep::workloads {

using events::WriteOutcome;
using scenario::Mistake;

namespace {

/// How long a worker waits after it was refused because of a limit.
constexpr Duration turned_away = milliseconds(100);

using Phase = properties::Waiting::Phase;

/// A user's worker reports its waits itself, because it decides whether to ask again.
void report_wait(const Worker& worker, Phase phase, LockId lock = {}, Duration limit = {}) {
    const scenario::Workload& workload = worker.settings.workload;
    if (workload.served_within && workload.worker.empty())
        worker.recorder.testify(worker.process.id(),
                                {properties::Waiting{worker.slot, phase, lock, limit}});
}

}  // namespace

void Worker::rest(const scenario::DurationRange& range) {
    process.sleep(prng.between(range.min, range.max));
}

LockId Worker::draw_lock() {
    // Half of all turns use a resource, however many locks have none.
    const bool with_resource =
        settings.locks.size() > scenario::limits::resources && prng.below(2) == 0;
    return LockId(static_cast<std::uint32_t>(
        1 + prng.below(with_resource ? guarded.size() : settings.locks.size())));
}

void Worker::have_session() {
    if (locks.has_session()) return;
    report_wait(*this, Phase::Asks);
    locks.open();
    report_wait(*this, Phase::Rests);
}

bool Worker::next_turn() {
    rest(settings.workload.think);
    if (stopping) return false;
    have_session();
    return true;
}

// `sleep` uses the monotonic clock. If the wall clock runs slower, the worker wakes too early and
// sleeps again.
std::uint64_t Worker::next_tick() {
    const std::int64_t period = settings.workload.period.ns;
    const std::int64_t before = process.wall().ns / period;
    do process.sleep(Duration{(before + 1) * period - process.wall().ns});
    while (!stopping && process.wall().ns / period == before);
    return static_cast<std::uint64_t>(process.wall().ns / period);
}

// Locks

world::Acquired Worker::acquire(LockId lock, Duration wait_max) {
    const world::Acquired acquired = ask(lock, wait_max);
    if (!acquired.granted() || !stopping) return acquired;
    // The worker was told to stop while it waited, so it begins nothing new.
    release(lock);
    return {events::AcquireOutcome::TimedOut, FencingToken()};
}

world::Acquired Worker::ask(LockId lock, Duration wait_max) {
    at(Point::BeforeAcquire);
    report_wait(*this, Phase::Asks, lock, wait_max);
    const LocalTime asked = process.now();
    const world::Acquired acquired = locks.acquire(lock, wait_max);
    // A worker that has lost its session, or was turned away, still wants a lock.
    const Phase next = acquired.outcome == events::AcquireOutcome::SessionOver    ? Phase::Rests
                       : acquired.outcome == events::AcquireOutcome::LimitReached ? Phase::Refused
                                                                                  : Phase::Ends;
    report_wait(*this, process.now() - asked < wait_max ? next : Phase::Ends);
    if (acquired.granted()) {
        held[lock] = disconnections;
        at(Point::AfterGrant);
    }
    // The worker's own client refused this without asking a server. So the worker must wait, or it
    // would ask again and again at the same instant.
    if (acquired.outcome == events::AcquireOutcome::LimitReached) process.sleep(turned_away);
    return acquired;
}

void Worker::release(LockId lock) {
    if (!held.contains(lock)) return;  // the worker has released it early
    const bool nothing_to_release = gave_up(lock);
    held.erase(lock);
    if (nothing_to_release) return;
    at(Point::BeforeRelease);
    locks.release(lock, settings.ttl);
}

void Worker::work() {
    begin_last_work();
    rest(settings.workload.hold);
}

void Worker::begin_last_work() {
    if (mistake != Mistake::ReleasesEarly) return;
    const auto all = held;
    for (const auto& [lock, before] : all) release(lock);
}

bool Worker::may_write(LockId lock) {
    if (mistake == Mistake::NeverChecks || !held.contains(lock)) return true;
    return !gave_up(lock) && locks.may_act(lock);
}

bool Worker::gave_up(LockId lock) const {
    const std::uint64_t* before = held.find(lock);
    return mistake == Mistake::StopsWhenDisconnected && before != nullptr &&
           *before != disconnections;
}

void Worker::on_reset(sim::ProcessId peer) {
    if (peer.value > settings.servers.size()) return;  // not the lock service
    for (const auto& [lock, before] : held)
        if (mistake == Mistake::StopsWhenDisconnected && !gave_up(lock))
            recorder.note(process.id(),
                          "takes a broken connection for the loss of {}, and stops its work",
                          settings.locks[lock.value - 1]);
    ++disconnections;
}

// Resources

Duration Worker::patience() const {
    return settings.workload.request_timeout.value_or(settings.ttl);
}

world::ReadResult Worker::read(LockId lock, FencingToken token) {
    at(Point::BeforeRead);
    if (lock.value > guarded.size()) return {WriteOutcome::Accepted};
    if (const world::ReadResult* copy = known.find(lock)) {
        recorder.note(process.id(), "does not read {}, because it knows version {}",
                      settings.resources[lock.value - 1], copy->version);
        return *copy;
    }
    const world::ReadResult result = resources.read(resource(lock), lock, token, patience());
    if (mistake == Mistake::ReusesState && result.outcome == WriteOutcome::Accepted)
        known[lock] = result;
    return result;
}

bool Worker::write(LockId lock, FencingToken token, std::uint64_t n, world::ReadResult& read) {
    if (lock.value > guarded.size()) return true;
    at(Point::BeforeWrite);
    const auto written =
        resources.write(resource(lock), lock, token, n, read.version, read.value + 1, patience());
    at(Point::AfterWrite);
    if (written.outcome != WriteOutcome::Accepted) {
        known.erase(lock);  // even this application reads again after an error
        return false;
    }
    read.version = written.version;
    ++read.value;
    if (mistake == Mistake::ReusesState) known[lock] = read;
    return true;
}

world::CallResult Worker::call(LockId lock, FencingToken token, std::uint64_t key,
                               std::uint64_t value) {
    if (lock.value > guarded.size()) return {WriteOutcome::Accepted};
    at(Point::BeforeWrite);
    const auto called = resources.call(resource(lock), lock, token, key, value, patience());
    at(Point::AfterWrite);
    return called;
}

}  // namespace lockstep::workloads
