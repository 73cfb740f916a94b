// bench_matchers verify|explore WORKERS CALLS LOCKS RUNS: judges a correct worker that updates one
// of LOCKS accounts CALLS times in each turn. RUNS counts the random runs, or the seeds.
#include "tools/testing/testing.hpp"

#include <chrono>
#include <cstdint>
#include <iostream>
#include <string>
#include <vector>

// NOLINTNEXTLINE(bugprone-exception-escape): a wrong number ends the measurement
int main(int count, char** words) {
    const std::vector<std::string> given(words + 1, words + count);
    if (given.size() != 5) {
        std::cerr << "usage: bench_matchers verify|explore WORKERS CALLS LOCKS RUNS\n";
        return 2;
    }
    const int workers = std::stoi(given[1]);
    const std::uint64_t calls = std::stoul(given[2]);
    const std::uint64_t locks = std::stoul(given[3]);
    const auto runs = static_cast<std::uint32_t>(std::stoul(given[4]));
    const auto test = lockstep::Test().workers(workers, [=](lockstep::Worker& me) {
        const std::string account = "account-" + std::to_string(me.random(locks));
        auto lock = me.locks().acquire(account);
        if (!lock) return;
        for (std::uint64_t call = 0; call < calls; ++call) {
            auto balance = me.store().read(account, lock->token());
            me.sleep(std::chrono::milliseconds(20));
            if (!balance || !lock->held()) return;
            if (!me.store().write(account, *balance + 1, lock->token())) return;
        }
    });
    const lockstep::Runs made =
        given[0] == "verify" ? test.verify({.random_runs = runs}) : test.explore(runs);
    const auto result = made.check(lockstep::MutualExclusion() && lockstep::NoLostUpdate());
    std::cout << made << '\n';
    return result ? 0 : 3;
}
