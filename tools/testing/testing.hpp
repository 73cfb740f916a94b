#pragma once

#include "tools/testing/frameworks.hpp"
#include "tools/testing/worker.hpp"

#include <chrono>
#include <cstdint>
#include <functional>
#include <iosfwd>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

/// Tests your own code under a lock (docs/test-your-code.md). Installed as <lockstep/testing.hpp>.
/// verify() needs the target lockstep::verify, and all else lockstep::testing. Use it from one
/// thread only.
namespace lockstep {

namespace tools::testing {
struct Plan;
class Search;
}  // namespace tools::testing

class Promise;
class Test;

/// Whether runs have kept a promise. True only if they have, and if they could have broken it.
class CheckResult {
public:
    enum class Kind : std::uint8_t {
        Held,
        Violated,
        NotExercised,
        Invalid,  ///< the scenario is wrong, or a run does not repeat
    };
    CheckResult(Kind kind, std::function<std::string()> tell, bool is_in_doubt = false);

    explicit operator bool() const { return kind_ == Kind::Held; }
    Kind kind() const { return kind_; }
    /// True if the result is NotExercised because a time limit was missed, under settings that may
    /// be too tight for it. That may be a bug.
    bool is_in_doubt() const { return is_in_doubt_; }
    /// Returns the report. For a violation, the first call shrinks the run, which takes a moment.
    std::string text() const;

private:
    Kind kind_;
    bool is_in_doubt_;
    std::function<std::string()> tell_;
};
std::ostream& operator<<(std::ostream& out, const CheckResult& result);

/// The results of one run or of many.
class Runs {
public:
    explicit Runs(std::shared_ptr<tools::testing::Search> search);
    /// Also demands your own promises, and that no worker has thrown or ended in a deadlock.
    [[nodiscard]] CheckResult check(const Promise& promise) const;
    /// Returns the report of a check that has failed, for runs whose scenario was drawn. Writes the
    /// failing run to .lockstep/repros, and ends with a command that runs the test with that file.
    std::string report_with_repro(const Promise& promise) const;
    /// True if any run had a late write: a former holder's write reached the store after a request
    /// from a newer holder. Use this on the results of explore() and run(). On the result of
    /// verify(), it throws std::logic_error.
    bool had_late_write() const;
    /// True if, in any run, the service still had a grant after the leader had changed or the
    /// lock's server had restarted.
    bool had_grant_at_risk() const;
    friend std::ostream& operator<<(std::ostream& out, const Runs& runs);

private:
    std::shared_ptr<tools::testing::Search> search_;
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
    friend void add_workload(const std::string& name, const Test& test, const Promise& promise);
    std::vector<std::string> names_;
    mutable std::shared_ptr<CheckResult> matched_;
};

inline namespace promises {

/// The service grants a lock only when it is free, tokens rise, and the store accepts no write of
/// an earlier holder after a later holder has used the key. No deposed holder makes unprotected
/// calls. Unless your workers use fencing tokens, no two of them may even believe that they hold
/// one lock. A request that it cannot judge needs a Worker::check, or Test::harmless.
struct MutualExclusion : Promise {
    MutualExclusion();
};
/// The service keeps each grant that it has told a worker about, until the worker gives it up, or
/// its lease or a limit on holds is over.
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

/// How far verify() searches. It does not pass unless it has finished the bounds that you set.
struct Bounds {
    std::optional<int> turns{};   ///< of all workers together; default: 3
    std::optional<int> faults{};  ///< default: 2, of which all single ones must be finished
    std::optional<int> rounds{};  ///< of each loop; default: 3
    std::optional<int> values{};  ///< of each random(n); default: 4
    /// Ends the search of all orders. Default: 2,000,000, and 60,000 for what need not be finished.
    std::optional<std::uint64_t> most_runs{};
    /// Default: 5,000, or fewer if turns have hundreds of calls.
    std::optional<std::uint64_t> random_runs{};
    /// Without a fault, a call can be overtaken by calls that are made up to so much later.
    std::chrono::nanoseconds latency = std::chrono::milliseconds(250);
    /// How far the wall clocks of two workers may differ.
    std::chrono::nanoseconds skew = std::chrono::milliseconds(500);

    enum Kind : unsigned {  // NOLINT(performance-enum-size,cppcoreguidelines-use-enum-class): bits
        Crash = 1,
        Pause = 2,
        LostLease = 4,    ///< the worker runs on, but its renewals fail
        LostRequest = 8,  ///< also a call of the lock service
        Refusal = 16,
        LostAnswer = 32,   ///< the request takes effect
        LateRequest = 64,  ///< it arrives after its timeout; also a late answer of observe()
    };
    /// The kinds of faults to try, such as `Bounds::Pause | Bounds::Crash` or
    /// `~Bounds::LostAnswer`.
    unsigned kinds = ~0U;
};

/// A scenario with your workers and promises. Each function returns a changed copy.
class [[nodiscard]] Test {
public:
    using Turn = std::function<void(Worker&)>;
    using Condition = std::function<bool(const State&)>;

    /// explore() then uses the scenario `chaos`.
    Test() : Test("chaos") {}
    /// `scenario` is a name from `lockstep list scenarios`, or the path of a scenario file.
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
    /// Must become true after all faults are over. The workers go on until it does.
    Test eventually(std::string_view name, Condition condition) const;
    /// Must be true at some moment of some run.
    Test sometimes(std::string_view name, Condition condition) const;

    /// Declares that each holder would choose the same idempotency key for the same work.
    /// MutualExclusion() then accepts late calls with keys that nobody else sent.
    Test common_keys() const;
    /// Declares that a request does no harm without the lock, if its text or key begins with
    /// `name`. This only settles what MutualExclusion() cannot judge, and hides no violation.
    Test harmless(std::string_view name) const;

    /// Tries all orders of the workers' calls with all placements of a few faults, and then long
    /// random runs. The lock service does all that its contract allows.
    [[nodiscard]] Runs verify(const Bounds& bounds = {}) const;
    /// Runs that many seeds, or only the one in the environment variable LOCKSTEP_SEED.
    [[nodiscard]] Runs explore(std::uint64_t seeds, std::uint64_t first_seed = 1) const;
    /// Runs one seed. Its report tells this very run, without shrinking it.
    [[nodiscard]] Runs run(std::uint64_t seed) const;

private:
    friend struct tools::testing::Plan;
    Test changed(const std::function<void(tools::testing::Plan&)>& change) const;

    std::shared_ptr<const tools::testing::Plan> plan_;
};

/// Makes the test a scenario of this name for cli_main(), which needs the target lockstep::cli.
/// Throws std::invalid_argument if the name is taken or the test is invalid.
void add_workload(const std::string& name, const Test& test);
/// The commands then demand only what `promise` demands of the test's runs.
void add_workload(const std::string& name, const Test& test, const Promise& promise);
int cli_main(int argc, char** argv);

}  // namespace lockstep
