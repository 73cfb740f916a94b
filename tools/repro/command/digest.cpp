#include "core/base/format.hpp"
#include "harness/explore/determinism.hpp"
#include "harness/explore/isolated.hpp"
#include "harness/explore/stop_signals.hpp"
#include "harness/explore/supervisor.hpp"
#include "harness/run.hpp"
#include "harness/services.hpp"
#include "harness/verdict/failure_kinds.hpp"
#include "harness/verdict/run_text.hpp"
#include "tools/cli/input.hpp"
#include "tools/repro/command/commands.hpp"

#include <cstdio>
#include <deque>
#include <map>
#include <optional>

namespace lockstep::repro::command {
namespace {

ExitCode unfinished() {
    std::fflush(stdout);
    fmt::print(stderr, "{}: {}\n", harness::program_name(),
               harness::StopSignals::caught() ? "interrupted before all runs had finished"
                                              : "stopped before all runs had finished");
    return ExitCode::Undecided;
}

/// Prints the digests in a supervised process. After a crash, a new process goes on.
class Digests {
public:
    Digests(const DigestArguments& arguments, const std::vector<scenario::Scenario>& scenarios)
        : arguments_(arguments), scenarios_(scenarios) {
        for (std::size_t i = 0; i < scenarios.size(); ++i)
            rest_.push_back({i, arguments.first_seed, arguments.seeds, {}});
        if (!arguments.wire_codec.empty()) codec_ = arguments.wire_codec == "on" ? 1 : 0;
    }

    ExitCode print() {
        harness::Supervisor supervisor;
        while (const auto crash = supervisor.fork_and_wait()) go_on_after(*crash);
        for (const Seeds& seeds : rest_)
            if (!print(seeds)) return unfinished();
        if (crashed_) return ExitCode::Violated;
        return doubtful_ ? ExitCode::Inconclusive : ExitCode::AsExpected;
    }

private:
    struct Seeds {
        std::size_t subject = 0;
        std::uint64_t first = 0;
        std::uint64_t count = 0;
        std::optional<harness::Outcome> known;  ///< of a single seed that must not run again
    };

    harness::RunOptions completed(harness::RunOptions options) const {
        options.wire_codec = codec_;
        options.stop = harness::StopSignals::caught;
        return options;
    }

    /// Flushes each line, because the next run may end the process.
    void print_line(std::size_t subject, std::uint64_t seed, std::uint64_t digest) const {
        fmt::print("{} {} {:016x}\n", scenarios_[subject].name, seed, digest);
        std::fflush(stdout);
    }

    void name_crash(std::size_t subject, const harness::Outcome& outcome) {
        if (outcome.end != harness::End::Crashed) return;
        crashed_ = true;
        const harness::Repeat repeat{cli::names_of(arguments_.scenarios, scenarios_)[subject],
                                     arguments_.sets};
        fmt::print(stderr, "CRASHED  {} seed {}: {}\n         reproduce: {}\n",
                   scenarios_[subject].name, outcome.seed, text::printable(outcome.end_detail),
                   harness::repeat_command(repeat, outcome.seed));
    }

    /// Returns false if the runs were stopped.
    bool print(const Seeds& seeds) {
        if (arguments_.twice && !seeds.known) return print_twice(seeds);
        for (std::uint64_t i = 0; i < seeds.count; ++i) {
            const harness::Outcome outcome =
                seeds.known
                    ? *seeds.known
                    : harness::run(scenarios_[seeds.subject], seeds.first + i, completed({}));
            if (harness::StopSignals::caught()) return false;
            print_line(seeds.subject, outcome.seed, outcome.digest);
            if (!seeds.known) name_crash(seeds.subject, outcome);
        }
        return true;
    }

    bool print_twice(const Seeds& seeds) {
        if (seeds.count == 0) return true;
        const scenario::Scenario& scenario = scenarios_[seeds.subject];
        std::map<std::uint64_t, harness::Outcome> thrown;
        const auto result = harness::run_twice(
            [&](std::uint64_t seed, const harness::RunOptions& options) {
                harness::Outcome outcome = harness::run(scenario, seed, completed(options));
                if (outcome.end == harness::End::Crashed) thrown.emplace(seed, outcome);
                return outcome;
            },
            seeds.first, seeds.count);
        for (const auto& [seed, value] : result.digests) print_line(seeds.subject, seed, value);
        for (const auto& [seed, outcome] : thrown) name_crash(seeds.subject, outcome);
        if (result.unfinished || !result.different) return !result.unfinished;
        doubtful_ = true;
        fmt::print(stderr, "DIFFERENT  {} seed {} gave another digest in a second process\n{}\n",
                   scenario.name, *result.different, result.explanation);
        return true;
    }

    /// Names the run that crashed, and leaves in `rest_` what the dead process has not printed.
    void go_on_after(const harness::SupervisedCrash& crash) {
        const std::uint64_t seed = crash.outcome.seed;
        while (&scenarios_[rest_.at(0).subject] != crash.scenario ||
               seed - rest_.front().first >= rest_.front().count)
            rest_.pop_front();
        const Seeds seeds = rest_.front();
        const harness::Outcome alone = harness::run_isolated(*crash.scenario, seed, completed({}));
        name_crash(seeds.subject, alone);
        if (alone.end != harness::End::Crashed && alone.end != harness::End::OutOfTime) {
            doubtful_ = true;
            fmt::print(stderr, "INCONCLUSIVE  {}: {}\n", crash.scenario->name,
                       harness::stray_crash_text({crash.outcome.end_detail, 1}));
        }
        const std::uint64_t before = seed - seeds.first;
        rest_.front() = {seeds.subject, seed + 1, seeds.count - before - 1, {}};
        rest_.push_front({seeds.subject, seed, 1, alone});
        if (arguments_.twice) rest_.push_front({seeds.subject, seeds.first, before, {}});
    }

    const DigestArguments& arguments_;
    const std::vector<scenario::Scenario>& scenarios_;
    std::deque<Seeds> rest_;
    int codec_ = -1;
    bool crashed_ = false;
    bool doubtful_ = false;
};

}  // namespace

ExitCode digest(const DigestArguments& arguments) {
    if (const auto fits = cli::check_seeds(arguments.first_seed, arguments.seeds); !fits)
        return cli::bad_input(fits.error());
    const auto loaded = cli::load_scenarios(
        {arguments.scenarios, arguments.sets, arguments.scenarios_from, arguments.sets_from});
    if (!loaded) return cli::bad_input(loaded.error());
    cli::warn_of_unused(loaded.value(), arguments.sets, stderr);
    const harness::StopSignals signals;
    return Digests(arguments, loaded.value()).print();
}

}  // namespace lockstep::repro::command
