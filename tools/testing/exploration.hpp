#pragma once

#include "harness/judge.hpp"
#include "tools/repro/fingerprint.hpp"
#include "tools/testing/plan.hpp"

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace lockstep::own {

/// Catch2 wraps longer lines.
inline constexpr std::size_t report_width = 76;

/// Runs the seeds of a test in the test's own process, so that breakpoints, sanitizers and the
/// assertions of any framework work in a worker.
class Exploration {
public:
    struct Failure {
        harness::Fingerprint why;
        std::uint64_t seed = 0;  ///< the first one that fails in this way
        bool expected = false;   ///< by the scenario
        std::string report = {};
    };

    /// With `shrinks`, reports tell shrunk runs, and LOCKSTEP_SEED takes the place of the seeds.
    Exploration(std::shared_ptr<const Plan> test, std::uint64_t first_seed, std::uint64_t seeds,
                bool shrinks);

    /// Runs further seeds until one fails as `counts` says. Returns that failure, or null.
    Failure* find(const std::function<bool(const Failure&)>& counts);
    const std::string& report_of(Failure& failure);
    /// Obeys LOCKSTEP_BREAK if there is no failure to stop in.
    void stop_in_first_run();

    const std::shared_ptr<const Plan> plan;
    scenario::Scenario scenario;
    std::string invalid;                            ///< why the runs mean nothing; usually empty
    std::vector<properties::PropertyId> must_hold;  ///< as the scenario expects
    bool seed_was_given = false;

    // What the runs so far have exercised.
    std::uint64_t runs = 0;
    std::set<properties::PropertyId> judged;
    std::set<std::string> marks;
    bool granted = false;
    bool contended = false;
    bool faults_fired = false;

private:
    void take_seed_from_environment();
    harness::Outcome run_seed(std::uint64_t seed) const;
    void run_next();
    void count(const harness::Outcome& outcome);
    void require_repeat(std::uint64_t seed, std::uint64_t digest);
    std::string repeat_line(std::uint64_t seed) const;
    std::string stop_if_asked(const scenario::Scenario& told, std::uint64_t seed,
                              std::optional<properties::PropertyId> property) const;

    std::uint64_t first_seed_;
    std::uint64_t seeds_;
    const bool shrinks_;
    const std::string command_;
    std::uint64_t first_digest_ = 0;
    std::deque<Failure> failures_;
};

}  // namespace lockstep::own
