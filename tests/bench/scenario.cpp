// Runs the first seeds of a scenario, as an exploration with one worker does, but stores no
// results.
//   bench_scenario NAME [KEY=VALUE...] SEEDS
// Prints one line of KEY=VALUE pairs. Times are processor time.

#include "core/base/format.hpp"
#include "harness/catalogue.hpp"
#include "harness/judge.hpp"
#include "harness/run.hpp"
#include "tools/program/services/all_services.hpp"

#include <charconv>
#include <cstdint>
#include <cstdio>
#include <ctime>
#include <string>

// NOLINTNEXTLINE(bugprone-exception-escape): a broken benchmark should end with its exception
int main(int argc, char** argv) {
    namespace harness = lockstep::harness;
    namespace services = lockstep::services;
    const std::string count = argc < 3 ? "" : argv[argc - 1];
    std::uint64_t seeds = 0;
    const char* const end = count.data() + count.size();
    if (std::from_chars(count.data(), end, seeds).ptr != end || seeds == 0) {
        fmt::print(stderr, "usage: bench_scenario NAME [KEY=VALUE...] SEEDS\n");
        return 2;
    }
    lockstep::program::add_all_services();
    const auto scenario = harness::load_scenario(argv[1], {argv + 2, argv + argc - 1});
    if (!scenario) {
        fmt::print(stderr, "bench_scenario: {}\n", scenario.error().message);
        return 2;
    }

    std::uint64_t steps = 0;
    lockstep::Duration simulated;
    bool held = true;
    const std::clock_t start = std::clock();
    for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
        const auto outcome = harness::run(scenario.value(), seed);
        steps += outcome.steps;
        simulated += outcome.simulated;
        held = held && harness::judge({}, outcome).as_expected();
    }
    const double took = static_cast<double>(std::clock() - start) / CLOCKS_PER_SEC;
    const double simulated_s = static_cast<double>(simulated.ns) * 1e-9;
    fmt::print(
        "seeds={} steps={} simulated_s={:.0f} cpu_s={:.2f} simulated_s_per_s={:.0f} verdict={}\n",
        seeds, steps, simulated_s, took, simulated_s / took, held ? "held" : "NOT-AS-EXPECTED");
    return held ? 0 : 1;
}
