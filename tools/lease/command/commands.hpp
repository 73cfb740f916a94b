#pragma once

#include "tools/cli/commands.hpp"

#include <cstdint>
#include <string>
#include <vector>

/// `lease`. For advice from logs, extras/advisor takes this command over.
namespace lockstep::lease::command {

using harness::ExitCode;

void add_lease(cli::CommandLine& line);

// NOLINTNEXTLINE(clang-analyzer-optin.performance.Padding): released members keep their order
struct LeaseArguments {
    // Files, or rates with lengths: "2/month x 5s..90s". Empty: none. Here and in `observed`,
    // list_separator stands between the words of a list.
    static constexpr char list_separator = '\0';
    std::string pauses;
    std::string rtt;
    std::string disk;
    std::string outages;
    std::string partitions;
    std::string failovers;
    std::string crashes = "1/week";
    std::string deploys;  ///< empty: 2/day
    // "15s", "2s..120s" or "lease/3". Empty: the value of the preset, or the default.
    std::string lease;
    std::string renew;
    std::string deadline;
    std::string lock_delay;
    std::string preset;
    std::uint64_t points = 20;   ///< number of settings to try in a range
    std::string drift = "0ppm";  ///< how slow the holder's clock is: "200ppm", "1%"
    std::string span;            ///< simulated time for each setting; empty: advisor::default_span
    std::string budget;          ///< maximum wall time; empty: no limit
    std::uint64_t seed = 1;
    std::uint64_t jobs = 0;          ///< 0: one for each core
    std::vector<std::string> wants;  ///< targets: "losses < 1/month"
    /// Cost of one loss as a duration, besides the time without a holder: "2h".
    std::string loss_cost;
    std::string now;       ///< the current setting as lease/deadline/renewal: "15s/10s/2s"
    std::string observed;  ///< what happened under the current setting: "3 losses in 90d"
    std::string shard;     ///< "2/4"; empty: read the environment, or simulate all settings
    std::vector<std::string> from;  ///< files that --json wrote, to read instead of simulating
    bool without_defaults = false;  ///< do not show the default settings of known systems
    std::string emit;   ///< "kubernetes", "etcd": print the recommended setting for that system
    std::string csv;    ///< file; "-": standard output, without the tables
    std::string json;   ///< like `csv`
    std::string html;   ///< like `csv`
    std::string plots;  ///< folder for the page's plots
    // How to read the files: see logs::ReadOptions.
    std::string format;
    std::string column;
    std::string unit;
    std::string decimal;
    std::string dates;
    bool every_renewal = false;    ///< see advisor::SweepPlan
    bool skip_unreadable = false;  ///< recommend a lease although some lines cannot be read
    bool verbose = false;          ///< print the details and the tables after the answer
    /// The names of the options on the command line, to report those that have no effect.
    std::vector<std::string> given;
    std::vector<std::string> given_for_reading;  ///< those of `given` that say how to read files
    std::string pattern = {};                    ///< this and the next two: see logs::ReadOptions
    std::vector<std::string> where = {};
    std::string cumulative = {};
    bool release_on_cancel = false;  ///< a Kubernetes leader releases its lease before it exits
    bool without_allowance = false;  ///< take the inputs for the whole truth
    std::string job =
        {};  ///< lengths of jobs under a lock that is not renewed, perhaps with a rate
    // For a sweep over a scenario.
    std::string scenario = {};  ///< empty: give advice from logs
    std::uint64_t seeds = 400;  ///< enough for an upper bound of a p99
    std::vector<std::string> sets = {};
    cli::Origin sets_from = {};
    bool reproduce_without_config = false;
    std::vector<std::string> vary = {};  ///< each is KEY=A,B
};

/// Lets `advise` do the work of `lease` if it gets no scenario. Call this after add_lease().
void give_advice_with(cli::CommandLine& line, ExitCode (*advise)(const LeaseArguments&));

}  // namespace lockstep::lease::command
