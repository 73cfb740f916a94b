#pragma once

#include "core/base/result.hpp"
#include "tools/cli/output.hpp"
#include "tools/lease/command/commands.hpp"
#include "tools/lease/page/drawing.hpp"

#include <functional>
#include <optional>
#include <string>
#include <vector>

/// The files of --csv, --json, --html and --plots.
namespace lockstep::lease::command {

/// Checks the output paths before the simulation starts. `inputs` are files that are read and must
/// not be overwritten. Existing files keep their contents.
Result<void> check_lease_files(const LeaseArguments& arguments,
                               const std::vector<std::string>& inputs);

/// Each function is called only if its option is given. It is empty if the report has no such form.
struct LeaseContents {
    std::function<std::string()> csv = {};
    std::function<std::string()> json = {};
    std::function<std::string()> html = {};
    std::function<std::vector<Plot>()> plots = {};
};
/// Prints an error and returns false if a file could not be written.
bool write_lease_files(const LeaseArguments& arguments, const LeaseContents& contents);

bool to_standard_output(const LeaseArguments& arguments);

}  // namespace lockstep::lease::command
