#pragma once

#include "tools/cli/commands.hpp"

#include <cstdint>
#include <string>
#include <vector>

/// The commands that run many seeds, and decide whether a change may pass.
namespace lockstep::gate::command {

using harness::ExitCode;

void add_gate(cli::CommandLine& line);
void add_explore(cli::CommandLine& line);
void add_merge(cli::CommandLine& line);
void add_confirm(cli::CommandLine& line);
void add_accept(cli::CommandLine& line);

inline constexpr const char* default_regressions = "scenarios/regressions";

// NOLINTNEXTLINE(clang-analyzer-optin.performance.Padding): it exists once
struct GateArguments {
    std::vector<std::string> scenarios;  ///< empty: the whole catalogue
    bool pr = false;
    std::string base;  ///< empty: the commit that CI names or that is checked out
    std::uint64_t seeds = 50;
    std::uint64_t corpus = 20;
    std::string min_seeds;  ///< empty: a tenth of `seeds`
    std::string budget = "5m";
    std::uint64_t jobs = 0;
    std::string regressions;  ///< folder; empty: scenarios/regressions, if there is one
    std::string known;        ///< file; empty: known.toml, if there is one
    std::string baseline;     ///< path of another build of the program
    std::string rates;        ///< file; empty: the measured rates of the catalogue
    std::string twice = "2%";
    std::string shrink_for = "30s";
    bool no_shrink = false;
    std::string junit;
    std::string json;
    std::string summary;
    std::string out = ".lockstep/gate";
    std::vector<std::string> sets;
    cli::Origin scenarios_from = {};
    cli::Origin sets_from = {};
    bool reproduce_without_config = false;  ///< the command that reproduces a run needs --no-config
    std::string swarm_seeds = {};           ///< empty: the default, or none if `seeds` was chosen
    bool seeds_given = false;
    bool corpus_given = false;
    std::string adversary_seeds = {};  ///< empty: as for `swarm_seeds`, like the next
    std::string min_random_runs = {};
    bool verbose = false;
    std::string mixed_runs = {};    ///< the number of upgrade test runs; empty for the default
    std::string baseline_dir = {};  ///< empty: the checkout that contains `baseline`
    std::string settings = {};      ///< see CommandLine::settings_path()
};
ExitCode gate(const GateArguments& arguments);

struct ExploreArguments {
    std::vector<std::string> scenarios;  ///< empty: the whole catalogue
    std::uint64_t seeds = 1'000;
    std::uint64_t first_seed = 1;
    std::uint64_t jobs = 0;          ///< 0: one for each core
    bool fail_fast = false;          ///< end at the first failure
    std::string budget;              ///< maximum wall time, "5m"; empty: no limit
    std::string watchdog = "10m";    ///< maximum wall time of one run; a longer run is stopped
    std::string out = ".lockstep";   ///< directory for results
    bool no_out = false;             ///< do not store results
    std::string json;                ///< file; "-": standard output, without the table
    std::string junit;               ///< like `json`
    bool verbose = false;            ///< all tables
    bool no_shrink = false;          ///< do not shrink failures
    std::string shrink_for = "30s";  ///< wall time for each kind of failure
    std::string rates;               ///< file for the rates from which `gate` computes its minimums
    std::string shard;               ///< "2/4", "auto/4"; empty: read the environment
    std::vector<std::string> sets;
    cli::Origin scenarios_from = {};
    cli::Origin sets_from = {};
    bool reproduce_without_config = false;  ///< the command that reproduces a run needs --no-config
};
ExitCode explore(const ExploreArguments& arguments);

struct MergeArguments {
    std::vector<std::string> directories;
    std::string out;    ///< directory; empty: the merged results are not stored
    std::string json;   ///< file; "-": standard output, without the table
    std::string junit;  ///< like `json`
    std::string rates;  ///< file
    bool partial = false;
    bool verbose = false;  ///< all tables
};
ExitCode merge(const MergeArguments& arguments);

struct ConfirmArguments {
    std::string repro;
    std::uint64_t seeds = 1'000;
    std::uint64_t jobs = 0;
    std::vector<std::string> sets = {};  ///< a repair to try
};
ExitCode confirm(const ConfirmArguments& arguments);

struct AcceptArguments {
    std::string file;
    std::string to;     ///< folder; empty: scenarios/regressions
    std::string name;   ///< name of the new file; empty: the current name
    std::string story;  ///< empty: keep the story in the file
};
ExitCode accept(const AcceptArguments& arguments);

}  // namespace lockstep::gate::command
