#pragma once

#include "core/base/result.hpp"
#include "scenarios/format/scenario.hpp"
#include "scenarios/format/scenario_fields.hpp"

#include <string>
#include <string_view>
#include <vector>

/// Reads and writes scenarios as TOML (docs/scenario-reference.md). For any input, the result is a
/// scenario that passed `check`, or one error. The error contains the file, the line, what was
/// found and what was expected.
namespace lockstep::scenario {

/// What `parse_scenario` needs in addition to the text.
struct Surroundings {
    std::string service = "raft";  ///< for scenarios that name no service
    /// An additional check. Called only if `check` finds no error.
    Checked (*check_service)(const Scenario&) = nullptr;
    /// Settings (KEY=VALUE) that the caller will pass to apply_sets(). They may repair the file. So
    /// if there are any, the keys that they replace may have any value, and `check` does not run.
    std::vector<std::string> sets = {};
};

/// `file` is used in messages. Its name without the extension becomes the scenario's name, unless
/// the text sets a name.
Result<Scenario> parse_scenario(std::string_view text, const std::string& file,
                                const Surroundings& around = {});
Result<Scenario> load_scenario(const std::string& path, const Surroundings& around = {});

/// Returns the comment at the top of a scenario's text.
std::string story_in(std::string_view text);

/// Makes a scenario's name from a file's name: "My Scenario.toml" becomes "my-scenario". Names
/// contain only a to z, 0 to 9 and -.
std::string name_of_file(const std::string& file);

/// One key of a TOML file that is not a scenario, such as lockstep.toml. The key includes its
/// tables: `explore.jobs`.
struct Setting {
    Field field;
    int line = 0;
    std::vector<std::string> words = {};  ///< the elements, if the value is a list
};
/// Returns all keys of the file, in the order of the file. The caller decides what they mean.
Result<std::vector<Setting>> load_settings(const std::string& path);
Result<std::vector<Setting>> parse_settings(std::string_view text, const std::string& path);

/// Returns the scenario as TOML. Reading this text gives an equal scenario. The story becomes a
/// comment, and every value is written out. For a repro, write `pinned(scenario, resolved)`.
std::string to_toml(const Scenario& scenario);

/// Returns `file:line: message`, as compilers print it.
std::string to_string(const Error& error);

}  // namespace lockstep::scenario
