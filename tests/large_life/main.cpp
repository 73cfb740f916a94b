// One large life: three members with the default limits meet each documented limit of lockstepd
// once. The simulator's runs are small, so they miss a constant that a change brings with it. The
// numbers here are those of the manual, and not those of the code.
#include "tests/large_life/callers.hpp"
#include "tests/large_life/demand.hpp"

#include <algorithm>
#include <csignal>
#include <cstdio>
#include <exception>
#include <sys/resource.h>
#include <unistd.h>
#ifdef __GLIBC__
#include <malloc.h>
#endif

namespace lockstep::large_life {
namespace {

constexpr Duration hour = seconds(3'600);

std::string lock_name(std::size_t number, std::size_t bytes = 12) {
    std::string name = fmt::format("job-{:08}", number);
    name.resize(bytes, 'x');
    return name;
}

/// Only a lock delay differs from the defaults, because it adds a step to each expiry.
node::Config config_with(std::uint32_t shards) {
    node::Config config{.cluster = 7, .self = {}, .groups = shards};
    config.server.lock_delay = seconds(1);
    return config;
}

class Life {
public:
    explicit Life(const node::Config& config) : cluster_(config) {}

    void finished_work_frees_its_memory();
    void many_terms();
    void largest_call();
    void full_session();
    void full_queue();
    void most_watches();
    void most_open_calls();
    void full_table();
    void most_bytes();
    void most_shards();

private:
    void finish_work_of_each_kind(std::size_t first);
    std::size_t lowest_heap();
    void restart_all();
    std::uint32_t stop_a_follower();
    void catch_up_and_restart(std::uint32_t& stopped);
    void demand_listed(const std::vector<std::uint64_t>& tokens, std::size_t name_bytes);
    void demand_all_free_after(Duration time);

    Cluster cluster_;
    Callers callers_{cluster_};
};

void Life::restart_all() {
    for (std::uint32_t member = 1; member <= Cluster::size; ++member) cluster_.stop(member);
    for (std::uint32_t member = 1; member <= Cluster::size; ++member) cluster_.start(member);
    cluster_.await_agreement();
}

/// Three full tables would take over 1 GB. So one member is always stopped, and they take turns.
/// The first comes back without the table, and the second with the table in its own log.
void Life::catch_up_and_restart(std::uint32_t& stopped) {
    for (int left = 2; left > 0; --left) {
        const std::uint32_t leader = cluster_.leader();
        const std::uint32_t returns = std::exchange(stopped, 6 - leader - stopped);
        cluster_.stop(stopped);
        cluster_.start(returns);
        cluster_.await_agreement();
        callers_.at = leader;
        callers_.transfer_to(returns);
    }
}

std::uint32_t Life::stop_a_follower() {
    const std::uint32_t stopped = cluster_.follower();
    cluster_.stop(stopped);
    callers_.at = stopped % Cluster::size + 1;
    return stopped;
}

void Life::demand_listed(const std::vector<std::uint64_t>& tokens, std::size_t name_bytes) {
    std::size_t seen = 0;
    callers_.list([&](const std::string& lock, std::uint64_t token) {
        DEMAND(seen < tokens.size() && lock == lock_name(seen, name_bytes) && token == tokens[seen],
               "place {} of the list has {:.20} with token {}, which no acquire got", seen + 1,
               lock, token);
        ++seen;
    });
    DEMAND(seen == tokens.size(), "the list has {} of the {} held locks", seen, tokens.size());
}

void Life::demand_all_free_after(Duration time) {
    cluster_.pass(time + seconds(60));
    cluster_.await_agreement();
    callers_.list([](const std::string& lock, std::uint64_t) {
        DEMAND(false, "{:.20} is still taken, a minute after its lease", lock);
    });
    DEMAND(cluster_.table_of(cluster_.leader()).size() == 0,
           "sessions are left, a minute after their lease");
}

/// Each lock and caller has a new name, so that nothing can be reused.
void Life::finish_work_of_each_kind(std::size_t first) {
    constexpr std::size_t each = 200;
    const auto name = [first](std::size_t kind, std::size_t i) {
        return lock_name(first + kind * each + i);
    };
    const auto take = [&](std::size_t kind, std::string_view more = {}) {
        return callers_.call_all(each, [&](std::size_t i) {
            return acquire(name(kind, i), name(kind, i), seconds(1), more);
        });
    };
    const auto wait_for = [&](std::size_t kind, Duration wait) {
        return callers_.begin_all(each, [&](std::size_t i) {
            return acquire(name(kind, i), "waiter", seconds(1), waiting(wait));
        });
    };
    take(0);
    take(1, R"(,"value":"v","atLeastMs":1500)");
    const auto held = take(2);
    const auto late = wait_for(2, milliseconds(100));
    const auto gone = wait_for(2, hour);
    const auto served = wait_for(2, hour);
    const auto woken =
        callers_.begin_all(each, [&](std::size_t i) { return watch(name(2, i), held[i], hour); });
    for (const node::CallId call : gone) cluster_.hang_up(cluster_.follower(), call);
    for (const node::CallId call : gone) cluster_.await(call);
    for (const node::CallId call : late) callers_.await(call, 409);
    callers_.call_all(each, [&](std::size_t i) { return renew(name(2, i), name(2, i), held[i]); });
    callers_.call_all(each, [&](std::size_t i) { return Call{"GET", "/locks/" + name(2, i)}; });
    callers_.call_all(each,
                      [&](std::size_t i) { return release(name(2, i), name(2, i), held[i]); });
    for (const auto& calls : {served, woken})
        for (const node::CallId call : calls) callers_.await(call);
    take(3);
    callers_.call_all(each, [&](std::size_t i) {
        return Call{"POST", fmt::format("/locks/{}/revoke", name(3, i))};
    });
    std::vector<std::string> sessions;
    for (const node::CallId call : callers_.begin_all(
             each, [&](std::size_t i) { return open_session(name(4, i), seconds(1)); }))
        sessions.push_back(callers_.await(call).session);
    callers_.call_all(
        each, [&](std::size_t i) { return acquire_in(sessions[i], name(4, i), name(4, i)); });
    callers_.call_all(each, [&](std::size_t i) { return renew_session(sessions[i], name(4, i)); });
    callers_.call_all(each / 2,
                      [&](std::size_t i) { return close_session(sessions[i], name(4, i)); });
    cluster_.pass(seconds(4));
}

std::size_t heap_bytes() {
#ifdef __GLIBC__
    const struct mallinfo2 heap = ::mallinfo2();
    return heap.uordblks + heap.hblkhd;
#else
    return 0;
#endif
}

/// The logs grow and shrink, so this takes the lowest heap while they are filled a few times.
std::size_t Life::lowest_heap() {
    std::size_t lowest = SIZE_MAX;
    for (int left = 30; left > 0; --left) {
        const auto name = [](std::size_t i) { return fmt::format("filler-{}", i); };
        const auto tokens =
            callers_.call_all(50, [&](std::size_t i) { return acquire(name(i), "a", hour); });
        callers_.call_all(tokens.size(),
                          [&](std::size_t i) { return release(name(i), "a", tokens[i]); });
        lowest = std::min(lowest, heap_bytes());
    }
    return lowest;
}

/// Some locks are held all the time, as by elected leaders.
void Life::finished_work_frees_its_memory() {
    // Each kind of work is done 10,000 times between the two looks. A leak of 16 bytes shows.
    constexpr std::size_t allowed = 150'000;
    const auto lasting =
        callers_.call_all(8, [](std::size_t i) { return acquire(lock_name(i), "boss", hour); });
    std::size_t next = lasting.size();
    const auto heap_after = [&](int waves) {
        for (; waves > 0; --waves, next += 1'000) finish_work_of_each_kind(next);
        return lowest_heap();
    };
    heap_after(15);  // buffers reach their size
    const std::size_t early = heap_after(10);
    const std::size_t late = heap_after(50);
    DEMAND(late <= early + allowed, "the heap has grown by {} bytes, although no more work is open",
           late - early);
    demand_listed(lasting, 12);
    callers_.call_all(lasting.size(),
                      [&](std::size_t i) { return release(lock_name(i), "boss", lasting[i]); });
}

void Life::many_terms() {
    const std::uint64_t token = callers_.call(acquire("job", "a", hour)).token;
    for (int left = 300; left > 0; --left) {
        callers_.transfer_to(cluster_.follower());
        callers_.call(renew("job", "a", token));
    }
    restart_all();
    callers_.call(release("job", "a", token));
}

void Life::largest_call() {
    const std::string lock = lock_name(0, 1'024);
    const std::string client(256, 'c');
    const std::string value = fmt::format(R"(,"value":"{}")", std::string(1'024, 'v'));
    callers_.call(acquire(lock + "x", "a", hour), 400);
    callers_.call(acquire(lock, client + "x", hour), 400);
    callers_.call(acquire(lock, "a", hour + milliseconds(1)), 400);
    callers_.call(acquire(lock, "a", milliseconds(99)), 400);
    callers_.call(acquire(lock, "a", hour, waiting(hour + milliseconds(1))), 400);
    const std::uint64_t first = callers_.call(acquire(lock, client, hour, value)).token;
    callers_.call(acquire("cron", "a", milliseconds(100), R"(,"atLeastMs":3600000)"));
    restart_all();
    const node::CallId waiter = callers_.begin(acquire("cron", "b", hour, waiting(hour)));
    cluster_.pass(hour - seconds(20));
    DEMAND(!cluster_.is_answered(waiter), "a wait or a minimum time of an hour ends early");
    DEMAND(callers_.call({"GET", "/locks/" + lock}).token == first,
           "a lease of an hour ends early");
    cluster_.pass(seconds(60));
    cluster_.await(waiter);
    demand_all_free_after(hour);
}

void Life::full_session() {
    constexpr std::size_t most = 2'000;
    constexpr std::size_t name_bytes = 1'024;
    const std::string session = callers_.call(open_session("a", seconds(10))).session;
    const auto tokens = callers_.call_all(
        most, [&](std::size_t i) { return acquire_in(session, lock_name(i, name_bytes), "a"); });
    callers_.call(acquire_in(session, "one-more", "a"), 429);
    for (const bool restarts : {false, true}) {
        if (restarts) restart_all();
        Answer renewal = callers_.call(renew_session(session, "a"));
        for (std::size_t i = 0; i < most; ++i)
            DEMAND(renewal.locks[lock_name(i, name_bytes)] == tokens[i],
                   "the renewal of a session does not list lock {} of {}", i + 1, most);
    }
    demand_listed(tokens, name_bytes);
    demand_all_free_after(seconds(10));
}

/// The waiters fill both the queue of their lock and their member.
void Life::full_queue() {
    constexpr std::size_t most = 10'000;
    const auto client = [](std::size_t i) { return lock_name(i, 256); };
    const auto wait_for = [](std::string_view lock, const std::string& name) {
        return acquire(lock, name, seconds(30), waiting(hour));
    };
    std::uint64_t token = callers_.call(acquire("job", "a", hour)).token;
    const std::uint64_t other = callers_.call(acquire("other", "a", hour)).token;
    const std::uint32_t member = callers_.at = cluster_.follower();
    const auto waiters =
        callers_.begin_all(most, [&](std::size_t i) { return wait_for("job", client(i)); });
    callers_.call(wait_for("other", "b"), 503);
    callers_.at = cluster_.leader();
    callers_.call(wait_for("job", "b"), 429);
    callers_.transfer_to(member % Cluster::size + 1);
    cluster_.pass(seconds(45));
    DEMAND(callers_.call({"GET", "/locks/job"}).waiters == most, "waiters have lost their places");
    callers_.call(release("other", "a", other));
    callers_.call(release("job", "a", token));
    for (std::size_t i = 0; i < most; ++i) {
        const std::uint64_t next = callers_.await(waiters[i]).token;
        DEMAND(next > std::exchange(token, next), "waiter {} gets no higher token", i + 1);
        callers_.call(release("job", client(i), token));
    }
    demand_all_free_after({});
}

void Life::most_watches() {
    constexpr std::size_t most = 7'500;
    const auto watches =
        callers_.begin_all(most, [](std::size_t) { return watch("job", 0, hour); });
    cluster_.pass(seconds(1));
    callers_.call(watch("job", 0, hour), 503);
    const std::uint64_t token = callers_.call(acquire("job", "a", seconds(10))).token;
    for (const node::CallId call : watches)
        DEMAND(callers_.await(call).token == token, "a watch does not name the new holder");
    demand_all_free_after(seconds(10));
}

/// No call is answered before the last one has begun.
void Life::most_open_calls() {
    constexpr std::size_t most = 2'048;
    const auto take = [](std::size_t i) { return acquire(lock_name(i), "a", seconds(10)); };
    const auto tokens = callers_.call_all(most, take);
    std::vector<node::CallId> served;
    served.reserve(2 * most);
    for (std::size_t i = 0; i < most; ++i) served.push_back(callers_.begin(take(most + i)));
    const node::CallId refused = callers_.begin(take(2 * most));
    for (std::size_t i = 0; i < most; ++i)
        served.push_back(callers_.begin(renew(lock_name(i), "a", tokens[i])));
    callers_.await(refused, 503);
    for (const node::CallId call : served) callers_.await(call);
    demand_all_free_after(seconds(10));
}

/// After the last change of the leader, all leases are due together.
void Life::full_table() {
    constexpr std::size_t most = 250'000;
    const Duration lease = seconds(120);
    std::uint32_t stopped = stop_a_follower();
    const auto tokens =
        callers_.call_all(most, [&](std::size_t i) { return acquire(lock_name(i), "a", lease); });
    callers_.call(acquire("one-more", "a", lease), 429);
    catch_up_and_restart(stopped);
    demand_listed(tokens, 12);
    callers_.call(renew(lock_name(most - 1), "a", tokens.back()));
    demand_all_free_after(lease);
    cluster_.start(stopped);
    cluster_.await_agreement();
}

void Life::most_bytes() {
    constexpr std::size_t each = 1'024 + 1'024 + 256;
    constexpr std::size_t most = (std::size_t{64} << 20) / each;
    const Duration lease = seconds(120);
    const std::string client(256, 'c');
    const std::string value = fmt::format(R"(,"value":"{}")", std::string(1'024, 'v'));
    const auto take = [&](std::size_t i) {
        return acquire(lock_name(i, 1'024), client, lease, value);
    };
    std::uint32_t stopped = stop_a_follower();
    const auto tokens = callers_.call_all(most + 1, take);
    callers_.call(take(most + 1), 429);
    catch_up_and_restart(stopped);
    demand_listed(tokens, 1'024);
    demand_all_free_after(lease);
    cluster_.start(stopped);
    cluster_.await_agreement();
    callers_.call(take(0));
}

void Life::most_shards() {
    const std::string session = callers_.call(open_session("a", seconds(30))).session;
    const auto tokens = callers_.call_all(
        5'000, [&](std::size_t i) { return acquire_in(session, lock_name(i), "a"); });
    cluster_.stop(1);
    cluster_.pass(seconds(5));
    cluster_.start(1);
    cluster_.pass(seconds(5));
    std::size_t listed = 0;
    callers_.list([&](const std::string&, std::uint64_t token) {
        listed += token == tokens.at(listed) ? 1 : 0;
    });
    DEMAND(listed == tokens.size() &&
               callers_.call(renew_session(session, "a")).locks.size() == listed,
           "64 shards do not list all locks of a session");
}

/// A step whose work grows with the table would take hours at the limits. This is a guard against
/// that, at many times the usual time, and no measure of speed: `script/bench growth` is one.
void give_up_at_last() {
    constexpr rlim_t processor_seconds = 150;
    const rlimit limit{processor_seconds, processor_seconds + 10};
    ::setrlimit(RLIMIT_CPU, &limit);
    (void)std::signal(SIGXCPU, [](int) {
        constexpr std::string_view text =
            "FAILED: this part does not end; type: script/bench growth\n";
        ::_exit(::write(STDOUT_FILENO, text.data(), text.size()) < 0 ? 2 : 1);
    });
}

void run(const char* name, Life& life, void (Life::*part)()) {
    std::puts(name);
    (void)std::fflush(stdout);
    (life.*part)();
}

void live() {
    // The buffers of a long log would hide a small leak.
    node::Config short_logs = config_with(1);
    short_logs.server.snapshot_every = 500;
    Life tidy(short_logs);
    run("finished work frees its memory", tidy, &Life::finished_work_frees_its_memory);

    Life sharded(config_with(64));
    run("64 shards", sharded, &Life::most_shards);

    Life life(config_with(1));
    run("300 changes of the leader", life, &Life::many_terms);
    run("the longest key, value, lease and wait", life, &Life::largest_call);
    run("2,000 locks in one session", life, &Life::full_session);
    run("10,000 waiters", life, &Life::full_queue);
    run("7,500 watches", life, &Life::most_watches);
    run("2,048 open calls", life, &Life::most_open_calls);
    run("250,000 leases", life, &Life::full_table);
    run("64 MiB of names and values", life, &Life::most_bytes);
}

}  // namespace
}  // namespace lockstep::large_life

int main() {
    lockstep::large_life::give_up_at_last();
    try {
        lockstep::large_life::live();
    } catch (const std::exception& failure) {
        std::printf("FAILED: %s\n", failure.what());
        return 1;
    }
    std::puts("passed");
}
