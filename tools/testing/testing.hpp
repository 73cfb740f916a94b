#pragma once

#include "tools/testing/worker.hpp"

#include <chrono>
#include <cstdint>
#include <functional>
#include <iosfwd>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#ifdef CATCH_TEST_MACROS_HPP_INCLUDED  // version 3 of Catch2
#include <catch2/interfaces/catch_interfaces_capture.hpp>
#endif

/// Tests your own code under a lock (docs/test-your-code.md). Installed as <lockstep/testing.hpp>,
/// for the target lockstep::testing. Use it from one thread only.
namespace lockstep {

namespace own {
struct Plan;
class Exploration;
}  // namespace own

class Promise;

/// Whether runs have kept a promise. True only if they have, and if they could have broken it.
class CheckResult {
public:
    enum class Kind : std::uint8_t {
        Held,
        Violated,
        NotExercised,
        Invalid,  ///< the scenario is wrong, or a run does not repeat
    };
    CheckResult(Kind kind, std::function<std::string()> tell);

    explicit operator bool() const { return kind_ == Kind::Held; }
    Kind kind() const { return kind_; }
    /// Returns the report. For a violation, the first call shrinks the run, which takes a moment.
    std::string text() const;

private:
    Kind kind_;
    std::function<std::string()> tell_;
};
std::ostream& operator<<(std::ostream& out, const CheckResult& result);

/// The results of one seed or of many.
class Runs {
public:
    explicit Runs(std::shared_ptr<own::Exploration> exploration);
    /// Also demands your own promises, and that no worker has thrown or ended in a deadlock.
    [[nodiscard]] CheckResult check(const Promise& promise) const;
    friend std::ostream& operator<<(std::ostream& out, const Runs& runs);

private:
    std::shared_ptr<own::Exploration> exploration_;
};

/// One promise or several. It is also a matcher for CHECK_THAT of Catch2 2 and 3.
class Promise {
public:
    friend Promise operator&&(Promise first, const Promise& second);
    bool match(const Runs& runs) const;
    std::string toString() const;  // NOLINT(readability-identifier-naming): Catch2 calls this

protected:
    explicit Promise(std::string_view name);

private:
    friend class Runs;
    std::vector<std::string> names_;
    mutable std::shared_ptr<CheckResult> matched_;
};

inline namespace promises {

/// The service grants a lock only when it is free, tokens rise, and the store accepts no write of
/// an earlier holder after a later holder has used the key. Unless your workers use fencing tokens,
/// no two of them may even believe that they hold one lock.
struct MutualExclusion : Promise {
    MutualExclusion();
};
/// The service keeps each grant that it has told a worker about, until the grant ends.
struct NoLostGrant : Promise {
    NoLostGrant();
};
/// No write replaces a value that its worker has not seen, and no effect happens twice.
struct NoLostUpdate : Promise {
    NoLostUpdate();
};
/// No property at all is violated, except as the scenario expects.
struct NoViolation : Promise {
    NoViolation();
};
/// A property by its ID, such as "WAKE-1", or one of your promises by its name.
struct Holds : Promise {
    explicit Holds(std::string_view name) : Promise(name) {}
};

}  // namespace promises

/// Several changes of a scenario, as the generators of <lockstep/rapidcheck.hpp> draw them.
struct Changes {
    std::vector<std::string> settings;  ///< "lease.ttl=5s"
    std::vector<std::string> faults;    ///< as for Test::fault
};
std::ostream& operator<<(std::ostream& out, const Changes& changes);

/// A scenario with your workers and promises. Each function returns a changed copy.
class [[nodiscard]] Test {
public:
    using Turn = std::function<void(Worker&)>;
    using Condition = std::function<bool(const State&)>;

    /// `scenario` is a name that `lockstep list` prints, or the path of a scenario file.
    explicit Test(std::string_view scenario);

    /// Adds workers, each in a process of its own. Without any, the scenario's workload runs.
    Test workers(int count, Turn turn) const;
    /// Changes a key of the scenario: set("service", "redis").
    Test set(std::string_view key, std::string_view value) const;
    /// Adds a fault, with the keys of a scenario: "kind=pause aim=holder at=5s for=15s".
    Test fault(std::string_view keys) const;
    Test with(const Changes& changes) const;

    /// Must be true after each change of the state.
    Test always(std::string_view name, Condition condition) const;
    /// Must be true when all faults are over, and each worker has finished its last turn.
    Test at_end(std::string_view name, Condition condition) const;
    /// Must be true at some moment of some run.
    Test sometimes(std::string_view name, Condition condition) const;

    /// Runs that many seeds, or only the one in the environment variable LOCKSTEP_SEED.
    [[nodiscard]] Runs explore(std::uint64_t seeds, std::uint64_t first_seed = 1) const;
    /// Runs one seed. Its report tells this very run, without shrinking it.
    [[nodiscard]] Runs run(std::uint64_t seed) const;

private:
    friend void add_workload(const std::string& name, const Test& test);
    Test changed(const std::function<void(own::Plan&)>& change) const;

    std::shared_ptr<const own::Plan> plan_;
};

/// Makes the test a scenario of this name for cli_main(), which needs the target lockstep::cli.
/// Throws std::invalid_argument if the name is taken or the test is invalid.
void add_workload(const std::string& name, const Test& test);
int cli_main(int argc, char** argv);

// If the framework's header was included first, the line that repeats a failure names the test.
namespace own {
enum class Framework : std::uint8_t { Catch, Google };
bool name_tests_by(Framework framework, std::string (*current_test)()) noexcept;

#if defined(CATCH_TEST_MACROS_HPP_INCLUDED) || \
    defined(TWOBLUECUBES_SINGLE_INCLUDE_CATCH_HPP_INCLUDED)
inline const bool named_by_catch = name_tests_by(
    Framework::Catch, [] { return ::Catch::getResultCapture().getCurrentTestName(); });
#elif defined(GTEST_TEST)
inline const bool named_by_google = name_tests_by(Framework::Google, [] {
    const auto* test = ::testing::UnitTest::GetInstance()->current_test_info();
    return test == nullptr ? "" : std::string(test->test_suite_name()) + "." + test->name();
});
#endif
}  // namespace own

}  // namespace lockstep
