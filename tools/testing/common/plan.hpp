#pragma once

#include "core/base/time.hpp"
#include "tools/testing/testing.hpp"

#include <array>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace lockstep::tools::testing {

inline constexpr std::size_t most_workers = 26;

struct StatedPromise {
    enum class When : std::uint8_t { Always, AtEnd, Eventually, Sometimes };
    When when;
    std::string name;
    Test::Condition condition;
};

/// All that a user has told a Test.
struct Plan {
    std::string scenario;
    Changes changes{};
    std::vector<Test::Turn> turns{};  ///< one for each worker
    /// For each worker, the first one of the same call of Test::workers.
    std::vector<std::size_t> first_of_kind{};
    std::vector<StatedPromise> promises{};
    std::string mistake{};  ///< in a call of Test; reported when the test runs
    bool has_common_keys = false;
    std::vector<std::string> harmless{};  ///< beginnings of the names of requests

    bool is_harmless(std::string_view request) const;
    bool has(StatedPromise::When when) const;
    static const std::shared_ptr<const Plan>& of(const Test& test) { return test.plan_; }
};

/// How the workers get on without faults. Runs take their lengths and their patience from this.
struct Pace {
    Duration enough_work{};  ///< by then, several turns have done some work
    Duration longest_turn{};
    std::uint64_t most_calls = 0;  ///< in a turn that has ended
    /// For each worker: the most calls in one of its turns, with those of its tasks.
    std::array<std::uint64_t, most_workers> calls_with_tasks{};
    /// For each kind, at its first worker: after so many such calls, a turn has only repeated
    /// itself.
    std::array<std::uint64_t, most_workers> calls_to_last_loop{};
    /// The most calls during a turn, of its own worker and of all workers of other kinds.
    std::uint64_t calls_around_a_turn = 0;
    /// A bit for each worker that ends a turn with a lock by itself, and so is no endless service.
    std::uint32_t finishers = 0;
    /// What the promises about the end need beyond a turn of each worker, or else zero.
    std::uint64_t calls_to_goals = 0;
    std::uint64_t turns_to_goals = 0;
    Duration time_to_goals{};

    /// Whether a goal may still be reached, after so many calls and so much time without faults.
    /// Workers that read clocks may be waiting for a time.
    bool is_patient(std::uint64_t calls, Duration time, bool with_clocks) const {
        const std::uint64_t least = 2'000 + 10 * (calls_to_goals + most_calls);
        return calls < least || (with_clocks && time < seconds(3'600) && calls < least + 40'000);
    }
};

}  // namespace lockstep::tools::testing
