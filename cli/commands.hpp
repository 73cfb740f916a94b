#pragma once

#include "core/base/result.hpp"
#include "harness/judge.hpp"

#include "live/adapter/arguments.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// The commands of the program. Each command has its own file. Commands print results to standard
/// output and errors about their input to standard error.
namespace lockstep::cli {

using harness::ExitCode;

/// The place in a settings file where a value was set.
struct Origin {
    std::string file;  ///< empty: the value does not come from a settings file
    int line = 0;
};

struct RunArguments {
    std::string scenario;
    std::uint64_t seed = 1;
    std::vector<std::string> sets;  ///< KEY=VALUE
    Origin sets_from = {};
    bool reproduce_without_config =
        false;  ///< the command that reproduces the run needs --no-config
    bool verbose = false;
    std::string events;  ///< file for the events as JSON lines; "-": standard output
    std::string json;    ///< file for the verdicts as JSON; "-": standard output
    std::string budget;  ///< maximum wall time, "5m"; empty: no limit
    std::string until;   ///< simulated time at which the run is cut off, "12.5s"; empty: at its end
    std::string history;      ///< file for the history of the run; empty: none
    std::string html;         ///< file for the timeline as an HTML page; empty: none
    std::string perfetto;     ///< file for the timeline as Perfetto trace events; empty: none
    bool seed_given = false;  ///< on the command line; otherwise a repro has its own seed
};
ExitCode run(const RunArguments& given);

struct ShowArguments {
    std::string scenario;  ///< its name in the catalogue
};
ExitCode show(const ShowArguments& arguments);

struct ExplainArguments {
    std::string property;  ///< the property's code or name, in upper or lower case
};
ExitCode explain(const ExplainArguments& arguments);
/// Returns docs/properties.md, as it was when the program was built.
std::string_view properties_page();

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
    Origin scenarios_from = {};
    Origin sets_from = {};
    bool reproduce_without_config = false;  ///< the command that reproduces a run needs --no-config
};
ExitCode explore(const ExploreArguments& arguments);

/// The options of `lockstep live --simulate --seeds`. They mean the same as for `explore`.
struct SeedsArguments {
    std::optional<std::uint64_t> seeds = {};
    std::uint64_t first_seed = 1;
    std::uint64_t jobs = 0;
    bool fail_fast = false;
    std::string budget;
    std::string watchdog = "10m";
    std::string shard;
    bool verbose = false;
    bool no_shrink = false;
    std::string shrink_for = "2m";
};

struct LiveArguments {
    std::string service;                 ///< empty: all that are installed, under all faults
    std::string server;                  ///< path of the server program; empty: look for it
    std::vector<std::string> endpoints;  ///< of a service that runs already; empty: start one
    std::string prefix;
    std::string user;
    std::string password_file;
    std::string authority, certificate, key;  ///< files, for TLS
    bool yes = false;                         ///< also if the service has data
    std::string faults = "pause";
    std::string aim;        ///< empty: the leader, or with endpoints the holder
    std::string fault_for;  ///< empty: chosen to fit the lease
    std::string extra;      ///< empty: chosen to fit the lease
    std::string run_for;    ///< empty: 50 s, 20 s without faults, or 10 s for the table
    std::string ttl = "2s";
    std::string workload = "counter";
    std::uint64_t clients = 4;
    std::optional<std::uint64_t> runs;
    bool careful = false;
    std::string fencing;  ///< empty: none, or "fenced" with careful clients
    bool against_model = false;
    std::string history;   ///< file; empty: in .lockstep/live
    std::string markdown;  ///< file for the table
    adapter::Arguments library;
    SeedsArguments exploring = {};
    bool names_fault = false;  ///< --faults or --aim is on the command line
    bool names_seeds = false;  ///< --seeds is on the command line
};
ExitCode live(const LiveArguments& arguments);

struct CompareArguments {
    std::vector<std::string> services;  ///< empty: all
    std::vector<std::string> faults;  ///< names or paths of scenarios; empty: all kinds of trouble
    std::uint64_t seeds = 60;         ///< for each cell of the table
    std::uint64_t first_seed = 1;
    std::uint64_t jobs = 0;         ///< 0: one for each core
    bool verbose = false;           ///< explain each bad result
    std::string markdown;           ///< file; "-": standard output, without the table
    std::string json;               ///< like `markdown`
    std::string html;               ///< like `markdown`; stories go into a folder beside it
    std::string shrink_for = "5s";  ///< wall time for each story
    /// Measure only hand-overs while so many clients wait. Empty: cause trouble.
    std::vector<std::uint32_t> waiters;
    std::string plot;  ///< file for the plot of the hand-overs; "-": standard output
    std::vector<std::string> sets;
    bool reproduce_without_config = false;  ///< the command that reproduces a run needs --no-config
    std::string lease;                      ///< for all rows; empty: the default of each library
};
ExitCode compare(const CompareArguments& arguments);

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

struct GateArguments {
    std::vector<std::string> scenarios;  ///< empty: the whole catalogue
    bool pr = false;
    std::string base;  ///< empty: the commit that CI names, or "lockstep"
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
    Origin scenarios_from = {};
    Origin sets_from = {};
    bool reproduce_without_config = false;  ///< the command that reproduces a run needs --no-config
    std::string swarm_seeds = {};           ///< empty: the default, or none if `seeds` was chosen
    bool seeds_given = false;
    bool corpus_given = false;
    std::string adversary_seeds = {};  ///< empty: as for `swarm_seeds`, like the next
    std::string min_random_runs = {};
};
ExitCode gate(const GateArguments& arguments);

struct ConfirmArguments {
    std::string repro;
    std::uint64_t seeds = 1'000;
    std::uint64_t jobs = 0;
    std::vector<std::string> sets = {};  ///< a repair to try
};
ExitCode confirm(const ConfirmArguments& arguments);

