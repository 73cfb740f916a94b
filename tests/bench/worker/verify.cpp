// Measures verify() against explore(500) of the README's worker. Prints KEY=VALUE pairs.
#include "tests/testing/cases.hpp"

#include <cstdint>
#include <ctime>
#include <functional>
#include <iostream>
#include <sstream>
#include <sys/resource.h>

namespace {

std::int64_t microseconds_for(const std::function<void()>& work) {
    const std::clock_t began = std::clock();
    work();
    return (std::clock() - began) * std::int64_t{1'000'000} / CLOCKS_PER_SEC;
}

}  // namespace

int main() {
    using Kind = lockstep::CheckResult::Kind;
    const lockstep::Test test = lockstep::test::cases::payment(true);
    const lockstep::Promise promise = lockstep::MutualExclusion() && lockstep::NoLostUpdate();
    bool is_right = true;
    std::uint64_t runs = 0;
    const auto passes = [&](const lockstep::Runs& made) {
        is_right = is_right && made.check(promise);
        std::string text = (std::ostringstream() << made).str();
        std::erase(text, ',');
        runs = std::stoul(text);
    };
    std::cout << "verify_us=" << microseconds_for([&] { passes(test.verify()); });
    const std::int64_t ordered = microseconds_for([&] { passes(test.verify({.random_runs = 0})); });
    std::cout << " ordered_us=" << ordered << " ordered_runs=" << runs;
    const std::int64_t random = microseconds_for(
        [&] { passes(test.verify({.turns = 1, .faults = 1, .random_runs = 5'000})); });
    std::cout << " random_run_ns=" << random * 1'000 / 5'000;

    std::int64_t slowest = 0;
    for (const auto& one : lockstep::test::cases::all())
        slowest = std::max(slowest, microseconds_for([&] {
                               is_right =
                                   is_right && one.test(false).verify().check(one.promise).kind() ==
                                                   Kind::Violated;
                           }));
    std::cout << " slowest_bug_us=" << slowest;
    passes(test.verify({.faults = 3}));
    rusage usage{};
    getrusage(RUSAGE_SELF, &usage);
    // NOLINTNEXTLINE(*-union-access): glibc declares it so
    std::cout << " resident_kib=" << usage.ru_maxrss;
    std::cout << " explore_us=" << microseconds_for([&] { passes(test.explore(500)); });
    std::cout << " verdict=" << (is_right ? "held" : "wrong") << '\n';
}
