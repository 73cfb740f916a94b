// The work of three members of lockstepd for each kind of call, beside a table of a given size.
//
//   valgrind --tool=callgrind --instr-atstart=no bench_growth LEASES
//
// Writes one profile for each kind, with its name.
#include "core/base/format.hpp"
#include "tests/large_life/callers.hpp"

#include <cstdio>
#include <exception>
#include <string>
#include <vector>

#if __has_include(<valgrind/callgrind.h>)
#include <valgrind/callgrind.h>
#else
#define CALLGRIND_START_INSTRUMENTATION
#define CALLGRIND_STOP_INSTRUMENTATION
#define CALLGRIND_DUMP_STATS_AT(name) (void)(name)
#endif

namespace lockstep::large_life {
namespace {

void count(const char* name, const std::function<void()>& work) {
    CALLGRIND_START_INSTRUMENTATION;
    work();
    CALLGRIND_DUMP_STATS_AT(name);
    CALLGRIND_STOP_INSTRUMENTATION;
}

void measure(std::size_t leases) {
    constexpr std::size_t each = 500;
    const Duration hour = seconds(3'600);
    node::Config config{.cluster = 7, .self = {}};
    config.server.lock_delay = seconds(1);
    // A snapshot is rare, and costs as much as the table. It would blur the kind that it falls
    // into.
    config.server.snapshot_every = UINT32_MAX;
    Cluster cluster(config);
    Callers callers(cluster);
    // The leases of the table end before those that are measured, so no search finds these first.
    const auto other = [](std::size_t i) { return fmt::format("held-{}", i); };
    callers.call_all(leases - leases / 4,
                     [&](std::size_t i) { return acquire(other(i), other(i), hour / 2); });
    callers.begin_all(leases / 4, [&](std::size_t i) {
        return acquire(other(i), "waiter", hour / 2, waiting(hour));
    });

    const auto name = [](std::size_t i) { return fmt::format("job-{}", i); };
    std::vector<std::uint64_t> tokens;
    std::vector<node::CallId> waiters;
    std::vector<node::CallId> watches;
    count("acquire", [&] {
        tokens = callers.call_all(each, [&](std::size_t i) { return acquire(name(i), "a", hour); });
    });
    count("renewal", [&] {
        callers.call_all(each, [&](std::size_t i) { return renew(name(i), "a", tokens[i]); });
    });
    count("read", [&] {
        callers.call_all(each, [&](std::size_t i) { return Call{"GET", "/locks/" + name(i)}; });
    });
    count("page", [&] {
        callers.call_all(each,
                         [](std::size_t) { return Call{"GET", "/locks?prefix=job-&limit=5"}; });
    });
    count("wait", [&] {
        waiters = callers.begin_all(
            each, [&](std::size_t i) { return acquire(name(i), "b", seconds(2), waiting(hour)); });
    });
    count("watch", [&] {
        watches =
            callers.begin_all(each, [&](std::size_t i) { return watch(name(i), tokens[i], hour); });
    });
    count("handover", [&] {
        callers.call_all(each, [&](std::size_t i) { return release(name(i), "a", tokens[i]); });
        for (const auto& calls : {waiters, watches})
            for (const node::CallId call : calls) callers.await(call);
    });
    count("expiry", [&] { cluster.pass(seconds(4)); });
    count("idle", [&] { cluster.pass(seconds(10)); });
}

}  // namespace
}  // namespace lockstep::large_life

int main(int argc, char** argv) {
    try {
        lockstep::large_life::measure(argc > 1 ? std::stoull(argv[1]) : 1'000);
    } catch (const std::exception& failure) {
        std::printf("FAILED: %s\n", failure.what());
        return 1;
    }
}
