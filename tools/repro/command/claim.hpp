#pragma once

#include "core/base/result.hpp"
#include "harness/catalogue.hpp"

#include <cstdint>
#include <string>
#include <vector>

/// The table [claim] of a scenario file. It names other runs, which `run` shows beside its own.
namespace lockstep::repro::command {

struct Contrast {
    std::string label;
    std::string scenario;           ///< empty: the claim's own
    std::vector<std::string> sets;  ///< KEY=VALUE
};

struct Claim {
    std::uint64_t number = 0;          ///< its place in `list`
    std::string label;                 ///< of the scenario's own run
    std::vector<std::string> figures;  ///< the columns in which the runs are compared
    std::vector<Contrast> contrasts;
    std::string note;               ///< stands above the table
    std::vector<std::string> safe;  ///< the labels of the rows that are meant to pass a gate
};

/// Returns an empty claim if the scenario has no such table.
Result<Claim> claim_of(const std::string& name_or_path);
/// Returns the files of the folder `claims`, in the order of their numbers.
std::vector<harness::CatalogueFile> claim_files();

}  // namespace lockstep::repro::command
