// Verdicts that no single run can give.
#include "tests/testing/reports.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

namespace lockstep::test::workers {
namespace {

const Bounds few_runs{.turns = 2, .faults = 1, .random_runs = 20};

/// All calls through this function come from one line.
void send(Worker& me, const std::string& effect, const std::string& key = "") {
    me.call(effect, key);
}

using Work = std::function<void(Worker&, const std::optional<Lock>&)>;

/// A holder claims its work, and keeps the lock for longer than the other worker waits.
Test after_acquire(const Work& work) {
    return Test().workers(2, [work](Worker& me) {
        const auto lock = me.locks().acquire("job", 1s);
        if (lock && !me.store().overwrite("owner", 1, lock->token())) return;
        work(me, lock);
        me.sleep(2s);
    });
}

CheckResult verdict_on(const Work& work) {
    return after_acquire(work).verify(few_runs).check(MutualExclusion());
}

/// What makes the name of an effect unique.
enum class Stamp : std::uint8_t { Id, HashOfId, Clock, Random };

std::string stamp_of(Worker& me, Stamp stamp) {
    std::string id = me.new_id();
    if (stamp == Stamp::HashOfId)
        for (char& digit : id) digit = static_cast<char>('z' - (digit - '0'));
    if (stamp == Stamp::Clock) id += std::to_string(me.wall_clock().time_since_epoch().count());
    if (stamp == Stamp::Random) id += std::to_string(me.random(1'000'000'000));
    return id;
}

/// No byte of this object changes when it hands out a job.
class Jobs {
public:
    std::optional<int> first_free() {
        for (const auto& [job, is_taken] : *taken_)
            if (!is_taken) return job;
        return std::nullopt;
    }
    void take(int job) { taken_->at(job) = true; }
    std::optional<int> take_next() {
        const auto job = first_free();
        if (job) take(*job);
        return job;
    }
    bool is_taken(int job) const { return taken_->at(job); }

private:
    std::shared_ptr<std::map<int, bool>> taken_ = std::make_shared<std::map<int, bool>>(
        std::map<int, bool>{{1, false}, {2, false}, {3, false}});
};

Test with_claim(const std::function<bool(Worker&)>& claim) {
    const auto turn = [claim](Worker& me) {
        const auto lock = me.locks().acquire("jobs");
        if (lock && claim(me)) me.call("run " + me.new_id());
    };
    return Test().workers(2, turn).always("jobs are taken in order", [](const State& s) {
        return s.remote<Jobs>().is_taken(1) || !s.remote<Jobs>().is_taken(2);
    });
}

std::optional<int> peek(Worker& me) {
    const auto job = me.remote<Jobs>("peek", [](Jobs& jobs) { return jobs.first_free(); });
    return job ? *job : std::nullopt;
}

bool take_next(Worker& me) {
    const auto job = me.remote<Jobs>("take next", [](Jobs& jobs) { return jobs.take_next(); });
    return job && job->has_value();
}

}  // namespace

TEST_CASE("experiments: a call after a failed acquire is wrong if a holder would make it") {
    const Stamp stamp = GENERATE(Stamp::Id, Stamp::HashOfId, Stamp::Clock, Stamp::Random);
    const bool has_key = GENERATE(false, true);
    const bool shares_line = GENERATE(false, true);
    const std::string other = GENERATE("step 1 ", "step 2 ", "busy ");
    INFO("stamp " << static_cast<int>(stamp) << ", key " << has_key << ", one line " << shares_line
                  << ", " << other);
    const auto work = [=](Worker& me, const std::optional<Lock>& lock) {
        const std::string id = stamp_of(me, stamp);
        if (lock || shares_line)
            send(me, (lock ? "step 1 " : other) + id, has_key ? id : "");
        else
            me.call(other + id, has_key ? id : "");
    };
    if (other == "step 1 ")
        expect(verdict_on(work), Violated, {"had not got job"});
    else
        expect(verdict_on(work), Held, {});
}

TEST_CASE("experiments: explore tells the calls of one helper apart, too") {
    for (const std::string other : {"rebuild ", "busy "}) {
        const auto work = [other](Worker& me, const std::optional<Lock>& lock) {
            send(me, (lock ? "rebuild " : other) + me.new_id());
        };
        expect(after_acquire(work).explore(8).check(MutualExclusion()),
               other == "busy " ? Held : Violated, {});
    }
}

TEST_CASE(
    "experiments: a token or a time in the name of an effect hides no work without the lock") {
    const bool with_token = GENERATE(true, false);
    const bool shares_line = GENERATE(true, false);
    const std::string other = GENERATE("rebuild", "busy");
    INFO("token " << with_token << ", one line " << shares_line << ", " << other);
    const auto work = [=](Worker& me, const std::optional<Lock>& lock) {
        if (!lock) me.sleep(130ms);
        const std::string epoch = lock ? std::to_string(lock->token()) : "none";
        const std::string time = std::to_string(me.wall_clock().time_since_epoch().count());
        const std::string end = " in " + (with_token ? epoch : time);
        if (lock || shares_line)
            send(me, me.new_id() + (lock ? "rebuild" : other) + end);
        else
            me.call(me.new_id() + other + end);
    };
    if (other == "rebuild")
        expect(verdict_on(work), Violated, {"had not got job"});
    else
        expect(verdict_on(work), Held, {"Not judged: calls after a failed acquire"});
}

TEST_CASE("experiments: a report does not vouch for a rare call through the same helper") {
    for (const std::string rare : {"rebuild ", "alert "}) {
        const auto work = [rare](Worker& me, const std::optional<Lock>& lock) {
            if (lock) return send(me, "rebuild " + me.new_id());
            send(me, "busy " + me.new_id());
            if (!me.store().read("owner")) send(me, rare + me.new_id());
        };
        expect(verdict_on(work), rare == "alert " ? Held : Violated, {});
    }
}

TEST_CASE("experiments: a fallback repeats the work of another kind of worker") {
    const auto deploys = [](Worker& me) {
        const auto lock = me.locks().acquire("job");
        if (lock && me.store().overwrite("owner", 1, lock->token()))
            me.call("deploy " + me.new_id());
    };
    const auto forces = [](Worker& me) {
        const auto lock = me.locks().acquire("job", 1s);
        if (!lock || me.store().overwrite("owner", 1, lock->token()))
            me.call("deploy " + me.new_id());
    };
    expect(Test().workers(1, deploys).workers(1, forces).verify(few_runs).check(MutualExclusion()),
           Violated, {"had not got job"});
}

TEST_CASE("experiments: they fail no acquire that the search would not fail") {
    const auto waits = [](Worker& me) {
        auto lock = me.locks().acquire("job", 0s);
        if (!lock) {
            me.call("waiting " + me.new_id());
            lock = me.locks().acquire("job");
        }
        REQUIRE(lock);
        me.store().overwrite("owner", 1, lock ? lock->token() : no_token);
    };
    const Bounds calm{.turns = 2, .faults = 0, .random_runs = 5};
    expect(Test().workers(2, waits).verify(calm).check(MutualExclusion()), Held, {});
}

TEST_CASE("experiments: a task is no longer without the lock when its parent has got it") {
    const auto turn = [](Worker& me) {
        auto lock = me.locks().acquire("job", 0s);
        auto task = me.spawn([&] {
            me.sleep(40s);
            if (lock) me.call("rebuild " + me.new_id());
        });
        if (!lock) lock = me.locks().acquire("job");
        me.sleep(lock ? 1s : 0s);
        task.join();
    };
    const auto late = [turn](Worker& me) {
        me.sleep(me.name() == "worker-a" ? 0s : 39s), turn(me);
    };
    const Bounds calm{.turns = 2, .faults = 0, .random_runs = 0};
    expect(Test().workers(2, late).verify(calm).check(MutualExclusion()), Held, {});
}

TEST_CASE(
    "experiments: a private write under another lock is no claim of a worker without this one") {
    const auto turn = [](Worker& me) {
        const auto own = me.locks().acquire("own " + me.name());
        const auto bank = me.locks().acquire("bank", 1s);
        if (!own || !me.store().overwrite("seq " + me.name(), 1, own->token())) return;
        if (!bank || me.store().overwrite("owner", 1, bank->token()))
            me.call("wire " + me.new_id());
    };
    expect(Test().workers(2, turn).verify(few_runs).check(MutualExclusion()), NotExercised,
           {"the write of seq"});
}

TEST_CASE("experiments: each call of a helper is judged by itself") {
    for (const std::string second : {"fill the bucket", "busy", "rebuild"}) {
        const auto work = [second](Worker& me, const std::optional<Lock>& lock) {
            send(me, "create the bucket", "bucket");
            if (second == "fill the bucket") return send(me, second, second);
            send(me, (lock ? "rebuild" : second) + me.new_id());
        };
        expect(verdict_on(work), second == "rebuild" ? Violated : Held, {});
    }
}

TEST_CASE("experiments: a task of a worker without the lock is without it, too") {
    for (const std::string other : {"rebuild ", "busy "}) {
        const auto work = [other](Worker& me, const std::optional<Lock>& lock) {
            const std::string id = me.new_id();
            me.spawn([&] { send(me, (lock ? "rebuild " : other) + id, id); }).join();
        };
        expect(verdict_on(work), other == "busy " ? Held : Violated, {});
    }
}

TEST_CASE("experiments: a task without the lock may write its status, but not the holder's key") {
    for (const bool writes_status : {true, false}) {
        const auto work = [writes_status](Worker& me, const std::optional<Lock>& lock) {
            const std::string key = writes_status ? "status " + me.name() : "owner";
            if (!lock) me.spawn([&] { me.store().overwrite(key, 2); }).join();
        };
        expect(verdict_on(work), writes_status ? Held : Violated, {});
    }
}

TEST_CASE("experiments: a worker may do the work of the next lock that is free") {
    const auto shards = [](Worker& me) {
        for (const std::string shard : {"shard 1", "shard 2"}) {
            const auto lock = me.locks().acquire(shard, 0s);
            if (!lock) continue;
            if (me.store().overwrite(shard, 1, lock->token()))
                me.call("compact " + shard + ", " + me.new_id());
            return me.sleep(1s);
        }
    };
    expect(Test().workers(2, shards).verify(few_runs).check(MutualExclusion()), Held, {});
}

TEST_CASE(
    "experiments: work that a holder does only after a fault does not pass without the lock") {
    const auto work = [](Worker& me, const std::optional<Lock>& lock) {
        if (!lock || !me.store().read("index", lock->token())) send(me, "rebuild " + me.new_id());
    };
    expect(verdict_on(work), NotExercised, {"in another run a holder made it"});
}

TEST_CASE("experiments: a request to a class is a claim if it changes the answers") {
    const auto verdict = [](const std::function<bool(Worker&)>& claim) {
        return with_claim(claim).verify(few_runs).check(MutualExclusion());
    };
    expect(verdict(take_next), Held, {"claim: remote(\"take next\")."});
    expect(verdict([](Worker& me) { return peek(me) && take_next(me) && (peek(me), true); }), Held,
           {"claim: remote(\"take next\")."});
    const auto without_result = [](Worker& me) {
        const auto job = peek(me);
        return job && me.remote<Jobs>("take", [job](Jobs& jobs) { jobs.take(*job); });
    };
    expect(verdict(without_result), Held, {"claim: remote(\"take\")."});
    expect(verdict([](Worker& me) { return peek(me).has_value(); }), NotExercised,
           {"remote(\"peek\")"});
    expect(with_claim(take_next).explore(40).check(MutualExclusion()), Held, {});
}

TEST_CASE("experiments: a claim that its service has refused is none") {
    struct Counter {
        int next = 0;
    };
    for (const bool reads_answer : {true, false}) {
        const auto at_struct = [reads_answer](Worker& me) {
            const auto lock = me.locks().acquire("jobs");
            const auto job = me.remote<Counter>("peek", [](const Counter& c) { return c.next; });
            if (!lock || !job) return;
            const auto won = me.remote<Counter>("take", [job = *job](Counter& c) {
                if (c.next != job) return false;
                ++c.next;
                return true;
            });
            if (won && (*won || !reads_answer)) me.call("run " + me.new_id());
        };
        const Test test = Test().workers(2, at_struct).always("it counts up", [](const State& s) {
            return s.remote<Counter>().next >= 0;
        });
        expect(test.verify(few_runs).check(MutualExclusion()), reads_answer ? Held : Violated, {});

        const auto at_class = [reads_answer](Worker& me) {
            const auto job = peek(me);
            if (!job) return false;
            const auto won = me.remote<Jobs>("take", [job = *job](Jobs& jobs) {
                return !jobs.is_taken(job) && (jobs.take(job), true);
            });
            return won && (*won || !reads_answer);
        };
        expect(with_claim(at_class).verify(few_runs).check(MutualExclusion()),
               reads_answer ? Held : NotExercised, {});
    }
}

TEST_CASE("experiments: a claim of one round is none for the next") {
    for (const bool claims_again : {true, false}) {
        const auto turn = [claims_again](Worker& me) {
            const auto lock = me.locks().acquire("jobs");
            if (!lock || !take_next(me)) return;
            for (int round = 0; round < 2 && !me.stopping(); ++round) {
                me.call("run " + me.new_id());
                if (!(claims_again ? take_next(me) : peek(me).has_value())) return;
            }
        };
        const Test test = Test().workers(2, turn).sometimes(
            "a job is taken", [](const State& s) { return s.remote<Jobs>().is_taken(1); });
        if (claims_again)
            expect(test.verify(few_runs).check(MutualExclusion()), Held, {});
        else
            expect(test.verify(few_runs).check(MutualExclusion()), NotExercised,
                   {"only if remote(\"peek\") has claimed"});
    }
}

}  // namespace lockstep::test::workers
