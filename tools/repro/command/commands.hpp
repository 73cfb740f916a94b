#pragma once

#include "core/base/result.hpp"
#include "properties/facts/property.hpp"
#include "tools/cli/commands.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// The commands that examine single runs, and those that look things up.
namespace lockstep::repro::command {

using harness::ExitCode;

void add_run(cli::CommandLine& line);
void add_shrink(cli::CommandLine& line);
void add_replay(cli::CommandLine& line);
void add_pinpoint(cli::CommandLine& line);
void add_digest(cli::CommandLine& line);
void add_list(cli::CommandLine& line);
void add_show(cli::CommandLine& line);
void add_explain(cli::CommandLine& line);

struct RunArguments {
    std::string scenario;
    std::uint64_t seed = 1;
    std::vector<std::string> sets;  ///< KEY=VALUE
    cli::Origin sets_from = {};
    bool reproduce_without_config =
        false;  ///< the command that reproduces the run needs --no-config
    bool verbose = false;
    std::string events;  ///< file for the events as JSON lines; "-": standard output
    std::string json;    ///< file for the verdicts as JSON; "-": standard output
    std::string budget;  ///< maximum wall time, "5m"; empty: no limit
    std::string until;   ///< simulated time at which the run is cut off, "12.5s"; empty: at its end
    std::string history;        ///< file for the history of the run; empty: none
    std::string html;           ///< file for the timeline as an HTML page; empty: none
    std::string perfetto;       ///< file for the timeline as Perfetto trace events; empty: none
    bool seed_given = false;    ///< on the command line; otherwise a repro has its own seed
    std::string break_at = {};  ///< where a debugger stops: "violation", or a simulated time
    bool story = false;         ///< tell the whole run, and not only what leads to its point
};
ExitCode run(const RunArguments& given);

struct ShrinkArguments {
    std::string scenario;
    std::uint64_t seed = 1;
    std::string property;     ///< the property's code; empty: the first violated property
    std::string span = "2m";  ///< maximum wall time; the best result so far then counts
    std::string out;          ///< file for the repro; empty: .lockstep/repros
    std::vector<std::string> sets;
    cli::Origin sets_from = {};
    bool reproduce_without_config =
        false;                ///< the command that reproduces the run needs --no-config
    bool seed_given = false;  ///< on the command line; otherwise a repro has its own seed
    bool verbose = false;
    std::uint64_t jobs = 0;  ///< --jobs is accepted but ignored: shrinking uses one core
};
ExitCode shrink(const ShrinkArguments& arguments);

struct ReplayArguments {
    std::string file;
    /// File with the events of another run of the same repro; empty: no comparison.
    std::string against;
    std::string events;  ///< file for the events as JSON lines; "-": standard output
    std::vector<std::string> sets = {};  ///< a repair to try
    bool verbose = false;
};
ExitCode replay(const ReplayArguments& arguments);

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
    cli::Origin sets_from = {};
    bool seed_given = false;  ///< on the command line; otherwise a repro has its own seed
    bool verbose = false;
};
ExitCode pinpoint(const PinpointArguments& arguments);

struct DigestArguments {
    std::vector<std::string> scenarios;  ///< empty: the whole catalogue
    std::uint64_t seeds = 20;
    std::uint64_t first_seed = 1;
    std::string wire_codec;  ///< "on", "off"; empty: as the scenario says
    bool twice = false;
    std::vector<std::string> sets;
    cli::Origin scenarios_from = {};
    cli::Origin sets_from = {};
};
ExitCode digest(const DigestArguments& arguments);

struct ListArguments {
    std::string group;      ///< "scenarios", "services", ...; empty: all
    bool markdown = false;  ///< print properties as the table for the documentation
};
ExitCode list(const ListArguments& arguments);
/// The groups of `lockstep list`.
const std::vector<std::string>& list_groups();
/// "clock-rate(server), clock-runs(client)", or "-" if the property needs no assumption.
std::string needs_text(const properties::Description& property);
/// Returns a Markdown table of the properties. For each property, it shows the promise, the needs,
/// the test in which the property must detect a violation, and the catalogue's scenarios about it.
Result<std::string> properties_markdown();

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
/// The text of docs/concepts.md.
std::string_view concepts_page();

}  // namespace lockstep::repro::command