struct DigestArguments {
    std::vector<std::string> scenarios;  ///< empty: the whole catalogue
    std::uint64_t seeds = 20;
    std::uint64_t first_seed = 1;
    std::string wire_codec;  ///< "on", "off"; empty: as the scenario says
    bool twice = false;
    std::vector<std::string> sets;
    Origin scenarios_from = {};
    Origin sets_from = {};
};
ExitCode digest(const DigestArguments& arguments);

struct ListArguments {
    std::string group;      ///< "scenarios", "services", ...; empty: all
    bool markdown = false;  ///< print properties as the table for the documentation
};
ExitCode list(const ListArguments& arguments);

/// The groups of `lockstep list`.
const std::vector<std::string>& list_groups();
/// Returns a Markdown table of the properties. For each property, it shows the promise, the needs,
/// the test in which the property must detect a violation, and the catalogue's scenarios about it.
Result<std::string> properties_markdown();
struct CheckArguments {
    std::vector<std::string> files;  ///< merged by time; "-": standard input
    std::string clock_error;  ///< maximum clock error, "5ms"; empty: as the file says, or none
    std::string ttl;          ///< a duration; empty: as the file says, or none
    std::string drift_bound;  ///< "1%"; empty: as the file says, or none
    bool json = false;
    std::string html;  ///< file for the history as an HTML page; "-": standard output; may be empty
    bool reentrant = false;
    std::optional<std::int64_t> permits = {};
    bool self_renewing = false;
    std::string served_within = {};  ///< a duration; empty: as the file says, or none
    std::string time_unit = {};      ///< "ms"; empty: nanoseconds
    std::string ttl_unit = {};       ///< empty: as `time_unit`
};
ExitCode check(const CheckArguments& arguments);

struct PinpointArguments {
    std::string scenario;  ///< a scenario, or a repro, which already has a seed
    std::optional<std::uint64_t> seed;
    std::string property;  ///< the property's code; empty: the first violated property
    std::uint64_t points = 40;
    std::uint64_t runs = 100;
    std::uint64_t jobs = 0;  ///< 0: one for each core
    /// File for the run as an HTML page with the chance of failure over time; "-": standard output.
    std::string html;
    std::vector<std::string> sets;
    Origin sets_from = {};
    bool seed_given = false;  ///< on the command line; otherwise a repro has its own seed
};
ExitCode pinpoint(const PinpointArguments& arguments);

struct ShrinkArguments {
    std::string scenario;
    std::uint64_t seed = 1;
    std::string property;     ///< the property's code; empty: the first violated property
    std::string span = "2m";  ///< maximum wall time; the best result so far then counts
    std::string out;          ///< file for the repro; empty: .lockstep/repros
    std::vector<std::string> sets;
    Origin sets_from = {};
    bool reproduce_without_config =
        false;                ///< the command that reproduces the run needs --no-config
    bool seed_given = false;  ///< on the command line; otherwise a repro has its own seed
};
ExitCode shrink(const ShrinkArguments& arguments);

struct ReplayArguments {
    std::string file;
    /// File with the events of another run of the same repro; empty: no comparison.
    std::string against;
    std::string events;  ///< file for the events as JSON lines; "-": standard output
    std::vector<std::string> sets = {};  ///< a repair to try
};
ExitCode replay(const ReplayArguments& arguments);

struct AcceptArguments {
    std::string file;
    std::string to = "scenarios/regressions";  ///< a folder
    std::string name;                          ///< name of the new file; empty: the current name
    std::string story;                         ///< empty: keep the story in the file
};
ExitCode accept(const AcceptArguments& arguments);

struct DataArguments {
    std::vector<std::string> files;  ///< "-": standard input
    std::string format;              ///< empty: detect the format
    std::string column;
    std::string unit;
    std::string as;  ///< what the data measures: "pause", "rtt", ...; empty: as the format implies
    bool json = false;
    std::string decimal;  ///< see data::ReadOptions
    std::string dates;
    std::string pattern = {};
    std::vector<std::string> where = {};
    std::string cumulative = {};
};
ExitCode data(const DataArguments& arguments);

struct ProbeArguments {
    std::string span = "10m";  ///< wall time
    std::string every = "1ms";
    std::string ping;               ///< HOST:PORT; empty: do not measure connections
    std::string out = "probe.txt";  ///< "-": standard output
};
ExitCode probe(const ProbeArguments& arguments);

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
    std::string span;            ///< simulated time for each setting; empty: lease::default_span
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
    // Options of an earlier release, which the help does not show.
    std::string fidelity = "lease";  ///< or "full"
    bool compare = false;            ///< compares the model with known results instead
    // How to read the files: see data::ReadOptions.
    std::string format;
    std::string column;
    std::string unit;
    std::string decimal;
    std::string dates;
    bool every_renewal = false;    ///< see lease::SweepPlan
    bool skip_unreadable = false;  ///< recommend a lease although some lines cannot be read
    bool verbose = false;          ///< print the details and the tables after the answer
    /// The names of the options on the command line, to report those that have no effect.
    std::vector<std::string> given;
    std::vector<std::string> given_for_reading;  ///< those of `given` that say how to read files
    std::string pattern = {};                    ///< this and the next two: see data::ReadOptions
    std::vector<std::string> where = {};
    std::string cumulative = {};
    bool release_on_cancel = false;  ///< a Kubernetes leader releases its lease before it exits
    bool without_allowance = false;  ///< take the inputs for the whole truth
};
ExitCode lease(const LeaseArguments& arguments);

ExitCode version();
/// Returns the version, the plan epoch and the compiler, in one line.
std::string version_text();
/// Returns only the version number.
std::string version_number();

}  // namespace lockstep::cli
