#pragma once

#include "extras/real/live/own/test.hpp"

#include <cstdint>
#include <map>
#include <string>

namespace lockstep::real::live {

/// How often each promise broke in several runs. Real servers behave differently in each run.
class Score {
public:
    void add(const TestResult& result);
    /// Adds a simulated run.
    void add(const history::HistoryReport& report);
    void add(const Score& other);

    std::uint64_t runs() const { return runs_; }
    std::uint64_t bad_runs() const { return bad_; }
    /// Runs in which no promise broke, but which do not show anything either.
    std::uint64_t inconclusive_runs() const { return inconclusive_; }
    /// The number of runs in which this promise broke.
    std::uint64_t times(properties::PropertyId id) const;
    /// The number of runs for each broken promise.
    const std::map<properties::PropertyId, std::uint64_t>& broken() const { return broken_; }
    /// Returns the worst that happened, such as "two holders in 1, lost updates in 2 of 3"
    /// or "held in 3".
    std::string worst() const;
    /// Lists each broken promise.
    std::string text() const;
    /// Says whether the verdicts agree with the logs of the stores.
    std::string agreement() const;

private:
    std::uint64_t runs_ = 0;
    std::uint64_t bad_ = 0;
    std::uint64_t inconclusive_ = 0;
    std::uint64_t lost_ = 0;       ///< runs in which the store's log shows a lost update
    std::uint64_t disagreed_ = 0;  ///< runs in which the verdict says something else
    std::map<properties::PropertyId, std::uint64_t> broken_;
};

}  // namespace lockstep::real::live
