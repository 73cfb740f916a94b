#pragma once

#include "tools/lease/command/commands.hpp"

#include <string>
#include <string_view>
#include <vector>

/// The advice of `lease`, and the commands that prepare its input.
namespace lockstep::advisor::command {

using harness::ExitCode;

/// Call this after add_lease().
void add_advice(cli::CommandLine& line);
void add_data(cli::CommandLine& line);
void add_probe(cli::CommandLine& line);

ExitCode advise_lease(const lease::command::LeaseArguments& arguments);

struct DataArguments {
    std::vector<std::string> files;  ///< "-": standard input
    std::string format;              ///< empty: detect the format
    std::string column;
    std::string unit;
    std::string as;  ///< what the data measures: "pause", "rtt", ...; empty: as the format implies
    bool json = false;
    std::string decimal;  ///< see logs::ReadOptions
    std::string dates;
    std::string pattern = {};
    std::vector<std::string> where = {};
    std::string cumulative = {};
    bool faults = false;  ///< print the pauses as faults of a scenario
};
ExitCode data(const DataArguments& arguments);
/// True if a reader of one of the formats uses the option: --column, --unit, --decimal or --dates.
/// `formats` has their names, with any separator.
bool any_reader_uses(std::string_view formats, std::string_view option);

struct ProbeArguments {
    std::string span = "10m";  ///< wall time
    std::string every = "1ms";
    std::string ping;               ///< HOST:PORT; empty: do not measure connections
    std::string out = "probe.txt";  ///< "-": standard output
};
ExitCode probe(const ProbeArguments& arguments);

}  // namespace lockstep::advisor::command
