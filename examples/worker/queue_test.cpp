#include <lockstep/catch2.hpp>

#include <deque>

using lockstep::State, lockstep::Worker;

// Delivers its first job again and again, until a worker confirms it.
struct Queue {
    std::deque<std::string> jobs{"mail-1", "mail-2"};
};

void consume(Worker& me) {
    auto lock = me.locks().acquire("mail");
    if (!lock) return;
    auto job = me.remote<Queue>("peek", [](Queue& q) { return q.jobs.empty() ? "" : q.jobs[0]; });
    if (!job || job->empty()) return;
    if (!me.call("send " + *job, /*idempotency_key=*/*job)) return;
    me.remote<Queue>("confirm", [done = *job](Queue& q) { std::erase(q.jobs, done); });
}

TEST_CASE("each mail is sent once") {
    auto world = lockstep::Test()
                     .workers(3, consume)
                     .always("no job is dropped",
                             [](const State& s) {
                                 return s.remote<Queue>().jobs.size() + s.effects().size() >= 2;
                             })
                     .eventually("the queue is empty",
                                 [](const State& s) { return s.remote<Queue>().jobs.empty(); });
    CHECK_THAT(world.verify(), lockstep::NoLostUpdate());
}
